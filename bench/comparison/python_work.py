# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Prints the seconds that a `map` takes on Coppice or Dask, with the start of the pool: SYSTEM WORK COUNT SLOTS.

The works `pooled` and `imports` use max_workers.
"""

import functools
import statistics
import sys
import time
import timeit
from typing import Any


def with_pandas(x: int) -> int:
    import pandas  # type: ignore[import]
    return int(pandas.Series([x]).sum())


def with_slow_import(x: int) -> int:
    if "model" not in sys.modules:
        time.sleep(3)
        sys.modules["model"] = sys
    return x


def with_array(x: int, array: Any) -> int:
    return x + int(array[x::50].max())


def main(system: str, work: str, count: int, slots: int) -> None:
    numpy, library = (__import__(x) for x in ("numpy", "distributed" if system == "dask" else "coppice"))
    more = {"array": numpy.random.rand(125_000 * count)} if work == "array" else {}
    functions = {"pandas": with_pandas, "array": with_array, "imports": with_slow_import}
    function: Any = functions.get(work, lambda x: x)
    size = slots if work in ("pooled", "imports") else None
    began = time.monotonic()
    with (library.Client(n_workers=slots, threads_per_worker=1, host="127.0.0.1", dashboard_address=None)
          if system == "dask"
          else library.Executor(library.Client(system), max_workers=size, python=sys.executable)) as pool:
        if work in ("call", "pooled"):
            items = iter(range(count))
            times = timeit.repeat(lambda: pool.submit(function, next(items)).result(), number=1, repeat=count)
            return print(1000 * statistics.median(times))
        if work == "imports":
            got = [x.result() for x in [pool.submit(function, x) for x in range(count)]]
        elif system == "dask":
            got = pool.gather(pool.map(function, range(count), **{name: pool.scatter(x) for name, x in more.items()}))
        else:
            got = list(pool.map(functools.partial(function, **more), range(count)))
        assert got == list(range(count))
        print(time.monotonic() - began)


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4]))
