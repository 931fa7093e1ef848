# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

include(TestSuites)

# CAF's own test library. Its implementation is compiled once, in main.cpp.
add_library(coppice_test_main STATIC support/main.cpp)
target_link_libraries(coppice_test_main
  PUBLIC coppice::options caf::core PRIVATE coppice::runtime)
target_compile_definitions(coppice_test_main
  PUBLIC COPPICE_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

# What scripts/test builds: everything that one label needs.
foreach(label unit actor cluster process bench fuzz)
  add_custom_target(coppice_${label}_tests)
endforeach()

# Adds a program with all suites below FOLDERS, or those that SUITES names, and
# a CTest entry LABEL.SUITE for each. Each runs in its own process, because a
# failed CAF_REQUIRE aborts. The timeout, in seconds, only catches hangs: slow
# machines take many times as long as this one.
function(coppice_add_tests program)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "LABEL;TIMEOUT" "FOLDERS;SUITES;LIBRARIES")
  set(suites ${arg_SUITES})
  foreach(folder IN LISTS arg_FOLDERS)
    file(GLOB_RECURSE found CONFIGURE_DEPENDS "${folder}/*_test.cpp")
    list(APPEND suites ${found})
  endforeach()
  coppice_suite_sources(sources ${program} ${suites})
  add_executable(${program} ${sources})
  # `coppice_suite_sources` has combined them already.
  set_target_properties(${program} PROPERTIES UNITY_BUILD OFF)
  target_link_libraries(${program} PRIVATE coppice_test_main ${arg_LIBRARIES})
  add_dependencies(coppice_${arg_LABEL}_tests ${program})
  foreach(source IN LISTS suites)
    get_filename_component(name "${source}" NAME_WE)
    # Without CAF's watchdog (-r): it is a thread, and some of them fork.
    add_test(NAME ${arg_LABEL}.${name}
      COMMAND ${program} -s "^${name}$" -n -v4 -r 0)
    set_tests_properties(${arg_LABEL}.${name} PROPERTIES LABELS ${arg_LABEL}
      TIMEOUT ${arg_TIMEOUT} FAIL_REGULAR_EXPRESSION "suites:  0"
      SKIP_RETURN_CODE 77)
  endforeach()
endfunction()

if(COPPICE_SANITIZE STREQUAL "thread")
  # The suites that start threads, in the layers without CAF. Not those of
  # gateway/api and gateway/forward: protobuf lays out maps differently for
  # ThreadSanitizer, so a library that was built without it cannot be used.
  set(threaded
    gateway/http/server_input_test.cpp
    gateway/http/server_stop_test.cpp
    gateway/http/server_test.cpp
    runtime/dispatch/slot_pool_test.cpp
    runtime/os/files_test.cpp
    storage/lmdb/lmdb_env_test.cpp
    storage/tables/tables_test.cpp)
  list(TRANSFORM threaded PREPEND "${CMAKE_CURRENT_SOURCE_DIR}/")
  coppice_add_tests(thread_tests LABEL unit TIMEOUT 600
    SUITES ${threaded} LIBRARIES coppice::http)
  return()
endif()

coppice_add_tests(runtime_tests LABEL unit TIMEOUT 600
  FOLDERS runtime tls config LIBRARIES coppice::config)
coppice_add_tests(storage_tests LABEL unit TIMEOUT 600
  FOLDERS storage planning files LIBRARIES coppice::planning coppice::config)
coppice_add_tests(http_tests LABEL unit TIMEOUT 600
  FOLDERS gateway/http LIBRARIES coppice::http)
coppice_add_tests(cluster_tests LABEL cluster TIMEOUT 1200
  FOLDERS cluster LIBRARIES coppice::planning)
coppice_add_tests(gateway_tests LABEL unit TIMEOUT 600
  FOLDERS gateway/api gateway/forward gateway/host gateway/metrics gateway/upstream
  LIBRARIES coppice::http)
# It is shorter by default, and longer with `scripts/soak http_fuzz`.
set_tests_properties(unit.hostile_clients_test PROPERTIES
  ENVIRONMENT "COPPICE_FUZZ_SECONDS=60")
file(GLOB fixtures CONFIGURE_DEPENDS "actors/*_fixture.cpp")
add_library(coppice_actor_fixtures STATIC ${fixtures})
target_link_libraries(coppice_actor_fixtures
  PUBLIC coppice_test_main coppice::actors)
coppice_add_tests(actor_tests LABEL actor TIMEOUT 600
  FOLDERS actors gateway/actors
  LIBRARIES coppice_actor_fixtures coppice::gateway)
coppice_add_tests(apps_tests LABEL unit TIMEOUT 600
  FOLDERS apps examples LIBRARIES coppice::apps seat-desk-service)
coppice_compile_quickly(coppice_actors coppice_gateway coppice_apps
  coppice_actor_fixtures actor_tests apps_tests)
# These connect by TCP. On a busy machine an actor system of CAF 0.17 may end
# before its broker: memory that is lost at exit says nothing there.
set_tests_properties(actor.worker_link_test actor.middleman_test unit.client_test
  unit.client_commands_test unit.logs_command_test unit.submit_command_test
  unit.watch_command_test
  PROPERTIES ENVIRONMENT "ASAN_OPTIONS=detect_leaks=0")
add_subdirectory(process)
add_subdirectory(docs)
add_subdirectory(generated)

add_test(NAME process.lint_test
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/scripts/lint_test.py")
add_test(NAME process.release_test
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/scripts/release_test.py")
add_test(NAME process.python
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/python/run" $<TARGET_FILE:coppice>)
set_tests_properties(process.lint_test process.release_test process.python
  PROPERTIES LABELS process TIMEOUT 600
  SKIP_RETURN_CODE 77)

if(NOT COPPICE_SANITIZE)
  add_subdirectory(fuzz)
endif()
