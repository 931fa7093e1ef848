// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/trigger/trigger_troubles.hpp"

#include "runtime/flow/flow_start.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace coppice {

namespace {

/// How long a node's report of a wait counts.
constexpr int64_t report_life_s = 3;

/// How long a failure is reported, unless a user changes the definition.
constexpr int64_t failure_life_s = 86'400;

constexpr int max_reported_waits = 1'000;

constexpr size_t max_listed_causes = 20;

/// Groups triggers by what is wrong with them.
class cause_list {
public:
  /// @param product Ignores the triggers of other products, unless it is empty.
  explicit cause_list(std::string product) : product_(std::move(product)) {}

  void add(const trigger_troubles::complaint& x, int64_t since) {
    auto& [trigger, text] = x;
    if (!product_.empty() && product_of_flow(trigger) != product_)
      return;
    auto is_listed
      = causes_.size() < max_listed_causes || causes_.contains(text);
    auto& all = causes_[is_listed ? text : "has other problems"];
    if (all.count == 0)
      all = {trigger, {}, 0, since};
    all.count += std::exchange(all.last, trigger) != trigger ? 1 : 0;
    all.since = std::min(all.since, since);
  }

  void write(proto::TriggersReply& out) const {
    for (auto& [text, all] : causes_) {
      auto more = all.count > 1
                    ? " (and " + std::to_string(all.count - 1) + " more)"
                    : "";
      auto& x = *out.add_concerns();
      x.set_weight(proto::Concern::WARNING);
      x.set_since_ms(all.since * 1'000);
      x.set_text("trigger " + all.first + more + " " + text);
      auto* subcommand = text.starts_with("waits") ? "show " : "history ";
      x.set_hint("coppice trigger "
                 + (more.empty() ? subcommand + all.first : "list"));
      x.set_about("/v1/triggers");
      x.set_product(product_);
    }
  }

private:
  struct triggers {
    std::string first;
    std::string last;
    size_t count = 0;
    int64_t since = 0;
  };

  std::string product_;

  std::map<std::string, triggers> causes_;
};

} // namespace

bool has_failed_to_start(const proto::NodeFiring& x) {
  return x.state() == proto::FAILED && x.run().empty();
}

// -- modifiers ----------------------------------------------------------------

void trigger_troubles::waits(const std::string& trigger, const std::string& why,
                             int64_t now, int64_t grace) {
  auto& x = waits_.try_emplace({trigger, ""}, wait{why, now}).first->second;
  x.why = why;
  if (now - x.since >= grace && !std::exchange(x.is_shown, true))
    new_waits_.emplace_back(trigger, "waits: " + why);
}

void trigger_troubles::goes_on(const std::string& trigger) {
  if (!waits_.empty())
    waits_.erase({trigger, ""});
}

void trigger_troubles::reported(const proto::FollowRequest& x, int64_t now) {
  if (std::exchange(swept_, now) != now)
    std::erase_if(waits_, [now](auto& y) {
      return y.second.is_shown && !is_current(y.first, y.second, now);
    });
  if (x.node().empty())
    return;
  for (auto& y : x.waits()) {
    wait reported_wait{y.why(), y.since_ms() / 1'000, now, true};
    if (waits_.insert_or_assign({y.trigger(), x.node()}, reported_wait).second)
      new_waits_.emplace_back(y.trigger(), "waits: " + y.why());
  }
}

void trigger_troubles::failed(const proto::NodeFiring& x,
                              const std::string& flow) {
  auto where = x.node() == no_node ? "" : " on node " + x.node();
  auto& known = failures_[x.trigger()];
  if (auto at = x.changed_ms() / 1'000; at >= known.at)
    known = {"cannot start" + where + ": " + x.note(), flow, at};
}

void trigger_troubles::changed(const std::string& trigger) {
  goes_on(trigger);
  failures_.erase(trigger);
}

void trigger_troubles::flow_changed(const std::string& flow) {
  std::erase_if(failures_, [&](auto& x) { return x.second.flow == flow; });
}

// -- properties ---------------------------------------------------------------

bool trigger_troubles::is_current(const place& where, const wait& x,
                                  int64_t now) {
  return x.is_shown
         && (where.second.empty() || std::abs(now - x.heard) <= report_life_s);
}

std::string trigger_troubles::why_waiting(const std::string& trigger,
                                          int64_t now) const {
  auto i = waits_.lower_bound({trigger, ""});
  for (; i != waits_.end() && i->first.first == trigger; ++i)
    if (is_current(i->first, i->second, now))
      return i->second.why;
  return {};
}

std::string trigger_troubles::describe(const std::string& trigger,
                                       int64_t now) const {
  if (auto why = why_waiting(trigger, now); !why.empty())
    return "waits: " + why;
  auto x = failures_.find(trigger);
  return x != failures_.end() && now - x->second.at < failure_life_s
           ? x->second.text
           : "";
}

void trigger_troubles::add_waits(proto::MirrorReply& out) const {
  for (auto& [where, x] : waits_)
    if (x.is_shown && out.waits_size() < max_reported_waits) {
      auto& y = *out.add_waits();
      y.set_trigger(where.first);
      y.set_why(x.why);
      y.set_since_ms(x.since * 1'000);
    }
}

void trigger_troubles::add_concerns(int64_t now, proto::TriggersReply& out,
                                    const std::string& product) const {
  cause_list causes{product};
  for (auto& [where, x] : waits_)
    if (is_current(where, x, now))
      causes.add({where.first, "waits: " + x.why}, x.since);
  for (auto& [trigger, x] : failures_)
    if (now - x.at < failure_life_s)
      causes.add({trigger, x.text}, 0);
  causes.write(out);
}

} // namespace coppice
