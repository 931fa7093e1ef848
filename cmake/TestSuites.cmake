# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# A suite is one file *_test.cpp, and its name is CAF_SUITE there. In a unity
# build they are compiled in the batches of Batches.cmake. Their names would clash,
# so each gets a separate namespace; their headers come first, outside of all of them.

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
  coppice_edited_sources(edited ${program}_suites ${ARGN})
  set(batches)
  foreach(source IN LISTS ARGN)
    if(source IN_LIST edited)
      get_filename_component(batch "${source}" NAME_WE)
    else()
      coppice_batch_of(batch "${source}")
    endif()
    list(APPEND batches ${batch})
    list(APPEND suites_of_${batch} "${source}")
  endforeach()
  list(REMOVE_DUPLICATES batches)
  set(written)
  foreach(batch IN LISTS batches)
    set(file "${CMAKE_CURRENT_BINARY_DIR}/suites/${program}_${batch}.cpp")
    coppice_write_suites("${file}" ${suites_of_${batch}})
    list(APPEND written "${file}")
  endforeach()
  set(${out} ${written} PARENT_SCOPE)
endfunction()
