#!/bin/sh
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
#
# Fills the folder $COPPICE_ENVIRONMENT. A worker runs it as
#
#   sh -e build_environment.sh CONDA FUNCTION ARGUMENT...
#
# in the folder that has the files of the setup. CONDA is the path of conda, or empty. FUNCTION is one of the from_*
# functions below.
conda=$1
shift
prefix=$COPPICE_ENVIRONMENT
# The worker's folder for this build, which is removed afterwards.
build=${TMPDIR%/*}

fail() {
  echo "$*"
  exit 1
}

has() {
  command -v "$1" >/dev/null
}

# Keeps the tools away from the user's packages and caches. With a shared cache,
# the files of the environment would be hard links that others can change.
isolate() {
  unset PYTHONHOME PYTHONUSERBASE VIRTUAL_ENV PIP_PYTHON
  export PYTHONNOUSERSITE=1 XDG_CACHE_HOME="$TMPDIR/cache"
  export PIP_CACHE_DIR="$TMPDIR/cache/pip" UV_CACHE_DIR="$TMPDIR/cache/uv"
  export CONDA_PKGS_DIRS="$TMPDIR/pkgs" MAMBA_ROOT_PREFIX="$TMPDIR/mamba"
  export CONDA_ALWAYS_YES=true MAMBA_ALWAYS_YES=true
  export CONDA_REGISTER_ENVS=false MAMBA_REGISTER_ENVS=false
  export PIP_USER=0 PIP_REQUIRE_VIRTUALENV=0 PIP_DRY_RUN=0
  export PIP_NO_INPUT=1 PIP_DISABLE_PIP_VERSION_CHECK=1 PIP_ROOT_USER_ACTION=ignore
  [ -w "$HOME" ] || export HOME="$TMPDIR"
}

# Runs conda with a temporary home that links to everything in the real one except the list of environments. micromamba
# adds each environment to that list, whatever its settings are.
without_registering() {
  mkdir -p "$TMPDIR/home/.conda"
  for part in "" /.conda; do
    find "$HOME$part/" -mindepth 1 -maxdepth 1 ! -name .conda ! -name environments.txt \
      -exec ln -s -t "$TMPDIR/home$part" {} + 2>/dev/null || true
  done
  HOME=$TMPDIR/home "$conda" "$@"
}

# pip_install RUNNER...: installs $requirements. The options override any pip.conf
# that sends packages elsewhere.
pip_install() {
  "$@" "$prefix/bin/python" -m pip install --target= --root=/ --prefix="$prefix" \
    --no-warn-script-location --requirement "$requirements"
  refuse_editables
}

refuse_editables() {
  for file in "$prefix"/lib/*/site-packages/*.egg-link "$prefix"/lib/*/site-packages/*/direct_url.json; do
    case $file in
      *.egg-link) [ -e "$file" ] || continue ;;
      *) grep -qs '"editable": *true' "$file" || continue ;;
    esac
    ! grep -qsx conda "${file%/*}/INSTALLER" || continue
    name=${file##*/site-packages/}
    fail "${name%%[-.]*} is an editable install, whose code would not be there later;" \
      "send the code as an input, or install it without -e"
  done
}

# Lets uv download a Python that the machine does not have, beside the environment.
keep_python_beside() {
  uv python find "$@" >/dev/null 2>&1 || export UV_PYTHON_INSTALL_DIR="${prefix%/*}/python"
}

# Prints the Python command to use: the version that the caller of an Executor runs, if this worker has it, or else
# python3.
choose_python() {
  wanted=python$(sed -n '1s/^\(3\.[0-9]*\).*/\1/p' .coppice-python 2>/dev/null || true)
  if [ "$wanted" != python ] && "$wanted" -c '' 2>/dev/null; then echo "$wanted"; else echo python3; fi
}

