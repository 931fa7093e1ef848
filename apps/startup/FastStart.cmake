# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# Links the program `coppice` so that it starts quickly; docs/internals/clients.md
# gives the reasons. Each step is optional, and none changes what the program does.

# These archives come first, so their shared versions are not needed.
target_link_options(coppice PRIVATE LINKER:--as-needed)
foreach(name protobuf yaml-cpp boost_program_options edit tinfo bsd md)
  find_library(COPPICE_${name}_ARCHIVE NAMES lib${name}.a)
endforeach()
foreach(name protobuf yaml-cpp boost_program_options)
  if(COPPICE_${name}_ARCHIVE)
    target_link_libraries(coppice PRIVATE "$<LINK_LIBRARY:WHOLE_ARCHIVE,${COPPICE_${name}_ARCHIVE}>")
  endif()
endforeach()
if(COPPICE_edit_ARCHIVE AND COPPICE_tinfo_ARCHIVE AND COPPICE_bsd_ARCHIVE AND COPPICE_md_ARCHIVE)
  target_link_libraries(coppice PRIVATE "$<LINK_LIBRARY:WHOLE_ARCHIVE,${COPPICE_edit_ARCHIVE}>"
    "${COPPICE_tinfo_ARCHIVE}" "${COPPICE_bsd_ARCHIVE}" "${COPPICE_md_ARCHIVE}")
endif()

# This relies on the internals of the protobuf in Debian 12 and 13.
if(COPPICE_protobuf_ARCHIVE AND Protobuf_VERSION VERSION_EQUAL 3.21.12)
  target_sources(coppice PRIVATE startup/lazy_descriptors.cpp)
  target_link_options(coppice PRIVATE
    LINKER:--wrap=_ZN6google8protobuf14DescriptorPool24InternalAddGeneratedFileEPKvi
    LINKER:--wrap=_ZN6google8protobuf14DescriptorPool23internal_generated_poolEv)
endif()

if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64" AND OPENSSL_SSL_LIBRARY MATCHES "\\.so$")
  set(stubs "${CMAKE_CURRENT_BINARY_DIR}/openssl_stubs.cpp")
  set(callers coppice_runtime coppice_tls coppice_files coppice_http coppice_actors coppice_apps)
  list(TRANSFORM callers REPLACE "(.+)" "$<TARGET_FILE:\\1>" OUTPUT_VARIABLE archives)
  add_custom_command(OUTPUT "${stubs}" DEPENDS ${callers} startup/write-openssl-stubs VERBATIM
    COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/startup/write-openssl-stubs" "${stubs}"
      "${OPENSSL_SSL_LIBRARY}" "${OPENSSL_CRYPTO_LIBRARY}" ${archives})
  target_sources(coppice PRIVATE startup/lazy_openssl.cpp "${stubs}")
endif()
