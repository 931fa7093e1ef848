# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# Rebuilds the precompiled header of a target, and so all that uses it, when a
# system header changes. The build tool misses that: apt gives a file the date
# of its package, which is usually older than the last build. clang does notice,
# and refuses the precompiled header.
function(coppice_watch_system_headers target)
  set(stamp "${CMAKE_CURRENT_BINARY_DIR}/${target}_system_headers.sum")
  add_custom_target(${target}_system_headers VERBATIM BYPRODUCTS "${stamp}"
    COMMENT "Checking the system headers"
    COMMAND "${CMAKE_CURRENT_FUNCTION_LIST_DIR}/stamp-folders" "${stamp}"
      ${CMAKE_CXX_IMPLICIT_INCLUDE_DIRECTORIES})
  add_dependencies(${target} ${target}_system_headers)
  # CMake generates this source, and compiles it to the precompiled header.
  set_property(SOURCE "${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${target}.dir/cmake_pch.hxx.cxx"
    APPEND PROPERTY OBJECT_DEPENDS "${stamp}")
endfunction()
