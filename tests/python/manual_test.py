# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

import itertools
import re
import subprocess
import sys

from harness.clocked_cluster import PATIENCE
from real_cluster import ROOT, ClusterTest


class ManualTest(ClusterTest):
    """Runs the Python examples of the manual against a real cluster."""

    def test_each_example_prints_what_it_says_after_the_death_of_a_leader(self):
        (self.home / "words.txt").write_text("pear\napple\nfig\n")
        text = "".join((ROOT / "docs" / x).read_text() for x in ("reference/python.md", "guides/functions.md"))
        examples = re.findall(r"```python\n(.*?)```", text, re.DOTALL)
        self.assertGreater(len(examples), 3)
        groups = itertools.cycle(["cluster", "shard-0", "files", "shard-1"])
        for code in examples:
            if name := re.match(r"# (\w+\.py)\n", code):
                (self.home / name[1]).write_text(code)
                if "worker.run()" in code:
                    self.start_worker(name[1], "resize", {"width": 0})
                continue
            with self.cluster.leader_killed(next(groups)):
                printed = subprocess.check_output([sys.executable, "-W", "error", "-c", code], text=True,
                                                  timeout=PATIENCE)
            expected = "".join(re.findall(r"# => (.*\n)", code))
            self.assertRegex(printed, "^" + re.escape(expected).replace("…", ".*") + "$")
