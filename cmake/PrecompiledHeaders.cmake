# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# Gives a target what the headers need. A precompiled header only serves those
# that have its macros.
function(coppice_prepare_for_headers target)
  target_link_libraries(${target} PRIVATE coppice::options Boost::headers spdlog::spdlog)
  target_include_directories(${target} SYSTEM PRIVATE "${PROJECT_BINARY_DIR}/generated")
  add_dependencies(${target} coppice_proto_headers)
endfunction()

# Compiles the given targets with the precompiled headers, in a unity build.
function(coppice_use_headers)
  if(TARGET coppice_headers)
    foreach(target IN LISTS ARGN)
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
get_property(schema GLOBAL PROPERTY COPPICE_SCHEMA)
list(FILTER schema INCLUDE REGEX "\\.h$")
list(TRANSFORM schema REPLACE ".*/" "proto/")
list(APPEND headers ${schema})
# clang loads only what a file uses, so CAF costs the other layers nothing.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND NOT COPPICE_SANITIZE STREQUAL "thread")
  list(APPEND headers caf/all.hpp caf/io/all.hpp)
endif()
list(TRANSFORM headers REPLACE "(.+)" "<\\1>")

file(CONFIGURE OUTPUT "${PROJECT_BINARY_DIR}/headers.cpp" CONTENT "")
add_library(coppice_headers OBJECT "${PROJECT_BINARY_DIR}/headers.cpp")
coppice_prepare_for_headers(coppice_headers)
target_precompile_headers(coppice_headers PRIVATE ${headers})
include(SystemHeaders)
coppice_watch_system_headers(coppice_headers)
