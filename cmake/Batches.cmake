# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# A unity build compiles the sources of a target in batches. A source's folder
# decides its batch, so a new source changes no other batch.
#
# A source that changes after the first build compiles alone from then on. When
# that applies to too many sources of a target, they all return to their batches.
# They also return when the folder `batched` of the build is removed.

set(COPPICE_MAX_ALONE 10)

# Makes one batch of the given folders with their subfolders, and another of the
# same folders in tests/. The remaining sources of a layer are a batch, too.
#
#   COLD  the code is off the path of a task, and is optimised less
function(coppice_add_batch)
  cmake_parse_arguments(PARSE_ARGV 0 arg "COLD" "" "")
  list(GET arg_UNPARSED_ARGUMENTS 0 first)
  string(MAKE_C_IDENTIFIER ${first} name)
  foreach(folder IN LISTS arg_UNPARSED_ARGUMENTS)
    set(coppice_batch_${folder} ${name} PARENT_SCOPE)
  endforeach()
  set(coppice_is_cold_${name} ${arg_COLD} PARENT_SCOPE)
endfunction()

# Sets *out* to the name of the batch of a source, which is an absolute path.
function(coppice_batch_of out source)
  file(RELATIVE_PATH folder "${PROJECT_SOURCE_DIR}" "${source}")
  string(REGEX REPLACE "^tests/" "" folder "${folder}")
  while(folder MATCHES "^(.+)/" AND NOT DEFINED coppice_batch_${folder})
    set(folder "${CMAKE_MATCH_1}")
  endwhile()
  if(DEFINED coppice_batch_${folder})
    set(${out} ${coppice_batch_${folder}} PARENT_SCOPE)
  else()
    set(${out} ${folder} PARENT_SCOPE)
  endif()
endfunction()

# Sets *out* to those of the target's sources that compile alone.
function(coppice_edited_sources out target)
  set(stamp "${PROJECT_BINARY_DIR}/batched/${target}")
  set(edited)
  foreach(source IN LISTS ARGN)
    # IS_NEWER_THAN is also true for equal times, and if the stamp is missing.
    if(NOT "${stamp}" IS_NEWER_THAN "${source}")
      list(APPEND edited "${source}")
    endif()
  endforeach()
  list(LENGTH edited count)
  if(NOT EXISTS "${stamp}" OR count GREATER COPPICE_MAX_ALONE)
    file(WRITE "${stamp}" "")
    set(edited)
  endif()
  set(${out} ${edited} PARENT_SCOPE)
endfunction()

# Assigns the sources of a target to batches. Generated ones compile alone.
function(coppice_batch_sources target)
  get_target_property(listed ${target} SOURCES)
  set(sources)
  foreach(source IN LISTS listed)
    cmake_path(ABSOLUTE_PATH source NORMALIZE)
    cmake_path(IS_PREFIX PROJECT_BINARY_DIR "${source}" is_generated)
    if(source MATCHES "\\.cpp$" AND NOT is_generated)
      list(APPEND sources "${source}")
    endif()
  endforeach()
  coppice_edited_sources(edited ${target} ${sources})
  foreach(source IN LISTS sources)
    if(NOT source IN_LIST edited)
      coppice_batch_of(batch "${source}")
      set_property(SOURCE "${source}" PROPERTY UNITY_GROUP ${batch})
      set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${source}")
    endif()
  endforeach()
  set_property(TARGET ${target} PROPERTY UNITY_BUILD_MODE GROUP)
endfunction()

# Moves the sources of cold batches to a target that compiles them with -O1, and
# gives their objects to the library. Its precompiled header needs -O1, too.
function(coppice_split_cold_sources library)
  get_target_property(sources ${library} SOURCES)
  set(cold)
  foreach(source IN LISTS sources)
    coppice_batch_of(batch "${source}")
    if(coppice_is_cold_${batch})
      list(APPEND cold "${source}")
    endif()
  endforeach()
  if(NOT cold OR NOT TARGET coppice_cold_headers)
    return()
  endif()
  add_library(${library}_cold OBJECT ${cold})
  list(REMOVE_ITEM sources ${cold})
  set_property(TARGET ${library} PROPERTY SOURCES ${sources})
  target_include_directories(${library}_cold PRIVATE $<TARGET_PROPERTY:${library},INCLUDE_DIRECTORIES>)
  target_compile_definitions(${library}_cold PRIVATE $<TARGET_PROPERTY:${library},COMPILE_DEFINITIONS>)
  target_compile_options(${library}_cold PRIVATE -O1)
  coppice_batch_sources(${library}_cold)
  coppice_prepare_for_headers(${library}_cold)
  target_precompile_headers(${library}_cold REUSE_FROM coppice_cold_headers)
  target_sources(${library} PRIVATE $<TARGET_OBJECTS:${library}_cold>)
endfunction()
