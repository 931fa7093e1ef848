# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# Functions for cases.txt.

# job FILE LINE...: writes a script.
job() {
  local file=$1
  shift
  printf '%s\n' '#!/bin/bash' "$@" >"$file"
}

# await COMMAND...: repeats a command until it succeeds, for at most 300 s.
await() {
  local deadline=$((SECONDS + 300)) tenths=1
  until "$@"; do
    ((SECONDS < deadline)) || { echo "timeout: $*"; return; }
    sleep "0.$tenths"
    ((tenths == 5)) || ((++tenths))
  done
}

# has_field JOB FORMAT VALUE: succeeds if squeue prints VALUE for the job.
has_field() { [[ $(squeue -h -j "$1" -o "$2" 2>/dev/null) == "$3" ]]; }

# Slurm's accounting lags behind its queue.
has_ended() {
  local states
  has_field "$1" %i '' && states=$(sacct -nP -j "$1" -o State,JobName) &&
    [[ -n $states && ! $states =~ RUNNING|PENDING|REQUEUED|allocation ]]
}

# Each of these four waits until its condition holds for a job or a file.
running() { await has_field "$1" %t R; }

# Waits until job $1 has the pending reason $2.
reason() { await has_field "$1" %r "$2"; }

# Waits until job $1 has ended.
ended() { await has_ended "$1"; }

# Waits until file $1 is not empty.
written() { await test -s "$1"; }

# Submits a job, sets j to its id, and waits for its end.
finished() { j=$(sbatch --parsable "$@") && ended "$j"; }
