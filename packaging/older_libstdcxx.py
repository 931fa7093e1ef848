#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Lets ELF files from GCC 12 load with the libstdc++ of GCC 11, which systems with glibc 2.34 have.

They need GCC 12's only for condition_variable::wait. The older symbol differs only under pthread_cancel, which
Coppice never calls. A file that needs any other new symbol is left unchanged.
"""

import pathlib
import subprocess
import sys

NEWER, OLDER = b"GLIBCXX_3.4.30", b"GLIBCXX_3.4.11"
WAIT = b"_ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE"
# The old and new bytes in each ELF section: .dynstr holds the version's name, and .gnu.version_r its hash.
CHANGES = {b".dynstr": (NEWER + b"\0", OLDER + b"\0"),
           b".gnu.version_r": ((0x0297F840).to_bytes(4, "little"), (0x0297F861).to_bytes(4, "little"))}


def dump(option: str, file: pathlib.Path) -> list[bytes]:
    return subprocess.check_output(["objdump", option, str(file)]).splitlines()


def patch(file: pathlib.Path) -> None:
    if [line.split()[-1] for line in dump("-T", file) if NEWER in line] != [WAIT]:
        return
    data = bytearray(file.read_bytes())
    for section, (old, new) in CHANGES.items():
        _, _, size, _, _, offset, _ = next(line.split() for line in dump("-h", file) if section in line.split())
        at = data.index(old, int(offset, 16), int(offset, 16) + int(size, 16))
        data[at:at + len(new)] = new
    file.write_bytes(data)


if __name__ == "__main__":
    for name in sys.argv[1:]:
        patch(pathlib.Path(name))
