// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/simulation/pipeline_user.hpp"

#include "runtime/group_name.hpp"
#include "runtime/share/owner.hpp"
#include "runtime/spec/idempotency_key.hpp"
#include "runtime/task/task_state.hpp"
#include "tests/planning/pipelines/pipeline_files.hpp"
#include "tests/planning/pipelines/pipeline_generator.hpp"
#include "tests/simulation/coverage.hpp"
#include "tests/simulation/program.hpp"
#include "tests/simulation/rules.hpp"
#include "tests/simulation/task_generator.hpp"
#include "tests/simulation/trace.hpp"

namespace coppice::sim {

namespace {

class pipeline_user {
public:
  pipeline_user(cluster& target, user_record& self)
    : target_(target),
      self_(self),
      rules_(self.pipeline.emplace()) {
    self_.limits.add(never);
  }

  /// Faults would often delay the uploads for the first run until their end.
  void start(duration fault_time) {
    start_run();
    faults_end_ = now() + fault_time;
  }

  void run() {
    constexpr auto min_rounds = 6;
    constexpr auto max_rounds = 12;
    finish_round();
    for (auto i = 1; i < min_rounds || (i < max_rounds && now() < faults_end_);
         ++i) {
      if (percent(45))
        start_run();
      else if (percent(70))
        retry_latest();
      else
        retry(false);
      finish_round();
    }
    self_.is_done = true;
  }

private:
  proto::Reply send(proto::Request x) {
    x.set_by(author_for(owner_));
    record(self_.number, "asks " + x.ShortDebugString());
    auto out = target_.insist(x);
    record(self_.number, "gets " + out.ShortDebugString());
    return out;
  }

  void apply_next_version() {
    generator_.edit();
    auto& version = versions_.emplace_back(generator_.current());
    record(self_.number, "applies\n" + test::describe_pipeline(version));
    proto::Request request;
    request.set_by(author_for(owner_));
    auto& flow = *request.mutable_change_flows()->mutable_change()->add_put();
    flow = test::make_pipeline_flow(
      version, product_, [this](auto& xs) { return target_.upload(xs); },
      fmt::format(", '{}', '1', '{}', '0'", self_.number,
                  uint32_t{program_plan::is_pipeline_step}));
    // Only a broken row may fail a piece, whatever the faults do.
    for (auto& job : *flow.mutable_jobs()) {
      cover_options(job.task());
      auto& retry = *job.mutable_task()->mutable_retry();
      retry.set_attempts(20);
      retry.add_final_errors("exit_1");
      *retry.mutable_backoff() = *retry.mutable_max_backoff() = to_proto(100ms);
    }
    auto reply = target_.insist(request);
    require(!reply.has_error(), 23, self_.number, reply.error().message());
  }

  void start_run() {
    // The faults move neither product, which would end its reuse.
    if (percent(15))
      product_ = product_ == "p" ? "q" : "p";
    else if (percent(15))
      owner_ = owner_ == "ann?" ? "bob?" : "ann?";
    versions_.clear();
    apply_next_version();
    proto::Request request;
    auto& start = *request.mutable_start_flow();
    start.set_name(product_ + "/pipe");
    start.set_idempotency_key(make_idempotency_key());
    start.set_fresh(percent(10));
    rules_.start_run(versions_.back(), owner_ + product_, start.fresh());
    auto reply = send(request);
    // A new shard refuses a kind if faults keep all workers away from it.
    for (; reply.ShortDebugString().contains("no worker has registered");
         reply = send(request))
      sleep_for(300ms);
    require(!reply.has_error() && !reply.submit().items(0).has_error(), 23,
            self_.number, "the run does not start");
    id_ = reply.submit().items(0).id();
  }

  void retry_latest() {
    apply_next_version();
    std::set<std::string> changed;
    for (auto& x : versions_)
      changed.merge(test::changed_plain_jobs(x, versions_.back()));
    proto::Request request;
    request.mutable_retry_latest()->set_id(id_);
    request.mutable_retry_latest()->mutable_jobs()->Add(changed.begin(),
                                                        changed.end());
    auto round = get_run(0).attempt();
    rules_.retry(versions_.back(), changed);
    send(request);
    // The reply may be that to a repetition, which is refused.
    if (get_run(0).attempt() > round)
      cover("case: pipeline retried with its latest version");
    else
      require(changed.empty() && state_ == proto::SUCCEEDED, 23, self_.number,
              "the retry is refused");
  }

