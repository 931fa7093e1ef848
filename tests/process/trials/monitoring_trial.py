#!/usr/bin/python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause
"""What monitors see of three real managers: metrics, the access log and the journal, and what all say of lost data.

BINARY is the program coppice. TOOLS is the folder that scripts/install/prometheus fills.
"""

import argparse
import concurrent.futures
import contextlib
import ctypes
import http.client
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import urllib.parse

from harness.clocked_cluster import PR_SET_PDEATHSIG, SKIPPED, Node, eventually, free_ports
from harness.patience import with_patience

HERE = pathlib.Path(__file__).resolve().parent
EXAMPLES = HERE.parents[2] / "examples" / "monitoring"
DATA_LOSS_MESSAGE = "2 of 3 managers have lost their data: b and c came back with empty data folders"
TRIGGERS = """
[trigger."etl/load"]
cron = "0 2 29 2 *"
command = "false"
attempts = 1

[trigger."etl/tidy"]
cron = "0 2 29 2 *"
script = 'test -z "$JOURNAL_STREAM"'
attempts = 1
"""
SERVICES = f"""
[service.web]
command = /usr/bin/python3 {HERE}/harness/mirror_app.py
instances = 2

[service.nowhere]
command = /bin/true
labels = gpu=yes
"""


def require(condition: object, what: str) -> None:
    if not condition:
        raise RuntimeError(what)


def fetch(port: int, path: str, headers: dict[str, str], body: str | None = None) -> tuple[int, str]:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as link:
        link.request("GET" if body is None else "POST", path, body, headers)
        answer = link.getresponse()
        return answer.status, answer.read().decode()


class Prometheus:
    """Debian's Prometheus with the example configuration and its rules."""

    def __init__(self, tools: pathlib.Path, folder: pathlib.Path, port: int, gateway: int, token: str):
        self.port = port
        (folder / "coppice.token").write_text(token)
        shutil.copy(EXAMPLES / "alerts.yml", folder)
        config = (EXAMPLES / "prometheus.yml").read_text().replace("/etc/prometheus", str(folder)).replace("15s", "3s")
        config = re.sub(r" *(scheme|tls_config): .*\n", "", config)
        config, found = re.subn(r"targets: .*", f'targets: ["127.0.0.1:{gateway}"]', config)
        require(found == 1, "the example has one list of targets")
        (folder / "prometheus.yml").write_text(config)
        with open(folder / "prometheus.log", "wb") as log:
            self.process = subprocess.Popen(
                [tools / "prometheus", f"--config.file={folder}/prometheus.yml", f"--storage.tsdb.path={folder}/tsdb",
                 f"--web.listen-address=127.0.0.1:{port}"], stdout=log, stderr=log,
                preexec_fn=lambda: ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL))

    def query(self, expression: str) -> list[dict[str, str]]:
        """Returns the labels of each series, and its value under "value"."""
        require(self.process.poll() is None, "Prometheus has ended")
        with contextlib.suppress(ConnectionError):  # It is still starting.
            status, body = fetch(self.port, "/api/v1/query?" + urllib.parse.urlencode({"query": expression}), {})
            if status == 200:
                return [{**x["metric"], "value": x["value"][1]} for x in json.loads(body)["data"]["result"]]
        return []

    def await_alert(self, name: str, **labels: str) -> None:
        began = time.monotonic()
        wanted = "".join(f',{key}="{value}"' for key, value in labels.items())
        eventually(lambda: self.query(f'ALERTS{{alertstate="firing",alertname="{name}"{wanted}}}'), name, 300, 0.5)
        print(" ".join([name, *labels.values()]) + f" fires; waited {time.monotonic() - began:.0f} s")

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait()


