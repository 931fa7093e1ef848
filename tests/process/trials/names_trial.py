#!/usr/bin/env python3
# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

"""Commands refer to a flow in the terms of its file: its name, its keys, its items and its dates."""

import json

from harness import side_by_side
from harness.clocked_cluster import eventually
from harness.service_cluster import ServiceCluster

FLOW = """flow = "etl/day"
[trigger]
cron = "0 1 4 3 *"
zone = "Asia/Tokyo"
[jobs.a]
script = "echo $COPPICE_DATE >day"
output = "day"
[jobs.b]
command = "test {{item}} != bad.csv"
split = ["good.csv"]
attempts = 1
"""


def names(*place):
    """Checks that runs and their jobs can be addressed by the flow's name."""
    with ServiceCluster(*place) as x:
        (file := x.folder / "day.toml").write_text(FLOW + '[jobs.old]\ncommand = "true"')
        x.ask("apply", file)
        x.ask("flow", "backfill", "etl/day", "--from=2020-03-04", "--to=2020-03-04 23:59")
        for verb in "history", "status":
            assert "2020-03-04 01:00 JST" in x.ask("flow", verb, "etl/day")
        assert "succeeded" in x.ask("explain", "etl/day/b/0")
        x.ask("get", "etl/day/a", "--to", x.folder)
        assert (x.folder / "day").read_text() == "2020-03-04\n"

        file.write_text(FLOW.replace("good", "bad").replace("0 1 ", "0 2 ") + 'ram = "1G"\n[jobs.c]\ncommand = "true"')
        for options in ["--diff"], []:
            lines = x.ask("apply", *options, file).strip().split("\n  ")[1:]
            assert lines == ["changes cron", "job b changes ram, split", "job c is new", "job old is removed"], lines
        assert "is unchanged" in x.ask("apply", "--diff", file)
        x.ask("trigger", "fire", "etl/day")
        x.says("b, piece 0 (bad.csv), on v, exit 1")
        eventually(lambda: json.loads(x.ask("task", "--json", "etl/day"))["state"] == "FAILED", "the run fails")
        assert "1 of 1 pieces failed" in x.ask("flow", "status", "etl/day")

        file.write_text(FLOW + "approve = true")
        x.ask("apply", file)
        first = x.ask("flow", "start", "etl/day").strip()
        x.ask("flow", "start", "etl/day")
        assert f"{first} is active, too" in x.run("cancel", "etl/day").stderr


side_by_side.main([names])
