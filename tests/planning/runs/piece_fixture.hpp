// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "planning/runs/turn_files.hpp"
#include "planning/runs/turn_notes.hpp"
#include "runtime/files/file_object.hpp"
#include "tests/planning/run_fixture.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

namespace coppice::test {

/// Runs flows whose pieces get turns. Its commands have no input files, so
/// their keys need no store. Tasks are named by paths such as "a/x".
struct piece_fixture : run_fixture {
  piece_fixture() {
    prepare = [this](run_plan& plan) {
      for (auto& x : plan.turns)
        if (x.awaits_outputs)
          complete(x);
      for (auto& x : plan.pieces)
        propose(x);
      plan.more = plan.more || !plan.pieces.empty();
    };
  }

  static proto::FlowJob& command(proto::Flow& to, const std::string& name,
                                 const std::vector<std::string>& after = {}) {
    auto& x = add(to, name, after);
    x.mutable_task()->set_kind("exec");
    x.mutable_task()->mutable_exec()->add_argv(name);
    x.mutable_task()->mutable_exec()->mutable_files()->add_outputs("out");
    return x;
  }

  /// Adds a job with a piece for each letter of *names*.
  static proto::FlowJob& table(proto::Flow& to, const std::string& name,
                               const std::string& names) {
    auto& x = command(to, name);
    set_rows(x, names);
    x.mutable_task()->mutable_split()->set_piece_name("{{item}}");
    return x;
  }

  static void set_rows(proto::FlowJob& x, const std::string& names) {
    std::string list;
    for (auto c : names)
      list += (list.empty() ? "\"" : ",\"") + std::string(1, c) + '"';
    x.set_split('[' + list + ']');
  }

  static proto::FlowJob& each(proto::Flow& to, const std::string& name,
                              const std::vector<std::string>& jobs) {
    auto& x = command(to, name, jobs);
    x.mutable_each()->Assign(jobs.begin(), jobs.end());
    return x;
  }

  void complete(job_turn& x) const {
    unwrap(gather_turn(file_access{}, x));
    aut.read([&](const table_view& view) {
      complete_turn(view, x);
      return 0;
    });
  }

  void propose(piece_batch x) {
    if (!x.unkeyed.empty())
      unwrap(add_keys(file_access{}, x));
    auto outcome = run(aut.read([&](const table_view& view) {
      return planner.pieces().complete(view, x);
    }));
    demand(planner.pieces().answered(x.job, x.command.round(), outcome),
           "the turns are accepted");
  }

  /// Returns the jobs and pieces of *whole* that have rows, with their paths.
  std::vector<std::pair<std::string, proto::TaskRef>>
  parts(const proto::TaskRef& whole) const {
    std::vector<std::pair<std::string, proto::TaskRef>> out;
    auto ids = parts_of(machine::key(whole), aut.row(whole));
    for (uint32_t i = 0; i < ids.count; ++i) {
      auto id = machine::ref(ids.at(i));
      auto row = aut.row(id);
      if (row.state() == proto::TASK_STATE_UNSPECIFIED)
        continue;
      auto name = row.in_run() ? spec_of(id).name() : row.piece_name();
      out.emplace_back(name.empty() ? std::to_string(i) : name, id);
      if (row.has_job())
        for (auto& [path, part] : parts(id))
          out.emplace_back(name + '/' + path, part);
    }
    return out;
  }

  proto::TaskRef at(const std::string& path) const {
    for (auto& [name, id] : parts(current))
      if (name == path)
        return id;
    throw std::runtime_error(path + " has no row");
  }

  /// Returns the tasks that wait for a node, in the order of their queue.
  std::string waiting() const {
    auto all = parts(current);
    std::ranges::sort(all, {}, [](auto& x) { return x.second.sequence(); });
    std::string out;
    for (auto& [path, id] : all)
      if (aut.queued(id))
        out += (out.empty() ? "" : " ") + path;
    return out;
  }

  /// Lets a waiting task succeed with outputs that have this content.
  void succeed(const std::string& path, const std::string& content = "same",
               const std::string& result = "") {
    auto id = at(path);
    demand(lease(id), path + " waits");
    proto::Command x;
    auto& files = *x.mutable_attach_files();
    files.set_id(to_string(machine::key(id)));
    files.set_attempt(aut.row(id).attempt());
    files.mutable_tree()->set_id(
      object_id(object_kind::tree, std::to_string(++trees)));
    files.mutable_tree()->set_content(content);
    run(x);
    finish(id, proto::SUCCEEDED, result);
    settle();
  }

  void fail(const std::string& path) {
    work(at(path), proto::FAILED);
  }

  /// Works on the head of the queue until it is empty.
  /// @returns The tasks that have run, in order.
  std::string work_all(const std::set<std::string>& failing = {}) {
    std::string out;
    for (auto all = waiting(); !all.empty(); all = waiting()) {
      auto path = all.substr(0, all.find(' '));
      out += (out.empty() ? "" : " ") + path;
      if (failing.contains(path))
        fail(path);
      else
        succeed(path);
    }
    return out;
  }

  /// Retries the current run, and names jobs or pieces as `--from` does.
  void retry_from(const std::vector<std::string>& names = {}) {
    proto::RetryRequest x;
    x.add_ids(to_string(machine::key(current)));
    x.mutable_jobs()->Assign(names.begin(), names.end());
    auto planned = aut.read(
      [&](const table_view& view) { return unwrap(plan_retry(view, x)); });
    demand(apply_retry(planned), "the retry is accepted");
    settle();
  }

  void retry_latest(const std::vector<proto::Flow>& flows,
                    bool keeps_progress = false) {
    proto::RetryLatestRequest x;
    x.set_keep_progress(keeps_progress);
    demand(apply_retry(unwrap(plan_latest(current, flows, x))),
           "the retry is accepted");
    settle();
  }

  /// The run that paths refer to.
  proto::TaskRef current;

  int trees = 0;
};

} // namespace coppice::test
