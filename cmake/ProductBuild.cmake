# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# CMake has one compiler for each build folder. So that clang can compile the tests
# quickly against the code that users run, the folder of the preset `test` imports
# the libraries and the program from the folder of `release`.

set(coppice_libraries
  options proto runtime tls files storage planning config worker actors dashboard http gateway apps sdk)

# Describes the product of this build folder for `coppice_import_product`.
function(coppice_export_product)
  list(TRANSFORM coppice_libraries PREPEND coppice_ OUTPUT_VARIABLE targets)
  get_property(has_dashboard GLOBAL PROPERTY COPPICE_HAS_DASHBOARD)
  set_target_properties(coppice PROPERTIES HAS_DASHBOARD ${has_dashboard} EXPORT_PROPERTIES HAS_DASHBOARD)
  export(TARGETS coppice ${targets} NAMESPACE product:: FILE product.cmake)
endfunction()

# Gives the targets of COPPICE_PRODUCT_DIR their usual names. It does not build
# them: scripts/testing/build does.
function(coppice_import_product)
  if(NOT EXISTS "${COPPICE_PRODUCT_DIR}/product.cmake")
    message(FATAL_ERROR "There is no product in ${COPPICE_PRODUCT_DIR}; scripts/test builds it first.")
  endif()
  include("${COPPICE_PRODUCT_DIR}/product.cmake")
  foreach(name IN LISTS coppice_libraries)
    # Compilers do not warn about system headers.
    set_target_properties(product::coppice_${name} PROPERTIES SYSTEM OFF)
    if(NOT TARGET coppice::${name})
      add_library(coppice::${name} ALIAS product::coppice_${name})
    endif()
  endforeach()
  # The product's options are for another compiler.
  set_target_properties(product::coppice_options PROPERTIES
    INTERFACE_COMPILE_OPTIONS "" INTERFACE_LINK_LIBRARIES coppice::options)
  add_executable(coppice ALIAS product::coppice)
  file(CREATE_LINK "${COPPICE_PRODUCT_DIR}/coppice" "${PROJECT_BINARY_DIR}/coppice" SYMBOLIC)
  add_custom_target(coppice_proto_headers)
  get_target_property(has_dashboard coppice HAS_DASHBOARD)
  set_property(GLOBAL PROPERTY COPPICE_HAS_DASHBOARD ${has_dashboard})
endfunction()

# A linker keeps the first copy of each template and inline function. This puts the
# optimised copies of the imported rules before those of a test program.
function(coppice_link_product_first program)
  if(TARGET product::coppice)
    target_link_libraries(${program} PRIVATE coppice::planning)
    target_link_options(${program} PRIVATE LINKER:--whole-archive
      $<TARGET_FILE:coppice::proto> $<TARGET_FILE:coppice::runtime> $<TARGET_FILE:coppice::storage>
      $<TARGET_FILE:coppice::planning> LINKER:--no-whole-archive)
  endif()
endfunction()
