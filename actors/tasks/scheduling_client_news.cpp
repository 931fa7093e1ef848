// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the SCHEDULING_CLIENT that receives news about leases and
// forwards it.

#include "actors/replies.hpp"
#include "actors/tasks/scheduling_client.hpp"
#include "runtime/lease/lease_rules.hpp"
#include "runtime/os/log.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "runtime/task/reason_text.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

std::string attempt_text(const attempt_key& x) {
  return "attempt " + std::to_string(x.attempt) + " of task "
         + to_string(x.task);
}

} // namespace

// -- news ---------------------------------------------------------------------

void scheduling_client_state::take_news(proto::ClientLeaseRequest x,
                                        reply_promise promise) {
  auto id = parse_lease_id(x.lease());
  if (!id)
    return deliver(promise, refusal(id.error()));
  auto& key = id.value();
  auto* held = book.find(key);
  // The client's leases are only known after the welcome.
  if (!held && state != phase::connected)
    return unheard.push_back({std::move(x), std::move(promise)});
  if (x.has_finish())
    return take_finish(key, x.finish(), std::move(promise));
  if (!held || held->end)
    return deliver(
      promise,
      answer_of_ended(*store, key, proto::TASK_STATE_UNSPECIFIED, node()));
  book.heard(key, self->clock().now());
  book.progress(key,
                std::move(x.has_checkpoint()
                            ? *x.mutable_checkpoint()->mutable_progress()
                            : *x.mutable_progress()),
                wall_clock_ms());
  if (x.has_checkpoint())
    return take_checkpoint(key,
                           std::move(*x.mutable_checkpoint()->mutable_data()),
                           std::move(promise));
  waiting.push_back({key, proto::TASK_STATE_UNSPECIFIED, std::move(promise)});
  send_report();
}

void scheduling_client_state::take_finish(const attempt_key& key,
                                          const proto::FinishLease& x,
                                          reply_promise promise) {
  auto* held = book.find(key);
  if (!held)
    return deliver(promise, answer_of_ended(*store, key, x.outcome(), node()));
  // A second finish is judged by the outcome of the first.
  if (!held->end)
    book.finish(key, end_of_lease(key, x, held->stop));
  waiting.push_back({key, x.outcome(), std::move(promise)});
  send_report();
}

// -- checkpoints --------------------------------------------------------------

void scheduling_client_state::take_checkpoint(const attempt_key& key,
                                              std::string bytes,
                                              reply_promise promise) {
  if (uploads.count(key) > 0)
    return deliver(promise, refusal(ec::overloaded,
                                    "another checkpoint of " + attempt_text(key)
                                      + " is being saved; try again"));
  auto& held = *book.find(key);
  auto read = store->read([&](const table_view& view, uint64_t) {
    auto head = get_checkpoint(view, key.task);
    if (head && head->attempt() == key.attempt)
      held.checkpoints = std::max(held.checkpoints, head->version());
  });
  if (!read)
    return deliver(promise, refusal(read.error()));
  uploads.emplace(key,
                  upload{checkpoint_upload{key, ++held.checkpoints,
                                           std::move(bytes), held.progress},
                         std::move(promise)});
  send_chunk(key);
}

void scheduling_client_state::send_chunk(const attempt_key& key) {
  proto::SaveCheckpoint x;
  x.set_node(node());
  *x.mutable_chunk() = uploads.at(key).chunks.chunk();
  // No deadline: the TASK_TRACKER ends together with this actor.
  self->request(contacts.tracker, caf::infinite, std::move(x))
    .then(
      [this, key](const proto::CheckpointOutcome& outcome) {
        on_chunk_saved(key, outcome);
      },
      [this, key](const caf::error& err) {
        proto::CheckpointOutcome lost;
        *lost.mutable_error() = unknown_outcome(err);
        on_chunk_saved(key, lost);
      });
}

