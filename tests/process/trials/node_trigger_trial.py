#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Tests triggers of events, of all nodes and of a service while nodes are killed.

There are three managers and three workers. First, events occur while leaders are killed, and each must start its
triggers once. Then a service moves, and its trigger follows. Finally all managers are killed, and the workers start
triggers on their own: one of them is killed, and the clock of another is set back by an hour. BINARY is the program
coppice. Exits with 77 if the library faketime is missing.
"""

import argparse
import collections
import json
import random
import sys
import time

from harness import clocked_cluster
from harness.clocked_cluster import PATIENCE, eventually
from harness.seeds import first_seed

# Each line of the journal names the trigger, the attempt's folder, the run and its data.
JOURNAL = ('''sh -c 'echo "{name} $COPPICE_ATTEMPT_FOLDER {{{{run}}}} {data}" >> {folder}/journal' ''')

EVENTS = ["cluster-start", "node-registered", "node-down", "node-left", "node-regenerated", "service-moved", "order"]

SERVICE_PERIOD = 2

# The history keeps 100 firings of a trigger for each node.
PERIOD = 10


def write_triggers(folder):
    def trigger(name, keys, data="-"):
        command = JOURNAL.format(name=name, data=data, folder=folder).strip()
        return f'[trigger."trial/{name}"]\n{keys}\ncommand = {json.dumps(command)}\nenv = {{ LD_PRELOAD = "" }}\n'

    texts = [trigger(x, f'on = "{x}"', "{{event.node:-}}{{event.n:-}}") for x in EVENTS]
    texts += [
        trigger("after-order", 'on = "ended:trial/order"', "{{event.state}}"),
        trigger("each", f'every = "{PERIOD}s"\nwhere = "every-node"\nmissed = "all"'),
        trigger("after-each", 'on = "ended:trial/each"',"{{event.key}}"),
        trigger("follow", f'every = "{SERVICE_PERIOD}s"\nwhere = "resource:home"'),
        '[trigger."trial/request"]\non = "order"\nrequest = "POST /s/counter/add?by=1"\n',
    ]
    (folder / "count.toml").write_text('[trigger."trial/count"]\nevery = "1d"\nrequest = "GET /s/counter/"\n')
    out = folder / "triggers.toml"
    out.write_text("\n".join(texts))
    return out


class Trial:
    """The cluster, and what was done to it."""

    def __init__(self, options, folder):
        self.options = options
        self.rng = random.Random(options.seed)
        self.folder = folder
        self.cluster = clocked_cluster.Cluster(options.binary, folder, workers=3)
        self.begun = time.monotonic()
        self.wrong = []
        self.orders = 0

    def say(self, text):
        print(f"{time.monotonic() - self.begun:6.1f} s  {text}", flush=True)

    def expect(self, condition, text):
        if not condition:
            self.say(f"FAULT: {text}")
            self.wrong.append(text)

    def journal(self, name):
        """Returns what each run of a trigger has written: the node that started it on its own, its id, and its data.

        A run whose node is killed begins again, perhaps elsewhere, and writes the same.
        """
        file = self.folder / "journal"
        lines = [line.split() for line in file.read_text().splitlines()] if file.exists() else []
        attempts = collections.Counter(tuple(line) for line in lines if line[0] == name)
        self.expect(max(attempts.values(), default=1) == 1, f"{name}: an attempt began twice")
        return sorted({(line[1].rpartition("/own/")[0], *line[2:]) for line in attempts})

    def history(self, name):
        return [json.loads(x) for x in
                self.cluster.ask("trigger", "history", f"trial/{name}", "--limit", "1000", "--json").splitlines()]

    def reports(self, name):
        """Returns the reports of the nodes for each due time of a trigger."""
        return {int(x["dueMs"]) // 1000: x.get("nodes", []) for x in self.history(name)}

    def events(self):
        return [json.loads(x) for x in self.cluster.ask("events", "--last", "1000", "--json").splitlines()]

    def start(self):
        self.cluster.set_clocks(0)
        self.cluster.start()
        eventually(lambda: " cluster is led by " in "".join(x.log() for x in self.cluster.managers), "a leader")
        service = self.folder / "services.conf"
        service.write_text("[service.home]\nclass = counter\n\n[service.counter]\nclass = counter\n")
        self.cluster.ask("service", "apply", str(service))
        eventually(lambda: self.cluster.ask("service", "list").count("ready") == 2, "the services")
        # An event between the next two commands would start a trigger, and not be counted.
        eventually(lambda: sum(x["kind"] == "REGISTERED" for x in self.events()) >= 6, "all nodes")
        self.cluster.ask("apply", str(write_triggers(self.folder)))
        self.first_event = int(self.events()[-1]["number"])

    def restart(self, node, pause=0.0):
        node.kill()
        time.sleep(pause)
        self.start_node(node)

    def start_node(self, node):
        """Waits until the keeper handles SIGTERM, which it does before it starts the node's process."""
        starts = node.log().count(" as process ")
        node.start()
        eventually(lambda: node.log().count(" as process ") > starts, f"the start of {node.name}")

    def kill_leader(self):
        self.restart(self.cluster.leader()[0], self.rng.choice([0, 0.5]))

    # -- events ------------------------------------------------------------------

    def happen(self):
        self.take_order()
        # The slower events take turns, so that there are some of each.
        turns = {1: ("node-regenerated", self.regenerate), 3: ("node-left", self.leave), 5: ("cluster-start", self.start_anew)}
        if self.orders % 6 in turns:
            self.repeat_until(*turns[self.orders % 6])
            self.kill_leader()

    def repeat_until(self, name, act):
        """Repeats *act* until the cluster sees its event: a node that stops without a leader cannot report it."""
        known = self.count_events()[name]

        def seen():
            act()
            return clocked_cluster.poll(lambda: self.count_events()[name] > known, patience=10)

        eventually(seen, name)

    def take_order(self):
        """Emits an event, and usually kills the leader."""
        self.orders += 1
        order = ["emit", "order", "--data", json.dumps({"n": self.orders}), "--key", str(self.orders)]
        self.cluster.ask(*order)
        if self.rng.random() < 0.3:
            self.cluster.ask(*order) # The same key, so the same event.
        if self.rng.random() < 0.7:
            time.sleep(self.rng.choice([0, 0, 0.01, 0.05, 0.2]))
            self.kill_leader()
        if self.rng.random() < 0.3:
            self.restart(self.rng.choice(self.cluster.workers), self.rng.choice([0, 4]))

    def regenerate(self):
        worker = self.rng.choice(self.cluster.workers).name

        def accepted():
            try:
                return self.cluster.ask("regenerate", worker)
            except RuntimeError: # It has just been killed.
                return None

        eventually(accepted, f"{worker} to be regenerated")

    def leave(self):
        worker = self.rng.choice(self.cluster.workers)
        self.expect(worker.stop() == 0, f"{worker.name} did not stop well")
        self.start_node(worker)

    def start_anew(self):
        for node in self.cluster.managers:
            node.kill()
        for node in self.cluster.managers:
            node.start()

    def count_events(self):
        names = {"REGISTERED": "node-registered", "DOWN": "node-down", "LEFT": "node-left"}
        return collections.Counter(event.get("name") or names.get(event["kind"], "") for event in self.events()
                                   if int(event["number"]) > self.first_event)

    def check_events(self):
        def surplus():
            seen = self.count_events()
            return {name: len(self.journal(name)) - seen[name] for name in EVENTS}

        eventually(lambda: not any(surplus().values()), f"a start for each event; more or less: {surplus()}")
        time.sleep(2)
        seen = self.count_events()
        # A late event gets its start soon, but a second start for one event remains.
        eventually(lambda: not any(surplus().values()), f"no more starts than events: {surplus()}")
        numbers = [line[2] for line in self.journal("order")]
        self.expect(sorted(map(int, numbers)) == list(range(1, self.orders + 1)), f"orders: {numbers}")
        eventually(lambda: len(self.journal("after-order")) >= self.orders, "what follows the orders")
        self.expect(len(self.journal("after-order")) == self.orders, "more followed than had ended")
        self.say(f"each of these started its trigger once: {dict(seen)}")

    def check_requests(self):
        """Checks that each order has added one to a counter through a request."""
        self.cluster.ask("apply", str(self.folder / "count.toml"))

        def read_counter():
            run = self.cluster.ask("trigger", "fire", "trial/count", "--wait").split()[0]
            return int(json.loads(self.cluster.ask("task", run, "--json"))["result"])

        eventually(lambda: read_counter() >= self.orders, "a request for each order", pause=1)
        count = read_counter()
        self.expect(count == self.orders, f"{self.orders} orders, {count} requests took effect")

    # -- a service ---------------------------------------------------------------

    def owner(self, service):
        for line in self.cluster.ask("service", "list", "--json").splitlines():
            row = json.loads(line)
            if row["spec"]["name"] == service and row["places"][0].get("status") == "SERVICE_READY":
                return row["places"][0]["node"]
        return None

    def move(self):
        node = eventually(lambda: self.owner("home"), "an owner")
        if self.rng.random() < 0.5:
            self.cluster.ask("service", "move", "home")
        else:
            self.restart(next(x for x in self.cluster.workers if x.name == node), self.rng.choice([0, 5]))
        time.sleep(self.rng.uniform(1, 6))

    def check_service(self, since):
        time.sleep(3)
        until = time.time() - 5
        due = [x for x in range(int(since) // SERVICE_PERIOD * SERVICE_PERIOD + SERVICE_PERIOD, int(until), SERVICE_PERIOD)]
        clocked_cluster.poll(lambda: all(nodes for x, nodes in self.reports("follow").items() if x in due), PATIENCE)
        rows = self.reports("follow")
        twice = [x for x in due if len(rows.get(x, [])) > 1]
        missed = [x for x in due if x in rows and not rows[x]]
        self.expect(not twice, f"started by two nodes: {twice}")
        self.expect(not missed, f"started by nobody: {missed}")
        nodes = {line[0] for line in self.journal("follow")}
        self.say(f"{len(due)} times of a service's trigger, each at one node; {len(nodes)} nodes had it")

    # -- without managers --------------------------------------------------------

    def go_alone(self, seconds):
        """Kills all managers for a while. Returns when that began and ended."""
        for node in self.cluster.managers:
            node.kill()
        begin = time.time()
        killed, turned = self.rng.sample(self.cluster.workers, 2)
        time.sleep(seconds / 3)
        turned.set_clock(-3600)
        self.restart(killed, seconds / 6)
        time.sleep(seconds / 3)
        turned.set_clock(0)
        time.sleep(max(begin + seconds - time.time(), 0))
        end = time.time()
        for node in self.cluster.managers:
            node.start()
        self.say(f"{seconds:.0f} s without a manager; {killed.name} was killed, the clock of {turned.name} set back")
        return begin, end

    def check_alone(self, begin, end):
        due = [x for x in range(int(begin) // PERIOD * PERIOD + PERIOD, int(end), PERIOD)]

        def reported():
            rows = self.reports("each")
            is_live = any(y["state"] in ("WAITING", "LEASED", "RUNNING") for x in due for y in rows.get(x, []))
            return all(len(rows.get(x, [])) == 3 for x in due) and not is_live and rows

        rows = eventually(reported, f"a report of each node for each of {len(due)} times")
        bad = [x for x in due if x in rows and any(y["state"] != "SUCCEEDED" for y in rows[x])]
        self.expect(not bad, f"did not succeed: {bad}")
        known = {(str(self.folder / y["node"]), y["run"]) for x in rows.values() for y in x}
        eventually(lambda: known <= {line[:2] for line in self.journal("each")}, "the start of each reported run")

        def ends():
            return [line[2] for line in self.journal("after-each")]

        eventually(lambda: len(ends()) >= len(due), f"the ends of {len(due)} times")
        twice = [key for key, count in collections.Counter(ends()).items() if count > 1]
        self.expect(not twice, f"the end of a trigger was told twice: {twice}")
        self.say(f"{len(due)} times of a trigger on each node, each once; their ends were told")


def run(options, folder):
    trial = Trial(options, folder)
    try:
        trial.start()
        for _ in range(options.events):
            trial.happen()
        trial.check_events()
        trial.check_requests()
        since = time.time()
        for _ in range(options.moves):
            trial.move()
        eventually(lambda: trial.owner("home"), "an owner")
        trial.check_service(since)
        trial.check_alone(*trial.go_alone(options.alone))
        trial.wrong += trial.cluster.stop()
    except (TimeoutError, RuntimeError) as why:
        trial.expect(False, str(why))
    finally:
        trial.cluster.kill()
    for line in trial.cluster.complaints()[:50]:
        trial.expect(False, line)
    trial.say("FAILED" if trial.wrong else "passed")
    return not trial.wrong


def main():
    options = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    options.add_argument("binary")
    options.add_argument("--events", type=int, default=30)
    options.add_argument("--moves", type=int, default=20)
    options.add_argument("--alone", type=float, default=600)
    options.add_argument("--seed", type=int, default=first_seed())
    given = options.parse_args()
    print(f"seed {given.seed}, {given.events} events, {given.moves} moves, {given.alone} s alone", flush=True)
    return clocked_cluster.try_out(run, given, "coppice-node-triggers-")


if __name__ == "__main__":
    sys.exit(main())
