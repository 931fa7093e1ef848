# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# Checks of what is generated from the sources.
set(described "${COPPICE_PRODUCT_DIR}/gateway/openapi.json" "${PROJECT_SOURCE_DIR}/build/browser")
coppice_add_test(process.openapi COMMAND lint-openapi ${described})
coppice_add_test(process.typescript_client
  COMMAND typescript_client.py $<TARGET_FILE:coppice> ${described})
foreach(page options commands routes tasks)
  coppice_add_test(process.${page}_page
    COMMAND ../../scripts/reference/generate.py --check --only ${page} $<TARGET_FILE:coppice>)
endforeach()
coppice_add_test(process.python_option_table
  COMMAND ../../scripts/reference/generate.py --check --only python $<TARGET_FILE:coppice>)
coppice_add_test(process.man_page COMMAND python3 "${PROJECT_SOURCE_DIR}/packaging/describe.py"
  $<TARGET_FILE:coppice> "${CMAKE_CURRENT_BINARY_DIR}/texts")
