# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""The seed of a trial, by the same rule as in tests/support/seeds.hpp."""

import os


def first_seed():
    """Returns COPPICE_SEED, or else COPPICE_FIRST_SEED, which scripts/soak draws, or else 1."""
    return int(os.environ.get("COPPICE_SEED") or os.environ.get("COPPICE_FIRST_SEED") or 1)
