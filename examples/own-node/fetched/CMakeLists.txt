# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# Builds Coppice from a git repository. Set its URL:
# cmake -DCOPPICE_REPOSITORY=URL
cmake_minimum_required(VERSION 4.4)
project(own-node LANGUAGES C CXX)

include(FetchContent)
FetchContent_Declare(coppice GIT_REPOSITORY "${COPPICE_REPOSITORY}" GIT_TAG main)
FetchContent_MakeAvailable(coppice)

add_executable(own-node ../main.cpp)
target_link_libraries(own-node PRIVATE coppice::sdk)
