# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# The files of the dashboard are part of the program, plain and gzipped.
# Third-party files come from npm, which runs once for each version of the lock
# file.
set(packages "${CMAKE_CURRENT_BINARY_DIR}/packages")
set(has_dashboard OFF)
if(COPPICE_DASHBOARD)
  find_program(COPPICE_NPM npm)
  find_program(COPPICE_GZIP gzip)
  set(why "npm or gzip is not installed")
  if(COPPICE_NPM AND COPPICE_GZIP)
    file(SHA256 "${CMAKE_CURRENT_SOURCE_DIR}/package-lock.json" lock)
    set(done "${packages}/${lock}")
    if(NOT EXISTS "${done}")
      file(REMOVE_RECURSE "${packages}")
      file(COPY package.json package-lock.json DESTINATION "${packages}")
      execute_process(
        COMMAND "${COPPICE_NPM}" ci --ignore-scripts --no-audit --no-fund
          --fetch-retries=1 --fetch-timeout=20000
        WORKING_DIRECTORY "${packages}" TIMEOUT 180
        RESULT_VARIABLE failed OUTPUT_VARIABLE said ERROR_VARIABLE said)
      if(NOT failed)
        file(TOUCH "${done}")
      endif()
      set(why "npm failed: ${said}")
    endif()
    if(EXISTS "${done}")
      set(has_dashboard ON)
    endif()
  endif()
  if(NOT has_dashboard AND COPPICE_DASHBOARD STREQUAL "AUTO")
    message(STATUS "The program gets no dashboard: ${why}")
  elseif(NOT has_dashboard)
    message(FATAL_ERROR "COPPICE_DASHBOARD=ON: ${why}")
  endif()
endif()

set(files)
if(has_dashboard)
  # PATH=FILE: the path for browsers, and the source file.
  file(GLOB own RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" CONFIGURE_DEPENDS
    "*.js" "*.css" "*.svg" "*.html" "pages/*.js")
  foreach(name IN LISTS own)
    list(APPEND files "/${name}=${CMAKE_CURRENT_SOURCE_DIR}/${name}")
  endforeach()
  set(modules "${packages}/node_modules")
  list(APPEND files
    "/lib/preact.js=${modules}/preact/dist/preact.mjs"
    "/lib/hooks.js=${modules}/preact/hooks/dist/hooks.mjs"
    "/lib/htm.js=${modules}/htm/dist/htm.module.js"
    "/lib/uplot.js=${modules}/uplot/dist/uPlot.esm.js"
    "/lib/uplot.css=${modules}/uplot/dist/uPlot.min.css"
    "/lib/dagre.js=${modules}/@dagrejs/dagre/dist/dagre.esm.js")
endif()
list(TRANSFORM files REPLACE "^[^=]*=" "" OUTPUT_VARIABLE sources)
set(list "${CMAKE_CURRENT_BINARY_DIR}/files.txt")
file(CONFIGURE OUTPUT "${list}" CONTENT "${files}" @ONLY)
set(generated "${CMAKE_CURRENT_BINARY_DIR}/files.cpp")
add_custom_command(
  OUTPUT "${generated}"
  COMMAND "${CMAKE_COMMAND}" "-DLIST=${list}" "-DOUT=${generated}"
    "-DGZIP=${COPPICE_GZIP}" -P "${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake"
  DEPENDS embed.cmake "${list}" ${sources}
  VERBATIM)
coppice_add_layer(dashboard "${generated}")
# Each file is one string literal.
set_source_files_properties("${generated}" PROPERTIES
  COMPILE_OPTIONS -Wno-overlength-strings SKIP_PRECOMPILE_HEADERS ON)
set_property(GLOBAL PROPERTY COPPICE_HAS_DASHBOARD "${has_dashboard}")