create_venv() {
  python=$(choose_python)
  if "$python" -c 'import ensurepip, venv' 2>/dev/null; then
    "$python" -m venv "$prefix"
    return
  fi
  has uv || fail "$python cannot create virtual environments on this worker; install $python-venv or uv"
  if python=$("$python" -c 'import sys; print(sys.executable)' 2>/dev/null); then
    export UV_PYTHON="$python"
  fi
  keep_python_beside --no-project
  uv venv --no-project "$prefix"
  "$prefix/bin/python" -m ensurepip --default-pip 2>/dev/null || (
    settings=$("$prefix/bin/python" "$build/index_settings.py" uv)
    eval "$settings"
    uv pip install --python "$prefix" pip
  )
}

# Writes the variables before and after activation, for the worker to compare.
# The arguments are NAME=VALUE.
record_activation() {
  [ -d "$prefix/conda-meta" ] && [ -n "$conda" ] || return 0
  isolate
  env -0 >"$build/before"
  # shellcheck disable=SC2016
  env "$@" "$conda" run --prefix "$prefix" /bin/sh -c '/usr/bin/env -0 >"$0"' "$build/after"
}

# Checks that nothing links into the build folder, and makes the environment read-only.
seal() {
  if find "$prefix" -lname "$build/*" 2>/dev/null | grep .; then
    fail "this links to a folder that is removed after the build; copy the file"
  fi
  rm -rf "$TMPDIR" 2>/dev/null || true
  chmod -R a-w "$prefix"
}

# from_script INTERPRETER... FILE
from_script() {
  # The script may use the user's caches, but `seal` must not make them read-only through hard links.
  export CONDA_ALWAYS_COPY=true MAMBA_ALWAYS_COPY=true UV_LINK_MODE=copy
  "$@"
  record_activation
  seal
}

# from_requirements FILE
from_requirements() {
  requirements=$1
  isolate
  create_venv
  if has uv; then
    settings=$("$prefix/bin/python" "$build/index_settings.py" pip)
    eval "$settings"
  fi
  pip_install env
  seal
}

# from_uv_lock FILE
from_uv_lock() {
  cd "${1%/*}" || exit
  isolate
  keep_python_beside
  UV_PROJECT_ENVIRONMENT=$prefix uv sync --frozen --no-install-project --no-editable --compile-bytecode
  seal
}

# from_conda_file FILE [NAME=VALUE]...
from_conda_file() {
  folder=${1%/*}
  shift
  [ -n "$conda" ] || fail "this is a conda file, but the worker has no conda; give the file a name that ends in .yml"
  isolate
  # Outside a virtual environment, pip would uninstall other versions of a package from PYTHONPATH.
  unset PYTHONPATH
  rmdir "$prefix"
  if [ -e "$build/explicit.txt" ]; then
    without_registering create --file "$build/explicit.txt" --prefix "$prefix"
    export PIP_NO_DEPS=1
  else
    without_registering env create --file "$build/environment.yml" --prefix "$prefix"
    export PIP_UPGRADE=1
  fi
  if [ -e "$build/requirements.txt" ]; then
    # As with conda itself, paths in the requirements are relative to the conda file.
    cd "$folder" || exit
    requirements=.coppice-requirements.txt
    cp "$build/requirements.txt" "$requirements"
    pip_install env "$@" "$conda" run --prefix "$prefix"
  fi
  record_activation "$@"
  seal
}

unpack_image() {
  export APPTAINER_TMPDIR="$TMPDIR" APPTAINER_CACHEDIR="$TMPDIR/cache"
  rmdir "$prefix"
  exec apptainer build --sandbox "$prefix" "$1"
}

# from_registry NAME local|remote
from_registry() {
  [ "$2" = remote ] || export APPTAINER_NO_HTTPS=true
  unpack_image "docker://$1"
}

# from_archive FILE
from_archive() {
  case $1 in *.sif) unpack_image "$1" ;; esac
  # Apptainer would take a colon in the name for a tag.
  if gzip --test "$1" 2>/dev/null; then gzip --decompress <"$1" >"$build/image.tar"; else mv "$1" "$build/image.tar"; fi
  cd "$build" || exit
  if tar --list --file image.tar | grep -qxE '(\./)?manifest.json'; then
    unpack_image docker-archive:./image.tar
  fi
  unpack_image oci-archive:./image.tar
}

"$@"
