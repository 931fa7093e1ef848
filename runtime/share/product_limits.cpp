// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/share/product_limits.hpp"

#include "runtime/spec/task_resources.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/size_text.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <array>

namespace coppice {

uint32_t share_of(const proto::ProductLimits& x) {
  return std::max(x.share(), 1u);
}

std::optional<uint64_t> cap_of(const proto::ProductLimits& x, resource what) {
  if (what == resource::slots && x.has_max_slots())
    return x.max_slots();
  if (what == resource::ram && x.has_max_ram_bytes())
    return x.max_ram_bytes() >> 20;
  if (what == resource::gpus && x.has_max_gpus())
    return uint64_t{x.max_gpus()} * whole_gpu;
  return std::nullopt;
}

std::optional<resource> exceeded_cap(const proto::ProductLimits& x,
                                     const resources& held,
                                     const resources& size) {
  for (auto what : all_resources) {
    auto cap = cap_of(x, what);
    if (cap && what == resource::ram)
      cap = ram_to_book(x.max_ram_bytes());
    if (cap && size[what] > 0 && held[what] + size[what] > *cap)
      return what;
  }
  return std::nullopt;
}

result<> check_limits(const proto::ProductLimits& x) {
  if (x.has_share() && (x.share() == 0 || x.share() > max_share))
    return error{ec::invalid_argument,
                 "a share is 1 to " + std::to_string(max_share)};
  if (x.has_history_ms()
      && (x.history_ms() < min_history.count()
          || x.history_ms() > max_history.count()))
    return error{ec::invalid_argument, "a history lasts 1s to 3650d"};
  for (auto [is_set, ms] :
       {std::pair{x.has_default_timeout_ms(), x.default_timeout_ms()},
        {x.has_max_timeout_ms(), x.max_timeout_ms()}})
    if (is_set && (ms < min_history.count() || ms > max_history.count()))
      return error{ec::invalid_argument, "a time limit is 1s to 3650d"};
  if (x.has_max_timeout_ms() && x.default_timeout_ms() > x.max_timeout_ms())
    return error{ec::invalid_argument,
                 "the default time limit is longer than the maximum"};
  if (x.has_default_ram_bytes()
      && (x.default_ram_bytes() < min_task_ram_bytes
          || x.default_ram_bytes() > max_task_ram_bytes))
    return error{ec::invalid_argument, "the default memory is 8M to 1024T"};
  return ok();
}

void apply_change(const proto::LimitsChange& change, proto::ProductLimits& to) {
  auto& reset = change.reset();
  if (reset.has_share())
    to.clear_share();
  if (reset.has_max_slots())
    to.clear_max_slots();
  if (reset.has_max_ram_bytes())
    to.clear_max_ram_bytes();
  if (reset.has_max_gpus())
    to.clear_max_gpus();
  if (reset.has_max_file_bytes())
    to.clear_max_file_bytes();
  if (reset.has_max_waiting())
    to.clear_max_waiting();
  if (reset.has_history_ms())
    to.clear_history_ms();
  if (reset.has_default_timeout_ms())
    to.clear_default_timeout_ms();
  if (reset.has_max_timeout_ms())
    to.clear_max_timeout_ms();
  if (reset.has_default_ram_bytes())
    to.clear_default_ram_bytes();
  to.MergeFrom(change.set());
}

std::string describe(const proto::LimitsChange& x) {
  constexpr std::array names{"slots", "memory", "GPUs"};
  std::string out;
  auto add
    = [&](const std::string& y) { out += (out.empty() ? "" : ", ") + y; };
  if (x.set().has_share() || x.reset().has_share())
    add("share " + std::to_string(share_of(x.set())));
  for (auto what : all_resources)
    if (auto cap = cap_of(x.set(), what))
      add("at most " + describe_amount(what, *cap));
    else if (cap_of(x.reset(), what))
      add(std::string{"no cap on "} + names.at(static_cast<size_t>(what)));
  if (x.set().has_max_file_bytes())
    add("at most " + render_bytes(x.set().max_file_bytes()) + " of files");
  else if (x.reset().has_max_file_bytes())
    add("no cap on files");
  if (auto n = x.set().max_waiting(); x.set().has_max_waiting())
    add("at most " + plural(n, "unfinished task"));
  else if (x.reset().has_max_waiting())
    add("no cap on unfinished tasks");
  if (x.set().has_history_ms())
    add("a history of "
        + format_duration(std::chrono::milliseconds{x.set().history_ms()})
        + " for successful tasks");
  else if (x.reset().has_history_ms())
    add("the usual history");
  auto time
    = [](int64_t ms) { return format_duration(std::chrono::milliseconds{ms}); };
  if (x.set().has_default_timeout_ms())
    add("a default time limit of " + time(x.set().default_timeout_ms()));
  else if (x.reset().has_default_timeout_ms())
    add("no default time limit");
  if (x.set().has_max_timeout_ms())
    add("time limits of at most " + time(x.set().max_timeout_ms()));
  else if (x.reset().has_max_timeout_ms())
    add("no maximum time limit");
  if (x.set().has_default_ram_bytes())
    add(render_bytes(x.set().default_ram_bytes()) + " of memory by default");
  else if (x.reset().has_default_ram_bytes())
    add("no default memory");
  return out;
}

} // namespace coppice