class Trial:
    """Three managers. "a" is also a worker and a gateway, and treats its log file as systemd's journal."""

    def __init__(self, binary: str, tools: pathlib.Path, folder: pathlib.Path):
        self.binary, self.tools, self.folder = binary, tools, folder
        self.ports = free_ports()  # Holds the lock on the ports.
        self.api = next(self.ports)
        self.access_log = folder / "access.log"
        places = {name: next(self.ports) for name in "abc"}
        common = {"node.roles": "manager", "keepalive.limit": "10s",
                  "cluster.managers": ",".join(f"{name}=127.0.0.1:{port}" for name, port in places.items())}
        front = {**common, "node.roles": "manager,worker,gateway", "http.listen": f"127.0.0.1:{self.api}",
                 "http.dashboard": "none", "http.access_log": self.access_log}
        self.nodes = [Node(binary, folder, name, port, front if name == "a" else common)
                      for name, port in places.items()]
        self.token = ""
        self.prometheus: Prometheus | None = None

    def run_cli(self, *words: str, node: int = 0) -> subprocess.CompletedProcess[str]:
        return subprocess.run([self.binary, *words], env={**os.environ, "COPPICE_ADDRESS": self.nodes[node].address},
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120, check=False)

    def run_ok(self, *words: str) -> str:
        done = self.run_cli(*with_patience(words))
        require(done.returncode == 0, f"coppice {' '.join(words)}: {done.stdout}")
        return done.stdout

    def call_gateway(self, path: str, body: str | None = None, **headers: str) -> tuple[int, str]:
        return fetch(self.api, path, {"Authorization": f"Bearer {self.token}", **headers}, body)

    def promtool(self, *words: str, page: str = "") -> None:
        done = subprocess.run([self.tools / "promtool", *words], cwd=EXAMPLES, input=page, capture_output=True,
                              text=True, check=False)
        require(done.returncode == 0, f"promtool {' '.join(words)}:\n{done.stdout}{done.stderr}")

    def await_metrics(self, wanted: dict[str, float | None]) -> str:
        """Waits for a metrics page with these values, checks it with promtool, and returns it.

        None stands for any value above 0.
        """
        page, wrong = "", list(wanted)

        def is_right() -> bool:
            nonlocal page, wrong
            page = self.call_gateway("/metrics")[1]
            got = {name: float(value) for name, value in re.findall(r"^coppice_(\S+) (\S+)$", page, re.MULTILINE)}
            wrong = [f"{name} is {got.get(name)}" for name, value in wanted.items()
                     if not (got.get(name, 0) > 0 if value is None else got.get(name) == value)]
            return not wrong
        try:
            eventually(is_right, "metrics", pause=0.1)
        except TimeoutError as why:
            raise RuntimeError("; ".join(wrong)) from why
        self.promtool("check", "metrics", page=page)
        return page

    def start(self) -> None:
        self.nodes[0].log_file.touch()
        stream = self.nodes[0].log_file.stat()
        os.environ["JOURNAL_STREAM"] = f"{stream.st_dev}:{stream.st_ino}"
        for node in self.nodes:
            node.fakes_time = False
            node.start()
        eventually(lambda: "node is ready" in self.nodes[0].log(), "the gateway is ready")
        eventually(lambda: self.run_cli("nodes").stdout.count("healthy") == 3, "three healthy nodes", pause=0.1)
        self.token = self.run_ok("token", "create", "t", "--role=operator").split()[0]
        self.await_metrics({"cluster_up": 1})

    def start_prometheus(self) -> None:
        token = self.run_ok("token", "create", "prometheus", "--role=viewer").split()[0]
        self.prometheus = server = Prometheus(self.tools, self.folder, next(self.ports), self.api, token)
        eventually(lambda: server.query("coppice_cluster_up == 1"), "a scrape", pause=0.5)
        require(not server.query('ALERTS{alertname!="CoppiceDiskAlmostFull"}'), "a new cluster has no alerts")

    def check_metrics(self) -> None:
        for name, text in {"triggers.toml": TRIGGERS, "services.conf": SERVICES}.items():
            (self.folder / name).write_text(text)
        self.run_ok("apply", str(self.folder / "triggers.toml"))
        self.run_ok("service", "apply", str(self.folder / "services.conf"))
        eventually(lambda: self.call_gateway("/s/web/first?password=swordfish", **{"Idempotency-Key": 'k"1'})[0] == 200,
                   "web")
        require(self.call_gateway("/s/web/locked", "")[0] == 401, "web refuses")
        self.run_ok("trigger", "fire", "etl/load")
        self.run_ok("trigger", "fire", "etl/tidy", "--wait")
        self.run_ok("run", "--wait", "--product=saves", "--output=out", "--", "sh", "-c", "echo >out")
        self.run_ok("run", "--product=etl", "--label=gpu=yes", "--", "true")
        self.run_ok("run", "--product=etl", "--", "sleep", "600")
        page = self.await_metrics({
            "cluster_up": 1, 'group_has_leader{group="shard-0"}': 1, "cluster_data_lost": 0,
            'node_up{node="c"}': 1, 'node_disk_free_bytes{node="c"}': None,
            'node_disk_reserve_bytes{node="c"}': 1 << 20,
            'tasks_waiting{product="etl"}': 1, 'tasks_running{product="etl"}': 1,
            'tasks_oldest_waiting_seconds{product="etl"}': None,
            'tasks_ended_total{product="etl",outcome="failed"}': 1, 'files_product_bytes{product="saves"}': None,
            'trigger_last_run_failed{product="etl",trigger="etl/load"}': 1,
            'trigger_last_success_timestamp_seconds{product="etl",trigger="etl/load"}': 0,
            'trigger_last_success_timestamp_seconds{product="etl",trigger="etl/tidy"}': None,
            'service_ready_instances{service="web"}': 2, 'service_wanted_instances{service="web"}': 2,
            'service_ready_instances{service="nowhere"}': 0, 'service_memory_bytes{service="web"}': None,
            'service_requests_total{service="web",code="401"}': 1, "access_log_dropped_lines_total": 0})
        families = set(re.findall(r"^# TYPE (\S+)", page, re.MULTILINE))
        docs = HERE.parents[2] / "docs"
        for file in EXAMPLES / "alerts.yml", docs / "operating/monitoring.md", docs / "reference/metrics.md":
            unknown = set(re.findall(r"\bcoppice_[a-z_]*[a-z]\b", file.read_text())) - families
            require(not unknown, f"{file.name} names metrics that do not exist: {unknown}")

    def check_access_log(self) -> None:
        former = self.access_log.rename(self.folder / "access.log.1")
        require(self.call_gateway(f"/v1/tasks/{self.token}")[0] >= 400, "a token is no id")
        eventually(lambda: self.access_log.exists() and "/v1/tasks/" in self.access_log.read_text(), "a new file")
        text = former.read_text() + self.access_log.read_text()
        require(self.token not in text and "swordfish" not in text, "the access log has no secrets")
        first = [x for x in map(json.loads, text.splitlines()) if x.get("path") == "/s/web/first"][-1]
        require((first["status"], first["service"], first["node"], first["id"]) == (200, "web", "a", "k%221")
                and first["instance"] in (0, 1) and 0 <= first["held_ms"] < first["took_ms"], f"wrong entry: {first}")

    def check_lost_data(self) -> None:
        for node in self.nodes[1:]:
            node.kill()
        self.await_metrics({"cluster_up": 0, 'group_has_leader{group="cluster"}': 0, "cluster_data_lost": 0})
        if self.prometheus:
            self.prometheus.await_alert("CoppiceNoLeader", group="cluster")
        require(not any("lost their data" in node.log() for node in self.nodes), "no data is lost yet")
        for node in self.nodes[1:]:
            shutil.rmtree(self.folder / node.name)
            node.start()
        self.await_metrics({"cluster_up": 0, "cluster_data_lost": 1})
        for place, node in enumerate(self.nodes):
            eventually(lambda x=node: f" error [{x.name}] {DATA_LOSS_MESSAGE}" in x.log(),
                       f"the log of {node.name} tells of it")
            commands = ("status",), ("managers",), ("managers", "--stale"), ("run", "--", "true")
            with concurrent.futures.ThreadPoolExecutor() as pool:  # Each may wait 4 s for a leader.
                answers = {words: pool.submit(self.run_cli, *words, node=place) for words in commands}
            for words, answer in answers.items():
                printed = " ".join(answer.result().stdout.split())
                require(DATA_LOSS_MESSAGE in printed and "coppice restore" in printed and "elect" not in printed,
                        f"coppice {' '.join(words)} at {node.name}: {printed}")
        if self.prometheus:
            self.prometheus.await_alert("CoppiceDataLost")

    def check_restore(self) -> None:
        """Restores the cluster from the surviving manager, as the error message advises."""
        survivor = self.nodes[0]
        survivor.kill()
        left = (self.folder / "a").rename(self.folder / "left")
        eventually(lambda: self.run_cli("restore", str(left), "--config", str(survivor.conf)).returncode == 0,
                   "a restore once the commands of the node have ended", pause=0.2)
        survivor.start()
        eventually(lambda: survivor.log().count("node is ready") == 2, "the restored node is ready")
        eventually(lambda: "have lost" not in self.run_cli("status", node=1).stdout, "an end of the message", pause=0.1)
        self.await_metrics({"cluster_up": 1, "cluster_data_lost": 0, 'node_up{node="b"}': 1,
                            'tasks_ended_total{product="etl",outcome="failed"}': 1})

    def check_journal(self) -> None:
        priorities = {"error": "<3>", "warn": "<4>", "info": "<6>"}
        seen = set()
        for line in self.nodes[0].log().splitlines():
            parts = re.match(r"(<\d>)\S+ \S+ (\w+) \[(\w+)\]", line)
            require(parts and parts[1] == priorities[parts[2]], f"a line without its priority: {line}")
            seen.add(parts and (parts[2], parts[3]))
        require({("info", "keeper"), ("info", "a"), ("error", "a")} <= seen, f"the journal has only {seen}")
        require(not re.search("^<", self.nodes[1].log(), re.MULTILINE), "another stream has no priorities")

    def run(self, scrapes: bool) -> None:
        self.promtool("check", "config", "--syntax-only", "prometheus.yml")
        self.promtool("check", "rules", "--lint-fatal", "alerts.yml")
        self.promtool("test", "rules", "alerts_test.yml")
        self.start()
        if scrapes:
            self.start_prometheus()
        self.check_metrics()
        if server := self.prometheus:
            server.await_alert("CoppiceTriggerFailed", trigger="etl/load")
            server.await_alert("CoppiceServiceDown", service="nowhere")
            require(not server.query('ALERTS{trigger="etl/tidy"} or ALERTS{service="web"}'), "no false alerts")
        self.check_access_log()
        self.check_lost_data()
        if server := self.prometheus:
            require(server.query("min_over_time(up[1h]) == 1"), "each scrape was answered")
            print(f"{server.query('count_over_time(up[1h])')[0]['value']} scrapes, all answered, with at most "
                  f"{server.query('max_over_time(scrape_samples_scraped[1h])')[0]['value']} series")
            for what, rule in ("median", "quantile_over_time(0.5, "), ("longest", "max_over_time("):
                print(f"{what} scrape: {float(server.query(rule + 'scrape_duration_seconds[1h])')[0]['value']):.3f} s")
        self.check_restore()
        self.check_journal()

    def stop(self) -> None:
        if self.prometheus:
            self.prometheus.stop()
        for node in self.nodes:
            node.kill()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary")
    parser.add_argument("tools", type=pathlib.Path)
    parser.add_argument("--scrape", action="store_true", help="let Prometheus scrape, and wait for its alerts")
    args = parser.parse_args()
    if not (args.tools / "promtool").exists():
        print("SKIPPED: promtool is missing; run scripts/install/prometheus")
        return SKIPPED
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # Lets the trial stop what it has started.
    folder = pathlib.Path(tempfile.mkdtemp(prefix="coppice-monitoring-"))
    trial = Trial(args.binary, args.tools.resolve(), folder)
    is_kept = True
    try:
        trial.run(args.scrape)
        is_kept = "COPPICE_KEEP" in os.environ
    finally:
        trial.stop()
        if is_kept:
            print(f"logs and data are in {folder}")
        else:
            shutil.rmtree(folder, ignore_errors=True)
    print("metrics, rules, access log and journal are as they should be")
    return 0


if __name__ == "__main__":
    sys.exit(main())
