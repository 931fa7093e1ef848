// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/services/snapshot_run.hpp"

#include "actors/replies.hpp"
#include "runtime/os/crash_report.hpp"
#include "runtime/service/service_calls.hpp"

#include <caf/sec.hpp>

#include <algorithm>
#include <exception>
#include <utility>

namespace coppice {

namespace {

constexpr size_t chunk_bytes = size_t{256} << 10;

/// Largest state that a journal accepts.
constexpr size_t most_bytes = size_t{256} << 20;

} // namespace

void snapshot_run_state::on_open() {
  if (!options.make)
    return begin(std::move(options.bytes), options.head.last());
  const user_call marked{options.culprit};
  auto fresh = instantiate(options.make);
  if (!fresh)
    return fail(fresh.error());
  auto loader = std::make_shared<journal_loader>(
    options.place, options.head, std::move(fresh.value()), false);
  loader->run(
    [this](auto x, auto f) {
      ask(std::move(x), [this, f](const proto::Reply& reply) {
        const user_call loading{options.culprit};
        f(reply);
      });
    },
    [this](auto x) { on_loaded(std::move(x)); });
}

void snapshot_run_state::on_loaded(result<journal_loader::loaded> x) {
  if (!x)
    return fail(x.error());
  auto after = x.value().through;
  if (after == options.head.snapshot())
    return finish(options.head, {});
  auto state = save_and_verify(std::move(x.value().service), options.make);
  if (!state)
    return fail(state.error());
  begin(std::move(state.value()), after);
}

void snapshot_run_state::begin(std::string state, uint64_t after) {
  bytes = std::move(state);
  through = after;
  if (bytes.size() > most_bytes)
    return fail({ec::corrupt_store, "its state has "
                                      + std::to_string(bytes.size())
                                      + " bytes, more than 256 MiB"});
  send_chunk();
}

void snapshot_run_state::send_chunk() {
  auto from = size_t{chunk} * chunk_bytes;
  proto::JournalCommand command;
  auto& x = *command.mutable_snapshot();
  x.set_through(through);
  x.set_chunk(chunk);
  x.set_data(bytes.substr(from, chunk_bytes));
  x.set_last(from + chunk_bytes >= bytes.size());
  x.set_size(bytes.size());
  ask(journal_request(options.place, command),
      [this](const proto::Reply& reply) { on_sent(reply); });
}

void snapshot_run_state::on_sent(const proto::Reply& x) {
  if (x.has_error())
    return finish({}, x.error().message());
  if (size_t{++chunk} * chunk_bytes >= std::max<size_t>(bytes.size(), 1))
    return finish(x.journal().head(), {});
  send_chunk();
}

void snapshot_run_state::ask(proto::Request x,
                             std::function<void(const proto::Reply&)> f) {
  // CLUSTER_LINK always answers.
  self->request(options.cluster, caf::infinite, std::move(x))
    .then([f](const proto::Reply& reply) { f(reply); },
          [f](const caf::error& why) {
            f(refusal(to_error(unknown_outcome(why))));
          });
}

void snapshot_run_state::fail(const error& why) {
  self->send(options.observer,
             snapshot_made{{}, why.message, why.code == ec::corrupt_store});
  self->quit();
}

void snapshot_run_state::finish(proto::JournalHead head, std::string problem) {
  self->send(options.observer,
             snapshot_made{std::move(head), std::move(problem)});
  self->quit();
}

snapshot_run_actor::behavior_type
snapshot_run(observed_pointer<snapshot_run_actor, snapshot_run_state> self,
             snapshot_run_options options) {
  self->state.options = std::move(options);
  self->send(self, caf::open_atom::value);
  return {[self](caf::open_atom) { self->state.on_open(); }};
}

} // namespace coppice
