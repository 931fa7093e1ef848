# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# A suite is one file *_test.cpp, and its name is CAF_SUITE there. In a unity
# build a few of them are compiled as one. Their names would clash, so each gets
# a namespace of its own; their headers come first, outside of all of them.

set(COPPICE_SUITES_AT_ONCE 21)

# Writes one file that has the given suites.
function(coppice_write_suites file)
  set(includes)
  set(suites "")
  foreach(source IN LISTS ARGN)
    file(STRINGS "${source}" lines REGEX "^#include ")
    list(APPEND includes ${lines})
    get_filename_component(name "${source}" NAME_WE)
    # A relative one: clones share the cache of the compiler.
    file(RELATIVE_PATH path "${PROJECT_SOURCE_DIR}" "${source}")
    string(APPEND suites "\n#undef CAF_SUITE\n#define CAF_SUITE ${name}\n"
      "namespace suite_${name} {\n#include \"${path}\"\n}\n")
  endforeach()
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${ARGN})
  list(REMOVE_DUPLICATES includes)
  list(JOIN includes "\n" includes)
  file(CONFIGURE OUTPUT "${file}" CONTENT "${includes}\n${suites}" @ONLY)
endfunction()

# Sets *out* to what has to be compiled for the given suites.
function(coppice_suite_sources out program)
  if(NOT CMAKE_UNITY_BUILD)
    foreach(source IN LISTS ARGN)
      get_filename_component(name "${source}" NAME_WE)
      set_source_files_properties("${source}" PROPERTIES
        COMPILE_DEFINITIONS CAF_SUITE=${name})
    endforeach()
    set(${out} ${ARGN} PARENT_SCOPE)
    return()
  endif()
  set(written)
  list(LENGTH ARGN count)
  math(EXPR last "${count} - 1")
  foreach(first RANGE 0 ${last} ${COPPICE_SUITES_AT_ONCE})
    list(SUBLIST ARGN ${first} ${COPPICE_SUITES_AT_ONCE} some)
    set(file "${CMAKE_CURRENT_BINARY_DIR}/suites/${program}_${first}.cpp")
    coppice_write_suites("${file}" ${some})
    list(APPEND written "${file}")
  endforeach()
  set(${out} ${written} PARENT_SCOPE)
endfunction()
