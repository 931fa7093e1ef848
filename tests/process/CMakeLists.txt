# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# Real processes and real faults.
add_library(coppice_process_support STATIC
  support/network.cpp support/real_cluster.cpp support/real_node.cpp
  support/slow_disk.cpp support/small_disk.cpp support/user_namespace.cpp)
target_link_libraries(coppice_process_support PUBLIC coppice::apps)
target_compile_definitions(coppice_process_support PUBLIC
  COPPICE_BINARY="$<TARGET_FILE:coppice>"
  WORD_COUNT_BINARY="$<TARGET_FILE:word-count>"
  SLOW_DISK_LIBRARY="$<TARGET_FILE:slow_disk>"
  PRIVATE COPPICE_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

# It is preloaded, and must not load a sanitizer before the program does.
add_library(slow_disk MODULE support/slow_disk.c)
target_link_libraries(slow_disk PRIVATE coppice::options ${CMAKE_DL_LIBS})
target_compile_options(slow_disk PRIVATE -fno-sanitize=all)
target_link_options(slow_disk PRIVATE -fno-sanitize=all)
add_dependencies(coppice_process_support slow_disk)

foreach(name beating faulty ledger)
  add_executable(${name}-node support/${name}_node.cpp)
  target_link_libraries(${name}-node PRIVATE coppice::sdk)
endforeach()

file(GLOB suites CONFIGURE_DEPENDS "*_test.cpp")
coppice_add_tests(process_tests LABEL process
  SUITES ${suites} LIBRARIES coppice_process_support)
add_dependencies(process_tests word-count beating-node)
target_compile_definitions(process_tests PRIVATE
  SCHEDULING_CLIENT="${PROJECT_SOURCE_DIR}/examples/python/scheduling_client.py"
  COPPICE_FORMATS="${CMAKE_CURRENT_SOURCE_DIR}/formats"
  BEATING_NODE_BINARY="$<TARGET_FILE:beating-node>")

# A trial is a program of its own: scripts/soak runs its full form.
add_library(coppice_trial STATIC
  harness/counting.cpp harness/fault_plan.cpp harness/faults.cpp harness/history.cpp
  harness/journal.cpp harness/judgement.cpp harness/load.cpp harness/parts.cpp
  harness/regeneration_place.cpp harness/trial_options.cpp harness/world.cpp)
target_link_libraries(coppice_trial PUBLIC coppice_process_support)
coppice_add_tests(trial_tests LABEL unit
  SUITES "${CMAKE_CURRENT_SOURCE_DIR}/harness/trial_judgement_test.cpp"
  LIBRARIES coppice_trial)
set(trials task_trial busy_trial autonomy_trial upgrade_trial split_trial flow_trial
  observer_trial service_trial regeneration_trial regeneration_latency)
foreach(name IN LISTS trials)
  add_executable(${name} trials/${name}.cpp)
  target_link_libraries(${name} PRIVATE coppice_trial)
  add_dependencies(${name} coppice)
endforeach()
# Those that only scripts/soak runs must still compile.
add_dependencies(coppice_process_tests ${trials})
target_link_libraries(observer_trial PRIVATE coppice_test_main)
target_compile_definitions(observer_trial PRIVATE CAF_SUITE=observer_trial)
target_compile_definitions(regeneration_latency PRIVATE
  LEDGER_NODE_BINARY="$<TARGET_FILE:ledger-node>")
add_dependencies(regeneration_latency ledger-node)

add_executable(schedule_probe "${PROJECT_SOURCE_DIR}/tests/runtime/trigger/schedule_probe.cpp")
target_link_libraries(schedule_probe PRIVATE coppice::runtime)

coppice_use_headers(
  coppice_process_support beating-node faulty-node ledger-node coppice_trial ${trials})

# Shorter limits need a quiet machine: a node that gets no processor for 300 ms
# is silent as well.
coppice_add_test(process.busy_trial COMMAND busy_trial 5 3s)
coppice_add_test(process.cluster_trial COMMAND task_trial
  --managers 3 --shards 2 --workers 2 --tasks 600
  --kills 5 --freezes 3 --losses 1 --partitions 4)
coppice_add_test(process.service_trial COMMAND service_trial 12 owner gateway manager --gentle)
coppice_add_test(process.regeneration_trial COMMAND regeneration_trial --regenerations 13 --gentle)
# Without a limit on the latency, which would need a quiet machine.
coppice_add_test(process.regeneration_latency COMMAND regeneration_latency 1 0)

coppice_add_test(process.schedules NEEDS schedule_probe COMMAND trials/compare_schedules.py
  $<TARGET_FILE:schedule_probe> --expressions 2000 --changes 0.2)

set(coppice $<TARGET_FILE:coppice>)
coppice_add_test(process.trigger_trial
  COMMAND trials/trigger_trial.py ${coppice} --kills 3 --jumps 2)
coppice_add_test(process.node_trigger_trial
  COMMAND trials/node_trigger_trial.py ${coppice} --events 6 --moves 3 --alone 25)
coppice_add_test(process.adoption_trial
  COMMAND trials/adoption_trial.py ${coppice} --commands 6 --restarts 9 --megabytes 1)
coppice_add_test(process.goodput_trial
  COMMAND trials/goodput_trial.py ${coppice} --parts full --seconds 60 --cuts 8 16 --lease 6)
coppice_add_test(process.keeper_trial COMMAND trials/keeper_trial.py ${coppice} --restarts 8)
add_library(bad_disk MODULE support/bad_disk.c)
coppice_add_test(process.disks_trial NEEDS bad_disk
  COMMAND trials/disks_trial.py ${coppice} $<TARGET_FILE:bad_disk>)
coppice_add_test(process.damage_trial
  COMMAND trials/damage_trial.py ${coppice} --three 3 --one 6 --lanes 1)
foreach(name visitor secrets resources sharing people fleet daemons inputs registry names running members neighbours
    slurm slurm_answers shell output renewal resume slips state takeover change setups stop bench supervision shards
    addresses gangs everyday strangers pipelines lab)
  coppice_add_test(process.${name}_trial COMMAND trials/${name}_trial.py ${coppice})
endforeach()
coppice_add_test(process.user_code_trial NEEDS faulty-node
  COMMAND trials/user_code_trial.py $<TARGET_FILE:faulty-node>)
coppice_add_test(process.networks_pairs_trial COMMAND trials/networks_trial.py ${coppice} pairs)
coppice_add_test(process.networks_bulk_trial COMMAND trials/networks_trial.py ${coppice} bulk)
foreach(part secure renewals switch)
  coppice_add_test(process.tls_${part}_trial COMMAND trials/tls_trial.py ${coppice} ${part})
endforeach()
foreach(store managers imitation)
  coppice_add_test(process.files_trial_${store}
    COMMAND trials/files_trial.py ${coppice} ${store})
endforeach()
coppice_add_test(process.large_files_trial
  COMMAND trials/large_files_trial.py ${coppice} --megabytes 96 --replacements 3)
# promtool is there if scripts/install/prometheus has run.
coppice_add_test(process.monitoring_trial
  COMMAND trials/monitoring_trial.py ${coppice} "${PROJECT_SOURCE_DIR}/build/prometheus")
