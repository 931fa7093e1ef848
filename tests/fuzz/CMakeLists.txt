# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# libFuzzer needs clang, and libraries without instrumentation: the preset `test`.
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang" OR NOT CMAKE_UNITY_BUILD)
  # Never built: it gives scripts/lint the compile commands.
  file(GLOB fuzzers CONFIGURE_DEPENDS "*_fuzzer.cpp")
  add_library(coppice_fuzzer_sources OBJECT EXCLUDE_FROM_ALL ${fuzzers})
  target_link_libraries(coppice_fuzzer_sources PRIVATE coppice::config)
  return()
endif()

add_compile_options(-g1 -fsanitize=fuzzer,address,undefined -fno-sanitize-recover=all
  -fno-sanitize=vptr,function)
add_compile_definitions(_GLIBCXX_ASSERTIONS)
add_link_options(-fsanitize=fuzzer,address,undefined LINKER:--allow-multiple-definition)
list(FILTER coppice_common_headers EXCLUDE REGEX "^<caf/")
coppice_add_headers(coppice_fuzzer_headers)

# Adds the program NAME_fuzzer and the test fuzz.NAME, which tries RUNS inputs.
# Only NAME_fuzzer.cpp and the SOURCES (patterns) are instrumented, as one file.
# The rest comes from the ordinary libraries: the first definition wins.
function(coppice_add_fuzzer name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "RUNS" "SOURCES")
  set(program "${CMAKE_CURRENT_BINARY_DIR}/${name}_fuzzer")
  list(TRANSFORM arg_SOURCES PREPEND "${PROJECT_SOURCE_DIR}/")
  file(GLOB sources RELATIVE "${PROJECT_SOURCE_DIR}" ${arg_SOURCES} ${name}_fuzzer.cpp)
  list(TRANSFORM sources REPLACE "(.+)" "#include \"\\1\"" OUTPUT_VARIABLE includes)
  list(JOIN includes "\n" includes)
  file(CONFIGURE OUTPUT "${program}.cpp" CONTENT "${includes}\n")
  add_executable(${name}_fuzzer "${program}.cpp")
  target_link_libraries(${name}_fuzzer PRIVATE coppice::config caf::core)
  coppice_prepare_for_headers(${name}_fuzzer)
  target_precompile_headers(${name}_fuzzer REUSE_FROM coppice_fuzzer_headers)

  file(GLOB seeds CONFIGURE_DEPENDS "seeds/${name}/*")
  list(JOIN seeds "," seeds)
  set(run "${program}" "-seed_inputs=${seeds}" -max_len=16384 -timeout=10
    -rss_limit_mb=1024 -malloc_limit_mb=128 -verbosity=0 -print_funcs=0
    -print_final_stats=1)
  coppice_add_test(fuzz.${name} FILES ${name}_fuzzer.cpp NEEDS ${name}_fuzzer
    COVERS ${sources} tests/fuzz/seeds/${name} tests/fuzz/CMakeLists.txt
    COMMAND ${run} -seed=1 -runs=${arg_RUNS})
  # Only with `ctest -C soak`.
  add_test(NAME soak.${name} CONFIGURATIONS soak COMMAND ${run} -max_total_time=300)
  set_tests_properties(soak.${name} PROPERTIES LABELS soak TIMEOUT 600)
endfunction()

coppice_add_fuzzer(basp RUNS 5000 SOURCES apps/client/basp_codec.cpp runtime/link/sliced_link.cpp)
coppice_add_fuzzer(condition RUNS 10000
  SOURCES runtime/flow/condition.cpp runtime/flow/decimal.cpp)
coppice_add_fuzzer(manifest RUNS 20000 SOURCES runtime/files/*.cpp)
coppice_add_fuzzer(cron RUNS 10000 SOURCES runtime/calendar/cron*.cpp)
coppice_add_fuzzer(crontab RUNS 1000
  SOURCES config/crontab/*.cpp)
coppice_add_fuzzer(definition RUNS 2000
  SOURCES config/definitions/*.cpp config/crontab/toml_text.cpp
    config/node/command_words.cpp config/node/quoting.cpp)
coppice_add_fuzzer(gauge RUNS 10000 SOURCES runtime/service/gauge_text.cpp)
coppice_add_fuzzer(inputs RUNS 10000
  SOURCES runtime/files/ignore_rules.cpp runtime/spec/environment.cpp runtime/spec/script.cpp
    config/environments/*.cpp)
coppice_add_fuzzer(json RUNS 5000
  SOURCES runtime/json/json_cutter.cpp runtime/json/json_shape.cpp)
coppice_add_fuzzer(link RUNS 5000
  SOURCES runtime/link/frame_*.cpp runtime/link/bulk_[lw]*.cpp runtime/link/sliced_link.cpp)
coppice_add_fuzzer(output RUNS 10000 SOURCES runtime/output/output_end.cpp)
coppice_add_fuzzer(pages RUNS 5000
  SOURCES storage/lmdb/file_check.cpp storage/lmdb/lmdb_damage.cpp storage/lmdb/lmdb_pages.cpp
    storage/lmdb/row_checksum.cpp storage/lmdb/tree_walk.cpp)
coppice_add_fuzzer(placeholders RUNS 10000
  SOURCES runtime/fill/placeholders.cpp runtime/fill/date_form.cpp
    runtime/spec/item_list.cpp runtime/fill/text_filler.cpp
    runtime/json/json_members.cpp runtime/flow/run_dates.cpp)
coppice_add_fuzzer(progress RUNS 10000
  SOURCES runtime/progress/*.cpp runtime/os/line_cutter.cpp)
coppice_add_fuzzer(shell RUNS 3000
  SOURCES runtime/fill/shell_*.cpp runtime/fill/here_document.cpp runtime/fill/*_finder.cpp)
coppice_add_fuzzer(slurm RUNS 1000 SOURCES config/slurm/*.cpp config/node/index_ranges.cpp)
coppice_add_fuzzer(spec RUNS 20000 SOURCES runtime/spec/spec_pattern.cpp)
coppice_add_fuzzer(stranger RUNS 10000
  SOURCES tls/invitation.cpp runtime/access/identity.cpp runtime/os/frame.cpp)
coppice_add_fuzzer(table RUNS 5000
  SOURCES runtime/spec/csv_reader.cpp runtime/spec/item_table.cpp runtime/fill/item_fields.cpp
    runtime/spec/table_header.cpp runtime/spec/row_files.cpp runtime/text/user_text.cpp)
coppice_add_fuzzer(visitor RUNS 10000
  SOURCES gateway/forward/visitor_rules.cpp gateway/upstream/websocket_frames.cpp
    gateway/upstream/head_rules.cpp gateway/upstream/route_table.cpp
    gateway/http/wire.cpp)
coppice_add_fuzzer(words RUNS 10000
  SOURCES config/node/command_words.cpp config/node/quoting.cpp)
