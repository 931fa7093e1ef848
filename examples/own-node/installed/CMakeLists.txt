# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# Uses the package coppice-dev, or the result of `cmake --install`.
cmake_minimum_required(VERSION 4.4)
project(own-node LANGUAGES C CXX)

find_package(coppice REQUIRED)

add_executable(own-node ../main.cpp)
target_link_libraries(own-node PRIVATE coppice::sdk)
