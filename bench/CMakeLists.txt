# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# Micro benchmarks, one program per file. Run them from a release build.
find_package(benchmark QUIET)
if(benchmark_FOUND)
  file(GLOB benches CONFIGURE_DEPENDS "*_bench.cpp")
  foreach(source IN LISTS benches)
    get_filename_component(name "${source}" NAME_WE)
    add_executable(${name} "${source}")
    target_link_libraries(${name} PRIVATE coppice::storage benchmark::benchmark)
    if(COPPICE_TESTS)
      add_dependencies(coppice_bench_tests ${name})
    endif()
    # A short run without the large cases, to notice when a benchmark breaks.
    add_test(NAME bench.${name} COMMAND ${name}
      --benchmark_min_time=0.01 --benchmark_filter=-/.*000)
    set_tests_properties(bench.${name} PROPERTIES LABELS bench TIMEOUT 400)
  endforeach()
else()
  message(STATUS "Google Benchmark is not installed: no micro benchmarks")
endif()

# Needs no cluster; its curves are those of the unit tests.
add_executable(ageing ageing.cpp)
target_link_libraries(ageing PRIVATE coppice::runtime)
target_compile_definitions(ageing PRIVATE
  COPPICE_TRACES="${CMAKE_CURRENT_SOURCE_DIR}/traces")
if(COPPICE_TESTS)
  add_dependencies(coppice_bench_tests ageing)
endif()
add_test(NAME bench.ageing COMMAND ageing 14 1)
set_tests_properties(bench.ageing PROPERTIES LABELS bench TIMEOUT 400)

# Needs no cluster either.
add_executable(placement placement.cpp)
target_link_libraries(placement PRIVATE coppice::runtime)
if(COPPICE_TESTS)
  add_dependencies(coppice_bench_tests placement)
endif()
add_test(NAME bench.placement COMMAND placement 400 1)
set_tests_properties(bench.placement PROPERTIES LABELS bench TIMEOUT 400)

# Benchmarks of whole processes; they need the harness of the process tests.
if(COPPICE_TESTS)
  add_library(coppice_bench_support STATIC
    support/bench_cluster.cpp support/chains.cpp support/http_load.cpp
    support/leader_kills.cpp support/node_crowd.cpp
    support/paced_load.cpp support/systemd_unit.cpp support/usage.cpp
    support/web_servers.cpp support/workload.cpp)
  target_link_libraries(coppice_bench_support PUBLIC coppice_process_support)
  foreach(name task_throughput waiting_tasks distributed_jobs flows triggers failover
      detection node_list_scale forwarder regeneration)
    add_executable(${name} ${name}.cpp)
    target_link_libraries(${name} PRIVATE coppice_bench_support)
    add_dependencies(${name} coppice)
    add_dependencies(coppice_bench_tests ${name})
  endforeach()
  target_compile_definitions(regeneration PRIVATE
    COPPICE_SOURCES="${PROJECT_SOURCE_DIR}"
    LEDGER_NODE_BINARY="$<TARGET_FILE:ledger-node>")
  add_dependencies(regeneration ledger-node)
  add_subdirectory(comparison)
  # Short runs, only to check that they work and that their assertions hold.
  add_test(NAME bench.task_throughput COMMAND task_throughput
    2000 --shapes 1,3x2 --rounds 1)
  add_test(NAME bench.waiting_tasks COMMAND waiting_tasks
    5000 --managers 1 --tasks 2000 --rounds 1)
  add_test(NAME bench.distributed_jobs COMMAND distributed_jobs
    20000 --rounds 1 --sizes 2000)
  add_test(NAME bench.flows COMMAND flows 100 --rounds 1 --chains 2)
  add_test(NAME bench.triggers COMMAND triggers 2000 --rest 1)
  add_test(NAME bench.failover COMMAND failover 3)
  add_test(NAME bench.detection COMMAND detection 3 --limits 300ms)
  add_test(NAME bench.node_list_scale COMMAND node_list_scale
    500 --events 3 --rest 3)
  # Without other servers, which only the full run needs.
  add_test(NAME bench.forwarder COMMAND forwarder
    2 --span 500ms --proxies no)
  add_test(NAME bench.regeneration COMMAND regeneration
    1 --span 4s --pause 1s --rate 20 --proxies no)
  add_test(NAME bench.commands COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/commands.py"
    $<TARGET_FILE:coppice> --commands 300 --rounds 1 --sleepers 50)
  add_test(NAME bench.file_transfers
    COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/file_transfers.py" $<TARGET_FILE:coppice> --files 500)
  set_tests_properties(bench.file_transfers bench.commands bench.task_throughput bench.waiting_tasks
    bench.distributed_jobs bench.flows bench.triggers bench.failover
    bench.detection bench.node_list_scale bench.forwarder bench.regeneration
    PROPERTIES LABELS bench TIMEOUT 400 RUN_SERIAL ON SKIP_RETURN_CODE 77)
endif()
