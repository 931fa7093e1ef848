// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Edits random pipelines, and runs each version as a new run or as a retry. The
// results must be those of a fresh run, and nothing may run needlessly. The
// planner, the tables, the keys and the transfers of files are the real ones.

#include "files/attempt_files.hpp"
#include "files/chunk_cache.hpp"
#include "files/equal_inputs.hpp"
#include "files/output_removal.hpp"
#include "planning/runs/run_retries.hpp"
#include "runtime/flow/flow_start.hpp"
#include "runtime/spec/item_list.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "storage/query/task_query.hpp"
#include "storage/rows/spec_reader.hpp"
#include "tests/planning/pipelines/pipeline_files.hpp"
#include "tests/planning/pipelines/pipeline_generator.hpp"
#include "tests/planning/pipelines/pipeline_leader.hpp"
#include "tests/planning/pipelines/pipeline_rules.hpp"
#include "tests/storage/table_laws.hpp"
#include "tests/support/seeds.hpp"
#include "tests/support/tiny_batch.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace coppice::test;

namespace {

/// A user with one pipeline, and a worker with three slots.
class lab {
public:
  explicit lab(uint32_t seed)
    : draw_(seed),
      leader_(cluster_, limits_for(seed), seed),
      stores_rows_(seed % 4 == 0) {
    cluster_.policy.grace = std::chrono::hours{1};
    files_.cache = std::make_shared<chunk_cache>(new_folder(), 1 << 20);
  }

  void run_rounds(int n) {
    for (auto i = 0; i < n; ++i) {
      if (i == 0 || draw_.percent(35))
        start_run();
      else if (draw_.percent(70))
        retry_latest();
      else if (!retry())
        continue;
      finish_round();
    }
  }

  /// What has happened, for the report of a failure.
  std::string history;

private:
  struct process {
    attempt_context at;
    proto::TaskFiles files;
    step_work work;
    size_t number = 0;
  };

  static run_limits limits_for(uint32_t seed) {
    run_limits out;
    out.batch = tiny_batch(seed);
    out.waiting_pieces = seed % 5 < 2 ? 1 + seed % 5 : out.waiting_pieces;
    return out;
  }

  void note(const std::string& text) {
    history += text + '\n';
  }

  std::filesystem::path new_folder() {
    return folder_.path() / std::to_string(++num_folders_);
  }

  auto read(auto f) const {
    return cluster_.shard.read(f);
  }

  proto::TaskRow row_of(const task_id& id) const {
    return cluster_.shard.row(machine::ref(id));
  }

  // -- the user ---------------------------------------------------------------

  proto::Flow next_version() {
    draw_.edit();
    note("version:\n"
         + describe_pipeline(versions_.emplace_back(draw_.current())));
    auto out = make_pipeline_flow(
      draw_.current(), "p" + std::to_string(product_), [this](auto& xs) {
        auto folder = new_folder();
        std::vector<file_source> sources;
        for (auto& [path, text] : xs) {
          write_text(folder / path, text);
          sources.push_back({folder / path, path});
        }
        auto scan = unwrap(scan_files(sources, {}));
        // Real times would not replay.
        for (auto& x : scan.files)
          x.entry.set_written_ns(static_cast<int64_t>(num_folders_));
        return unwrap(store_files(cluster_.access(), scan.files)).tree.id();
      });
    for (auto& job : *out.mutable_jobs())
      if (stores_rows_ && !job.split().empty()) {
        auto rows
          = unwrap(parse_split(std::exchange(*job.mutable_split(), {})));
        unwrap(store_items(cluster_.access(), rows));
        job.mutable_task()->mutable_split()->MergeFrom(rows);
      }
    return out;
  }

