# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

file(GLOB_RECURSE sources CONFIGURE_DEPENDS "*.cpp")
coppice_add_layer(actors ${sources})
target_link_libraries(coppice_actors
  PUBLIC coppice::planning coppice::config coppice::worker caf::io)
target_compile_definitions(coppice_actors PRIVATE COPPICE_VERSION="${PROJECT_VERSION}")
