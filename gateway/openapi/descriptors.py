# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Reads the output of `protoc --descriptor_set_out --include_source_info`.

A build has only Python's standard library, so this decodes protobuf's wire format itself. The field numbers are those
of google/protobuf/descriptor.proto.
"""

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass

# FieldDescriptorProto.Type, from 1.
TYPES = ("double float int64 uint64 int32 fixed64 fixed32 bool string group message bytes uint32 enum "
         "sfixed32 sfixed64 sint32 sint64").split()
LABEL_REPEATED = 3


@dataclass
class Field:
    name: str
    json_name: str
    # A scalar such as "uint32", or a full name such as ".coppice.proto.Task".
    type: str
    repeated: bool
    comment: str


@dataclass
class Oneof:
    fields: list[Field]
    comment: str


@dataclass
class Message:
    # Without the package: "SubmitReply.Item".
    name: str
    comment: str
    fields: list[Field]
    oneofs: list[Oneof]
    is_map_entry: bool


@dataclass
class Enum:
    name: str
    comment: str
    # The comment of each value.
    values: dict[str, str]


# -- the wire format --------------------------------------------------------------


def read_varint(data: bytes, at: int) -> tuple[int, int]:
    """Returns the number at an offset, and the offset after it."""
    value = shift = 0
    while data[at] & 0x80:
        value |= (data[at] & 0x7F) << shift
        at, shift = at + 1, shift + 7
    return value | data[at] << shift, at + 1


def unpack(data: bytes) -> Iterator[int]:
    at = 0
    while at < len(data):
        value, at = read_varint(data, at)
        yield value


class Record:
    """An encoded message, by field number. Descriptors have only varints and length-delimited fields."""

    def __init__(self, data: bytes) -> None:
        self.numbers: dict[int, int] = {}
        self.blobs: dict[int, list[bytes]] = defaultdict(list)
        at = 0
        while at < len(data):
            tag, at = read_varint(data, at)
            value, at = read_varint(data, at)
            if tag & 7 == 0:
                self.numbers[tag >> 3] = value
            elif tag & 7 == 2:
                self.blobs[tag >> 3].append(data[at:at + value])
                at += value
            else:
                raise ValueError(f"unexpected wire type {tag & 7} in a descriptor")

    def blob(self, number: int) -> bytes:
        return b"".join(self.blobs[number])

    def text(self, number: int) -> str:
        return self.blob(number).decode()


# -- descriptors ------------------------------------------------------------------


@dataclass
class Element:
    """A declaration in a file. Its path leads to it from the file, and is the key of its comment."""

    record: Record
    path: tuple[int, ...]
    comments: dict[tuple[int, ...], str]

    def name(self) -> str:
        return self.record.text(1)

    def comment(self) -> str:
        return self.comments.get(self.path, "")

    def children(self, number: int) -> list["Element"]:
        return [Element(Record(x), (*self.path, number, i), self.comments)
                for i, x in enumerate(self.record.blobs[number])]


def read_comments(file: Record) -> dict[tuple[int, ...], str]:
    locations = map(Record, Record(file.blob(9)).blobs[1])
    return {tuple(unpack(x.blob(1))): x.text(3) + x.text(4) for x in locations if x.blobs[3] or x.blobs[4]}


def read_field(x: Element) -> Field:
    type_name = x.record.text(6) or TYPES[x.record.numbers[5] - 1]
    return Field(x.name(), x.record.text(10), type_name, x.record.numbers[4] == LABEL_REPEATED, x.comment())


def read_message(x: Element, name: str) -> Message:
    fields = x.children(2)
    oneofs = [Oneof([read_field(field) for field in fields if field.record.numbers.get(9) == i], oneof.comment())
              for i, oneof in enumerate(x.children(8))]
    is_map_entry = bool(Record(x.record.blob(7)).numbers.get(7))
    return Message(name, x.comment(), [read_field(field) for field in fields], oneofs, is_map_entry)


def read_scope(messages: list[Element], enums: list[Element], prefix: str) -> Iterator[Message | Enum]:
    for x in enums:
        yield Enum(prefix + x.name(), x.comment(), {value.name(): value.comment() for value in x.children(2)})
    for x in messages:
        yield read_message(x, prefix + x.name())
        yield from read_scope(x.children(3), x.children(4), f"{prefix}{x.name()}.")


def read_types(descriptor_set: bytes) -> dict[str, Message | Enum]:
    """Returns all messages and enums by their full names, as fields refer to them."""
    types = {}
    for record in map(Record, Record(descriptor_set).blobs[1]):
        file = Element(record, (), read_comments(record))
        for x in read_scope(file.children(4), file.children(5), ""):
            types[f".{record.text(2)}.{x.name}"] = x
    return types
