# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

from __future__ import annotations

import types
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from joblib.parallel import AutoBatchingMixin, ParallelBackendBase  # type: ignore[import]

if TYPE_CHECKING:
    from .executor import Executor


class Backend(AutoBatchingMixin, ParallelBackendBase):  # type: ignore[misc]
    # Each batch starts a process.
    MIN_IDEAL_BATCH_DURATION = 5
    MAX_IDEAL_BATCH_DURATION = 30
    supports_timeout = supports_retrieve_callback = True
    default_n_jobs = -1

    def __init__(self, pool: Executor) -> None:
        super().__init__()
        self.pool = pool
        self.open: set[Any] = set()

    def effective_n_jobs(self, n_jobs: int | None) -> int:
        return n_jobs if n_jobs and n_jobs > 0 else max(self.pool._tracker.slots, 2)  # With 1, joblib stays here.

    def compute_batch_size(self) -> int:
        # Positions must not depend on times.
        return 1 if self.pool._is_kept else int(super().compute_batch_size())

    def submit(self, func: Callable[[], object], callback: Callable[[Any], object] | None = None) -> Any:
        self.open.add(future := self.pool.submit(func))
        future.add_done_callback(self.open.discard)
        if callback:
            future.add_done_callback(callback)
        return types.SimpleNamespace(get=future.result)

    apply_async = submit

    def retrieve_result_callback(self, out: Any) -> Any:
        return out.result()

    def abort_everything(self, ensure_ready: bool = True) -> None:
        for future in () if self.pool._is_kept else list(self.open):
            future.task.cancel()
