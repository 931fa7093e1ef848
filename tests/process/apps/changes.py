# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""Takes a service under load through regenerations and deploys, and checks what its visitors notice."""

import servers
from app_cluster import require
from harness.clocked_cluster import eventually
from load import VISITORS, Load, Talkers, Visitor, django_user, parse_signature

# A client of socket.io that gets this many replies on one connection has a working session.
MIN_REPLIES = 10


class Changes:
    """Replaces the processes of a service in several ways while clients use it."""

    def __init__(self, cluster, name, settings, load, talkers=None):
        self.cluster, self.name, self.settings, self.load, self.talkers = cluster, name, settings, load, talkers
        self.instances = settings.get("instances", 1)
        self.version = settings["env.APP_VERSION"]
        self.epochs = set()
        self.answers = 0
        self.held = cluster.held()

    def run(self, regenerations):
        self.settle()
        for _ in range(regenerations):
            self.cluster.ask("regenerate", self.name, "--wait")
            require(not self.settle(), "a process has survived its regeneration")
        outcomes = [x["outcome"] for x in self.cluster.regenerations(self.name)]
        require(outcomes == ["REGENERATED"] * regenerations * self.instances, f"the outcomes are {outcomes}")
        self.check_requests(f"{regenerations} regenerations")

        require(not self.deploy("v2"), "a process has survived a good deploy")
        self.check_requests("good deploy")
        require(self.deploy("v3", "broken") == self.instances, "a broken deploy has ended a good process")
        self.check_requests("broken deploy")
        # With sticky sessions, a new process gets no request, and so cannot crash, until the old process stops.
        min_survivors = self.instances - 1 if "sticky" in self.settings else self.instances
        require(self.deploy("v4", "crashing") >= min_survivors, "a crashing deploy has ended a good process")
        # The process crashes during a POST. Each client has at most one request in flight, or two if it polls.
        self.check_requests("crashing deploy", must_fail=1, may_fail=VISITORS,
                            may_wait=VISITORS + (2 * len(Talkers.TRANSPORTS) if self.talkers else 0))
        if self.talkers:
            self.check_reconnects(replacements=regenerations + 1)

    def deploy(self, version, fault=None):
        """Deploys a version, and returns how many of the previous processes survived."""
        settings = {**self.settings, "env.APP_VERSION": version, **({"env.APP_FAULT": fault} if fault else {})}
        progress = self.cluster.apply(self.name, settings, code=1 if fault else 0)
        if fault:
            print("   ", progress.splitlines()[-1].partition("; its output")[0])
        else:
            self.version = version
        return self.settle()

    def settle(self):
        """Waits until all clients get answers of the right version, from the processes that remain.

        Returns how many of these processes were already running at the previous call.
        """
        before, self.epochs = self.epochs, self.cluster.settled_epochs(self.name, self.instances)
        right = {(self.version, epoch) for epoch in self.epochs}
        answers = self.load.answers()
        eventually(lambda: self.load.answers() > answers + 2 * VISITORS and self.load.signatures() <= right,
                   f"answers of {self.version} to all visitors")
        if self.talkers:
            eventually(lambda: all(x["replies"] >= MIN_REPLIES and parse_signature(x["signature"]) in right
                                   for x in self.talkers.report()),
                       f"replies of {self.version} to all clients of socket.io", pause=0.2)
        return len(before & self.epochs)

    def check_requests(self, step, must_fail=0, may_fail=0, may_wait=0):
        """Checks how many requests have failed, or waited in the gateway, since the previous call."""
        answers, held, failures = self.load.answers(), self.cluster.held(), self.load.take_failures()
        print(f"  {step}: {answers - self.answers} requests answered, {len(failures)} failed, {held - self.held} held;"
              f" the slowest took {self.load.take_slowest():.2f} s; {self.version} serves")
        require(len(failures) <= may_fail and all(x.startswith("502 for POST") for x in failures),
                "\n".join([f"{step}: requests failed", *failures[:10]]))
        require(len(failures) >= must_fail, f"{step}: no request was in the process, so it failed for another reason")
        require(held - self.held <= may_wait, f"{step}: requests were held")
        self.answers, self.held = answers, held

    def check_reconnects(self, replacements):
        """Checks that no chat client reconnected more often than the replacements explain."""
        for transport in sorted(set(Talkers.TRANSPORTS)):
            counts = [x["connections"] - 1 for x in self.talkers.report() if x["transport"] == transport]
            print(f"  {len(counts)} clients by {transport} reconnected {min(counts)} to {max(counts)} times")
            # A client may reconnect to the instance that is replaced next. The crash replaces a process twice.
            require(max(counts) <= replacements * self.instances + 2, "clients lost sessions that they should keep")


def try_django(cluster, args):
    settings = servers.django(cluster.folder / "django")
    cluster.apply("django", settings)
    with Load(lambda: django_user(cluster.public)) as load:
        Changes(cluster, "django", settings, load).run(args.regenerations)


def try_tomcat(cluster, args):
    settings = servers.tomcat(cluster.folder / "tomcat")
    cluster.apply("tomcat", settings)
    Visitor(cluster.public, "/s/tomcat").request("/metrics", status=404)
    with Load(lambda: Visitor(cluster.public, "/s/tomcat")) as load:
        Changes(cluster, "tomcat", settings, load).run(args.regenerations)


def try_chat(cluster, args):
    folder = cluster.folder / "chat"
    settings = servers.chat(folder, args.modules)
    cluster.apply("chat", settings)
    with Load(lambda: Visitor(cluster.public, "/s/chat")) as load, \
            Talkers(folder, cluster.public, "/s/chat") as talkers:
        Changes(cluster, "chat", settings, load, talkers).run(args.regenerations)