void scheduling_client_state::on_chunk_saved(
  const attempt_key& key, const proto::CheckpointOutcome& x) {
  auto i = uploads.find(key);
  if (i == uploads.end())
    return;
  if (!x.has_error() && !i->second.chunks.stored())
    return send_chunk(key);
  auto done = std::move(uploads.extract(i).mapped());
  auto reply = state_of(key);
  if (x.has_error())
    *reply.mutable_error() = x.error();
  done.promise.deliver(std::move(reply));
}

// -- reports ------------------------------------------------------------------

void scheduling_client_state::send_report() {
  book.queue_all();
  send_batch();
}

void scheduling_client_state::send_batch() {
  // Not while registering: `on_welcome` sends one.
  if (state != phase::connected || std::exchange(reporting, true))
    return;
  proto::Report x;
  x.set_node(node());
  x.set_incarnation(1);
  x.set_number(++reports);
  x.set_is_idle(book.size() == 0);
  auto ended = book.fill(x);
  // A request is answered when the batch with its lease is acknowledged.
  for (auto& pending : std::exchange(waiting, {}))
    (book.is_queued(pending.key) ? waiting : reported)
      .push_back(std::move(pending));
  reported_at = self->clock().now();
  // No deadline: the TASK_TRACKER ends together with this actor.
  self->request(contacts.tracker, caf::infinite, std::move(x))
    .then([this, ended](const proto::ReportAck& ack) { on_ack(ended, ack); },
          [this, ended](const caf::error& err) {
            proto::ReportAck lost;
            *lost.mutable_error() = unknown_outcome(err);
            on_ack(ended, lost);
          });
}

void scheduling_client_state::send_keepalive() {
  if (state != phase::connected)
    return;
  proto::Report x;
  x.set_node(node());
  x.set_incarnation(1);
  reported_at = self->clock().now();
  // Ignored: the pending report also learns whether the lead is lost.
  self->request(contacts.tracker, caf::infinite, std::move(x))
    .then([](const proto::ReportAck&) {}, [](const caf::error&) {});
}

void scheduling_client_state::on_ack(const std::vector<attempt_key>& ended,
                                     const proto::ReportAck& x) {
  reporting = false;
  auto answered = std::exchange(reported, {});
  if (x.has_error()) {
    // The outcome is unknown. The client learns it by repeating its request.
    proto::Reply refused;
    *refused.mutable_error() = x.error();
    for (auto& news : answered)
      news.promise.deliver(refused);
    return lose(x.error());
  }
  for (auto& key : ended)
    book.erase(key);
  for (auto& news : answered)
    news.promise.deliver(
      news.said == proto::TASK_STATE_UNSPECIFIED
        ? state_of(news.key)
        : answer_of_ended(*store, news.key, news.said, node()));
  if (!ended.empty())
    send_pull(); // There may be room again.
  if (book.has_queued() || !waiting.empty())
    send_batch();
}

proto::Reply scheduling_client_state::state_of(const attempt_key& key) const {
  auto* held = book.find(key);
  if (!held || held->end)
    return answer_of_ended(*store, key, proto::TASK_STATE_UNSPECIFIED, node());
  proto::Reply reply;
  auto& out = *reply.mutable_client_lease();
  if (held->stop)
    out.set_stop(*held->stop);
  return reply;
}

proto::Reply answer_of_ended(const tables& store, const attempt_key& key,
                             proto::TaskState said, const std::string& node) {
  std::optional<proto::Attempt> ended;
  std::optional<proto::TaskRow> task;
  auto read = store.read([&](const table_view& view, uint64_t) {
    ended = get_attempt(view, key.task, key.attempt);
    task = get_task(view, key.task);
  });
  if (!read)
    return refusal(read.error());
  auto is_own = ended
                && (node.empty() ? client_of(ended->node()).has_value()
                                 : ended->node() == node);
  if (!is_own || !task)
    return refusal(ec::fenced,
                   attempt_text(key) + " is not leased to a scheduling client");
  if (said == proto::TASK_STATE_UNSPECIFIED || !confirms(*ended, said))
    return refusal(ec::fenced, attempt_text(key) + " has already ended: "
                                 + std::string{describe(ended->reason())});
  proto::Reply reply;
  reply.mutable_client_lease()->set_state(task->state());
  return reply;
}

} // namespace coppice
