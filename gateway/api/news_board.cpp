// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/news_board.hpp"

#include "runtime/json/proto_json.hpp"

namespace coppice::api {

namespace {

void add_event(std::string& out, std::string_view name, std::string_view data) {
  out.append("event: ").append(name).append("\ndata: ").append(data);
  out += "\n\n";
}

} // namespace

void news_board::put(std::string_view name, std::string json) {
  auto& x = topics_.try_emplace(std::string{name}).first->second;
  if (x.json == json)
    return;
  x.json = std::move(json);
  x.changed = ++changes_;
}

void news_board::add(const proto::EventsReply& x) {
  for (auto& event : x.events())
    if (event.number() > last_event())
      events_.emplace_back(event.number(), to_json(event));
  while (events_.size() > most_events)
    events_.pop_front();
}

uint64_t news_board::last_event() const {
  return events_.empty() ? 0 : events_.back().first;
}

std::string news_board::read(bookmark& seen,
                             std::chrono::milliseconds age) const {
  std::string out;
  for (auto& [name, x] : topics_)
    if (x.changed > seen.change)
      add_event(out, name, x.json);
  seen.change = changes_;
  std::string events;
  for (auto& [number, json] : events_)
    if (number > seen.event)
      events += (events.empty() ? "" : ",") + json;
  if (!events.empty())
    add_event(out, "events", "{\"events\":[" + events + "]}");
  seen.event = last_event();
  add_event(out, "tick", "{\"ageMs\":" + std::to_string(age.count()) + "}");
  return out;
}

} // namespace coppice::api
