# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

file(GLOB_RECURSE sources CONFIGURE_DEPENDS "*.cpp")
coppice_add_layer(worker ${sources})
target_link_libraries(coppice_worker PUBLIC coppice::config)

# The scripts that build environments are part of the program.
file(READ environments/build_environment.sh build_environment)
file(READ environments/index_settings.py index_settings)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
  environments/build_environment.sh environments/index_settings.py)
configure_file(environments/build_scripts.hpp.in
  "${PROJECT_BINARY_DIR}/generated/worker/environments/build_scripts.hpp" @ONLY)
# Then a change to a script compiles only this file.
set_source_files_properties(environments/build_recipes.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
