# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

LOCAL_COMMANDS = "node", "restore", "check", "slurm"


def with_patience(words):
    """Adds --patience to a coppice command. On a busy machine, a start or an election can outlast the default 4 s."""
    if words[0] in LOCAL_COMMANDS or any(str(x).startswith("--patience") for x in words):
        return words
    return words[0], "--patience=30s", *words[1:]
