# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# The examples, links and source paths in the Markdown files.
add_test(NAME process.docs
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/check_docs.py" "$<TARGET_FILE:coppice>")
set_tests_properties(process.docs PROPERTIES LABELS process TIMEOUT 300)
add_dependencies(coppice_process_tests coppice)
