// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/render/part_rates.hpp"

#include "apps/render/text.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace coppice {

namespace {

/// Deeper than any node: limits what a peer can make us do.
constexpr int max_depth = 16;

constexpr double us_per_second = 1e6;

const proto::TreePart* find_same(const proto::TreePart* before,
                                 const std::string& name) {
  if (before == nullptr)
    return nullptr;
  auto i = std::find_if(before->parts().begin(), before->parts().end(),
                        [&](auto& x) { return x.name() == name; });
  return i == before->parts().end() ? nullptr : &*i;
}

proto::PartRate rate_of(const proto::TreePart* before, const proto::TreePart& x,
                        const std::string& path) {
  proto::PartRate out;
  out.set_part(path);
  out.set_state(x.state());
  out.set_restarts(x.restarts());
  out.set_mailbox(x.mailbox());
  out.set_waits_ms(static_cast<double>(x.answer_us()) / 1'000);
  out.set_now(x.now());
  out.set_now_ms(static_cast<double>(x.now_us()) / 1'000);
  // A stuck handler adds to the counters only when it returns.
  if (before != nullptr && x.at_us() > before->at_us()
      && x.now_us() >= x.at_us() - before->at_us()) {
    out.set_busy(100);
    return out;
  }
  // The counters of a restarted part begin at zero.
  if (before == nullptr || x.at_us() <= before->at_us()
      || x.handled() < before->handled())
    return out;
  auto time = static_cast<double>(x.at_us() - before->at_us());
  out.set_handled_per_second(
    static_cast<double>(x.handled() - before->handled()) / time
    * us_per_second);
  if (x.busy_us() >= before->busy_us())
    out.set_busy(
      std::min(100.0, static_cast<double>(x.busy_us() - before->busy_us())
                        / time * 100));
  return out;
}

void add_parts(std::vector<proto::PartRate>& out, const proto::TreePart* before,
               const proto::TreePart& after, const std::string& above,
               int depth) {
  for (auto& x : after.parts()) {
    if (depth > 1 && !x.work().empty() && x.at_us() == 0)
      continue; // An attempt has no actor to measure.
    auto* former = find_same(before, x.name());
    auto folder = depth == 1 && !x.parts().empty() ? "/" : "";
    out.push_back(rate_of(former, x, above + x.name() + folder));
    if (depth > 1)
      add_parts(out, former, x, above + x.name() + "/", depth - 1);
  }
}

std::string render_ms(double x) {
  if (x >= 10'000)
    return fmt::format("{:.0f}s", x / 1'000);
  return x < 10 ? fmt::format("{:.1f}ms", x) : fmt::format("{:.0f}ms", x);
}

} // namespace

const char* part_state(proto::TreePart::State x) {
  switch (x) {
    case proto::TreePart::RUNNING:
      return "running";
    case proto::TreePart::STOPPING:
      return "stopping";
    case proto::TreePart::ENDED:
      return "ended";
    case proto::TreePart::SILENT:
      return "silent";
    default:
      return "unknown";
  }
}

std::vector<proto::PartRate> part_rates(const proto::TreePart& before,
                                        const proto::TreePart& after,
                                        bool deep) {
  std::vector<proto::PartRate> out;
  add_parts(out, &before, after, "", deep ? max_depth : 1);
  if (deep)
    std::stable_sort(out.begin(), out.end(), [](auto& x, auto& y) {
      return std::pair{x.busy(), x.handled_per_second()}
             > std::pair{y.busy(), y.handled_per_second()};
    });
  return out;
}

std::string render_parts(const std::vector<proto::PartRate>& xs) {
  std::vector<std::vector<std::string>> rows;
  for (auto& x : xs)
    rows.push_back(
      {x.part(), part_state(x.state()), std::to_string(x.restarts()),
       fmt::format("{:.0f}", x.handled_per_second()),
       fmt::format("{:.0f}%", x.busy()), std::to_string(x.mailbox())});
  return render_table(
    {"PART", "STATE", "RESTARTS", "HANDLED/S", "BUSY", "MAILBOX"}, rows);
}

std::string render_rates(const std::vector<proto::PartRate>& xs) {
  std::vector<std::vector<std::string>> rows;
  for (auto& x : xs) {
    auto now = x.now().empty() ? "" : x.now() + ", " + render_ms(x.now_ms());
    auto is_silent = x.state() != proto::TreePart::RUNNING;
    rows.push_back(
      {x.part(), fmt::format("{:.0f}", x.handled_per_second()),
       fmt::format("{:.0f}%", x.busy()), std::to_string(x.mailbox()),
       is_silent ? part_state(x.state()) : render_ms(x.waits_ms()), now});
  }
  return render_table({"PART", "HANDLED/S", "BUSY", "MAILBOX", "WAITS", "NOW"},
                      rows);
}

} // namespace coppice
