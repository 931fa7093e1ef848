#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Tests triggers while leaders are killed just when something is due, and clocks jump.

There are three managers, two workers, and a dozen triggers that use every rule. The judge is the history of each
trigger, the list of tasks, and the journal that commands write. BINARY is the program coppice. Exits with 77 if the
library faketime is missing.
"""

import argparse
import collections
import datetime
import json
import random
import sys
import time

from harness import clocked_cluster, trigger_judgement as judgement
from harness.clocked_cluster import eventually
from harness.seeds import first_seed
from harness.trigger_judgement import Stretch, Trigger

HOUR = 3600

TRIGGERS = [
    Trigger("once", {"every": "2s"}),
    Trigger("skip", {"every": "3s", "overlap": "skip", "missed": "skip"}, work=4),
    Trigger("queue", {"cron": "*/5 * * * * *", "zone": "Europe/Berlin", "overlap": "queue"}, work=0.5),
    Trigger("replace", {"every": "4s", "overlap": "replace"}, work=5),
    Trigger("all", {"cron": "*/10 * * * * *", "zone": "America/New_York", "missed": "all"}),
    Trigger("all-queue", {"cron": "0 */10 * * * *", "zone": "Australia/Lord_Howe", "missed": "all",
                          "overlap": "queue"}, work=0.1),
    Trigger("all-even", {"cron": "15,45 0,30 */2 * * *", "zone": "Europe/Berlin", "missed": "all"}),
    Trigger("once-rare", {"cron": "30 5,25,45 * * * *", "zone": "Europe/Berlin"}),
    Trigger("skip-rare", {"cron": "20 */15 * * * *", "zone": "America/New_York", "missed": "skip"}),
    Trigger("late", {"every": "7s", "jitter": "6s", "missed": "skip"}),
    Trigger("within", {"cron": "*/30 * * * * *", "missed": "all", "within": "45s"}),
]

FLOWS = [
    Trigger("flow", {"cron": "*/6 * * * * *", "zone": "Pacific/Auckland", "missed": "skip"}),
    Trigger("flow-all", {"every": "20m", "missed": "all", "overlap": "queue"}),
]

# Triggers that are due so rarely that clocks must be set to just before them.
RARE = ["all-queue", "all-even", "once-rare", "skip-rare", "flow-all"]

# Moments at which local clocks change, on days with 23 or 25 hours.
CHANGES = [1774746000, 1792890000, 1793512800, 1791041400]


def section(rules):
    return "".join(f"{key} = {json.dumps(value)}\n" for key, value in rules.items())


def command(script):
    # Only the nodes use fake clocks.
    return section({"command": f"sh -c '{script}'"}) + 'env = { LD_PRELOAD = "" }\n'


def write_files(folder):
    """Returns files that define all triggers. Commands write "+ RUN" and "- RUN"."""
    begin, end = (f"echo {sign} {{{{run}}}} >> {folder}/journal" for sign in "+-")
    triggers = folder / "triggers.toml"
    triggers.write_text("\n".join(
        f'[trigger."trial/{x.name}"]\n' + section(x.rules) + command(f"{begin}; sleep {x.work}; {end}")
        for x in TRIGGERS))
    out = [triggers]
    for x in FLOWS:
        out.append(folder / f"{x.name}.toml")
        out[-1].write_text(f'flow = "trial/{x.name}"\n\n[trigger]\n{section(x.rules)}\n'
                           f'[jobs.first]\n{command(begin)}\n[jobs.second]\nafter = "first"\n{command(end)}')
    return out


class Trial:
    """The cluster, and what was done to it."""

    def __init__(self, options, folder):
        self.rng = random.Random(options.seed)
        self.folder = folder
        self.cluster = clocked_cluster.Cluster(options.binary, folder)
        self.triggers = TRIGGERS + FLOWS
        self.begun = time.monotonic()
        self.home = 0
        if self.rng.random() < 0.5:
            self.home = self.rng.choice(CHANGES) - self.rng.uniform(-1, 3) * HOUR - time.time()
        # How far the clocks, and that of the leader, are ahead of this machine's.
        self.ahead = self.leads_by = self.home
        self.path = []
        # Times that other clocks have shown, and that may have counted.
        self.others = []
        self.counts = collections.Counter()
        self.diary = folder / "trial.log"

    def note(self, text):
        clock = time.strftime("%F %T", time.gmtime(self.now()))
        with self.diary.open("a") as out:
            print(f"{time.monotonic() - self.begun:6.1f} s  {clock}  {text}", file=out)

    # -- clocks ------------------------------------------------------------------

    def now(self):
        """Returns what the leader's clock shows."""
        return time.time() + self.leads_by

    def set_clocks(self, ahead, nodes=None):
        """Sets the clocks of *nodes*, which must include the leader, or of all nodes."""
        self.path[-1].end = self.now()
        for node in nodes or self.cluster.nodes:
            node.set_clock(ahead)
        step, self.leads_by = ahead - self.leads_by, ahead
        self.path.append(Stretch(self.now()))
        self.note(f"the leader's clock was set by {step:+.1f} s")

    def pick_clock(self):
        """Returns how far the clocks should be ahead."""
        kind = self.rng.random()
        if kind < 0.15:
            return self.ahead + self.rng.uniform(-1, 1) * self.rng.choice([5, 20, 120])
        if kind < 0.25:
            return self.home
        clock = time.time() + self.home + self.rng.uniform(-6, 12) * HOUR
        if kind < 0.75:
            rare = self.rng.choice([x for x in self.triggers if x.name in RARE])
            clock = rare.next_start(clock) - self.rng.uniform(1, 4)
        return clock - time.time()

    # -- what happens ------------------------------------------------------------

    def start(self):
        self.cluster.set_clocks(self.home)
        self.cluster.start()
        eventually(lambda: " cluster is led by " in "".join(x.log() for x in self.cluster.managers), "a leader")
        self.cluster.ask("apply", *map(str, write_files(self.folder)))
        for item in self.ask_triggers():
            row = item["definition"]
            trigger = next(x for x in self.triggers if x.name == self.name_in(row))
            trigger.since = int(row["sinceMs"]) // 1000
            if "jitter" in trigger.rules:
                trigger.delay = self.await_next_start(trigger) % judgement.seconds_in(trigger.rules["every"])
        self.path.append(Stretch(min(x.since for x in self.triggers)))

    def await_next_start(self, trigger):
        """Returns the next start that the leader reports. A trigger has none while its run is being submitted."""
        def next_ms():
            return next(x.get("nextMs") for x in self.ask_triggers() if self.name_in(x["definition"]) == trigger.name)

        return int(eventually(next_ms, f"the next start of {trigger.name}")) // 1000

    def name_in(self, row):
        return (row.get("trigger") or row["flow"])["name"].removeprefix("trial/")

    def ask_triggers(self):
        return [json.loads(line) for line in self.cluster.ask("trigger", "list", "--json").splitlines()]

    def settle(self, term=None):
        """Waits until the leader has started everything that is due.

        @param term Returns as soon as this term has ended.
        """
        now = self.now()
        open_triggers = {x.name: x for x in self.triggers}

        def look():
            for item in self.ask_triggers():
                trigger = open_triggers.get(self.name_in(item["definition"]))
                # A trigger whose run is on its way has no next time, and a refused run is retried within a second. A
                # leader that has not checked its clock yet may report a time that is far away.
                due = int(item.get("nextMs", 0)) // 1000
                clock = self.now()
                if trigger and clock + 1 < due <= trigger.next_start(clock):
                    del open_triggers[trigger.name]
            return not open_triggers or self.is_over(term)

        eventually(look, "all that is due has started", pause=0.1)
        if self.is_over(term):
            return
        self.path[-1].settled = now
        self.note(f"all had started that was due at {judgement.show([now])}")

    def is_over(self, term):
        return term is not None and self.cluster.leader()[1] != term

    def await_due(self):
        """Waits until roughly the due time of one of the triggers."""
        soon = [x.next_start(self.now() + 0.2) for x in self.triggers]
        at = self.rng.choice([x for x in soon if x < self.now() + 5]) + self.rng.uniform(-0.05, 0.25)
        time.sleep(max(at - self.now(), 0))

    def kill_leader(self, clock=None):
        """Kills the leader, restarts it, and waits for the next leader.

        @param clock How far ahead all clocks are from then on, if the leader's differed.
        """
        node, term = self.cluster.leader()
        node.kill()
        if clock is not None:
            self.set_clocks(clock)
        self.counts["kills"] += 1
        self.note(f"killed {node.name}, which led in term {term}")
        time.sleep(self.rng.choice([0, self.rng.uniform(0, 1.5)]))
        node.start()
        eventually(lambda: self.cluster.leader()[1] > term, "the next leader")
        self.note(f"{self.cluster.leader()[0].name} leads")

    def jump(self):
        """Sets all clocks, sometimes in the middle of something."""
        if self.rng.random() < 0.7:
            self.settle()
        else:
            self.await_due()
        self.ahead = self.pick_clock()
        self.set_clocks(self.ahead)
        self.counts["jumps"] += 1

    def jump_alone(self):
        """Sets only the leader's clock, until that is corrected or the leader is killed."""
        self.settle()
        node, term = self.cluster.leader()
        ahead = self.pick_clock()
        self.set_clocks(ahead, [node])
        self.counts["jumps of the leader alone"] += 1
        self.settle(term)
        alone = self.path[-1]
        if self.rng.random() < 0.5:
            self.await_due()
            self.kill_leader(self.ahead)
        else:
            self.set_clocks(self.ahead)
        # The leader may have handed over the lead.
        skew = self.ahead - ahead
        self.others.append(Stretch(alone.begin + skew, alone.end + skew))

    def disturb(self, kills, jumps):
        steps = [self.kill_at_due] * kills + [self.jump] * (jumps - jumps // 4) + [self.jump_alone] * (jumps // 4)
        self.rng.shuffle(steps)
        for step in steps:
            step()

    def kill_at_due(self):
        self.await_due()
        self.kill_leader()

    # -- results -----------------------------------------------------------------

    def finish(self):
        """Sets the clocks past all earlier times, and returns the histories."""
        self.settle()
        latest = max(x.end for x in self.path[:-1] + [Stretch(0, self.now())])
        self.set_clocks(latest + 900 - time.time())
        self.settle()
        asked = self.now()
        said = {}
        for x in self.triggers:
            for limit in 1000, 20:
                lines = self.cluster.ask("trigger", "history", "--json", "--limit", str(limit), f"trial/{x.name}")
                said[x.name, limit] = [(int(item["dueMs"]) // 1000, item.get("run", {}).get("id"))
                                       for item in map(json.loads, lines.splitlines())]
        self.cluster.ask("trigger", "pause", *(f"trial/{x.name}" for x in self.triggers))
        self.path[-1].end = self.now()
        live = [f"--state={state}" for state in ("waiting", "leased", "running")]
        eventually(lambda: not self.list(*live), "all runs end", 180)
        return asked, said

    def list(self, *options):
        return [json.loads(line) for line in
                self.cluster.ask("tasks", "--json", "--all", "--product", "trial", *options).splitlines()]

    def read_runs(self):
        """Returns all runs, with their specs."""
        ids = [x["id"] for x in self.list()]
        return [json.loads(line) for i in range(0, len(ids), 500)
                for line in self.cluster.ask("task", "--json", *ids[i:i + 500]).splitlines()]

    def read_journal(self, names):
        """Returns what the commands of each trigger have written."""
        out = collections.defaultdict(list)
        for line in (self.folder / "journal").read_text().splitlines():
            what, run = line.split()
            out[names.get(run, "nobody")].append((what, run))
        return out


def judge(trial, asked, said):
    """Returns the faults, and the number of runs by state."""
    wrong = []
    runs, names, states = collections.defaultdict(dict), {}, collections.Counter()
    for run in trial.read_runs():
        flow = run["spec"]["flow"]
        name = flow["trigger"].removeprefix("trial/")
        due = int(datetime.datetime.fromisoformat(flow["scheduled"]).timestamp())
        if due in runs[name]:
            wrong.append(f"{name}: {judgement.show([due])} has two runs, {runs[name][due]} and {run['id']}")
        runs[name][due] = run["id"]
        names[run["id"]] = name
        states[run["state"], run["reason"]] += 1
    journal = trial.read_journal(names)
    for x in trial.triggers:
        mine = runs[x.name]
        faults = judgement.forbidden(x, mine, trial.path + trial.others)
        if missing := sorted(judgement.required(x, trial.path) - set(mine)):
            faults.append("should have started: " + judgement.show(missing))
        for limit in 1000, 20:
            faults += judgement.judge_history(x, said[x.name, limit], mine, asked)
        if x.overlap in ("skip", "queue"):
            faults += judgement.judge_overlap(journal[x.name])
        begun = collections.Counter(run for what, run in journal[x.name] if what == "+")
        faults += [f"{run}: its command ran {count} times" for run, count in begun.items() if count > 1]
        wrong += [f"{x.name}: {fault}" for fault in faults]
    return wrong, states


def run(options, folder):
    """Returns whether everything was as it must be."""
    trial = Trial(options, folder)
    wrong = []
    try:
        trial.start()
        trial.disturb(options.kills, options.jumps)
        wrong, states = judge(trial, *trial.finish())
        wrong += trial.cluster.stop()
        counts = ", ".join(f"{count} {what}" for what, count in trial.counts.items())
        print(f"{len(trial.triggers)} triggers; {counts}; {states.total()} runs: "
              + ", ".join(f"{count} {state.lower()} ({why.lower()})" for (state, why), count in states.most_common()))
    except Exception as why: # pylint: disable=broad-except
        wrong.append(f"{type(why).__name__}: {why}")
    finally:
        trial.cluster.kill()
    wrong += trial.cluster.complaints()
    if wrong:
        print(trial.diary.read_text(), end="")
    for fault in wrong[:50]:
        print(f"FAULT: {fault}")
    print(f"{'FAILED' if wrong else 'each time has started once, or was skipped or missed'}; "
          f"{time.monotonic() - trial.begun:.1f} s")
    return not wrong


def main():
    options = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    options.add_argument("binary")
    options.add_argument("--kills", type=int, default=50)
    options.add_argument("--jumps", type=int, default=30)
    options.add_argument("--seed", type=int, default=first_seed())
    given = options.parse_args()
    print(f"seed {given.seed}, {given.kills} kills, {given.jumps} jumps of the clock", flush=True)
    return clocked_cluster.try_out(run, given, "coppice-trigger-trial-")


if __name__ == "__main__":
    sys.exit(main())
