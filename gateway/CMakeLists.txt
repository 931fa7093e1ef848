# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# The OpenAPI description, which the program itself serves. The target
# coppice_openapi makes it without compiling anything.
find_package(Python3 3.11 REQUIRED COMPONENTS Interpreter)
file(GLOB schema CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/proto/*.proto")
file(GLOB generator CONFIGURE_DEPENDS "openapi/*.py")
set(out "${CMAKE_CURRENT_BINARY_DIR}")
add_custom_command(
  OUTPUT "${out}/description.cpp" "${out}/openapi.json" "${out}/schema.pb"
  COMMAND protobuf::protoc "-I${PROJECT_SOURCE_DIR}" --include_source_info
    "--descriptor_set_out=${out}/schema.pb" ${schema}
  COMMAND Python3::Interpreter -B
    "${CMAKE_CURRENT_SOURCE_DIR}/openapi/generate.py" "${out}/schema.pb" "${out}"
  DEPENDS ${schema} ${generator} openapi/operations.toml
    openapi/description.cpp.in
  COMMENT "Generating the OpenAPI description"
  VERBATIM)
add_custom_target(coppice_openapi DEPENDS "${out}/openapi.json")

# HTTP and its API know nothing of actors, so ThreadSanitizer can look at them.
file(GLOB http_sources CONFIGURE_DEPENDS "*/*.cpp")
coppice_add_layer(http ${http_sources} "${out}/description.cpp")
# Otherwise make could run the generator for both targets at once.
add_dependencies(coppice_http coppice_openapi)
target_link_libraries(coppice_http PUBLIC coppice::config coppice::files coppice::storage coppice::tls)
# A false alarm of GCC in the resolver of Boost 1.74.
target_compile_options(coppice_http PRIVATE
  $<$<CXX_COMPILER_ID:GNU>:-Wno-array-bounds -Wno-stringop-overflow>)
if(COPPICE_SANITIZE STREQUAL "thread")
  # Asio's fences are beside its locks, and ThreadSanitizer does not know them.
  target_compile_definitions(coppice_http PRIVATE BOOST_ASIO_DISABLE_FENCED_BLOCK)
endif()

file(GLOB sources CONFIGURE_DEPENDS "*.cpp")
coppice_add_layer(gateway ${sources})
target_link_libraries(coppice_gateway PUBLIC coppice::actors coppice::http
  coppice::dashboard)
