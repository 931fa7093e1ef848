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
  SLOW_DISK_LIBRARY="$<TARGET_FILE:slow_disk>")

# It is preloaded, and must not load a sanitizer before the program does.
add_library(slow_disk MODULE support/slow_disk.c)
target_link_libraries(slow_disk PRIVATE coppice::options ${CMAKE_DL_LIBS})
target_compile_options(slow_disk PRIVATE -fno-sanitize=all)
target_link_options(slow_disk PRIVATE -fno-sanitize=all)
add_dependencies(coppice_process_support slow_disk)

add_executable(beating-node support/beating_node.cpp)
target_link_libraries(beating-node PRIVATE coppice::sdk)

file(GLOB suites CONFIGURE_DEPENDS "*_test.cpp")
coppice_add_tests(process_tests LABEL process TIMEOUT 900
  SUITES ${suites} LIBRARIES coppice_process_support)
add_dependencies(process_tests coppice word-count beating-node)
target_compile_definitions(process_tests PRIVATE
  SCHEDULING_CLIENT="${PROJECT_SOURCE_DIR}/examples/python/scheduling_client.py"
  COPPICE_FORMATS="${CMAKE_CURRENT_SOURCE_DIR}/formats"
  BEATING_NODE_BINARY="$<TARGET_FILE:beating-node>")
# These measure time, or have nodes that are soon taken for dead. The others
# mostly wait, and can do so in parallel.
set_tests_properties(process.exclusive_test process.nodes_test
  process.observer_test process.partition_test process.regeneration_test
  PROPERTIES RUN_SERIAL ON)

# A trial is a program of its own: scripts/soak runs its full form.
add_library(coppice_trial STATIC
  trials/fault_plan.cpp trials/faults.cpp trials/history.cpp trials/journal.cpp
  trials/judgement.cpp trials/load.cpp trials/parts.cpp trials/trial_options.cpp
  trials/world.cpp)
target_link_libraries(coppice_trial PUBLIC coppice_process_support)
coppice_add_tests(trial_tests LABEL unit TIMEOUT 600
  SUITES "${CMAKE_CURRENT_SOURCE_DIR}/trials/trial_judgement_test.cpp"
  LIBRARIES coppice_trial)
add_executable(task_trial trials/task_trial.cpp)
target_link_libraries(task_trial PRIVATE coppice_trial)
add_dependencies(task_trial coppice)
foreach(name busy_trial autonomy_trial upgrade_trial split_trial flow_trial)
  add_executable(${name} trials/${name}.cpp)
  target_link_libraries(${name} PRIVATE coppice_trial)
  add_dependencies(${name} coppice)
endforeach()
add_library(coppice_service_trial STATIC
  trials/counting.cpp trials/regeneration_place.cpp)
target_link_libraries(coppice_service_trial PUBLIC coppice_process_support)
foreach(name service_trial regeneration_trial regeneration_latency)
  add_executable(${name} trials/${name}.cpp)
  target_link_libraries(${name} PRIVATE coppice_service_trial)
  add_dependencies(${name} coppice)
endforeach()
add_executable(ledger-node support/ledger_node.cpp)
target_link_libraries(ledger-node PRIVATE coppice::sdk)
target_compile_definitions(regeneration_latency PRIVATE
  LEDGER_NODE_BINARY="$<TARGET_FILE:ledger-node>")
add_dependencies(regeneration_latency ledger-node)
add_dependencies(coppice_process_tests task_trial split_trial flow_trial busy_trial
  autonomy_trial
  service_trial regeneration_trial regeneration_latency)
# Shorter limits need a quiet machine: a node that gets no processor for 300 ms
# is silent as well.
add_test(NAME process.busy_trial COMMAND busy_trial 20 1s 3s)
add_test(NAME process.task_trial COMMAND task_trial)
add_test(NAME process.cluster_trial COMMAND task_trial
  --managers 3 --shards 2 --workers 2 --tasks 900
  --kills 5 --freezes 2 --losses 1 --partitions 4)
add_test(NAME process.split_trial COMMAND split_trial
  --managers 3 --workers 2 --tasks 1500 --kills 5)
add_test(NAME process.flow_trial COMMAND flow_trial
  --managers 3 --workers 2 --tasks 600 --kills 5)
add_test(NAME process.autonomy_trial COMMAND autonomy_trial
  --managers 3 --away 12)
add_test(NAME process.service_trial COMMAND service_trial 14
  owner gateway manager)
add_test(NAME process.regeneration_trial COMMAND regeneration_trial
  --seconds 40)
# Without a limit on the latency, which would need a quiet machine.
add_test(NAME process.regeneration_latency COMMAND regeneration_latency 2 0)
set_tests_properties(process.task_trial process.cluster_trial
  process.split_trial process.flow_trial
  process.busy_trial process.autonomy_trial process.service_trial
  process.regeneration_trial process.regeneration_latency PROPERTIES
  LABELS process TIMEOUT 600 RUN_SERIAL ON SKIP_RETURN_CODE 77)

