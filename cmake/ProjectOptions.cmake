# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# coppice::options: how every target of ours is compiled.
add_library(coppice_options INTERFACE)
add_library(coppice::options ALIAS coppice_options)

target_include_directories(coppice_options INTERFACE "${PROJECT_SOURCE_DIR}")
target_compile_options(coppice_options INTERFACE
  -Wall -Wextra -Wpedantic -Wundef -Werror
  $<$<COMPILE_LANGUAGE:CXX>:-Wnon-virtual-dtor -Woverloaded-virtual>
  -fno-omit-frame-pointer "-fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=")
# CAF's macros number the types with __COUNTER__.
target_compile_options(coppice_options INTERFACE $<$<CXX_COMPILER_ID:Clang>:-Wno-c2y-extensions>)
if(NOT CMAKE_UNITY_BUILD)
  # CAF's headers lack it. Other builds have it from the precompiled header.
  target_compile_options(coppice_options INTERFACE -includestdint.h)
endif()
# Where many files are compiled as one, GCC takes each for a header, and the
# constants of one file seem to be shadowed in the next.
set(unity $<BOOL:$<TARGET_PROPERTY:UNITY_BUILD>>)
target_compile_options(coppice_options INTERFACE
  $<IF:${unity},$<$<CXX_COMPILER_ID:GNU>:-Wshadow=local>,-Wshadow>
  $<$<AND:${unity},$<COMPILE_LANG_AND_ID:CXX,GNU>>:-Wno-subobject-linkage>)
# These raise false alarms that come and go with the other files of a batch.
target_compile_options(coppice_options INTERFACE
  "$<$<CXX_COMPILER_ID:GNU>:-Wno-error=maybe-uninitialized;-Wno-error=free-nonheap-object>")
target_compile_definitions(coppice_options INTERFACE
  $<$<NOT:$<CONFIG:Release,None>>:_GLIBCXX_ASSERTIONS>)
# A GCC that was built for an old glibc, as that of conda-forge, times waits by
# the date. A clock that is set back would then stall the product.
target_compile_definitions(coppice_options INTERFACE "$<$<CXX_COMPILER_ID:GNU>:\
_GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT;_GLIBCXX_USE_PTHREAD_MUTEX_CLOCKLOCK>")

# Debian's hardening, with all symbols bound at the start. Its compilers make
# position-independent programs anyway.
if(CMAKE_BUILD_TYPE MATCHES "Rel")
  add_compile_options(-fstack-protector-strong -fstack-clash-protection
    -Wformat -Werror=format-security -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
  add_link_options(LINKER:-z,relro,-z,now)
  # So calls into libraries need no stub. Protobuf makes one for each field.
  add_compile_options(-fno-plt)
endif()

# Programs load the compiler's libraries, since those of the system may be older.
# Unlike RUNPATH, an RPATH also holds for what libraries need. CMAKE_BUILD_RPATH
# would append an empty entry, which stands for the working directory.
find_file(libstdcxx libstdc++.so PATHS ${CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES}
  NO_DEFAULT_PATH NO_CACHE REQUIRED)
file(REAL_PATH "${libstdcxx}" libstdcxx)
cmake_path(GET libstdcxx PARENT_PATH compiler_libraries)
if(NOT compiler_libraries STREQUAL "/usr/lib/${CMAKE_LIBRARY_ARCHITECTURE}")
  add_link_options(LINKER:--disable-new-dtags "LINKER:-rpath,${compiler_libraries}")
endif()

if(COPPICE_SANITIZE)
  # Everything, third-party inline code too. UBSan's null check reports CAF's
  # init_fun_factory.hpp:85 falsely. The others that are off take a quarter of
  # the time to compile: what they find is found by ASan, but for alignment,
  # which no processor asks for that Coppice runs on.
  add_compile_options(-fsanitize=${COPPICE_SANITIZE})
  add_link_options(-fsanitize=${COPPICE_SANITIZE})
  if(COPPICE_SANITIZE MATCHES "undefined")
    add_compile_options(-fno-sanitize-recover=all
      -fno-sanitize=null,vptr,object-size,alignment)
  endif()
  string(REPLACE "," ";" sanitizers "${COPPICE_SANITIZE}")
  foreach(sanitizer IN LISTS sanitizers)
    string(TOUPPER "COPPICE_SANITIZE_${sanitizer}" macro)
    target_compile_definitions(coppice_options INTERFACE "${macro}=1")
  endforeach()
endif()

# Adds the library coppice_NAME (alias coppice::NAME) of one layer.
function(coppice_add_layer name)
  add_library(coppice_${name} STATIC ${ARGN})
  add_library(coppice::${name} ALIAS coppice_${name})
  target_link_libraries(coppice_${name} PUBLIC coppice::options)
  coppice_split_cold_sources(coppice_${name})
  coppice_use_headers(coppice_${name})
endfunction()

# A batch of actors takes 3 GiB to compile.
cmake_host_system_information(RESULT memory_mib QUERY TOTAL_PHYSICAL_MEMORY)
cmake_host_system_information(RESULT cores QUERY NUMBER_OF_LOGICAL_CORES)
math(EXPR jobs "${memory_mib} / 3500")
if(jobs LESS 1)
  set(jobs 1)
elseif(jobs GREATER cores)
  set(jobs ${cores})
endif()
if(CMAKE_UNITY_BUILD)
  set_property(GLOBAL APPEND PROPERTY JOB_POOLS coppice_compilers=${jobs})
  set(CMAKE_JOB_POOL_COMPILE coppice_compilers)
  # Within that memory, GCC need hardly collect its garbage.
  add_compile_options($<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=1000000>)
endif()
