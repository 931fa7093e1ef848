# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Hashes the source of the user's own modules: those outside of Python's library and of installed packages."""

from __future__ import annotations

import ast
import contextlib
import hashlib
import importlib.machinery
import importlib.util
import sys
import sysconfig
from collections.abc import Iterable
from pathlib import Path

#: The names of the folders that hold installed packages.
INSTALLED = {"site-packages", "dist-packages"}
SUFFIXES = (".py", *importlib.machinery.EXTENSION_SUFFIXES)


def is_own(path: Path) -> bool:
    """Returns whether a module is the user's: neither installed nor in the standard library."""
    library = Path(sysconfig.get_path("stdlib")).resolve()
    return not INSTALLED & set(path.parts) and library not in path.resolve().parents


def files_of(package: str) -> dict[str, Path]:
    """Returns the files of a top-level package or module without importing it, by their names within it."""
    try:
        spec = None if package in ("__main__", "coppice", "cloudpickle") else importlib.util.find_spec(package)
    except (ImportError, ValueError):
        return {}
    if not spec or not spec.submodule_search_locations:
        file = Path(spec.origin) if spec and spec.origin and spec.has_location else None
        return {"": file} if file and is_own(file) else {}
    script = Path(getattr(sys.modules["__main__"], "__file__", None) or "").resolve()
    return {str(x.relative_to(top)): x for top in filter(is_own, map(Path, spec.submodule_search_locations))
            for x in top.rglob("*") if x.name.endswith(SUFFIXES) and x.is_file() and x.resolve() != script
            and not INSTALLED & set(x.parts)}


def read_package(package: str) -> tuple[str, set[str]]:
    """Returns a package's hash and its imports. The hash ignores comments and layout; it is empty if installed."""
    files, digest = files_of(package), hashlib.sha256()
    imports: set[str] = set()
    for name, file in sorted(files.items()):
        data = file.read_bytes()
        with contextlib.suppress(SyntaxError, ValueError, RecursionError):
            tree = ast.parse(data)
            data = ast.dump(tree).encode(errors="backslashreplace")
            for node in ast.walk(tree):
                if isinstance(node, ast.Import):
                    imports.update(x.name for x in node.names)
                elif isinstance(node, ast.ImportFrom) and node.module and not node.level:
                    imports.add(node.module)
        digest.update(ascii(name).encode() + hashlib.sha256(data).digest())
    return digest.hexdigest()[:16] if files else "", imports


class OwnModules:
    """Hashes the user's own packages, and caches the results."""

    def __init__(self) -> None:
        self.known: dict[str, tuple[str, set[str]]] = {}

    def hashes(self, modules: Iterable[str]) -> dict[str, str]:
        """Returns the hashes of the own packages among *modules*, and of those that they import."""
        pending = list(modules)
        out: dict[str, str] = {}
        while pending:
            if (package := pending.pop().partition(".")[0]) and package not in out:
                if package not in self.known:
                    self.known[package] = read_package(package)
                out[package] = self.known[package][0]
                pending += self.known[package][1]
        return {name: x for name, x in out.items() if x}
