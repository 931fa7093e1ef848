# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# The schema: every type that is stored, replicated, sent or shown as JSON.
# `#include "proto/task.pb.h"` finds the generated header.
file(GLOB schema CONFIGURE_DEPENDS "*.proto")
set(out "${PROJECT_BINARY_DIR}/generated")
file(MAKE_DIRECTORY "${out}")
set(generated)
foreach(file IN LISTS schema)
  get_filename_component(name "${file}" NAME_WE)
  set(products "${out}/proto/${name}.pb.cc" "${out}/proto/${name}.pb.h")
  add_custom_command(
    OUTPUT ${products}
    COMMAND protobuf::protoc "-I${PROJECT_SOURCE_DIR}" "--cpp_out=${out}" "${file}"
    DEPENDS ${schema}
    VERBATIM)
  list(APPEND generated ${products})
endforeach()
set_property(GLOBAL PROPERTY COPPICE_SCHEMA ${generated})
# Generates the headers without compiling: all that scripts/lint needs.
add_custom_target(coppice_proto_headers DEPENDS ${generated})
add_library(coppice_proto STATIC ${generated})
add_library(coppice::proto ALIAS coppice_proto)
# Generated files define local names that clash in a unity build.
set_target_properties(coppice_proto PROPERTIES UNITY_BUILD OFF)
target_include_directories(coppice_proto SYSTEM PUBLIC "${out}")
target_link_libraries(coppice_proto PUBLIC protobuf::libprotobuf)
# Generated code checks its own use of protobuf at each step, and each message
# calls into the library when it is destroyed. The other builds keep that.
target_compile_definitions(coppice_proto PRIVATE $<$<CONFIG:Release>:NDEBUG>)
