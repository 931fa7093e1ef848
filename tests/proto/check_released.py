#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Checks that proto/ still has every field and enum value of released.txt, and that the file lacks none.

Stored data, older nodes and users' programs rely on their numbers, types and names. `--add` adds the new ones to the
file. Remove or change a line only if it was never released. A field that only nodes use may become `reserved`.
"""

import pathlib
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
# The record of the released schema.
RELEASED = ROOT / "tests/proto/released.txt"
sys.path.insert(0, str(ROOT / "gateway/openapi"))

from descriptors import Element, Record, read_field  # noqa: E402


def lines_of(messages, enums, scope):
    """Yields a line for each enum value and field. The field numbers are those of google/protobuf/descriptor.proto."""
    for enum in enums:
        for value in enum.children(2):
            yield f"{scope}{enum.name()}.{value.name()} = {value.record.numbers.get(2, 0)}"
    for message in messages:
        inner = f"{scope}{message.name()}."
        for element in message.children(2):
            field = read_field(element)
            kind = "repeated " * field.repeated + field.type.removeprefix(".coppice.proto.")
            yield f"{inner}{field.name} = {element.record.numbers[3]}, {kind}, {field.json_name}"
        for span in message.children(9):
            for number in range(span.record.numbers[1], span.record.numbers[2]):
                yield f"{inner}reserved = {number}"
        yield from lines_of(message.children(3), message.children(4), inner)


def read_schema(root):
    with tempfile.NamedTemporaryFile() as out:
        subprocess.run(["protoc", f"-I{root}", "--descriptor_set_out=" + out.name, *root.glob("proto/*.proto")],
                       check=True)
        files = [Element(Record(x), (), {}) for x in Record(out.read()).blobs[1]]
    return {line for file in files for line in lines_of(file.children(4), file.children(5), "")}


def as_reserved(line):
    """Returns the line that stands for the same field once its number is reserved."""
    name, _, rest = line.partition(" = ")
    return f"{name.rpartition('.')[0]}.reserved = {rest.partition(',')[0]}"


def main():
    released = set(RELEASED.read_text().splitlines())
    present = read_schema(ROOT)
    released -= {line for line in released - present if as_reserved(line) in present}
    by_name = {line.split()[0]: line for line in present}
    for line in sorted(released - present):
        print(f"proto/ changes what is released\n  was: {line}\n  is:  {by_name.get(line.split()[0], 'gone')}")
    if released - present:
        return 1
    if sys.argv[1:] == ["--add"]:
        RELEASED.write_text("".join(line + "\n" for line in sorted(present)))
    elif present - released:
        print(*sorted(present - released), "These are new: run tests/proto/check_released.py --add", sep="\n")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
