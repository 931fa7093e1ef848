// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/trigger/trigger_circles.hpp"

#include "runtime/event/event_data.hpp"
#include "runtime/fill/placeholders.hpp"
#include "runtime/trigger/event_condition.hpp"

// Boost 1.74's graphs include a header that it has deprecated itself.
#define BOOST_ALLOW_DEPRECATED_HEADERS
#include <boost/graph/adjacency_list.hpp>
#include <boost/graph/strong_components.hpp>

#include <algorithm>

namespace coppice {

namespace {

constexpr size_t max_named_triggers = 10;

/// Returns whether a condition holds for the end of every run that succeeds.
bool holds_for_any_success(const std::string& condition) {
  auto state = [](std::string_view name) {
    return name == "event.state" ? std::optional{std::string_view{}}
                                 : std::nullopt;
  };
  return fill_in(condition, state)
         && holds_for_event(condition, R"({"state": "succeeded"})");
}

std::string circle_warning(const std::set<std::string>& triggers) {
  std::string names;
  size_t count = 0;
  for (auto& x : triggers)
    if (++count <= max_named_triggers)
      names += (count == 1                 ? ""
                : count == triggers.size() ? " and "
                                           : ", ")
               + x;
  if (count > max_named_triggers)
    names += " and " + std::to_string(count - max_named_triggers) + " more";
  return (count == 1 ? "the trigger " + names + " starts itself"
                     : "the triggers " + names + " start each other")
         + " in an endless loop; break the loop with 'when'";
}

} // namespace

trigger_circles::trigger_circles(const proto::DefinitionCommand& change) {
  for (auto& x : change.put()) {
    add(x);
    changed_.emplace(kind::flow, x.name());
    if (x.has_trigger())
      changed_.emplace(kind::trigger, x.name());
  }
  for (auto& x : change.put_triggers()) {
    add(x);
    changed_.emplace(kind::trigger, x.name());
  }
  for (auto& name : change.remove())
    changed_.emplace(kind::flow, name);
  for (auto& name : change.remove_triggers())
    changed_.emplace(kind::trigger, name);
}

void trigger_circles::add(const proto::DefinitionRow& x) {
  if (x.has_trigger()
      && !changed_.contains({kind::trigger, x.trigger().name()}))
    add(x.trigger());
  if (x.has_flow() && !changed_.contains({kind::flow, x.flow().name()}))
    add(x.flow());
}

void trigger_circles::add(const proto::Flow& x) {
  for (auto& job : x.jobs()) {
    if (job.flow().empty() || !job.when().empty()
        || job.run_if() == proto::ANY_FAILED)
      continue;
    may_form_circle_ = true;
    link({kind::flow, x.name()}, {kind::flow, job.flow()});
    link({kind::flow, job.flow()}, {kind::end, job.flow()});
  }
  proto::Trigger own;
  own.set_name(x.name());
  own.set_flow(x.name());
  *own.mutable_schedule() = x.trigger();
  add(own);
}

void trigger_circles::add(const proto::Trigger& x) {
  auto& rules = x.schedule();
  if (!std::all_of(rules.when().begin(), rules.when().end(),
                   holds_for_any_success))
    return;
  vertex self{kind::trigger, x.name()};
  auto before = edges_.size();
  for (auto& event : rules.on())
    if (event.starts_with(ended_prefix))
      link({kind::end, event.substr(ended_prefix.size())}, self);
  if (edges_.size() == before)
    return;
  may_form_circle_ = true;
  link(self, {kind::end, x.name()});
  if (x.flow().empty())
    return;
  link(self, {kind::flow, x.flow()});
  link({kind::flow, x.flow()}, {kind::end, x.flow()});
}

void trigger_circles::link(const vertex& from, const vertex& to) {
  auto number = [this](const vertex& x) {
    return numbers_.try_emplace(x, numbers_.size()).first->second;
  };
  auto first = number(from);
  edges_.emplace_back(first, number(to));
}

std::vector<std::set<std::string>> trigger_circles::find() const {
  struct component {
    std::set<std::string> triggers;
    size_t size = 0;
    bool is_changed = false;
  };
  if (edges_.empty())
    return {};
  boost::adjacency_list<> graph{edges_.begin(), edges_.end(), numbers_.size()};
  std::vector<size_t> component_of(numbers_.size());
  std::vector<component> all(
    boost::strong_components(graph, component_of.data()));
  for (auto& [x, number] : numbers_) {
    auto& own = all[component_of[number]];
    ++own.size;
    own.is_changed |= changed_.contains(x);
    if (x.first == kind::trigger)
      own.triggers.insert(x.second);
  }
  std::vector<std::set<std::string>> out;
  for (auto& x : all)
    if (x.size > 1 && x.is_changed && !x.triggers.empty())
      out.push_back(std::move(x.triggers));
  return out;
}

std::vector<std::string> trigger_circles::warnings() const {
  std::vector<std::string> out;
  for (auto& x : find())
    out.push_back(circle_warning(x));
  return out;
}

} // namespace coppice
