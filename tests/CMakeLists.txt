# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

include(TestSuites)

# CAF's own test library. Its implementation is compiled once, in main.cpp.
add_library(coppice_test_main STATIC support/main.cpp)
target_link_libraries(coppice_test_main
  PUBLIC coppice::options caf::core PRIVATE coppice::runtime)
target_compile_definitions(coppice_test_main
  PUBLIC COPPICE_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

# Adds a program with all suites below FOLDERS, or those that SUITES names, and
# a CTest entry LABEL.SUITE for each. Each runs in its own process, because a
# failed CAF_REQUIRE aborts.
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
  coppice_link_product_first(${program})
  coppice_use_headers(${program})
  foreach(source IN LISTS suites)
    get_filename_component(name "${source}" NAME_WE)
    # With clang, CAF compares names; with GCC it searches for a pattern.
    set(filter ${name})
    if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
      set(filter "^${name}$")
    endif()
    # Without CAF's watchdog (-r): it is a thread, and some of them fork.
    coppice_add_test(${arg_LABEL}.${name} FILES "${source}" TIMEOUT ${arg_TIMEOUT}
      COMMAND ${program} -s "${filter}" -n -v4 -r 0)
    set_tests_properties(${arg_LABEL}.${name} PROPERTIES
      FAIL_REGULAR_EXPRESSION "suites:  0")
  endforeach()
endfunction()

if(COPPICE_SANITIZE STREQUAL "thread")
  # The suites that start threads, in the layers without CAF. Not those of
  # gateway/ above the server: protobuf lays out maps differently for
  # ThreadSanitizer, so a library that was built without it cannot be used.
  set(threaded
    gateway/http/server_input_test.cpp
    gateway/http/server_stop_test.cpp
    gateway/http/server_test.cpp
    runtime/dispatch/slot_pool_test.cpp
    runtime/os/files_test.cpp
    storage/check/group_check_test.cpp
    storage/lmdb/file_check_test.cpp
    storage/lmdb/lmdb_env_test.cpp
    storage/tables/tables_test.cpp)
  list(TRANSFORM threaded PREPEND "${CMAKE_CURRENT_SOURCE_DIR}/")
  # The simulation of chunks has one thread, and would take minutes here.
  file(GLOB file_suites CONFIGURE_DEPENDS files/*_test.cpp)
  list(FILTER file_suites EXCLUDE REGEX "chunk_safety_test")
  coppice_add_tests(thread_tests LABEL unit
    SUITES ${threaded} ${file_suites} FOLDERS tls
    LIBRARIES coppice::http coppice::planning coppice::files)
  return()
endif()

coppice_add_tests(runtime_tests LABEL unit
  FOLDERS runtime tls config LIBRARIES coppice::config)
coppice_add_tests(storage_tests LABEL unit
  FOLDERS storage planning files worker LIBRARIES coppice::planning coppice::worker)
coppice_add_tests(http_tests LABEL unit
  FOLDERS gateway/http LIBRARIES coppice::http)
coppice_add_tests(cluster_tests LABEL cluster TIMEOUT 1200
  FOLDERS cluster LIBRARIES coppice::planning)
coppice_add_tests(gateway_tests LABEL unit
  FOLDERS gateway/api gateway/forward gateway/host gateway/metrics gateway/upstream
  LIBRARIES coppice::http)
file(GLOB fixtures CONFIGURE_DEPENDS "actors/*_fixture.cpp")
add_library(coppice_actor_fixtures STATIC ${fixtures})
target_link_libraries(coppice_actor_fixtures
  PUBLIC coppice_test_main coppice::actors)
coppice_use_headers(coppice_actor_fixtures)
coppice_add_tests(actor_tests LABEL actor
  FOLDERS actors gateway/actors
  LIBRARIES coppice_actor_fixtures coppice::gateway)
coppice_add_tests(apps_tests LABEL unit
  FOLDERS apps examples LIBRARIES coppice::apps seat-desk-service)
# These connect by TCP. On a busy machine an actor system of CAF 0.17 may end
# before its broker: memory that is lost at exit says nothing there.
set_tests_properties(actor.worker_link_test actor.middleman_test unit.client_test
  unit.client_commands_test unit.logs_command_test unit.submit_command_test
  unit.watch_command_test
  PROPERTIES ENVIRONMENT "ASAN_OPTIONS=detect_leaks=0")
add_subdirectory(simulation)
add_subdirectory(process)
add_subdirectory(docs)
add_subdirectory(generated)

coppice_add_test(unit.terminal_test FILES browser/terminal_test.mjs
  COMMAND node "${CMAKE_CURRENT_SOURCE_DIR}/browser/terminal_test.mjs")
coppice_add_test(process.batches_test COMMAND scripts/batches_test.py)
coppice_add_test(process.layers_test COMMAND scripts/layers_test.py)
coppice_add_test(process.lint_test COMMAND scripts/lint_test.py)
coppice_add_test(process.loops_test COMMAND scripts/loops_test.py)
coppice_add_test(process.process_dump_test COMMAND scripts/process_dump_test.py)
coppice_add_test(process.release_test COMMAND scripts/release_test.py)
coppice_add_test(process.stages_test COMMAND scripts/stages_test.py)
coppice_add_test(process.system_headers_test COMMAND scripts/system_headers_test.py)
coppice_add_test(process.testing_test COMMAND scripts/testing_test.py)
coppice_add_test(process.version_test
  COMMAND scripts/version_test.py $<TARGET_FILE:coppice> "${COPPICE_PRODUCT_DIR}")
file(GLOB python_tests CONFIGURE_DEPENDS "python/*_test.py")
foreach(file IN LISTS python_tests)
  get_filename_component(name "${file}" NAME_WE)
  coppice_add_test(process.python_${name} FILES "${file}"
    COMMAND python/run $<TARGET_FILE:coppice> -p ${name}.py)
  set_tests_properties(process.python_${name} PROPERTIES FAIL_REGULAR_EXPRESSION "Ran 0 tests")
endforeach()
coppice_add_test(process.python_install_test COMMAND python/install_test $<TARGET_FILE:coppice>)

# The npm modules are there if scripts/browser-modules has run.
get_property(has_dashboard GLOBAL PROPERTY COPPICE_HAS_DASHBOARD)
if(has_dashboard)
  set(arguments $<TARGET_FILE:coppice> "${PROJECT_SOURCE_DIR}/build/browser")
  coppice_add_test(process.chat_trial COMMAND browser/chat_trial.py ${arguments})
  coppice_add_test(process.member_pages_trial COMMAND browser/member_pages_trial.py ${arguments})
  foreach(script IN ITEMS states actions)
    coppice_add_test(process.dashboard_${script}_trial COMMAND browser/truth_trial.py ${arguments} ${script}.mjs)
  endforeach()
  coppice_add_test(process.sign_in_trial COMMAND browser/sign_in_trial.py ${arguments})
  foreach(part 1 2 3)
    coppice_add_test(process.dashboard_trial_${part}
      COMMAND browser/dashboard_trial.py ${arguments} --part ${part}/3)
  endforeach()
endif()

if(NOT COPPICE_SANITIZE)
  add_subdirectory(fuzz)
endif()
