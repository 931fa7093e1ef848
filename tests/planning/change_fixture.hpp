// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "planning/changes/change_plan.hpp"
#include "runtime/spec/spec_change.hpp"
#include "runtime/spec/spec_json.hpp"
#include "storage/query/late_pieces.hpp"
#include "tests/planning/run_fixture.hpp"

#include <optional>
#include <string>

namespace coppice::test {

/// Changes the options of submitted tasks, on a state machine with the nodes n1
/// and n2.
struct change_fixture : run_fixture {
  enum class change_mode { plain, now, retry };

  explicit change_fixture(uint32_t format = tables_format)
    : run_fixture(format) {
    aut.enrol("n2", 1);
  }

  /// Returns the spec of a command with the fields in *json*.
  static proto::TaskSpec command(const std::string& json = "{}") {
    proto::TaskSpec out;
    unwrap(read_spec(json, out));
    out.set_kind("exec");
    if (out.exec().argv().empty())
      out.mutable_exec()->add_argv("true");
    return out;
  }

  result<change_plan> plan(const proto::TaskRef& id, const std::string& json,
                           change_mode mode = change_mode::plain) const {
    proto::ChangeRequest x;
    x.set_id(to_string(machine::key(id)));
    *x.mutable_change() = unwrap(read_change(json));
    x.set_now(mode == change_mode::now);
    x.set_retry(mode == change_mode::retry);
    std::optional<result<change_plan>> out;
    aut.read([&](const table_view& view) {
      out = plan_change(view, x, {limits.max_payload_bytes, aut.now_ms});
      return 0;
    });
    return std::move(*out);
  }

  /// Plans a change and applies it.
  /// @returns Why it was refused; empty if it was not.
  std::string change(const proto::TaskRef& id, const std::string& json,
                     change_mode mode = change_mode::plain) {
    auto made = plan(id, json, mode);
    if (!made)
      return made.error().message;
    auto outcome = run(made.value().command).change();
    demand(!outcome.is_stale(), "a fresh plan is applied");
    settle();
    return outcome.error().message();
  }

  /// Returns the lease that a leader would propose for a task at this moment.
  proto::Command pick(const proto::TaskRef& id,
                      const std::string& node = "n1") const {
    proto::Command out;
    auto& item = *out.mutable_lease()->add_items();
    *item.mutable_id() = id;
    item.set_attempt(last_number(aut.row(id)) + 1);
    item.set_task_class(aut.row(id).task_class());
    item.set_node(node);
    item.set_incarnation(aut.node(node).incarnation());
    return out;
  }

  /// Returns the requirements of a task class: labels, size and pools.
  proto::ClassRow needs(uint32_t task_class) const {
    return aut.read([&](const table_view& view) {
      return get_class(view, task_class).value_or(proto::ClassRow{});
    });
  }

  proto::ClassRow needs(const proto::TaskRef& id) const {
    return needs(aut.row(id).task_class());
  }
};

} // namespace coppice::test
