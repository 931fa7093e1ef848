# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Makes the sections of docs/reference/routes.md from the OpenAPI description."""

import json
import pathlib
from collections.abc import Iterator
from typing import Any

from page_parts import table

Json = dict[str, Any]

# Headings by the first part of a path. All other routes come last, below OTHERS.
HEADINGS = {"tasks": "Tasks", "inputs": "Files", "files": "Files", "archives": "Files", "leases": "Leases",
            "flows": "Flows", "triggers": "Triggers", "calendars": "Triggers", "events": "Events",
            "services": "Services", "traffic": "Services", "nodes": "Nodes"}
# The heading for the routes that HEADINGS does not cover.
OTHERS = "Cluster and gateway"


def type_names(schema: Json) -> list[str]:
    if "$ref" in schema:
        return [schema["$ref"].rpartition("/")[2]]
    return [name for part in schema.get("anyOf", []) + schema.get("allOf", []) for name in type_names(part)]


def types_of(message: Json) -> str:
    """Names the schemas of a body or an answer, or else its media type."""
    return " or ".join(f"`{name}`" for media_type, content in message.get("content", {}).items()
                       for name in type_names(content.get("schema", {})) or [media_type])


def parameter_row(parameter: Json) -> list[str]:
    name, schema = parameter["name"], parameter["schema"]
    sentences = [parameter["description"]]
    if parameter.get("required"):
        sentences.append("Required.")
    if "maximum" in schema:
        sentences.append(f"Maximum: {schema['maximum']:,}.")
    # Each value is listed in upper case, too.
    if values := [f"`{x}`" for x in schema.get("items", schema).get("enum", []) if x.islower()]:
        sentences.append(f"Values: {', '.join(values)}.")
    label = f"`{name}=true`" if schema.get("type") == "boolean" else f"`{name}`"
    return [f"header {label}" if parameter["in"] == "header" else label, " ".join(sentences)]


def summary_lines(operation: Json) -> Iterator[str]:
    yield f"Role: `{operation['x-role']}`" if "x-role" in operation else "Needs no token"
    if body := operation.get("requestBody"):
        yield f"{'Body' if body.get('required') else 'Optional body'}: {types_of(body)}"
    for status, answer in operation["responses"].items():
        if "$ref" not in answer:  # http.md explains the shared errors.
            types = types_of(answer)
            yield f"{status}{f' ({types})' if types else ''}: {answer['description']}"


def section(route: str, operation: Json) -> Iterator[str]:
    """Yields the Markdown blocks that describe one route."""
    yield f"### `{route}`"
    yield operation["summary"]
    yield "\n".join(f"- {x}" for x in summary_lines(operation))
    parameters = [x for x in operation.get("parameters", []) if x["in"] != "path"]
    yield table(["parameter", "meaning"], map(parameter_row, parameters))


def blocks(description: pathlib.Path) -> Iterator[str]:
    """Yields the Markdown blocks of the HTTP reference, from the OpenAPI file `description`."""
    groups: dict[str, list[str]] = {heading: [] for heading in [*HEADINGS.values(), OTHERS]}
    for path, operations in json.loads(description.read_text("utf-8"))["paths"].items():
        heading = HEADINGS.get(path.removeprefix("/v1").split("/")[1], OTHERS)
        for method, operation in operations.items():
            groups[heading] += section(f"{method.upper()} {path}", operation)
    yield ", ".join(f"[{x}](#{x.lower().replace(' ', '-')})" for x in groups)
    for heading, sections in groups.items():
        yield f"## {heading}"
        yield from sections
