#!/usr/bin/env bash
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
#
# Prints the seconds from the first submit of empty jobs to the last end.
#
#   slurm_work.sh sbatch|elements COUNT
set -euo pipefail

mkdir jobs
cd jobs
begin=$(date +%s%N)
if [[ $1 == elements ]]; then
  sbatch --quiet --array="1-$2" --wrap 'echo done'
else
  for _ in $(seq "$2"); do
    sbatch --quiet --wrap 'echo done'
  done
fi
# Counting files first keeps the queries from slowing either system down.
until [[ $(find . -type f -size +0 | wc -l) -eq $2 && -z $(squeue --noheader) ]]; do
  sleep 0.1
done
echo "$(($(date +%s%N) - begin))e-9"
