// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// A flow of many jobs, while managers and workers are killed, frozen and cut
// off from each other again and again. The judge is the journal that the jobs
// write themselves, and their rows: each job takes effect, exists once, and
// begins only when its predecessors have ended.

#include "tests/process/harness/faults.hpp"
#include "tests/process/harness/judgement.hpp"
#include "tests/process/harness/parts.hpp"
#include "tests/process/harness/trial_options.hpp"
#include "tests/process/harness/world.hpp"

#include <chrono>
#include <cstdio>
#include <fstream>
#include <map>
#include <random>
#include <stdexcept>
#include <string>
#include <vector>

using namespace coppice;
using namespace coppice::trial;

namespace {

using clock_type = std::chrono::steady_clock;

/// Number of jobs that may run at the same time, see `world`.
constexpr int width = 64;

/// Makes layers of jobs, each of which waits for some of the layer before it.
proto::Flow make_flow(const world& all) {
  auto& options = all.options;
  auto faults = options.kills + options.freezes + options.partitions;
  // The flow should take about as long as the faults.
  auto ms = 3'000 * faults * width / options.tasks;
  std::minstd_rand rng{options.seed};
  proto::Flow flow;
  flow.set_name("trial/layers");
  for (auto i = 0; i < options.tasks; ++i) {
    auto& job = *flow.add_jobs();
    job.set_name("j" + std::to_string(i));
    auto layer = i / width;
    for (auto n = layer == 0 ? 0u : 1 + rng() % 3; n > 0; --n)
      job.add_after("j"
                    + std::to_string((layer - 1) * width
                                     + static_cast<int>(rng() % width)));
    auto& task = *job.mutable_task();
    task.set_kind("sleep");
    task.mutable_retry()->set_attempts(1'000);
    task.mutable_retry()->mutable_backoff()->set_nanos(10'000'000);
    task.mutable_retry()->mutable_max_backoff()->set_nanos(200'000'000);
    task.mutable_sleep()->mutable_duration()->set_seconds(ms / 1'000);
    task.mutable_sleep()->mutable_duration()->set_nanos(ms % 1'000 * 1'000'000);
    task.mutable_sleep()->set_journal(all.journal_file().string());
  }
  return flow;
}

std::string start(client& c, const proto::Flow& flow) {
  proto::Request apply;
  *apply.mutable_change_flows()->mutable_change()->add_put() = flow;
  test::ask(c, apply);
  proto::Request request;
  request.mutable_start_flow()->set_name(flow.name());
  request.mutable_start_flow()->set_idempotency_key(make_idempotency_key());
  return test::ask(c, request).submit().items(0).id();
}

/// Returns the jobs that began before one of their predecessors had ended.
std::vector<std::string> judge_order(const std::vector<proto::Task>& jobs,
                                     const std::filesystem::path& journal) {
  // Line numbers of the first begin and the first end of each job.
  std::map<std::string, int> begun;
  std::map<std::string, int> ended;
  std::ifstream in{journal};
  std::string what;
  std::string id;
  auto attempt = 0;
  for (auto line = 0; in >> what >> id >> attempt; ++line)
    (what == "start" ? begun : ended).emplace(id, line);
  std::vector<std::string> out;
  for (auto& job : jobs)
    for (auto& before : job.after())
      if (!ended.contains(before) || !begun.contains(job.id())
          || ended[before] > begun[job.id()])
        out.push_back(job.id() + " began before " + before + " had ended");
  return out;
}

/// @returns whether everything was as it must be.
bool run(const trial_options& options) {
  std::printf("%s\n", describe(options).c_str());
  auto begun = clock_type::now();
  world all{options};
  all.start();
  auto client = all.connect();
  auto id = start(*client, make_flow(all));
  progress_of_faults progress;
  faults trouble{all, progress};
  trouble.inject_all();
  auto end = await_parts(*client, id);
  auto jobs = read_parts(*client, id);
  auto seen = read_journal(all.journal_file());
  auto wrong = judge_order(jobs, all.journal_file());
  auto retried = 0;
  for (auto& job : jobs) {
    retried += job.attempt() > 1 ? 1 : 0;
    for (auto& fault : {fault_of(job, fate::succeeds), fault_of(job, seen)})
      if (!fault.empty())
        wrong.push_back(fault);
  }
  if (end.state() != proto::SUCCEEDED
      || jobs.size() != static_cast<size_t>(options.tasks))
    wrong.push_back("the run is " + proto::TaskState_Name(end.state())
                    + " with " + std::to_string(jobs.size()) + " jobs");
  auto& done = trouble.done();
  std::printf("%zu jobs, %d tried more than once; %d kills, %d freezes, %d"
              " partitions; %d of all on a leader\n",
              jobs.size(), retried, done.kills, done.freezes, done.partitions,
              done.on_leader);
  auto good = true;
  for (auto& list : {done.faults, wrong, all.crashes()})
    for (auto& fault : list) {
      std::printf("FAULT: %s\n", fault.c_str());
      good = false;
    }
  auto seconds
    = std::chrono::duration<double>(clock_type::now() - begun).count();
  std::printf("%s; %.1f s\n",
              good ? "each job took effect, in its order" : "FAILED", seconds);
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
