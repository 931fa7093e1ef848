# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

file(GLOB_RECURSE sources CONFIGURE_DEPENDS "*.cpp")
list(FILTER sources EXCLUDE REGEX "/main.cpp$|/apps/startup/")

# A node carries the reporter within itself. Sanitizers cannot be static.
add_executable(coppice_reporter reporter/main.cpp)
target_link_libraries(coppice_reporter PRIVATE coppice::options)
set_target_properties(coppice_reporter PROPERTIES
  COMPILE_OPTIONS "-O2;-fno-exceptions" LINK_OPTIONS "-static;-s;LINKER:--gc-sections")
set(reporter "${CMAKE_CURRENT_BINARY_DIR}/reporter_bytes.cpp")
add_custom_command(OUTPUT "${reporter}" DEPENDS coppice_reporter reporter/embed.cmake VERBATIM
  COMMAND "${CMAKE_COMMAND}" "-DIN=$<TARGET_FILE:coppice_reporter>" "-DOUT=${reporter}"
    -P "${CMAKE_CURRENT_SOURCE_DIR}/reporter/embed.cmake")
set_source_files_properties("${reporter}" PROPERTIES COMPILE_OPTIONS -w SKIP_PRECOMPILE_HEADERS ON)

coppice_add_layer(apps ${sources} "${reporter}")
target_link_libraries(coppice_apps PUBLIC coppice::gateway
  PRIVATE Boost::program_options libedit::libedit)
# A manager mostly allocates small blocks from many threads. Only new and delete
# use jemalloc: as the malloc of the whole process it could not be started
# together with preloaded libraries such as faketime. Sanitizers have their own
# allocator.
find_library(JEMALLOC_ARCHIVE NAMES libjemalloc_pic.a)
if(JEMALLOC_ARCHIVE AND NOT COPPICE_SANITIZE)
  set(new_and_delete "${CMAKE_CURRENT_BINARY_DIR}/libcoppice_new.a")
  set(renames "")
  foreach(name malloc calloc realloc free aligned_alloc memalign posix_memalign
          valloc malloc_usable_size malloc_message malloc_stats_print)
    list(APPEND renames --redefine-sym ${name}=coppice_${name})
  endforeach()
  execute_process(
    COMMAND "${CMAKE_OBJCOPY}" ${renames} "${JEMALLOC_ARCHIVE}" "${new_and_delete}.new"
    COMMAND_ERROR_IS_FATAL ANY)
  file(COPY_FILE "${new_and_delete}.new" "${new_and_delete}" ONLY_IF_DIFFERENT)
  target_link_libraries(coppice_apps PUBLIC "${new_and_delete}")
  set_property(GLOBAL PROPERTY COPPICE_ALLOCATOR "${new_and_delete}")
endif()
target_compile_definitions(coppice_apps PRIVATE COPPICE_VERSION="${PROJECT_VERSION}")

if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/main.cpp")
  add_executable(coppice main.cpp)
  if(NOT COPPICE_SANITIZE)
    include(startup/FastStart.cmake)
  endif()
  target_link_libraries(coppice PRIVATE coppice::apps)
  set_target_properties(coppice PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}")
endif()
