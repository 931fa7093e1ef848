# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Prints the seconds that a `map` takes on Coppice or Dask, with the start of the pool: SYSTEM WORK COUNT SLOTS PID...

The works `pooled` and `imports` use max_workers. `call` and `pooled` print the milliseconds of a call instead, and
`numpy` its processor time, including that of the servers PID. `values` prints how often a result crosses the network.
"""

import functools
import os
import statistics
import sys
import time
import timeit
from typing import Any

from processes import loopback_bytes, processor_seconds


def with_pandas(x: int) -> int:
    import pandas  # type: ignore[import]
    return int(pandas.Series([x]).sum())


def with_numpy(x: int, seconds: float = 0) -> int:
    time.sleep(seconds)
    return int(__import__("numpy").arange(x + 1)[-1])


def with_slow_import(x: int) -> int:
    if "model" not in sys.modules:
        time.sleep(3)
        sys.modules["model"] = sys
    return x


def with_array(x: int, array: Any) -> int:
    return x + int(array[x::50].max())


def cost_of_warm_calls(pool: Any, count: int, slots: int, servers: list[int]) -> float:
    for x in [pool.submit(with_numpy, x, 0.5) for x in range(4 * slots)]:
        x.result()
    before = processor_seconds([os.getpid(), *servers])
    assert [x.result() for x in [pool.submit(with_numpy, x) for x in range(count)]] == list(range(count))
    return 1000 * (processor_seconds([os.getpid(), *servers]) - before) / count


def crossings(pool: Any, size: int) -> float:
    before = loopback_bytes()
    assert pool.submit(len, pool.submit(os.urandom, size)).result() == size
    return (loopback_bytes() - before) / size


def main(system: str, work: str, count: int, slots: int, *servers: int) -> None:
    numpy, library = (__import__(x) for x in ("numpy", "distributed" if system == "dask" else "coppice"))
    more = {"array": numpy.random.rand(125_000 * count)} if work == "array" else {}
    functions = {"pandas": with_pandas, "array": with_array, "imports": with_slow_import}
    function: Any = functions.get(work, lambda x: x)
    size = slots if work in ("pooled", "imports") else None
    began = time.monotonic()
    with (library.Client(n_workers=slots, threads_per_worker=1, host="127.0.0.1", dashboard_address=None)
          if system == "dask"
          else library.Executor(library.Client(system), max_workers=size, python=sys.executable)) as pool:
        if work == "numpy":
            return print(cost_of_warm_calls(pool, count, slots, list(servers)))
        if work == "values":
            return print(crossings(pool, count << 20))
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
    main(sys.argv[1], sys.argv[2], *map(int, sys.argv[3:]))
