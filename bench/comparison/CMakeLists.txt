# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

add_executable(coppice_work coppice_work.cpp)
target_link_libraries(coppice_work PRIVATE coppice_bench_support)
add_dependencies(coppice_work coppice)
add_dependencies(coppice_bench_tests coppice_work)

find_library(HIREDIS_LIBRARY NAMES hiredis)
if(HIREDIS_LIBRARY)
  add_executable(redis_work redis_work.cpp)
  target_link_libraries(redis_work PRIVATE coppice_bench_support "${HIREDIS_LIBRARY}")
  add_dependencies(coppice_bench_tests redis_work)
endif()

# Without the peers, which only bench/compare installs.
add_test(NAME bench.comparison COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/main.py"
  "${PROJECT_BINARY_DIR}" --rounds 1 --scale 0.02 --peers xargs)
set_tests_properties(bench.comparison PROPERTIES LABELS bench TIMEOUT 400 RUN_SERIAL ON)
