# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

import collections
import random
import unittest
import unittest.mock

import coppice
from coppice import _inside, _memory


class Crash(Exception):
    """Simulates the death of a task's process."""


class Recorder:
    """A fake channel that records checkpoints and progress reports."""

    def __init__(self):
        self.saved, self.reports = [None], []

    def progress(self, *report):
        self.reports.append(report)

    def save(self, checkpoint):
        self.saved.append(checkpoint)

    def load(self):
        return self.saved[-1]


class InsideTest(unittest.TestCase):
    """Tests the functions that a program calls from inside a task, such as track(), without a cluster."""

    def setUp(self):
        self.channel = Recorder()
        _inside.enter(self.channel)
        self.addCleanup(setattr, _inside, "attempt", None)

    def test_outside_a_task_nothing_happens(self):
        _inside.attempt = None
        coppice.progress(5)
        coppice.checkpoint(1)
        coppice.result(2)
        self.assertEqual((coppice.restore(7), *coppice.track("ab"), *coppice.track("c")), (7, "a", "b", "c"))

    @unittest.mock.patch.object(_memory, "SAVE_SECONDS", 0)
    def test_each_item_counts_once_wherever_attempts_crash(self):
        def attempt(dice):
            seen = coppice.restore([])
            for epoch in range(3):
                for outer in coppice.track(iter(range(5)), name=str(epoch)):
                    for inner in coppice.track(range(2)):
                        seen.append(10 * epoch + 2 * outer + inner)
                    if dice.random() < 0.4:
                        coppice.checkpoint(seen)
                    if dice.random() < 0.15:
                        raise Crash
                if dice.random() < 0.5:
                    coppice.checkpoint(seen)
            return seen
        for seed in range(300):
            dice, channel, seen = random.Random(seed), Recorder(), None
            while seen is None:
                del channel.saved[max(1, len(channel.saved) - dice.randrange(2)):]  # The last may not be durable.
                _inside.enter(channel)
                try:
                    seen = attempt(dice)
                except Crash:
                    pass
            self.assertEqual(seen, list(range(30)), seed)

    def test_a_loop_resumes_only_with_the_same_items(self):
        self.assertEqual(list(coppice.track("ab")), ["a", "b"])
        for items in "ba", "a":
            _inside.enter(self.channel)
            self.assertRaisesRegex(coppice.Error, "differ", list, coppice.track(items))
        self.assertEqual(list(coppice.track("abcd")), ["c", "d"])
        self.assertIn((50, "2 of 4"), self.channel.reports)

    def test_loops_need_names(self):
        for _ in range(2):
            _inside.enter(self.channel)
            self.assertEqual(list(coppice.track("ab")), ["a", "b"])
            self.assertRaisesRegex(coppice.Error, "name=", list, coppice.track("ab"))

    def test_states_keep_their_types(self):
        for state in b"", b"j\n\0", "b", None, 0, {"a": [1.5]}:
            coppice.checkpoint(state)
            _inside.enter(self.channel)
            self.assertEqual(coppice.restore("default"), state)
        self.assertRaisesRegex(TypeError, "keys", coppice.checkpoint, [{1: 2}])
        self.assertRaisesRegex(TypeError, "Counter", coppice.checkpoint, collections.Counter())

    def test_an_item_with_a_break_counts_once(self):
        for _ in range(2):
            _inside.enter(self.channel)
            total = coppice.restore(0)
            for n in coppice.track(range(10)):
                coppice.checkpoint(total := total + n)
                if n == 4:
                    break
            self.assertWarnsRegex(UserWarning, "not saved", coppice.checkpoint, total)
            self.assertEqual(total, 10)

    @unittest.mock.patch.object(_memory, "HOLD_SECONDS", 0)
    def test_a_loop_that_stays_open_holds_no_checkpoints_back_in_silence(self):
        items = coppice.track("ab")
        next(items)
        coppice.checkpoint(1)
        self.assertWarnsRegex(UserWarning, "next item", coppice.checkpoint, 2)