  void start_run() {
    if (draw_.percent(10))
      product_ = 3 - product_;
    else if (draw_.percent(10))
      owner_ = owner_ == "ann" ? "bob" : "ann";
    else if (draw_.percent(10))
      remove_all_outputs();
    versions_.clear();
    checkpoints_.clear();
    auto spec
      = unwrap(start_flow(next_version(), {}, {1'700'000'000}, nullptr));
    spec.mutable_flow()->set_fresh(draw_.percent(10));
    proto::Command command;
    command.set_by(owner_);
    *command.mutable_submit()->add_items()
      = pipeline_leader::item_of(product_, spec.SerializeAsString());
    runs_.push_back(
      machine::key(leader_.apply(command).submit().items(0).id()));
    note(fmt::format("{} starts {}, fresh: {}", owner_, to_string(run()),
                     spec.flow().fresh()));
    rules_.start_run(draw_.current(), owner_ + " in " + spec.product(),
                     spec.flow().fresh());
  }

  const task_id& run() const {
    return runs_.back();
  }

  void remove_all_outputs() {
    note("removes all outputs");
    for (auto& id : std::exchange(runs_, {}))
      unwrap(remove_outputs(cluster_.access(), to_string(id)));
    rules_.remove_outputs();
  }

  result<proto::RetryCommand> plan(const auto&... request) const {
    result<proto::RetryCommand> out = proto::RetryCommand{};
    read([&](auto& view) { out = plan_retry(view, request...); });
    return out;
  }

  /// Adds `--from` only if the retry is refused without it.
  void retry_latest() {
    proto::RetryLatestRequest request;
    request.set_id(to_string(run()));
    auto& flow = *request.add_definitions()->mutable_flow() = next_version();
    auto old
      = read([&](auto& view) { return *spec_reader{}.read(view, run()); });
    keep_equal_inputs(cluster_.access(), old.flow().flow(), flow);
    std::set<std::string> forced;
    auto command = plan(request, run_limits{}.max_payload_bytes);
    if (!command) {
      note(command.error().message);
      for (auto& x : versions_)
        forced.merge(changed_plain_jobs(x, draw_.current()));
      request.mutable_jobs()->Add(forced.begin(), forced.end());
      command = plan(request, run_limits{}.max_payload_bytes);
    }
    note(fmt::format("retry --latest --from {}", forced));
    demand(apply_retry(unwrap(command), forced), "the retry is refused");
  }

  /// @returns Whether the retry is accepted.
  bool retry() {
    auto state = row_of(run()).state();
    auto& step = draw_.any_of(rules_.model().steps());
    std::set<std::string> forced;
    if (state == proto::SUCCEEDED || !has_ended(state) || draw_.percent(20))
      forced.insert(draw_.percent(50) ? step.work.job : step.path);
    proto::RetryRequest request;
    request.add_ids(to_string(run()));
    request.mutable_jobs()->Add(forced.begin(), forced.end());
    auto command = plan(request);
    // A piece may be unknown or still active.
    auto is_accepted = command && apply_retry(command.value(), forced);
    note(fmt::format("retry --from {}, accepted: {}", forced, is_accepted));
    demand(is_accepted || (state != proto::SUCCEEDED && !forced.empty()),
           "the retry is refused");
    return is_accepted;
  }

  bool apply_retry(const proto::RetryCommand& x,
                   const std::set<std::string>& forced) {
    auto is_active = !has_ended(row_of(run()).state());
    proto::Command command;
    *command.mutable_retry() = x;
    if (leader_.apply(command).retry().items(0).has_error())
      return false;
    rules_.retry(draw_.current(), forced, is_active);
    if (!forced.empty())
      checkpoints_.clear();
    return true;
  }

  void interfere() {
    proto::Command command;
    if (auto pick = draw_.below(3); pick == 0) {
      retry();
    } else if (pick == 1) {
      note("cancels");
      *command.mutable_cancel()->add_ids() = machine::ref(run());
      leader_.apply(command);
    } else {
      hold(false);
    }
  }

  void hold(bool resumes) {
    note(resumes ? "resumes" : "pauses");
    proto::Command command;
    *command.mutable_hold()->add_ids() = machine::ref(run());
    command.mutable_hold()->set_resume(resumes);
    leader_.apply(command);
  }

  // -- the worker -------------------------------------------------------------

  std::vector<queued_task> queued() const {
    return read([](auto& view) {
      std::vector<queued_task> out;
      for (auto& name : get_queues(view))
        std::ranges::copy(get_queued(view, name, 10), std::back_inserter(out));
      return out;
    });
  }

  void start_process(const task_id& id) {
    proto::Command command;
    auto& lease = *command.mutable_lease()->add_items();
    *lease.mutable_id() = machine::ref(id);
    lease.set_attempt(last_number(row_of(id)) + 1);
    lease.set_node("n1");
    lease.set_incarnation(1);
    demand(leader_.apply(command).lease().items(0).granted(),
           "a queued task gets no lease");
    auto spec = read([&](auto& view) { return *spec_reader{}.read(view, id); });
    auto folder = new_folder();
    attempt_context at{{id, lease.attempt()}, folder, folder / "work", {}};
    at.is_reusable = spec.reuse();
    create_directories(at.working_folder);
    unwrap(fetch_inputs(files_, at, spec));
    auto& env = spec.exec().env();
    auto work = read_step_work(
      spec.exec().argv(),
      [&](auto* name) { return env.contains(name) ? env.at(name) : ""; },
      at.working_folder);
    note(fmt::format("{} starts: {}", to_string(at.key), work.text()));
    auto number = rules_.start_process(to_string(id), lease.attempt(), work);
    check_checkpoint(id, work);
    processes_.push_back({at, spec.exec().files(), work, number});
  }

  /// Returns what the checkpoint of *work* is kept for; empty if a retry need
  /// not keep it.
  std::string checkpoint_identity(const step_work& work) const {
    auto& x = *rules_.model().find(work);
    auto takes_all = std::ranges::all_of(x.predecessors,
                                         &model_step::predecessor::gives_files);
    return x.reuses && takes_all ? work.text() + x.rest_of_key : "";
  }

  /// A checkpoint has the text of the work that has saved it.
  void check_checkpoint(const task_id& id, const step_work& work) {
    auto saved = read([&](auto& view) {
      auto head = get_checkpoint(view, id);
      return std::string{
        head
          ? get_chunk(view, id, {head->attempt(), head->version()}, 0).value()
          : ""};
    });
    demand(saved.empty() || saved == work.text(), "it resumes from " + saved);
    auto kept = checkpoints_.extract(checkpoint_identity(work));
    demand(!saved.empty() || !kept
             || kept.mapped() + 1 != row_of(run()).attempt(),
           "it has lost the checkpoint of the last round");
  }

  /// @param fails It fails although its inputs are good.
  void end_process(const process& x, bool fails) {
    auto id = machine::ref(x.at.key.task);
    auto attempt = x.at.key.attempt;
    auto outcome = fails || x.work.fails() ? proto::FAILED : proto::SUCCEEDED;
    if (outcome == proto::SUCCEEDED) {
      write_text(x.at.working_folder / "out", x.work.output());
      std::vector<std::string> warnings;
      unwrap(store_outputs(files_, x.at, x.files, warnings));
      rules_.succeed(x.number);
    } else {
      auto text = x.work.text();
      cluster_.shard.save(id, attempt, 1, 0, text, text.size());
      if (auto identity = checkpoint_identity(x.work); !identity.empty())
        checkpoints_[identity] = row_of(run()).attempt();
    }
    note(to_string(x.at.key) + ' ' + state_name(outcome));
    proto::Command command;
    *command.mutable_finish()->add_items()
      = machine::ending(id, attempt, outcome);
    leader_.apply(command);
  }

  // -- one round --------------------------------------------------------------

  void finish_round() {
    auto is_disturbed = draw_.percent(35);
    // The model knows which pieces a success lacks only if rows cause that.
    auto may_fail = is_disturbed && !draw_.current().tolerates_failures;
    for (auto i = 0; !has_ended(row_of(run()).state()); ++i) {
      demand(i < 5'000, "the run does not end");
      for (auto n = draw_.below(12); n > 0; --n)
        leader_.step();
      auto waiting = queued();
      auto is_idle
        = waiting.empty() && processes_.empty() && !leader_.is_busy();
      if (row_of(run()).paused() && (is_idle || draw_.percent(10))) {
        hold(true);
      } else if (is_idle || has_ended(row_of(run()).state())) {
        break;
      } else if (draw_.percent(4)) {
        note("new leader");
        leader_.replace();
      } else if (is_disturbed && i < 100 && draw_.percent(4)) {
        interfere();
      } else if (!waiting.empty() && processes_.size() < 3
                 && draw_.percent(60)) {
        start_process(draw_.any_of(waiting).id);
      } else if (!processes_.empty() && draw_.percent(60)) {
        std::swap(draw_.any_of(processes_), processes_.back());
        end_process(processes_.back(), may_fail && draw_.percent(10));
        processes_.pop_back();
      }
    }
    check_round(is_disturbed);
  }

  void check_round(bool is_disturbed) {
    auto tasks = read([&](auto& view) {
      table_laws{}.check_bookings(view);
      std::vector<proto::Task> out;
      std::vector<task_id> ids{run()};
      for (size_t i = 0; i < ids.size(); ++i)
        if (auto row = get_task(view, ids[i])) {
          out.push_back(unwrap(read_task(view, ids[i], false)));
          // A skipped job does not show the pieces that it keeps.
          if (row->has_job() && !row->job().flow())
            out.back().mutable_pieces()->set_first(
              to_string(parts_of(ids[i], *row).first));
          for (uint32_t n = 0; n < row->job().pieces(); ++n)
            ids.push_back(parts_of(ids[i], *row).at(n));
        }
      return out;
    });
    for (auto& x : tasks)
      note(fmt::format("  {} {} {}: {} {} {}", x.id(), x.name(), x.piece_name(),
                       state_name(x.state()), proto::Reason_Name(x.reason()),
                       x.reused_from()));
    for (auto& x : tasks)
      demand(has_ended(x.state()), x.id() + " does not end");
    rules_.end_round(tasks);
    if (tasks.front().state() == proto::SUCCEEDED)
      rules_.check_outputs(
        unwrap(fetch_texts(cluster_.access(), to_string(run()), new_folder())));
    else
      demand(is_disturbed || !rules_.model().succeeds(),
             "a fresh run would succeed");
  }

  temp_folder folder_;
  size_t num_folders_ = 0;
  memory_cluster cluster_;
  file_access files_ = cluster_.access();
  pipeline_generator draw_;
  pipeline_leader leader_;
  pipeline_rules rules_;
  bool stores_rows_;
  std::string owner_ = "ann";
  uint32_t product_ = 1;
  std::vector<task_id> runs_;
  std::vector<process> processes_;

  /// The versions that the latest run has had.
  std::vector<pipeline> versions_;

  /// The round in which work has failed, by `checkpoint_identity`.
  std::map<std::string, uint32_t> checkpoints_;
};

} // namespace

CAF_TEST(an edited pipeline runs what has changed and gives fresh results) {
  for (auto seed : slow_seeds(30)) {
    lab x{seed};
    try {
      x.run_rounds(6);
    } catch (const std::exception& why) {
      CAF_ERROR((replays() ? x.history : "")
                << "COPPICE_SEED=" << seed << ": " << why.what());
    }
  }
}
