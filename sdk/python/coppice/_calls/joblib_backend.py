# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

from __future__ import annotations

import functools
import types
from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Any

from joblib.parallel import AutoBatchingMixin, ParallelBackendBase  # type: ignore[import]

from .call import Future
from .fingerprint import Fingerprints
from .unpacking import call_initialized

if TYPE_CHECKING:
    from .executor import Executor


class Backend(AutoBatchingMixin, ParallelBackendBase):  # type: ignore[misc]
    """A joblib backend that runs batches of calls in the cluster."""

    # Without a pool, each batch starts a process.
    MIN_IDEAL_BATCH_DURATION: float = 5
    MAX_IDEAL_BATCH_DURATION = 30
    supports_timeout = supports_retrieve_callback = True
    default_n_jobs = -1

    def __init__(self, pool: Executor) -> None:
        super().__init__()
        self.pool = pool
        self.open: set[Any] = set()
        self.initializer: tuple[bytes, Callable[[], object]] | None = None
        if pool._tracker.pool:
            self.MIN_IDEAL_BATCH_DURATION, self.MAX_IDEAL_BATCH_DURATION = 0.2, 2

    def configure(self, n_jobs: int = 1, parallel: object = None, *, initializer: Callable[..., object] | None = None,
                  initargs: Iterable[object] = (), **_: object) -> int:
        self.initializer = None
        if initializer:
            bound = functools.partial(initializer, *initargs)
            self.initializer = Fingerprints(self.pool._classes).of(bound), bound
        return int(super().configure(n_jobs, parallel))

    def effective_n_jobs(self, n_jobs: int | None) -> int:
        # With 1, joblib would run the calls locally.
        return n_jobs if n_jobs and n_jobs > 0 else max(self.pool._tracker.slots, 2)

    def compute_batch_size(self) -> int:
        # With a key, the calls must be the same in each program, so batching must not depend on timing.
        return 1 if self.pool._is_kept else int(super().compute_batch_size())

    def submit(self, func: Callable[[], object], callback: Callable[[Any], object] | None = None) -> Any:
        if self.initializer:
            func = functools.partial(call_initialized, *self.initializer, func)
        try:
            future = self.pool.submit(func)
        except Exception as why:  # joblib submits from callbacks, where an exception would be lost.
            (future := Future(False))._fail(why)
            # Before version 1.3, the callback only submits the next batch.
            callback = callback if hasattr(ParallelBackendBase, "supports_retrieve_callback") else None
        self.open.add(future)
        future.add_done_callback(self.open.discard)
        if callback:
            future.add_done_callback(callback)
        return types.SimpleNamespace(get=future.result)

    apply_async = submit

    def retrieve_result_callback(self, out: Any) -> Any:
        return out.result()

    def abort_everything(self, ensure_ready: bool = True) -> None:
        for future in list(self.open):
            future._abort()
