# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# Each test is a short run, to notice when a benchmark breaks.

# Micro benchmarks, one program per file. Run them from a release build.
find_package(benchmark QUIET)
if(benchmark_FOUND)
  file(GLOB benches CONFIGURE_DEPENDS "*_bench.cpp")
  foreach(source IN LISTS benches)
    get_filename_component(name "${source}" NAME_WE)
    add_executable(${name} "${source}")
    target_link_libraries(${name} PRIVATE coppice::storage benchmark::benchmark)
    coppice_use_headers(${name})
    coppice_add_test(bench.${name}
      COMMAND ${name} --benchmark_min_time=0.01 --benchmark_filter=-/.*000)
  endforeach()
else()
  message(STATUS "Google Benchmark is not installed: no micro benchmarks")
endif()

# These need no cluster. The curves of `ageing` are those of the unit tests.
foreach(name ageing job_replay placement)
  add_executable(${name} ${name}.cpp)
  target_link_libraries(${name} PRIVATE coppice::runtime)
  coppice_use_headers(${name})
endforeach()
target_compile_definitions(ageing PRIVATE COPPICE_TRACES="${CMAKE_CURRENT_SOURCE_DIR}/traces")
coppice_add_test(bench.ageing COMMAND ageing 1 1)
coppice_add_test(bench.job_replay
  COMMAND job_replay ${CMAKE_CURRENT_SOURCE_DIR}/job_logs/sample.swf --workers 1)
coppice_add_test(bench.placement COMMAND placement 400 1)

# Benchmarks of whole processes; they need the harness of the process tests.
if(NOT COPPICE_TESTS)
  return()
endif()
add_library(coppice_bench_support STATIC
  support/bench_cluster.cpp support/chains.cpp support/http_load.cpp
  support/leader_kills.cpp support/node_crowd.cpp
  support/paced_load.cpp support/systemd_unit.cpp support/usage.cpp
  support/web_servers.cpp support/worker_crowd.cpp support/workload.cpp)
target_link_libraries(coppice_bench_support PUBLIC coppice_process_support)
coppice_use_headers(coppice_bench_support)

function(coppice_add_bench name)
  add_executable(${name} ${name}.cpp)
  target_link_libraries(${name} PRIVATE coppice_bench_support)
  coppice_use_headers(${name})
  add_dependencies(${name} coppice)
endfunction()

foreach(name task_throughput waiting_tasks distributed_jobs flows triggers failover
    detection node_list_scale worker_scale forwarder regeneration)
  coppice_add_bench(${name})
endforeach()
target_compile_definitions(regeneration PRIVATE
  COPPICE_SOURCES="${PROJECT_SOURCE_DIR}"
  LEDGER_NODE_BINARY="$<TARGET_FILE:ledger-node>")
add_dependencies(regeneration ledger-node)
add_subdirectory(comparison)

coppice_add_test(bench.task_throughput
  COMMAND task_throughput 200 --shapes 1,3x2 --rounds 1)
coppice_add_test(bench.waiting_tasks
  COMMAND waiting_tasks 200 --managers 1 --tasks 100 --rounds 1)
coppice_add_test(bench.distributed_jobs
  COMMAND distributed_jobs 500 --rounds 1 --sizes 100)
coppice_add_test(bench.flows COMMAND flows 10 --rounds 1 --chains 1)
coppice_add_test(bench.triggers COMMAND triggers 100 --rest 0)
coppice_add_test(bench.failover COMMAND failover 1)
coppice_add_test(bench.detection COMMAND detection 1 --limits 1s)
coppice_add_test(bench.node_list_scale COMMAND node_list_scale 20 --events 1 --rest 1)
coppice_add_test(bench.worker_scale COMMAND worker_scale 8 --shards 4 --rest 1)
# Without other servers, which only the full run needs.
coppice_add_test(bench.forwarder COMMAND forwarder 1 --connections 4 --span 50ms --proxies no)
coppice_add_test(bench.regeneration
  COMMAND regeneration 1 --span 4s --pause 1s --rate 20 --proxies no)
coppice_add_test(bench.commands
  COMMAND commands.py $<TARGET_FILE:coppice> --commands 20 --rounds 1 --sleepers 5 --rest 0.3)
coppice_add_test(bench.task_lists COMMAND task_lists.py $<TARGET_FILE:coppice> --tasks 200)
coppice_add_test(bench.file_transfers
  COMMAND file_transfers.py $<TARGET_FILE:coppice> --files 100 --limit 1m)
