// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// A distributed job of many pieces, while managers and workers are killed,
// frozen and cut off from each other again and again. The judge is the journal
// that the pieces write themselves, and their rows: each succeeds once.

#include "tests/process/harness/faults.hpp"
#include "tests/process/harness/journal.hpp"
#include "tests/process/harness/judgement.hpp"
#include "tests/process/harness/parts.hpp"
#include "tests/process/harness/trial_options.hpp"
#include "tests/process/harness/world.hpp"

#include <chrono>
#include <cstdio>
#include <stdexcept>
#include <string>
#include <vector>

using namespace coppice;
using namespace coppice::trial;

namespace {

using clock_type = std::chrono::steady_clock;

/// Slots of all workers together, see `world`.
constexpr int slots = 64;

/// Submits a job that takes about as long as the faults.
std::string submit_job(client& c, const world& all) {
  auto& options = all.options;
  proto::TaskSpec x;
  x.set_kind("sleep");
  x.set_idempotency_key(make_idempotency_key());
  x.mutable_split()->set_count(static_cast<uint32_t>(options.tasks));
  x.mutable_retry()->set_attempts(1'000);
  x.mutable_retry()->mutable_backoff()->set_nanos(10'000'000);
  x.mutable_retry()->mutable_max_backoff()->set_nanos(200'000'000);
  auto faults = options.kills + options.freezes + options.partitions;
  auto ms = 3'000 * faults * slots / options.tasks;
  x.mutable_sleep()->mutable_duration()->set_seconds(ms / 1'000);
  x.mutable_sleep()->mutable_duration()->set_nanos(ms % 1'000 * 1'000'000);
  x.mutable_sleep()->set_journal(all.journal_file().string());
  return test::submit(c, {x}).at(0);
}

/// @returns whether everything was as it must be.
bool run(const trial_options& options) {
  std::printf("%s\n", describe(options).c_str());
  auto begun = clock_type::now();
  world all{options};
  all.start();
  auto client = all.connect();
  auto job = submit_job(*client, all);
  progress_of_faults progress;
  faults trouble{all, progress};
  trouble.inject_all();
  auto end = await_parts(*client, job);
  auto seen = read_journal(all.journal_file());
  auto retried = 0;
  std::vector<std::string> wrong;
  auto pieces = read_parts(*client, job);
  for (auto& piece : pieces) {
    retried += piece.attempt() > 1 ? 1 : 0;
    for (auto& fault : {fault_of(piece, fate::succeeds), fault_of(piece, seen)})
      if (!fault.empty())
        wrong.push_back(fault);
  }
  auto& done = trouble.done();
  std::printf(
    "%zu pieces, %d tried more than once; %d kills, %d of them with %u"
    " or more leases live; %d freezes, %d partitions; %d of all on a"
    " leader\n",
    pieces.size(), retried, done.kills, done.kills_under_load, under_load,
    done.freezes, done.partitions, done.on_leader);
  if (end.state() != proto::SUCCEEDED
      || pieces.size() != static_cast<size_t>(options.tasks))
    wrong.push_back(job + " is " + proto::TaskState_Name(end.state()) + " with "
                    + std::to_string(pieces.size()) + " pieces");
  if (retried == 0)
    wrong.push_back("no piece was tried twice: the faults hit nothing");
  auto good = true;
  for (auto& list : {done.faults, wrong, all.crashes()})
    for (auto& fault : list) {
      std::printf("FAULT: %s\n", fault.c_str());
      good = false;
    }
  auto seconds
    = std::chrono::duration<double>(clock_type::now() - begun).count();
  std::printf("%s; %.1f s\n", good ? "each piece succeeded once" : "FAILED",
              seconds);
  return good;
}

} // namespace

int main(int argc, char** argv) {
  try {
    auto options = parse({argv + 1, argv + argc});
    return run(options) ? 0 : 1;
  } catch (const std::exception& x) {
    std::printf("FAILED: %s\n", x.what());
    return 1;
  }
}
