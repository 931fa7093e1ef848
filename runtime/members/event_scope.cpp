// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/members/event_scope.hpp"

#include "runtime/access/people.hpp"
#include "runtime/event/event_data.hpp"
#include "runtime/share/owner.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// Returns the product of the run or task whose end *x* reports; empty for all
/// other events. Users cannot emit a name with a colon.
std::string product_that_ended(const proto::Event& x) {
  if (x.name().find(':') == std::string::npos)
    return {};
  auto name = event_value(x.data(), "name");
  name.erase(0, name.find(':') + 1);
  return name.substr(0, name.find('/'));
}

} // namespace

bool is_visible_to(const proto::PersonRow& member, const proto::Event& x) {
  if (x.kind() != proto::Event::NOTE && x.kind() != proto::Event::ACTION)
    return x.kind() != proto::Event::REGENERATION;
  return has_product(member, product_that_ended(x))
         || std::ranges::any_of(x.products(), [&](auto& product) {
              return has_product(member, product);
            });
}

bool may_start(const proto::Event& x, std::string_view trigger_product,
               const proto::PersonRow& owner) {
  auto& scope = x.products();
  if (!scope.empty()
      && std::ranges::find(scope, trigger_product) == scope.end())
    return false;
  if (!runs_apart(owner))
    return true;
  if (!x.by().empty())
    return x.is_by_admin() || owner_named_by(x.by()) == owner.name();
  return !owner.is_member() || is_visible_to(owner, x);
}

} // namespace coppice
