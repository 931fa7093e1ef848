# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# The examples, links and source paths in the Markdown files.
coppice_add_test(process.docs COMMAND check_docs.py $<TARGET_FILE:coppice>)
