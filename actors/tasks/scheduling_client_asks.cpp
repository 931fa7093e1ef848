// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the SCHEDULING_CLIENT that answers requests for tasks.

#include "actors/replies.hpp"
#include "actors/tasks/scheduling_client.hpp"
#include "runtime/lease/lease_rules.hpp"
#include "runtime/os/log.hpp"
#include "runtime/spec/class_labels.hpp"
#include "runtime/spec/label_rules.hpp"
#include "runtime/spec/private_env.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "runtime/text/duration.hpp"
#include "storage/query/task_query.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace coppice {

namespace {

/// Minimum wait for a request that could get a task at once, even if it asked
/// not to wait: the lease must become durable first.
constexpr auto lease_commit_timeout = std::chrono::milliseconds{1'000};

/// How often such a request checks whether other clients have taken the tasks.
constexpr auto extension_poll_interval = std::chrono::milliseconds{20};

/// Maximum size of an answer, unless a single task is larger. More would hold
/// up the heartbeats of the connection.
constexpr size_t max_answer_bytes = size_t{4} << 20;

std::vector<std::string> sorted(const auto& xs) {
  std::set<std::string> ys(xs.begin(), xs.end());
  return {ys.begin(), ys.end()};
}

/// Reads what a client must know about an attempt leased to it.
std::optional<proto::TaskLease>
read_lease(const table_view& view, const attempt_key& key, spec_reader& specs) {
  auto spec = specs.read(view, key.task);
  if (!spec)
    return std::nullopt;
  proto::TaskLease x;
  x.set_id(to_lease_id(key));
  x.set_task(to_string(key.task));
  x.set_attempt(key.attempt);
  *x.mutable_spec() = hide_private_env(std::move(*spec));
  specs.describe_piece(view, key.task, x);
  auto head = get_checkpoint(view, key.task);
  if (!head)
    return x;
  checkpoint_name name{head->attempt(), head->version()};
  x.set_has_checkpoint(true);
  for (uint32_t i = 0; i < head->chunks(); ++i) {
    auto chunk = get_chunk(view, key.task, name, i);
    if (!chunk)
      return std::nullopt;
    x.mutable_checkpoint()->append(*chunk);
  }
  return x;
}

/// Returns whether the client that sends *x* may be able to run a class.
bool suits(const proto::ClassRow& needs, const proto::LeaseTasksRequest& x) {
  if (std::ranges::count(x.kinds(), needs.kind()) == 0)
    return false;
  std::vector<label_rule> rules;
  for (auto& label : unpack_class_labels(sorted(needs.labels())))
    if (auto rule = parse_class_rule(label);
        rule && !label.starts_with(node_label_prefix))
      rules.push_back(std::move(rule.value()));
  return labels_match(rules, sorted(x.labels()));
}

proto::Reply empty_lease_reply() {
  proto::Reply x;
  x.mutable_lease_tasks();
  return x;
}

} // namespace

void scheduling_client_state::recall_kinds() {
  auto read = store->read([&](const table_view& view, uint64_t) {
    if (auto known = find_node(view, node()))
      if (auto row = get_node(view, known->number)) {
        kinds = sorted(row->kinds());
        labels = sorted(row->labels());
      }
  });
  if (!read)
    log::error("{} cannot read the kinds and labels of client {}: {}",
               options.group, options.client, to_string(read.error()));
}

void scheduling_client_state::on_wait_over(uint64_t number) {
  auto i = asks.find(number);
  if (i == asks.end())
    return;
  if (auto& x = i->second;
      x.extended && self->clock().now() < x.ends
      && (state != phase::connected || has_to_wait(*x.extended))) {
    self->delayed_send(self, extension_poll_interval, lease_wait_over{number});
    return;
  }
  if (state != phase::connected
      && !std::exchange(i->second.registering, true)) {
    self->delayed_send(self, lease_commit_timeout, lease_wait_over{number});
    return;
  }
  if (state != phase::connected)
    i->second.reply
      = refusal(ec::overloaded, "client '" + options.client
                                  + "' is not registered yet; try again");
  answer(i);
  send_pull(); // Tasks that are already on their way are given back.
}

void scheduling_client_state::lease_tasks(const proto::LeaseTasksRequest& x,
                                          reply_promise promise) {
  if (auto keys = book.recall(x.request_id()))
    return repeat(*keys, promise);
  if (is_recall(x)) {
    stop_waiting(x.request_id());
    return deliver(promise, empty_lease_reply());
  }
  for (auto& [number, other] : asks)
    if (!x.request_id().empty() && other.request_id == x.request_id())
      return other.promises.push_back(promise);
  if (book.size() >= max_client_leases)
    return deliver(promise,
                   refusal(ec::overloaded,
                           "client '" + options.client + "' has 100 leases in "
                             + options.group + "; finish some first"));
  auto wait = lease_wait(x);
  auto is_extended = wait < lease_commit_timeout && has_to_wait(x);
  auto asked = wait;
  if (is_extended)
    wait = lease_commit_timeout;
  if (wait.count() == 0)
    return deliver(promise, empty_lease_reply());
  take_kinds(x);
  auto number = ++last_ask;
  auto& own = asks[number];
  own.request_id = x.request_id();
  own.limit = lease_limit(x);
  own.ends = self->clock().now() + wait;
  if (is_extended)
    own.extended = x;
  own.promises.push_back(promise);
  own.reply = empty_lease_reply();
  self->delayed_send(
    self, is_extended ? std::max(asked, extension_poll_interval) : wait,
    lease_wait_over{number});
  if (state == phase::idle)
    connect();
  else
    send_pull();
}

void scheduling_client_state::stop_waiting(const std::string& request) {
  auto is_it = [&](auto& x) { return x.second.request_id == request; };
  auto i = std::find_if(asks.begin(), asks.end(), is_it);
  if (request.empty() || i == asks.end())
    return;
  answer(i);
  send_pull(); // Tasks that are already on their way are given back.
}

void scheduling_client_state::repeat(const std::vector<attempt_key>& keys,
                                     reply_promise promise) {
  ask again;
  again.reply = empty_lease_reply();
  for (auto& key : keys) {
    book.heard(key, self->clock().now());
    if (!add_lease(again, key))
      log::warn("{} cannot resend to client {} its lease {}", options.group,
                options.client, to_lease_id(key));
  }
  promise.deliver(std::move(again.reply));
}

void scheduling_client_state::take_kinds(const proto::LeaseTasksRequest& x) {
  auto new_kinds = sorted(x.kinds());
  auto new_labels = sorted(x.labels());
  if (new_kinds == kinds && new_labels == labels && client_kinds{x} == defaults)
    return;
  // Answer the client's earlier requests, which wait for kinds or labels that
  // it no longer wants.
  for (auto i = asks.begin(); i != asks.end(); i = asks.begin())
    answer(i);
  kinds = std::move(new_kinds);
  labels = std::move(new_labels);
  defaults = client_kinds{x};
  connect();
}

bool scheduling_client_state::has_to_wait(
  const proto::LeaseTasksRequest& x) const {
  std::set<uint32_t> classes;
  auto kinds_known = true;
  auto found = false;
  auto read = store->read([&](const table_view& view, uint64_t) {
    for (auto& queue : get_queues(view))
      if (!found && classes.insert(queue.task_class).second)
        if (auto row = get_class(view, queue.task_class))
          found = suits(*row, x);
    // A lease may be on its way here.
    found = found || get_leases_of(view, node()).size() > book.size();
    // The defaults that this client registered earlier may have been replaced
    // since.
    client_kinds wanted{x};
    for (auto& kind : x.kinds())
      if (auto known = get_kind(view, kind);
          !known || (wanted != defaults && !wanted.is_current(kind, known)))
        kinds_known = false;
  });
  // After a failed read, wait anyway: a later step reports the error.
  return !read || found || !kinds_known;
}

void scheduling_client_state::hand_out(
  const std::vector<proto::Assignment>& xs) {
  if (xs.empty())
    return;
  auto now = self->clock().now();
  for (auto& x : xs) {
    auto key = to_attempt_key(x.ref());
    proto::TaskSpec spec;
    // The client may have changed its kinds while the assignment was in flight.
    auto is_wanted
      = spec.ParseFromString(x.spec())
        && std::binary_search(kinds.begin(), kinds.end(), spec.kind());
    auto fits = [&](auto& y) { return add_lease(y.second, key); };
    if (!book.grant(key, wall_clock_ms(), now))
      continue;
    if (!is_wanted || std::none_of(asks.begin(), asks.end(), fits))
      book.give_back(key, end_of_unwanted(key, options.client));
  }
  std::vector<uint64_t> served;
  for (auto& [number, x] : asks)
    if (!x.got.empty())
      served.push_back(number);
  for (auto number : served)
    answer(asks.find(number));
  send_pull();
  send_report(); // Report the leases as started or returned.
}

bool scheduling_client_state::add_lease(ask& to, const attempt_key& key) {
  if (to.got.size() >= to.limit && !to.promises.empty())
    return false;
  std::optional<proto::TaskLease> lease;
  auto read = store->read([&](const table_view& view, uint64_t) {
    lease = read_lease(view, key, specs);
    if (auto kind = lease ? lease->spec().kind() : "";
        defaults.has_defaults(kind))
      lease->set_has_own_defaults(
        defaults.is_current(kind, get_kind(view, kind)));
  });
  auto* held = book.find(key);
  if (!read || !lease || !held)
    return false;
  auto bytes = lease->ByteSizeLong();
  if (!to.got.empty() && to.bytes + bytes > max_answer_bytes)
    return false;
  auto size = static_cast<int64_t>(lease->checkpoint().size());
  held->resumed_bytes = lease->has_checkpoint() ? size : -1;
  *lease->mutable_duration() = to_proto(options.lease);
  to.bytes += bytes;
  to.got.push_back(key);
  *to.reply.mutable_lease_tasks()->add_leases() = std::move(*lease);
  return true;
}

void scheduling_client_state::answer(std::map<uint64_t, ask>::iterator i) {
  auto x = std::move(asks.extract(i).mapped());
  if (!x.got.empty())
    book.remember(x.request_id, std::move(x.got), self->clock().now());
  for (auto& promise : x.promises)
    promise.deliver(x.reply);
}

} // namespace coppice
