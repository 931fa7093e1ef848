// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/pool_rule.hpp"

#include "runtime/spec/payload_check.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <string>

namespace coppice {

namespace {

constexpr uint32_t max_places = 1'000'000;

} // namespace

result<proto::Pool> parse_pool(std::string_view text) {
  auto colon = text.rfind(':');
  auto name = text.substr(0, colon);
  auto places = colon == text.npos
                  ? 0
                  : parse_number<uint32_t>(text.substr(colon + 1)).value_or(0);
  if (!is_name(name, max_pool_bytes) || places == 0 || places > max_places)
    return error{ec::invalid_argument,
                 "is " + in_quotes(text)
                   + "; write NAME:N, e.g. db:5, where N is from 1 to 1000000"
                     " and NAME has 1 to 64 letters, digits and any of ._-"};
  proto::Pool out;
  out.set_name(std::string{name});
  out.set_places(places);
  return out;
}

std::vector<proto::Pool> pools_of(const proto::TaskSpec& spec) {
  std::vector<proto::Pool> out;
  for (auto& text : spec.pools())
    if (auto pool = parse_pool(text))
      out.push_back(std::move(pool.value()));
  std::sort(out.begin(), out.end(),
            [](auto& x, auto& y) { return x.name() < y.name(); });
  return out;
}

result<> check_pools(const proto::TaskSpec& spec) {
  if (spec.pools_size() > max_pools)
    return bad_field("pools", "has " + std::to_string(spec.pools_size())
                                + " entries; at most 8 are allowed");
  for (auto i = 0; i < spec.pools_size(); ++i)
    if (auto pool = parse_pool(spec.pools(i)); !pool)
      return bad_field("pools[" + std::to_string(i) + "]",
                       pool.error().message);
  auto pools = pools_of(spec);
  auto twice
    = std::adjacent_find(pools.begin(), pools.end(),
                         [](auto& x, auto& y) { return x.name() == y.name(); });
  if (twice != pools.end())
    return bad_field("pools", "names " + in_quotes(twice->name()) + " twice");
  return ok();
}

} // namespace coppice
