// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the TRIGGER_SCHEDULER for nodes that start triggers themselves.

#include "actors/tasks/task_reads.hpp"
#include "actors/triggers/trigger_scheduler.hpp"
#include "planning/triggers/event_relay.hpp"
#include "planning/triggers/node_firings.hpp"
#include "runtime/event/event_data.hpp"
#include "storage/rows/node_list_rows.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace coppice {

namespace {

constexpr int64_t longest_wait_ms = 20'000;

/// Interval between checks for triggers that have ended on enough nodes.
constexpr auto review_interval = std::chrono::seconds{10};

} // namespace

caf::result<proto::Reply>
trigger_scheduler_state::on_follow(const proto::FollowRequest& x) {
  planner.troubles().reported(x, now());
  if (x.firings_size() > 0)
    return take_firings(x);
  if (x.waits_size() > 0) {
    proto::Reply done;
    done.mutable_follow();
    return done;
  }
  if (x.seen_event() == 0)
    positions.erase(x.node()); // It begins with the next event.
  else
    positions.set(x.node(), x.seen_event(), self->clock().now());
  auto wait = std::clamp<int64_t>(x.wait_ms(), 0, longest_wait_ms);
  followers.push_back({x, self->make_response_promise<proto::Reply>(),
                       self->clock().now() + std::chrono::milliseconds{wait}});
  auto answer = followers.back().answer;
  on_review();
  return answer;
}

void trigger_scheduler_state::tell_followers(uint64_t last) {
  if (followers.empty())
    return;
  auto time = self->clock().now();
  auto needs_news = [this](auto& x) { return version_for(x.what, 1) > 0; };
  auto newest
    = std::ranges::any_of(followers, needs_news) ? news.version() + 1 : 0;
  for (auto& x : std::exchange(followers, {}))
    if (auto version = version_for(x.what, newest);
        x.what.known() != version || time >= x.deadline
        || (version > 0 && x.what.seen_event() != last))
      x.answer.deliver(news_for(x.what, version));
    else
      followers.push_back(std::move(x));
}

uint64_t trigger_scheduler_state::version_for(const proto::FollowRequest& x,
                                              uint64_t newest) const {
  // A node needs no definitions until there is a trigger.
  return x.known() == 0 && planner.triggers().all().empty() ? 0 : newest;
}

proto::Reply trigger_scheduler_state::news_for(const proto::FollowRequest& x,
                                               uint64_t version) const {
  return read_tables(
    *store, [&](const table_view& view, proto::Reply& reply) -> result<> {
      auto& out = *reply.mutable_follow();
      out.set_version(version);
      out.set_format(get_format(view));
      auto changed = x.known() == 0 ? std::nullopt : news.since(x.known() - 1);
      auto fits = changed && add_changes(view, *changed, options.batch, out);
      if (!fits && out.version() > 0)
        add_page(view, x.after(), options.batch, out);
      out.set_last_event(get_node_list_head(view).last_event);
      if (x.seen_event() == 0)
        return ok();
      // Events wait for the last page, which may have their triggers.
      if (!out.next().empty()) {
        out.set_last_event(x.seen_event());
        return ok();
      }
      batch_room room{options.batch};
      for_each_event(view, x.seen_event(), [&](auto& event) {
        // Nodes do not get the events of members.
        if (!planner.is_awaited_by_nodes(event_name(event))
            || !event.products().empty())
          return true;
        if (!room.take(event.ByteSizeLong())) {
          out.set_last_event(event.number() - 1);
          return false;
        }
        *out.add_events() = event;
        return true;
      });
      return ok();
    });
}

caf::result<proto::Reply>
trigger_scheduler_state::take_firings(const proto::FollowRequest& x) {
  auto out = std::make_shared<proto::Reply>();
  proto::Command command;
  std::vector<uint32_t> places;
  std::map<std::string, uint64_t> passed;
  auto read = store->read([&](const table_view& view, uint64_t) {
    for (auto i = 0; i < x.firings_size(); ++i) {
      auto& firing = x.firings(i);
      if (auto event = event_of_firing(firing.key());
          event != 0 && firing.state() == proto::LEASED) {
        auto [last, is_new] = passed.try_emplace(firing.trigger());
        if (is_new)
          last->second = last_passed_event(view, firing.trigger(), x.node());
        if (event <= last->second) {
          out->mutable_follow()->add_taken(static_cast<uint32_t>(i));
          continue;
        }
      }
      auto doubt = firing.state() == proto::LEASED
                     ? find_doubt(view, firing, options.clock())
                     : "";
      if (firing.state() == proto::WAITING) {
        *command.mutable_definition()->add_remove_firings() = firing;
      } else if (doubt.empty()) {
        *command.mutable_definition()->add_put_firings() = firing;
        places.push_back(static_cast<uint32_t>(i));
      } else {
        out->mutable_follow()->add_doubtful(static_cast<uint32_t>(i));
        complain(
          {{firing.trigger(),
            "waits: node " + doubt
              + ", which is disconnected, may have started it; reconnect "
                "the node, or remove it with 'coppice forget'"}});
      }
    }
  });
  if (!read)
    return refusal(read.error());
  auto promise = self->make_response_promise<proto::Reply>();
  self->request(replicator, caf::infinite, command)
    .then(
      [this, x, command, out, places,
       promise](const proto::Outcome& outcome) mutable {
        auto& said = outcome.definition();
        auto& why = outcome.has_error() ? outcome.error() : said.error();
        if (why.code() != 0) {
          promise.deliver(refusal(to_error(why)));
          return;
        }
        note_failures(command.definition());
        for (auto i : said.taken())
          out->mutable_follow()->add_taken(places.at(i));
        *out->mutable_follow()->mutable_reported() = x.firings();
        conclude(x, [promise, out](const proto::Reply& y) mutable {
          promise.deliver(y.has_error() ? y : *out);
        });
      },
      [promise](const caf::error& why) mutable {
        promise.deliver(refusal(to_error(unknown_outcome(why))));
      });
  return promise;
}

void trigger_scheduler_state::conclude(const proto::FollowRequest& x,
                                       const reply_handler& f) {
  proto::EndedRequest ends;
  batch_room room{options.batch}; // `review_ends` finds the rest.
  auto told = std::make_shared<proto::Command>();
  auto read = store->read([&](const table_view& view, uint64_t) {
    for (auto& firing : x.firings())
      if (auto end = find_end(view, firing);
          end && room.take(firing.ByteSizeLong())) {
        *ends.add_runs() = std::move(*end);
        auto& row = *told->mutable_definition()->add_put_firings();
        row = firing;
        row.set_told(true);
      }
  });
  if (!read)
    return f(refusal(read.error()));
  if (ends.runs().empty())
    return f({});
  tell_ends(ends, [this, told, f](const proto::Reply& said) {
    if (said.has_error())
      return f(said);
    self->request(replicator, caf::infinite, std::move(*told))
      .then([f](const proto::Outcome&) { f({}); },
            [f](const caf::error&) { f({}); });
  });
}

void trigger_scheduler_state::review_ends() {
  auto now = self->clock().now();
  if (now < next_review || !planner.is_loaded())
    return;
  next_review = now + review_interval;
  proto::FollowRequest all;
  auto read = store->read([&](const table_view& view, uint64_t) {
    for (auto& [trigger, unused] : planner.triggers().all())
      for (auto& firing : find_untold(view, trigger))
        *all.add_firings() = std::move(firing);
  });
  if (read && all.firings_size() > 0)
    conclude(all,
             [](const proto::Reply&) { /* The next review repeats it. */ });
}

} // namespace coppice
