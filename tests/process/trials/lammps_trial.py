#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Runs Debian's LAMMPS through two drains, a shutdown of the whole cluster and a machine that dies.

Its final state must be that of an undisturbed run, and its trajectory must have every frame.
"""

import re
import shutil
import subprocess
import sys
import time

import resume_trial
from harness.clocked_cluster import eventually

SECONDS = 90  # Approximate duration of the simulation.
INTERVAL = 6  # Seconds between restart files.
STEPS_PER_FRAME = 100

# A melt of 4,000 atoms. Sorting and neighbour lists at fixed steps make a restarted run repeat the same arithmetic.
SCRIPT = """
if "$(is_file(melt.restart))" then "jump SELF resume"
units lj
atom_style atomic
atom_modify sort 0 0
lattice fcc 0.8442
region box block 0 10 0 10 0 10
create_box 1 box
create_atoms 1 box
mass 1 1.0
velocity all create 3.0 87287 loop geom
pair_style lj/cut 2.5
pair_coeff 1 1 1.0 1.0 2.5
jump SELF go
label resume
read_restart melt.restart
label go
neighbor 0.3 bin
neigh_modify every 20 delay 0 check no
fix 1 all nve
group few id <= 20
dump 1 few custom {frame} melt.dump id x y z
dump_modify 1 append yes sort id
label loop
run {chunk}
write_restart melt.new
shell mv melt.new melt.restart
if "$(step) < {steps}" then "jump SELF loop"
write_dump all custom final.dump id x y z vx vy vz modify sort id format float %.17g
"""


def frames_in(file):
    return {int(x) for x in re.findall(r"ITEM: TIMESTEP\n(\d+)", file.read_text())}


def run_locally(folder, chunk, steps):
    folder.mkdir()
    (folder / "in.melt").write_text(SCRIPT.format(frame=STEPS_PER_FRAME, chunk=chunk, steps=steps))
    return subprocess.Popen(["lmp", "-in", "in.melt"], cwd=folder, stdout=subprocess.DEVNULL)


def inject_faults(trial, name):
    for attempt, move in enumerate(["drain", "shutdown", "drain", "death"], 1):
        node = trial.node_of(trial.running(name, attempt))
        time.sleep(2.5 * INTERVAL)
        if move == "drain":
            trial.ask("drain", node.name, "--wait")
            trial.running(name, attempt + 1)
            trial.ask("release", node.name)
        elif move == "shutdown":
            for x in trial.nodes:
                x.keeper.terminate()
            for x in trial.nodes:
                x.forget()
            for x in trial.nodes:
                x.start()
        else:
            node.kill()
            shutil.rmtree(trial.top / node.name / node.name)


def main():
    with resume_trial.cluster(sys.argv[1]) as trial:
        began = time.monotonic()
        assert run_locally(trial.home / "short", 1000, 1000).wait() == 0
        chunk = STEPS_PER_FRAME * max(1, round(1000 * INTERVAL / (time.monotonic() - began) / STEPS_PER_FRAME))
        steps = chunk * (SECONDS // INTERVAL)
        reference = run_locally(trial.home / "whole", chunk, steps)
        shutil.copy(trial.home / "whole/in.melt", trial.home)
        name = trial.ask("run", "--input=in.melt", "--resume=melt.restart", "--resume-every=10s",
                         "--output=melt.dump", "--output=final.dump", "--", "lmp", "-in", "in.melt")
        inject_faults(trial, name)
        task = trial.ended(name, 10 * SECONDS)
        assert (task["state"], task["attempt"]) == ("SUCCEEDED", 5), task
        assert "warning" not in task, task
        eventually(lambda: reference.poll() is not None, "the undisturbed run", 10 * SECONDS, 1)
        trial.ask("get", name)
        frames, wanted = frames_in(trial.home / "melt.dump"), frames_in(trial.home / "whole/melt.dump")
        is_same = (trial.home / "final.dump").read_bytes() == (trial.home / "whole/final.dump").read_bytes()
        lost = ", ".join(f"{x['reason']} {int(x.get('lostMs', 0)) / 1000:.1f}" for x in task["attempts"][:-1])
        print(f"LAMMPS: {len(frames & wanted)} of {len(wanted)} frames; the final state is "
              f"{'the same' if is_same else 'DIFFERENT'}; seconds lost with a restart file every {INTERVAL}: {lost}")
        assert frames == wanted and is_same


if __name__ == "__main__":
    main()
