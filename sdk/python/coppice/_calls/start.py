# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""The entry point of each task of an Executor, sent as call.py. It must parse in any version of Python 3."""

import os
import sys
import types


def main() -> None:
    wanted, own = sys.argv[1], "{}.{}".format(*sys.version_info)
    if own != wanted and "COPPICE_ENVIRONMENT" not in os.environ and sys.argv[-1] != "again":
        try:
            os.execvp("python" + wanted, ["python" + wanted] + sys.argv + ["again"])
        except OSError:
            pass
    if own != wanted:
        sys.stderr.write("the caller has Python " + wanted + ", and this worker " + own
                         + "; use setup=, image= or python=\n")
        sys.exit(78)
    # A name in a pickle or an import must never find this file or what it defines.
    home = os.path.dirname(os.path.abspath(__file__))
    sys.path[:] = [os.path.join(home, "lib"), os.getcwd()] + [x for x in sys.path if x != home]
    sys.modules["__main__"] = types.ModuleType("__main__")
    from coppice._calls import remote
    sys.exit(remote.main())


if __name__ == "__main__":
    main()
