# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# Gives a target what the headers need. A precompiled header only serves those
# that have its macros.
function(coppice_prepare_for_headers target)
  target_link_libraries(${target} PRIVATE coppice::options Boost::headers spdlog::spdlog)
  target_include_directories(${target} SYSTEM PRIVATE "${COPPICE_PRODUCT_DIR}/generated")
  add_dependencies(${target} coppice_proto_headers)
endfunction()

# Compiles the given targets in batches and with the precompiled headers, in a
# unity build.
function(coppice_use_headers)
  if(TARGET coppice_headers)
    foreach(target IN LISTS ARGN)
      coppice_batch_sources(${target})
      coppice_prepare_for_headers(${target})
      target_precompile_headers(${target} REUSE_FROM coppice_headers)
    endforeach()
  endif()
endfunction()

if(NOT CMAKE_UNITY_BUILD)
  return()
endif()

# Nearly every file includes the standard library and the schema. Our own
# headers stay out: they change too often.
set(headers
  algorithm array atomic charconv chrono cmath condition_variable deque filesystem
  fstream functional future list map memory mutex optional random ranges set span
  sstream string thread unordered_map unordered_set variant vector
  boost/outcome/basic_result.hpp fmt/core.h)
file(GLOB schema RELATIVE "${PROJECT_SOURCE_DIR}" CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/proto/*.proto")
list(TRANSFORM schema REPLACE "proto$" "pb.h")
list(APPEND headers ${schema})
# clang loads only what a file uses, so CAF costs the other layers nothing.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND NOT COPPICE_SANITIZE STREQUAL "thread")
  list(APPEND headers caf/all.hpp caf/io/all.hpp)
endif()
list(TRANSFORM headers REPLACE "(.+)" "<\\1>" OUTPUT_VARIABLE coppice_common_headers)

include(SystemHeaders)
file(CONFIGURE OUTPUT "${PROJECT_BINARY_DIR}/headers.cpp" CONTENT "")

# Adds a target that precompiles these headers with the options of its folder.
function(coppice_add_headers target)
  add_library(${target} OBJECT "${PROJECT_BINARY_DIR}/headers.cpp")
  coppice_prepare_for_headers(${target})
  target_precompile_headers(${target} PRIVATE ${coppice_common_headers})
  coppice_watch_system_headers(${target})
endfunction()

coppice_add_headers(coppice_headers)
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  coppice_add_headers(coppice_cold_headers)
  target_compile_options(coppice_cold_headers PRIVATE -O1)
endif()
