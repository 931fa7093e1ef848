# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

cmake_minimum_required(VERSION 4.4)
file(STRINGS VERSION version)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS VERSION)
project(coppice VERSION ${version} LANGUAGES C CXX)

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "Coppice needs GCC 16, and ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_VERSION}.")
endif()

list(APPEND CMAKE_MODULE_PATH "${PROJECT_SOURCE_DIR}/cmake")

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
# There are no modules, and a file that is scanned for them leaves the unity build.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_C_STANDARD 23)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

# A project that has this one in it wants the SDK only.
option(COPPICE_TESTS "Build the tests" ${PROJECT_IS_TOP_LEVEL})
option(COPPICE_BENCH "Build the benchmarks" ${PROJECT_IS_TOP_LEVEL})
if(NOT PROJECT_IS_TOP_LEVEL AND NOT DEFINED CMAKE_UNITY_BUILD)
  # As the preset release does: most of the time goes into CAF's headers.
  set(CMAKE_UNITY_BUILD ON)
  set(CMAKE_UNITY_BUILD_BATCH_SIZE 40)
endif()
set(COPPICE_DASHBOARD AUTO CACHE STRING
  "The dashboard: ON, OFF, or AUTO, which is ON where npm finds what it needs")
set(COPPICE_SANITIZE "" CACHE STRING
  "Sanitizers for everything that is built, e.g. address,undefined")
set(COPPICE_PRODUCT_DIR "" CACHE PATH
  "Another build folder, whose product is tested instead of building one")

include(CompilerCache)
include(ProductBuild)
include(ProjectOptions)

find_package(Caf017 0.17.6 EXACT REQUIRED)
find_package(Cctz REQUIRED)
find_package(CURL 7.88 REQUIRED)
find_package(Libedit REQUIRED)
find_package(Lmdb REQUIRED)
find_package(Libraft 0.22.1 EXACT REQUIRED)
find_package(OpenSSL 3 REQUIRED)
find_package(Protobuf REQUIRED)
find_package(Boost 1.74 REQUIRED COMPONENTS program_options)
find_package(spdlog REQUIRED)
find_package(Xxhash REQUIRED)
find_package(yaml-cpp REQUIRED)
find_package(ZLIB REQUIRED)

if(COPPICE_PRODUCT_DIR)
  coppice_import_product()
  include(PrecompiledHeaders)
  add_subdirectory(examples)
else()
  set(COPPICE_PRODUCT_DIR "${PROJECT_BINARY_DIR}")
  # The layers: each may use only those above it in this list
  # (scripts/check-layers enforces it for includes).
  add_subdirectory(proto)
  include(PrecompiledHeaders)
  add_subdirectory(runtime)
  add_subdirectory(tls)
  add_subdirectory(files)
  add_subdirectory(storage)
  add_subdirectory(planning)
  add_subdirectory(config)
  add_subdirectory(worker)
  add_subdirectory(actors)
  add_subdirectory(dashboard)
  add_subdirectory(gateway)
  add_subdirectory(apps)
  add_subdirectory(sdk)
  if(PROJECT_IS_TOP_LEVEL)
    add_subdirectory(examples)
    add_subdirectory(packaging)
    coppice_export_product()
  endif()
endif()

if(COPPICE_TESTS OR COPPICE_BENCH)
  include(TestRegistry)
endif()
if(COPPICE_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
if(COPPICE_BENCH)
  add_subdirectory(bench)
endif()
