// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the JOB_SCHEDULER that keeps tasks away from bad nodes.

#include "actors/replies.hpp"
#include "actors/tasks/job_scheduler.hpp"
#include "planning/tracking/node_results.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/spec/label_rules.hpp"
#include "runtime/text/strings.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// Interval between checks for due trials.
constexpr auto review_pause = std::chrono::milliseconds{200};

} // namespace

// -- evidence from attempts ---------------------------------------------------

void job_scheduler_state::on_ends(const attempt_ends& xs) {
  auto now = self->clock().now();
  auto is_urgent = false;
  for (auto& x : xs.items) {
    is_urgent = is_urgent || withheld.contains(x.node);
    if (x.says == node_evidence::nothing)
      bad_nodes.ended(x.node, x.task, now);
    if (x.says == node_evidence::good
        && bad_nodes.succeeded(x.node, x.task, now))
      recovered_ms[x.node] = wall_clock_ms();
    if (x.says == node_evidence::bad) {
      on_failure(x);
      is_urgent = true;
    }
  }
  // Whatever else these ends change can wait for the timer.
  if (is_urgent)
    review("work has succeeded on it, or fails elsewhere, too");
}

void job_scheduler_state::on_failure(const attempt_end& x) {
  auto now = self->clock().now();
  auto was_trial = store->read([&](const table_view& view, uint64_t) {
    auto row = get_task(view, x.task).value_or(proto::TaskRow{});
    if (row.rank() > 0)
      row = get_task(view, gang_of(x.task, row)).value_or(row);
    if (row.has_node_rule())
      schedule_review();
    auto task_class
      = row.has_node_rule() ? row.node_rule().usual_class() : row.task_class();
    load_class(view, task_class);
    auto running_on = [&](const std::string& node) {
      return comparable_attempts(view, x.task, node, store->clock().at(now),
                                 now);
    };
    return bad_nodes.failed({x.node, x.task, x.ran_for, x.why,
                             able_nodes(task_class), running_on,
                             std::max(row.gang().nodes(), 1U)},
                            now);
  });
  if (was_trial && was_trial.value())
    log::warn("{}: {}", options.group,
              join(bad_nodes.explain(x.node, now), " "));
}

void job_scheduler_state::review(const std::string& why) {
  auto now = self->clock().now();
  bad_nodes.update(now);
  auto nodes = std::exchange(withheld, bad_nodes.withheld());
  nodes.insert(withheld.begin(), withheld.end());
  for (auto& node : nodes) {
    refresh_offers(node);
    auto standing = bad_nodes.judge(node, now);
    if (standing == quarantine::standing::open
        || standing == quarantine::standing::trial_due)
      schedule_dispatch();
    if (bad_nodes.contains(node) && quarantined.insert(node).second)
      log::warn("{}: {}", options.group,
                join(bad_nodes.explain(node, now), " "));
    if (!bad_nodes.contains(node) && quarantined.erase(node) > 0)
      log::info("{} released node {} from quarantine: {}", options.group, node,
                why);
  }
  if (bad_nodes.needs_updates())
    schedule_review();
}

void job_scheduler_state::schedule_review() {
  if (!std::exchange(review_scheduled, true))
    self->delayed_send(self, review_pause, atom::review::value);
}

void job_scheduler_state::on_review() {
  review_scheduled = false;
  // Both repeat while they have something to watch.
  review("an attempt has run there for much longer than the failures took");
  review_node_rules();
}

std::set<std::string>
job_scheduler_state::able_nodes(uint32_t task_class) const {
  std::set<std::string> result;
  for (auto& [key, w] : workers) {
    auto gone = down.find(key.node);
    auto is_down = gone != down.end() && gone->second == key.incarnation;
    auto labels = w.labels;
    labels.push_back(std::string{node_label_prefix} + key.node);
    std::ranges::sort(labels);
    if (!is_down
        && queue.could_run(task_class, w.kinds, labels, w.credit.available()))
      result.insert(key.node);
  }
  return result;
}

// -- requests -----------------------------------------------------------------

caf::result<proto::Reply> job_scheduler_state::nodes(proto::Request& x) {
  auto promise = self->make_response_promise<proto::Reply>();
  // No deadline: it answers at once or is dead.
  self->request(tracker, caf::infinite, std::move(x))
    .then(
      [this, promise](proto::Reply& reply) mutable {
        auto now = self->clock().now();
        for (auto& node : *reply.mutable_nodes()->mutable_nodes()) {
          node.set_quarantined(quarantined.count(node.name()) > 0);
          for (auto& note : bad_nodes.explain(node.name(), now))
            node.add_notes(std::move(note));
        }
        promise.deliver(std::move(reply));
      },
      [promise](caf::error& err) mutable {
        promise.deliver(refusal(to_error(lost_read(err))));
      });
  return promise;
}

proto::Reply job_scheduler_state::release(const proto::ReleaseRequest& x) {
  proto::Reply reply;
  reply.mutable_release()->set_quarantined(bad_nodes.release(x.node()));
  review("somebody asked for it");
  return reply;
}

std::vector<std::string>
job_scheduler_state::explain_withheld(uint32_t task_class) const {
  std::vector<std::string> out;
  auto able = able_nodes(task_class);
  auto say = [&](const std::set<std::string>& these, const std::string& why) {
    std::vector<std::string> names;
    std::set_intersection(able.begin(), able.end(), these.begin(), these.end(),
                          std::back_inserter(names));
    if (!names.empty())
      out.push_back("nodes that could run it are " + why + ": "
                    + join(names, ", ") + "; 'coppice nodes' shows why");
  };
  say(quarantined, "quarantined");
  auto suspected = withheld;
  std::erase_if(suspected, [&](auto& x) { return quarantined.contains(x); });
  say(suspected, "held back for a moment after failures");
  say(drained, "drained, or being regenerated");
  return out;
}

} // namespace coppice
