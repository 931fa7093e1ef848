# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

file(GLOB_RECURSE sources CONFIGURE_DEPENDS "*.cpp")
coppice_add_layer(actors ${sources})
target_link_libraries(coppice_actors
  PUBLIC coppice::planning coppice::config caf::io)
target_compile_definitions(coppice_actors PRIVATE COPPICE_VERSION="${PROJECT_VERSION}")

# The scripts that build environments are part of the program.
set(folder worker/environments)
file(READ ${folder}/build_environment.sh build_environment)
file(READ ${folder}/index_settings.py index_settings)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
  ${folder}/build_environment.sh ${folder}/index_settings.py)
configure_file(${folder}/build_scripts.hpp.in
  "${PROJECT_BINARY_DIR}/generated/actors/${folder}/build_scripts.hpp" @ONLY)
# Then a change to a script compiles only this file.
set_source_files_properties(${folder}/build_recipes.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
