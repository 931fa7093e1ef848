# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Makes the OpenAPI description from operations.toml and proto/: FOLDER/openapi.json and FOLDER/description.cpp.

generate.py DESCRIPTOR_SET FOLDER
"""

import json
import pathlib
import re
import sys
import tomllib
from collections.abc import Iterator

from descriptors import read_types
from schemas import DescriptionError, Json, Schemas, described

HERE = pathlib.Path(__file__).resolve().parent
OPERATION_KEYS = {"route", "role", "summary", "query", "header", "body", "optional_body", "body_description",
                  "answers", "errors"}


def path_parameters(source: Json, path: str) -> Iterator[Json]:
    for x in re.finditer(r"\{(\w+)\}", path):
        yield {"name": x[1], "in": "path", "required": True,
               "description": source["path_parameters"][path[:x.end()]], "schema": {"type": "string"}}


def other_parameters(source: Json, schemas: Schemas, operation: Json) -> Iterator[Json]:
    for place in (key for key in operation if key in ("query", "header")):
        for name, x in operation[place].items():
            schema: Json = ({"type": "string", "description": x} if isinstance(x, str)
                            else source["parameters"][x["like"]] | x)
            schema.pop("like", None)
            if enum := schema.pop("values", None):
                schema |= {"type": "array", "items": {"type": "string", "enum": schemas.spellings(enum)}}
            yield {"name": name, "in": place, "description": schema.pop("description"), "schema": schema}


def content(schemas: Schemas, types: list[str], description: str = "") -> Json:
    if "/" in types[0]:
        return {types[0]: {"schema": {"type": "string"}}}
    choices = [described({"type": "object"}, description) if x == "object" else schemas.reference(x) for x in types]
    return {"application/json": {"schema": choices[0] if len(choices) == 1 else {"anyOf": choices}}}


def body_of(operation: Json) -> str:
    return str(operation.get("body", operation.get("optional_body", "")))


def error_statuses(operation: Json) -> list[str]:
    """Adds to the operation's own errors what `route_request` and the server refuse before its handler runs."""
    statuses = [400, 421, *operation.get("errors", [])]
    if "role" in operation:
        statuses += [401, 403]
    if body_of(operation):
        statuses += [413, 415]
    return [*map(str, sorted(statuses)), "default"]


def responses(source: Json, schemas: Schemas, operation: Json) -> Json:
    result: Json = {}
    for status, (description, *types) in operation["answers"].items():
        result[status] = {"description": description} | ({"content": content(schemas, types)} if types else {})
    for status in error_statuses(operation):
        result[status] = {"$ref": f"#/components/responses/{source['errors'][status][0]}"}
    return result


def describe_operation(source: Json, schemas: Schemas, name: str, path: str) -> Json:
    x = source["operations"][name]
    if unknown := x.keys() - OPERATION_KEYS:
        raise DescriptionError(f"unknown key '{min(unknown)}'")
    result: Json = {"operationId": name, **({"x-role": x["role"]} if "role" in x else {"security": []})}
    result["summary"] = x["summary"]
    if parameters := [*path_parameters(source, path), *other_parameters(source, schemas, x)]:
        result["parameters"] = parameters
    if body := body_of(x):
        result["requestBody"] = {"required": "body" in x,
                                 "content": content(schemas, [body], x.get("body_description", ""))}
    return result | {"responses": responses(source, schemas, x)}


def describe_paths(source: Json, schemas: Schemas) -> Json:
    paths: Json = {}
    for name, x in source["operations"].items():
        try:
            method, path = x["route"].split()
            if method.lower() in paths.setdefault(path, {}):
                raise DescriptionError("another operation has the same route")
            paths[path][method.lower()] = describe_operation(source, schemas, name, path)
        except KeyError as missing:
            raise DescriptionError(f"operations.{name}: {missing} is not defined") from missing
        except DescriptionError as why:
            raise DescriptionError(f"operations.{name}: {why}") from why
    return paths


def describe_api(source: Json, schemas: Schemas) -> Json:
    document: Json = source["document"]
    components = document.pop("components")
    paths = describe_paths(source, schemas)
    problem = {"application/problem+json": {"schema": schemas.reference("Problem")}}
    errors = {name: {"description": text, "content": problem} for name, text in source["errors"].values()}
    for name, properties in source["required"].items():
        schemas.require(name, properties)
    components |= {"responses": errors, "schemas": dict(sorted(schemas.used.items()))}
    return document | {"paths": paths, "components": components}


def main(descriptor_set: pathlib.Path, folder: pathlib.Path) -> None:
    file = HERE / "operations.toml"
    schemas = Schemas(read_types(descriptor_set.read_bytes()))
    try:
        document = describe_api(tomllib.loads(file.read_text("utf-8")), schemas)
    except (DescriptionError, tomllib.TOMLDecodeError) as why:
        sys.exit(f"{file}: {why}")
    text = json.dumps(document, indent=2) + "\n"
    template = (HERE / "description.cpp.in").read_text("utf-8")
    (folder / "openapi.json").write_text(text, "utf-8")
    (folder / "description.cpp").write_text(template.replace("@OPENAPI@", text), "utf-8")


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*map(pathlib.Path, sys.argv[1:]))
