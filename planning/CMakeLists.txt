# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

file(GLOB_RECURSE sources CONFIGURE_DEPENDS "*.cpp")
coppice_add_layer(planning ${sources})
target_link_libraries(coppice_planning PUBLIC coppice::storage coppice::files)