  void retry(bool is_active) {
    auto& step = generator_.any_of(rules_.model().steps());
    std::set<std::string> forced;
    if (is_active || state_ == proto::SUCCEEDED)
      forced.insert(is_active || percent(50) ? step.work.job : step.path);
    proto::Request request;
    request.mutable_retry()->add_ids(id_);
    request.mutable_retry()->mutable_jobs()->Add(forced.begin(), forced.end());
    rules_.retry(versions_.back(), forced, is_active);
    send(request);
  }

  void finish_round() {
    if (percent(50))
      change_leaders();
    if (percent(25))
      interfere();
    check_round();
  }

  void change_leaders() {
    sleep_for(between(0s, percent(30) ? 20ms : 500ms));
    proto::Request request;
    request.mutable_manager()->set_transfer(target_.any_manager().name());
    for (uint32_t i = 0; i < target_.shards && now() < faults_end_; ++i) {
      request.mutable_manager()->set_of_group(shard_group(i));
      record(whole_cluster, request.ShortDebugString());
      target_.ask(request);
    }
  }

  void interfere() {
    sleep_for(between(0s, 1s));
    proto::Request request;
    if (auto pick = below(3); pick == 0) {
      retry(true);
    } else if (pick == 1) {
      request.mutable_cancel()->add_ids(id_);
      send(request);
    } else {
      hold(false);
      sleep_for(between(0s, 2s));
      hold(true);
    }
  }

  void hold(bool resumes) {
    proto::Request request;
    request.mutable_hold()->add_ids(id_);
    request.mutable_hold()->set_resume(resumes);
    send(request);
  }

  proto::Task get_run(uint32_t wait_ms) {
    proto::Request request;
    request.mutable_get()->add_ids(id_);
    request.mutable_get()->set_wait_ms(wait_ms);
    auto reply = target_.insist(request);
    require(!reply.has_error() && reply.get().items(0).has_task(), 1,
            self_.number, "the run is lost");
    return reply.get().items(0).task();
  }

  std::vector<proto::Task> await_end() {
    auto deadline = now() + 2min;
    for (auto x = get_run(2'000); !has_ended(x.state()) && now() < deadline;
         x = get_run(2'000)) {
      if (x.paused()) // A repeated request may arrive late.
        hold(true);
      sleep_for(100ms);
    }
    return target_.tasks_of({self_.number, id_});
  }

  test::file_texts fetch_outputs() {
    for (;; sleep_for(300ms)) {
      auto out = test::fetch_texts(target_.files(), id_,
                                   target_.folder()
                                     / fmt::format("results-{}", draw()));
      if (out || !may_pass(out.error()))
        return test::unwrap(std::move(out));
    }
  }

  void check_round() {
    auto tasks = await_end();
    record_attempts(self_, tasks);
    state_ = tasks.front().state();
    for (auto& x : tasks)
      require(has_ended(x.state()), 23, self_.number,
              x.id() + " has not ended");
    rules_.end_round(tasks);
    if (state_ == proto::SUCCEEDED)
      rules_.check_outputs(fetch_outputs());
    require(state_ != proto::FAILED || !rules_.model().succeeds(), 23,
            self_.number, "a fresh run would succeed");
    for (auto& x : tasks)
      if (!x.piece_name().empty() && x.state() == proto::SKIPPED)
        cover("case: skipped piece with a name");
  }

  cluster& target_;
  user_record& self_;
  test::pipeline_rules& rules_;
  test::pipeline_generator generator_{static_cast<uint32_t>(draw()), 60};
  duration faults_end_{0};
  std::string owner_ = "ann?";
  std::string product_ = "p";

  /// The latest run, the versions that it has had, and how it ended last.
  std::string id_;
  std::vector<test::pipeline> versions_;
  proto::TaskState state_ = proto::TASK_STATE_UNSPECIFIED;
};

} // namespace

void start_pipeline_user(cluster& target, user_record& self,
                         duration fault_time) {
  auto user = std::make_shared<pipeline_user>(target, self);
  user->start(fault_time);
  spawn(this_process(), [user, number = self.number] {
    try {
      user->run();
    } catch (const std::runtime_error& why) {
      fail(23, number, why.what());
    }
  });
}

} // namespace coppice::sim
