# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# Each line of tests.tsv has the name of a test, the files that it runs, the targets
# that it needs, and the files that it covers. scripts/test and .ci/run read it.
set(COPPICE_TEST_LIST "${PROJECT_BINARY_DIR}/tests.tsv")
file(WRITE "${COPPICE_TEST_LIST}" "")

# The tools that must come before Debian's older ones in the PATH of a test.
file(MAKE_DIRECTORY "${PROJECT_BINARY_DIR}/tools")
foreach(name cc c++ gcc g++ cmake ctest node)
  find_program(COPPICE_TOOL_${name} ${name})
  if(COPPICE_TOOL_${name})
    file(CREATE_LINK "${COPPICE_TOOL_${name}}" "${PROJECT_BINARY_DIR}/tools/${name}" SYMBOLIC)
  endif()
endforeach()

# CTest starts the longest tests first, and counts a busy one as several.
set(COPPICE_BUSY_TEST_SLOTS 3)
set(durations "${CMAKE_CURRENT_LIST_DIR}/../tests/durations.txt")
file(READ "${durations}" coppice_durations)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${durations}")

# Targets that build everything that one label needs.
foreach(label unit actor cluster process bench fuzz)
  add_custom_target(coppice_${label}_tests)
endforeach()

# Adds the test LABEL.NAME.
#
#   COMMAND  begins with a target, a script in this folder, or another program
#   FILES    what it runs; by default that script, or the sources of that target
#   NEEDS    other targets; tests of processes always get the program
#   COVERS   of a fuzzer: the files, from the root, whose change makes CI run it
#   TIMEOUT  in seconds; it only catches hangs, since some machines are slow
function(coppice_add_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "TIMEOUT" "COMMAND;COVERS;FILES;NEEDS")
  string(REGEX MATCH "^[a-z]+" label "${name}")
  if(NOT TARGET coppice_${label}_tests)
    message(FATAL_ERROR "The name of the test ${name} must begin with a label, as in process.${name}")
  endif()
  list(POP_FRONT arg_COMMAND program)
  set(own)
  if(TARGET ${program})
    list(APPEND arg_NEEDS ${program})
    get_target_property(own ${program} SOURCES)
    set(program "$<TARGET_FILE:${program}>")
  elseif(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/${program}")
    set(own "${program}")
    set(program "${CMAKE_CURRENT_SOURCE_DIR}/${program}")
  endif()
  if(label MATCHES "process|bench")
    list(APPEND arg_NEEDS coppice)
    list(PREPEND program "${PROJECT_SOURCE_DIR}/tests/support/audited")
  endif()
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 900)
  endif()
  set(cost 1)
  set(slots 1)
  if(coppice_durations MATCHES "\n *([0-9]+) ${name}( busy)?\n")
    set(cost ${CMAKE_MATCH_1})
    if(CMAKE_MATCH_2)
      set(slots ${COPPICE_BUSY_TEST_SLOTS})
    endif()
  endif()
  add_test(NAME ${name} COMMAND ${program} ${arg_COMMAND})
  set_tests_properties(${name} PROPERTIES LABELS ${label} TIMEOUT ${arg_TIMEOUT}
    COST ${cost} PROCESSORS ${slots} SKIP_RETURN_CODE 77)
  # CTest kills a test at its timeout, so `audited` prints the processes earlier.
  math(EXPR dump_after "${arg_TIMEOUT} - 30")
  # Debian's Python has the modules that tests need, and starts faster than a shim.
  set_property(TEST ${name} PROPERTY ENVIRONMENT_MODIFICATION
    "COPPICE_DUMP_AFTER=set:${dump_after}" PATH=path_list_prepend:/usr/bin
    "PATH=path_list_prepend:${PROJECT_BINARY_DIR}/tools")
  if(arg_NEEDS)
    add_dependencies(coppice_${label}_tests ${arg_NEEDS})
  endif()

  if(NOT arg_FILES)
    set(arg_FILES ${own})
  endif()
  set(files)
  foreach(file IN LISTS arg_FILES)
    cmake_path(ABSOLUTE_PATH file NORMALIZE)
    cmake_path(RELATIVE_PATH file BASE_DIRECTORY "${PROJECT_SOURCE_DIR}")
    list(APPEND files "${file}")
  endforeach()
  list(JOIN files " " files)
  list(JOIN arg_NEEDS " " targets)
  list(JOIN arg_COVERS " " covered)
  file(APPEND "${COPPICE_TEST_LIST}" "${name}\t${files}\t${targets}\t${covered}\n")
endfunction()
