// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/triggers/definition_mirror.hpp"

#include "planning/triggers/event_relay.hpp"
#include "runtime/event/event_data.hpp"
#include "runtime/trigger/firing.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/rows/trust_rows.hpp"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <map>

namespace coppice {

namespace {

using google::protobuf::util::MessageDifferencer;

constexpr size_t max_changes = 10'000;

std::string key_in(definition_kind what, const std::string& name) {
  return static_cast<char>(what) + name;
}

std::optional<proto::DefinitionRow> get_row(const table_view& view,
                                            const std::string& key) {
  if (key.empty())
    return std::nullopt;
  return get_definition(view, static_cast<definition_kind>(key.front()),
                        key.substr(1));
}

/// Nodes run everything as `worker.user`, so they must not get members' code.
bool is_for_members_only(const table_view& view,
                         const proto::DefinitionRow& x) {
  return x.has_flow() && get_person(view, x.owner()).is_member();
}

bool has_same_work(const proto::DefinitionRow& x,
                   const proto::DefinitionRow& y) {
  return MessageDifferencer::Equals(x.flow(), y.flow())
         && MessageDifferencer::Equals(x.trigger(), y.trigger())
         && MessageDifferencer::Equals(x.calendar(), y.calendar());
}

void put(const proto::DefinitionRow& x, proto::DefinitionCommand& out) {
  if (x.has_trigger())
    *out.add_put_triggers() = x.trigger();
  else if (x.has_calendar())
    *out.add_put_calendars() = x.calendar();
  else
    *out.add_put() = x.flow();
}

void remove(const std::string& key, proto::DefinitionCommand& out) {
  auto name = key.substr(1);
  switch (static_cast<definition_kind>(key.front())) {
    case definition_kind::flow:
      return out.add_remove(name);
    case definition_kind::trigger:
      return out.add_remove_triggers(name);
    case definition_kind::calendar:
      return out.add_remove_calendars(name);
  }
}

void add_event(const proto::Event& x, proto::DefinitionCommand& out) {
  auto& to = *out.add_events();
  to.set_text("told by the cluster: " + event_name(x));
  to.set_name(event_name(x));
  to.set_data(event_data(x));
  to.set_key(first_number(x));
  to.set_at_ms(x.at_ms());
}

} // namespace

void definition_news::add(uint64_t version, std::vector<std::string> keys) {
  last_ = std::max(last_, version);
  keys_ += keys.size();
  changes_.emplace_back(version, std::move(keys));
  while (keys_ > max_changes) {
    first_ = changes_.front().first;
    keys_ -= changes_.front().second.size();
    changes_.pop_front();
  }
}

std::optional<std::set<std::string>>
definition_news::since(uint64_t version) const {
  if (version < first_ || version > last_)
    return std::nullopt;
  std::set<std::string> out;
  for (auto& [number, keys] : changes_)
    if (number > version)
      out.insert(keys.begin(), keys.end());
  return out;
}

std::vector<std::string> changed_keys(const proto::DefinitionCommand& x) {
  std::vector<std::string> out;
  using kind = definition_kind;
  for (auto& flow : x.put())
    out.push_back(key_in(kind::flow, flow.name()));
  for (auto& trigger : x.put_triggers())
    out.push_back(key_in(kind::trigger, trigger.name()));
  for (auto& calendar : x.put_calendars())
    out.push_back(key_in(kind::calendar, full_name(calendar)));
  for (auto& name : x.remove())
    out.push_back(key_in(kind::flow, name));
  for (auto& name : x.remove_triggers())
    out.push_back(key_in(kind::trigger, name));
  for (auto& name : x.remove_calendars())
    out.push_back(key_in(kind::calendar, name));
  for (auto* names : {&x.pause(), &x.resume(), &x.discard()})
    for (auto& name : *names)
      for (auto what : {kind::flow, kind::trigger})
        out.push_back(key_in(what, name));
  return out;
}

void add_page(const table_view& view, const std::string& after,
              batch_limit limit, proto::FollowReply& out) {
  out.set_whole(true);
  out.set_after(after);
  batch_room room{limit};
  for_each_definition_behind(view, after, [&](auto& row) {
    if (is_for_members_only(view, row))
      return true;
    if (!room.take(row.ByteSizeLong())) {
      out.set_next(definition_key(*out.definitions().rbegin()));
      return false;
    }
    *out.add_definitions() = row;
    return true;
  });
}

bool add_changes(const table_view& view, const std::set<std::string>& keys,
                 batch_limit limit, proto::FollowReply& out) {
  proto::FollowReply all;
  batch_room room{limit};
  for (auto& key : keys) {
    auto row = get_row(view, key);
    if (!room.take(row ? row->ByteSizeLong() : key.size()))
      return false;
    if (row && !is_for_members_only(view, *row))
      *all.add_definitions() = std::move(*row);
    else
      all.add_gone(key);
  }
  out.MergeFrom(all);
  return true;
}

proto::DefinitionCommand mirror_command(const table_view& view,
                                        const proto::FollowReply& x) {
  proto::DefinitionCommand out;
  std::set<std::string> wanted;
  for (auto& row : x.definitions()) {
    auto key = definition_key(row);
    auto own = get_row(view, key);
    wanted.insert(key);
    auto has_other_start
      = row.since_event() != (own ? own->cluster_since_event() : 0)
        && (row.has_trigger() || row.flow().has_trigger());
    if (has_other_start)
      (*out.mutable_cluster_since_events())[trigger_in(row).name()]
        = row.since_event();
    if (!own || !has_same_work(*own, row) || has_other_start)
      put(row, out);
    if (own && row.discarded_event() > own->cluster_since_event())
      out.add_discard(trigger_in(row).name());
    if (row.paused() != (own && own->paused()))
      *(row.paused() ? out.add_pause() : out.add_resume())
        = trigger_in(row).name();
  }
  for (auto& key : x.gone())
    if (get_row(view, key))
      remove(key, out);
  if (x.whole())
    for_each_definition_behind(view, x.after(), [&](auto& row) {
      auto key = definition_key(row);
      if (!x.next().empty() && key > x.next())
        return false;
      if (!wanted.contains(key))
        remove(key, out);
      return true;
    });
  for (auto& event : x.events())
    add_event(event, out);
  // Another cluster has event numbers of its own, which may be lower.
  auto followed = get_count(view, definition_count::followed_event);
  if (out.events_size() > 0 || followed == 0 || x.last_event() < followed)
    out.set_followed_event(x.last_event());
  *out.mutable_remove_firings() = x.reported();
  return out;
}

} // namespace coppice
