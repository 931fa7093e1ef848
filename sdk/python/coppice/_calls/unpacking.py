# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Functions that pickled calls refer to. Workers run them while unpickling."""

from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

#: The globals of functions that are sent by value, by the name of their module.
namespaces: dict[str, dict[str, Any]] = {}
#: The hash of each global variable or class attribute, as the caller last sent it.
received: dict[tuple[int, str], bytes] = {}
#: The classes that were sent by value. Otherwise the garbage collector would drop them, with what calls have stored.
classes: dict[int, type] = {}

#: The attributes of each of *classes* as the caller has sent them, before this process changed any.
sent_attributes: dict[int, dict[str, Any]] = {}

#: The variables and class attributes that existed once the initializer had run.
kept: set[tuple[int, str]] = set()
#: Loads the result of each future among the arguments of the current call.
future_results: dict[int, Callable[[], object]] = {}
#: Those of joblib's initializers that have run in this process.
initialized: set[bytes] = set()


def shared_globals(module: str, basics: dict[str, Any]) -> dict[str, Any]:
    """Returns the globals that the unpickled functions of a module share. `basics` are the initial ones."""
    return namespaces.setdefault(module, basics)


def keep_globals() -> None:
    """Marks the current globals and class attributes as ones that later calls must not overwrite."""
    kept.update((id(own), name) for own in namespaces.values() for name in own)
    kept.update((id(kind), name) for kind in classes.values() for name in vars(kind))


def keeps_own_value(key: tuple[int, str], digest: bytes, what: str, part: str = "it") -> bool:
    """Returns whether a variable keeps its value in this process, given the hash of the value that a call has sent."""
    is_changed = received.setdefault(key, digest) != digest
    received[key] = digest
    if is_changed and key in kept:
        import warnings
        warnings.warn(f"the initializer uses the {what}, so calls do not see that you have changed {part}")
    return key in kept or not is_changed


def restore_function(function: Any, packed: tuple[Any, Any, dict[str, bytes]]) -> None:
    """Keeps what this process has put into a global variable, such as a model, until the caller changes it.

    The variables of an initializer are never replaced.
    """
    restore, state, hashes = packed
    own = function.__globals__
    for name, digest in hashes.items():
        if keeps_own_value((id(own), name), digest, f"global {name!r}") and name in own:
            del state[1]["__globals__"][name]
    restore(function, state)


def restore_class(kind: type, packed: tuple[Any, Any, dict[str, bytes]]) -> None:
    """Like `restore_function`, but keeps the attributes of a class until the caller changes them."""
    restore, state, hashes = packed
    classes[id(kind)] = kind
    for name, digest in hashes.items():
        is_known = (key := (id(kind), name)) in received or key in kept  # A new enum already has its members.
        if keeps_own_value(key, digest, f"class {kind.__name__!r}", repr(name)) and is_known and name in vars(kind):
            del state[0][name]
    sent_attributes.setdefault(id(kind), {}).update(state[0])
    restore(kind, state)


def complete_class(kind: type, packed: tuple[Any, Any]) -> None:
    """Restores the class of a result. It keeps all attributes that it already has in this process."""
    restore, (attributes, more) = packed
    if future_results:  # A result has come straight from another call, and this call may return the class.
        classes[id(kind)] = kind
        sent_attributes.setdefault(id(kind), dict(attributes))
    restore(kind, ({name: x for name, x in attributes.items() if name not in vars(kind)}, more))


def release_variables() -> None:
    """Drops the data in globals and classes at exit, so that files are closed before their buffers are collected."""
    def is_data(name: str, x: object) -> bool:
        return not (name.startswith("__") or callable(x) or hasattr(type(x), "__get__") or type(x).__name__ == "module")
    sent_attributes.clear()
    for own in namespaces.values():
        for name in [name for name, x in own.items() if is_data(name, x)][::-1]:
            own[name] = None
    for kind in [x for x in classes.values() if not hasattr(x, "__members__")]:  # An enum cannot be changed.
        for name in [name for name, x in vars(kind).items() if is_data(name, x) and not name.startswith("_abc_")]:
            setattr(kind, name, None)


def with_cache(function: Callable[..., Any], parameters: dict[str, Any]) -> object:
    """Wraps an unpickled function in its lru_cache again."""
    import functools
    return functools.lru_cache(**parameters)(function)


def result_of_future(token: int) -> object:
    """Returns the result that replaces a future in the arguments of a call."""
    return future_results[token]()


def call_initialized(mark: bytes, initializer: Callable[[], object], batch: Callable[[], object]) -> object:
    """Runs the batch, after running the initializer if this process has not run it yet."""
    if mark not in initialized:
        initializer()
        initialized.add(mark)
    return batch()
