// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/metrics_desk.hpp"

#include "gateway/metrics/cluster_metrics.hpp"

#include <utility>

namespace coppice {

void metrics_desk_state::on_scrape(const scrape_ptr& x) {
  scrapes.push_back(x);
  if (reading)
    return;
  reading.emplace();
  deadline = self->clock().now() + options.patience;
  advance();
}

void metrics_desk_state::on_reply(proto::Reply x) {
  reading->take(std::move(x));
  advance();
}

void metrics_desk_state::advance() {
  auto left = std::chrono::ceil<std::chrono::milliseconds>(
    deadline - self->clock().now());
  for (auto& question : reading->questions())
    if (left.count() <= 0)
      reading->take({});
    else
      self->request(options.cluster, left, std::move(question))
        .then([this](proto::Reply& reply) { on_reply(std::move(reply)); },
              [this](const caf::error&) { on_reply({}); });
  if (!reading->is_done())
    return;
  auto numbers = api::render_cluster(reading->numbers());
  reading.reset();
  for (auto& x : std::exchange(scrapes, {})) {
    x->answer.body += numbers;
    x->to->respond(std::move(x->answer));
  }
}

metrics_desk_actor::behavior_type
metrics_desk(observed_pointer<metrics_desk_actor, metrics_desk_state> self,
             metrics_desk_options options) {
  self->state.options = std::move(options);
  return {
    [self](const scrape_ptr& x) { self->state.on_scrape(x); },
  };
}

} // namespace coppice