add_executable(schedule_probe
  "${PROJECT_SOURCE_DIR}/tests/runtime/trigger/schedule_probe.cpp")
target_link_libraries(schedule_probe PRIVATE coppice::runtime)
add_dependencies(coppice_process_tests schedule_probe)
add_test(NAME process.schedules COMMAND trials/compare_schedules.py
  $<TARGET_FILE:schedule_probe> --expressions 2000 --changes 0.2 --seed 1
  WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(process.schedules PROPERTIES LABELS process TIMEOUT 300)

# These exit with 77 where the clocks of nodes cannot be set.
add_test(NAME process.trigger_trial COMMAND trials/trigger_trial.py
  $<TARGET_FILE:coppice> --kills 3 --jumps 2
  WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
add_test(NAME process.node_trigger_trial COMMAND trials/node_trigger_trial.py
  $<TARGET_FILE:coppice> --events 6 --moves 3 --alone 25
  WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
add_test(NAME process.shell_trial COMMAND trials/shell_trial.py
  $<TARGET_FILE:coppice> WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
add_test(NAME process.output_trial COMMAND trials/output_trial.py
  $<TARGET_FILE:coppice> WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
add_test(NAME process.renewal_trial COMMAND trials/renewal_trial.py
  $<TARGET_FILE:coppice> WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
add_test(NAME process.adoption_trial COMMAND trials/adoption_trial.py
  $<TARGET_FILE:coppice> --commands 12 --restarts 9 --megabytes 8
  WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(process.trigger_trial process.node_trigger_trial
  process.shell_trial process.output_trial process.renewal_trial
  process.adoption_trial PROPERTIES
  LABELS process TIMEOUT 300 RUN_SERIAL ON SKIP_RETURN_CODE 77)

add_test(NAME process.visitor_trial COMMAND trials/visitor_trial.py
  $<TARGET_FILE:coppice> WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(process.visitor_trial PROPERTIES LABELS process TIMEOUT 300)

foreach(part secure renewals switch)
  add_test(NAME process.tls_${part}_trial COMMAND trials/tls_trial.py
    $<TARGET_FILE:coppice> ${part} WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
  set_tests_properties(process.tls_${part}_trial PROPERTIES
    LABELS process TIMEOUT 300 SKIP_RETURN_CODE 77)
endforeach()

add_test(NAME process.secrets_trial COMMAND trials/secrets_trial.py
  $<TARGET_FILE:coppice> WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(process.secrets_trial PROPERTIES
  LABELS process TIMEOUT 300 SKIP_RETURN_CODE 77)

add_test(NAME process.resources_trial COMMAND trials/resources_trial.py
  $<TARGET_FILE:coppice> WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(process.resources_trial PROPERTIES LABELS process TIMEOUT 300)

foreach(store managers imitation)
  add_test(NAME process.files_trial_${store} COMMAND trials/files_trial.py
    $<TARGET_FILE:coppice> ${store} WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
  set_tests_properties(process.files_trial_${store} PROPERTIES
    LABELS process TIMEOUT 600 SKIP_RETURN_CODE 77)
endforeach()

# promtool is there if scripts/install-prometheus has run.
add_test(NAME process.monitoring_trial COMMAND trials/monitoring_trial.py
  $<TARGET_FILE:coppice> "${PROJECT_SOURCE_DIR}/build/prometheus"
  WORKING_DIRECTORY "${CMAKE_CURRENT_SOURCE_DIR}")
set_tests_properties(process.monitoring_trial PROPERTIES
  LABELS process TIMEOUT 300 SKIP_RETURN_CODE 77)

# The npm modules are there if scripts/browser-modules has run.
get_property(has_dashboard GLOBAL PROPERTY COPPICE_HAS_DASHBOARD)
if(has_dashboard)
  add_test(NAME unit.terminal_test COMMAND node terminal_test.mjs
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}/tests/browser")
  set_tests_properties(unit.terminal_test PROPERTIES LABELS unit TIMEOUT 60)
  add_test(NAME process.dashboard_trial COMMAND dashboard_trial.py
    $<TARGET_FILE:coppice> "${PROJECT_SOURCE_DIR}/build/browser"
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}/tests/browser")
  add_test(NAME process.chat_trial COMMAND chat_trial.py
    $<TARGET_FILE:coppice> "${PROJECT_SOURCE_DIR}/build/browser"
    WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}/tests/browser")
  set_tests_properties(process.dashboard_trial process.chat_trial PROPERTIES
    LABELS process TIMEOUT 300 RUN_SERIAL ON SKIP_RETURN_CODE 77)
endif()
