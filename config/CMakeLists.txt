# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

file(GLOB_RECURSE sources CONFIGURE_DEPENDS "*.cpp")
coppice_add_layer(config ${sources})
target_link_libraries(coppice_config
  PUBLIC coppice::runtime coppice::tls coppice::files
  PRIVATE Boost::program_options yaml-cpp)
# The parser of toml++ has many names in an anonymous namespace.
set_source_files_properties(definitions/toml_value.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
