# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# Builds Coppice from a folder of this project, such as a git submodule.
cmake_minimum_required(VERSION 4.4)
project(own-node LANGUAGES C CXX)

set(COPPICE_SOURCES "${CMAKE_CURRENT_SOURCE_DIR}/../../.." CACHE PATH "Where Coppice is")
add_subdirectory("${COPPICE_SOURCES}" coppice)

add_executable(own-node ../main.cpp)
target_link_libraries(own-node PRIVATE coppice::sdk)
