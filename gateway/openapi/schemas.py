# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Turns messages and enums into JSON schemas of their protobuf JSON, and their comments into descriptions."""

import re
from typing import Any

from descriptors import Enum, Field, Message

Json = dict[str, Any]

# Types that need no schema of their own.
INLINE: dict[str, Json] = {
    "bool": {"type": "boolean"},
    "string": {"type": "string"},
    "bytes": {"type": "string", "format": "byte"},
    **dict.fromkeys(["double", "float"], {"type": "number"}),
    **dict.fromkeys(["int32", "sint32", "sfixed32"], {"type": "integer"}),
    **dict.fromkeys(["uint32", "fixed32"], {"type": "integer", "minimum": 0}),
    **dict.fromkeys(["int64", "sint64", "sfixed64"], {"type": "string", "format": "int64"}),
    **dict.fromkeys(["uint64", "fixed64"], {"type": "string", "format": "uint64"}),
    ".google.protobuf.Duration": {"type": "string", "examples": ["90s"]},
    ".google.protobuf.Timestamp": {"type": "string", "format": "date-time"},
}


class DescriptionError(Exception):
    """The operations do not fit proto/, or each other."""


def camel_case(name: str) -> str:
    return re.sub(r"_(.)", lambda x: x[1].upper(), name)


def prose(comment: str) -> str:
    """Returns a comment as one line of Markdown. A field, *not_before*, gets its JSON name."""
    return re.sub(r"(?<![\w*])\*([a-z]\w*)\*(?![\w*])", lambda x: f"`{camel_case(x[1])}`", " ".join(comment.split()))


def described(schema: Json, *paragraphs: str) -> Json:
    text = "\n\n".join(x for x in paragraphs if x)
    return {**schema, "description": text} if text else schema


def enum_schema(x: Enum) -> Json:
    values = "\n".join(f"- `{name}`: {prose(comment)}" for name, comment in x.values.items() if comment)
    return described({"type": "string", "enum": list(x.values)}, prose(x.comment), values)


def oneof_rules(x: Message) -> list[str]:
    # An `optional` field is a oneof with one member.
    return [f"At most one of {', '.join(f'`{field.json_name}`' for field in oneof.fields)} is set. "
            f"{prose(oneof.comment)}".strip() for oneof in x.oneofs if len(oneof.fields) > 1]


def schema_name(x: Message | Enum) -> str:
    """Returns `SubmitReplyItem` for the Item of SubmitReply."""
    return x.name.replace(".", "")


class Schemas:
    """Collects the schemas that are referred to, directly or through fields."""

    def __init__(self, types: dict[str, Message | Enum]) -> None:
        self.types = types
        self.used: dict[str, Json] = {}

    def reference(self, name: str) -> Json:
        name, _, always = name.partition(".")
        if always:
            return {"allOf": [self.reference(name)], "required": [always]}
        if name not in self.used:
            found = [x for x in self.types.values() if schema_name(x) == name]
            if len(found) != 1:
                raise DescriptionError(f"proto/ has {len(found)} types for the schema '{name}'; it needs exactly one")
            self.used[name] = {}  # Ends the recursion of a message that contains itself.
            self.used[name] = enum_schema(found[0]) if isinstance(found[0], Enum) else self.message_schema(found[0])
        return {"$ref": f"#/components/schemas/{name}"}

    def spellings(self, enum: str) -> list[str]:
        """Returns an enum's values as responses spell them, for typed clients to send back, and in lower case."""
        self.reference(enum)
        values = self.used[enum]["enum"]
        return [*values, *map(str.lower, values[1:])]  # The first enum value means "unset".

    def require(self, name: str, properties: list[str]) -> None:
        for x in properties:
            if x not in self.used.get(name, {}).get("properties", {}):
                raise DescriptionError(f"required.{name}: the API has no property {name}.{x}")
        self.used[name]["required"] = properties

    def message_schema(self, x: Message) -> Json:
        properties = {field.json_name: described(self.field_schema(field), prose(field.comment)) for field in x.fields}
        return {**described({"type": "object"}, prose(x.comment), *oneof_rules(x)), "properties": properties}

    def field_schema(self, x: Field) -> Json:
        entry = self.types.get(x.type)
        if isinstance(entry, Message) and entry.is_map_entry:
            return {"type": "object", "additionalProperties": self.field_schema(entry.fields[1])}
        return {"type": "array", "items": self.value_schema(x)} if x.repeated else self.value_schema(x)

    def value_schema(self, x: Field) -> Json:
        if x.type in INLINE:
            return INLINE[x.type]
        if x.type not in self.types:
            raise DescriptionError(f"the field {x.name} has the type {x.type}; add its JSON form to schemas.py")
        return self.reference(schema_name(self.types[x.type]))
