# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# Defines coppice::sdk: a node with task kinds and services of your own.
include(CMakeFindDependencyMacro)
find_dependency(Threads)
find_dependency(Protobuf)
find_dependency(OpenSSL)
find_dependency(spdlog)

get_filename_component(_coppice_prefix "${CMAKE_CURRENT_LIST_DIR}/../../.." ABSOLUTE)
if(NOT TARGET coppice::sdk)
  add_library(coppice::sdk STATIC IMPORTED)
  set_target_properties(coppice::sdk PROPERTIES
    IMPORTED_LOCATION "${_coppice_prefix}/lib/libcoppice.a"
    INTERFACE_INCLUDE_DIRECTORIES "${_coppice_prefix}/include/coppice"
    INTERFACE_COMPILE_FEATURES cxx_std_23)
  set(_coppice_libraries protobuf::libprotobuf OpenSSL::SSL OpenSSL::Crypto spdlog::spdlog Threads::Threads ${CMAKE_DL_LIBS})
  foreach(_name caf_io caf_core lmdb cctz edit boost_program_options yaml-cpp z)
    find_library(COPPICE_${_name} NAMES ${_name})
    if(NOT COPPICE_${_name})
      set(coppice_FOUND FALSE)
      set(coppice_NOT_FOUND_MESSAGE "the library ${_name} is missing")
      return()
    endif()
    list(APPEND _coppice_libraries "${COPPICE_${_name}}")
  endforeach()
  target_link_libraries(coppice::sdk INTERFACE ${_coppice_libraries})
endif()
