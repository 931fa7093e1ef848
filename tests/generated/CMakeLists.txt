# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# Checks of what is generated from the sources.
add_test(NAME process.openapi
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/lint-openapi"
    "${PROJECT_BINARY_DIR}/gateway/openapi.json" "${PROJECT_SOURCE_DIR}/build/browser")
add_test(NAME process.typescript_client
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/typescript_client.py" $<TARGET_FILE:coppice>
    "${PROJECT_BINARY_DIR}/gateway/openapi.json" "${PROJECT_SOURCE_DIR}/build/browser")
set_tests_properties(process.openapi process.typescript_client PROPERTIES LABELS process TIMEOUT 300
  SKIP_RETURN_CODE 77)
add_dependencies(coppice_process_tests coppice_openapi)

add_test(NAME process.options_page
  COMMAND "${PROJECT_SOURCE_DIR}/config/node/options_page.py" --check $<TARGET_FILE:coppice>)
set_tests_properties(process.options_page PROPERTIES LABELS process TIMEOUT 300)
add_dependencies(coppice_process_tests coppice)
