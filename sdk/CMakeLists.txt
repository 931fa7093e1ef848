# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# coppice::sdk: what a program links that is a node with task kinds and services
# of its own. It sees these headers and the schema, and nothing else of ours.
set(headers sdk/coppice.hpp runtime/error.hpp runtime/service/native_service.hpp
  runtime/task/task_context.hpp runtime/task/task_id.hpp)
set_property(GLOBAL PROPERTY COPPICE_PUBLIC_HEADERS ${headers})
set(public "${CMAKE_CURRENT_BINARY_DIR}/include")
foreach(header IN LISTS headers)
  get_filename_component(folder "${public}/${header}" DIRECTORY)
  file(MAKE_DIRECTORY "${folder}")
  file(CREATE_LINK "${PROJECT_SOURCE_DIR}/${header}" "${public}/${header}" SYMBOLIC)
endforeach()

add_library(coppice_sdk STATIC coppice.cpp)
add_library(coppice::sdk ALIAS coppice_sdk)
target_compile_features(coppice_sdk PUBLIC cxx_std_23)
target_include_directories(coppice_sdk SYSTEM PUBLIC "${public}" "${PROJECT_BINARY_DIR}/generated")
target_link_libraries(coppice_sdk
  PUBLIC protobuf::libprotobuf Boost::headers
  PRIVATE coppice::options coppice::apps)
coppice_use_headers(coppice_sdk)
add_dependencies(coppice_sdk coppice_proto_headers)
