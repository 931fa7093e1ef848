# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# A CAF translation unit compiles for seconds: ccache, where it is installed.
find_program(COPPICE_CCACHE ccache)
if(COPPICE_CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER
    "${CMAKE_CURRENT_LIST_DIR}/compile-cached" "${COPPICE_CCACHE}" "${PROJECT_SOURCE_DIR}")
  set(CMAKE_C_COMPILER_LAUNCHER ${CMAKE_CXX_COMPILER_LAUNCHER})
endif()
