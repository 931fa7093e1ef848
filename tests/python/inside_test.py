# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

import collections
import contextlib
import gzip
import os
import pathlib
import random
import sqlite3
import tempfile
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

    def save(self, checkpoint, is_late=False):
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
        self.assertEqual(list(coppice.track("ab", resume=True)), ["a", "b"])
        for items in "ba", "a":
            _inside.enter(self.channel)
            self.assertRaisesRegex(coppice.Error, "differ", list, coppice.track(items, resume=True))
        self.assertEqual(list(coppice.track("abcd", resume=True)), ["c", "d"])
        self.assertIn((50, "2 of 4"), self.channel.reports)

    def test_loops_need_names(self):
        for _ in range(2):
            _inside.enter(self.channel)
            self.assertEqual(list(coppice.track("ab", resume=True)), ["a", "b"])
            self.assertRaisesRegex(coppice.Error, "name=", list, coppice.track("ab", resume=True))

    def test_a_loop_without_a_state_repeats_its_items(self):
        for _ in range(2):
            _inside.enter(self.channel)
            self.assertEqual(list(coppice.track("ab")), ["a", "b"])
        self.assertEqual((self.channel.saved, self.channel.reports[-1]), ([None], (100, "2 of 2")))

    @unittest.mock.patch.object(_memory, "SAVE_SECONDS", 0)
    def test_files_are_saved_with_exactly_the_finished_items(self):
        with tempfile.NamedTemporaryFile("w") as file:
            def save(checkpoint, is_late):
                saves.extend([] if is_late else [(checkpoint[-1:].decode(), pathlib.Path(file.name).read_text())])
            saves, self.channel.save = [], save
            coppice.restore()
            for n in coppice.track(range(5)):
                file.write(str(n))
                if n % 2:
                    coppice.checkpoint(n)
        self.assertEqual(saves, [("1", "01"), ("3", "0123")])

    def test_nothing_is_saved_while_a_transaction_is_open(self):
        for mode in "delete", "wal":
            with (tempfile.TemporaryDirectory() as folder,
                  contextlib.closing(sqlite3.connect(f"{folder}/db")) as database):
                database.executescript(f"pragma journal_mode = {mode}; create table t(n)")
                del self.channel.saved[1:]
                for n in range(2):
                    database.execute("insert into t values(1)")
                    with self.assertWarnsRegex(UserWarning, "not committed"):
                        coppice.checkpoint(n)
                    database.commit()
                    coppice.checkpoint(n)
                    self.assertEqual(len(self.channel.saved), n + 2)

    def test_a_transaction_in_memory_holds_no_checkpoint_back(self):
        with tempfile.NamedTemporaryFile("a") as log, contextlib.closing(sqlite3.connect(":memory:")) as database:
            print("begun", file=log, flush=True)
            database.executescript("create table t(n); begin; insert into t values(1)")
            coppice.checkpoint(1)
        self.assertEqual(len(self.channel.saved), 2)

    def test_nothing_is_saved_while_a_packed_file_of_the_folder_is_open(self):
        with (tempfile.TemporaryDirectory() as folder, tempfile.NamedTemporaryFile(suffix=".gz"),
              unittest.mock.patch.dict(os.environ, COPPICE_SAVED_FOLDER=folder)):
            with gzip.open(f"{folder}/rows.gz", "at"), self.assertWarnsRegex(UserWarning, "rows.gz is unreadable"):
                list(coppice.track(range(3), resume=True))
            self.assertEqual(self.channel.saved, [None])
            coppice.checkpoint(1)
        self.assertEqual(len(self.channel.saved), 2)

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
        items = coppice.track("ab", resume=True)
        next(items)
        coppice.checkpoint(1)
        self.assertWarnsRegex(UserWarning, "next item", coppice.checkpoint, 2)
