# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Makes tiny packages for pip."""

import zipfile


def write_wheel(index, name, version, *needs):
    """Adds a wheel to a folder in the layout of an index, and returns its path. Its module prints its version."""
    (folder := index / name).mkdir(parents=True, exist_ok=True)
    info = f"{name}-{version}.dist-info"
    files = {f"{name}.py": f"print('{name} {version}')",
             f"{info}/METADATA": f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\nProvides-Extra: more\n"
                                 + "".join(f"Requires-Dist: {x}\n" for x in needs),
             f"{info}/WHEEL": "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n"}
    files[f"{info}/RECORD"] = "".join(f"{x},,\n" for x in [*files, f"{info}/RECORD"])
    with zipfile.ZipFile(wheel := folder / f"{name}-{version}-py3-none-any.whl", "w") as out:
        for path, text in files.items():
            out.writestr(path, text)
    (folder / "index.html").write_text("".join(f'<a href="{x.name}">{x.name}</a>\n' for x in folder.glob("*.whl")))
    return wheel


def write_project(folder, wheel):
    """Makes a source folder whose build, editable or not, gives a copy of that wheel."""
    folder.mkdir(parents=True)
    (folder / wheel.name).write_bytes(wheel.read_bytes())
    (folder / "pyproject.toml").write_text('[build-system]\nrequires = []\nbuild-backend = "backend"\n'
                                           'backend-path = ["."]\n')
    (folder / "backend.py").write_text("import shutil\ndef build_wheel(to, *_, **__):\n"
                                       f"    shutil.copy({wheel.name!r}, to)\n    return {wheel.name!r}\n"
                                       "build_editable = build_wheel\n")
