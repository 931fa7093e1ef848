// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "planning/runs/run_planner.hpp"
#include "planning/runs/turn_files.hpp"
#include "planning/runs/turn_notes.hpp"
#include "runtime/spec/submit_item.hpp"
#include "tests/files/memory_cluster.hpp"

#include <deque>
#include <functional>
#include <random>
#include <vector>

namespace coppice::test {

/// Plays the FLOW_SCHEDULER of a `memory_cluster`. Its threads, proposals and
/// answers proceed in random order, and the planner learns of changes late.
class pipeline_leader {
public:
  pipeline_leader(memory_cluster& cluster, const run_limits& limits,
                  uint32_t seed)
    : cluster_(cluster),
      limits_(limits),
      random_(seed) {}

  /// Products are named by their numbers: p1, p2, ...
  static proto::SubmitCommand::Item item_of(uint32_t product,
                                            const std::string& encoded) {
    proto::SubmitCommand::Item out;
    out.set_product("p" + std::to_string(product));
    out.set_product_number(product);
    out.set_binding(1);
    out.set_newest_binding(1);
    out.set_spec(encoded);
    proto::TaskSpec spec;
    demand(spec.ParseFromString(encoded), "a spec can be read");
    describe_spec(spec, out);
    return out;
  }

  proto::Outcome apply(proto::Command x) {
    cluster_.pass(1);
    auto out = cluster_.shard.run(std::move(x));
    updates_.insert(updates_.end(), out.runs().begin(), out.runs().end());
    return out;
  }

  /// Starts with a planner that knows only the tables. Some proposals of the
  /// former one still arrive.
  void replace() {
    std::erase_if(pending_, [this](auto& x) {
      return !x.is_proposal || random_() % 2 == 0;
    });
    ++term_;
    updates_.clear();
    planner_ = run_planner{limits_};
    cluster_.shard.read([&](auto& view) { planner_.begin(view); });
  }

  bool is_busy() const {
    return !pending_.empty() || !updates_.empty() || planner_.has_more();
  }

  /// Takes one step, or none.
  void step() {
    if (auto pick = random_() % 3; pick == 0 && !updates_.empty()) {
      planner_.changed(updates_.front());
      updates_.pop_front();
    } else if (pick == 1 && planner_.has_more()) {
      review();
    } else if (!pending_.empty()) {
      std::swap(pending_[random_() % pending_.size()], pending_.back());
      auto next = std::move(pending_.back().run);
      pending_.pop_back();
      next();
    }
  }

private:
  struct pending_step {
    std::function<void()> run;
    bool is_proposal = false;
  };

  void later(std::function<void()> f) {
    pending_.push_back({std::move(f)});
  }

  void propose(proto::Command x,
               std::function<void(const proto::Outcome&)> on_answer) {
    auto commit = [=, this, term = term_] {
      auto outcome = apply(x);
      if (term == term_)
        later([=] { on_answer(outcome); });
    };
    pending_.push_back({commit, true});
  }

  void review() {
    auto plan
      = cluster_.shard.read([&](auto& view) { return planner_.next(view); });
    planner_.turns_answered({}, plan.turns_size, {});
    for (auto& x : plan.turns)
      if (x.awaits_outputs)
        later([this, x] { gather(x); });
      else
        propose(x);
    for (auto& x : plan.pieces)
      later([this, x] { gather(x); });
    if (plan.ends.items().empty())
      return;
    proto::Command command;
    *command.mutable_finish() = plan.ends;
    propose(command, [this, size = plan.ends_size](auto&) {
      planner_.ends_answered(size);
    });
  }

  void gather(job_turn x) {
    unwrap(gather_turn(cluster_.access(), x));
    later([this, x]() mutable {
      cluster_.shard.read([&](auto& view) { complete_turn(view, x); });
      propose(x);
    });
  }

  void propose(const job_turn& x) {
    proto::Command command;
    auto& item = *command.mutable_submit()->add_items();
    item = item_of(x.run.product, x.spec);
    *item.mutable_turn() = x.turn;
    propose(command, [this, x](const proto::Outcome& outcome) {
      proto::Reply reply;
      *reply.mutable_submit()->add_items()->mutable_error()
        = outcome.submit().items(0).error();
      for (auto& [run, job] : planner_.turns_answered({x}, {}, reply))
        later([this, run = run, job = job] { planner_.changed(run, job); });
    });
  }

  void gather(piece_batch x) {
    if (!x.unkeyed.empty())
      unwrap(add_keys(cluster_.access(), x));
    auto command = cluster_.shard.read(
      [&](auto& view) { return planner_.pieces().complete(view, x); });
    propose(command, [this, x](const proto::Outcome& outcome) {
      if (!planner_.pieces().answered(x.job, x.command.round(), outcome))
        later([this, x] { planner_.changed(x.run, x.job.sequence); });
    });
  }

  memory_cluster& cluster_;
  run_limits limits_;
  std::mt19937 random_;
  run_planner planner_{limits_};
  uint32_t term_ = 0;
  std::vector<pending_step> pending_;
  std::deque<proto::RunNews> updates_;
};

} // namespace coppice::test
