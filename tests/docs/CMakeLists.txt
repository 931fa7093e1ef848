# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# The examples, links and source paths in the Markdown files.
coppice_add_test(process.docs COMMAND check_docs.py $<TARGET_FILE:coppice>)

# The README and each guide, followed on a real node.
coppice_add_test(process.guides COMMAND guides_test.py $<TARGET_FILE:coppice>)
