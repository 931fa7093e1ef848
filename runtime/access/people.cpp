// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/access/people.hpp"

#include "runtime/access/identity.hpp"
#include "runtime/flow/flow_start.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/text/message_text.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>

namespace coppice {

namespace {

constexpr int max_products_of_person = 100;

result<> check_member_kind(const proto::TaskSpec& x) {
  if ((x.kind() == "exec" && x.has_exec()) || !x.queue().empty())
    return ok();
  return error{ec::forbidden, "a member can only run commands, not tasks of "
                              "the kind "
                                + in_quotes(x.kind())};
}

result<> check_member_flow(const proto::PersonRow& member,
                           const proto::Flow& x) {
  auto okay = check_own_product(member, product_of_flow(x.name()));
  for (auto& job : x.jobs())
    if (okay && !job.task().kind().empty())
      okay = check_member_kind(job.task());
  return okay;
}

} // namespace

bool is_local_name(std::string_view x) {
  return x == "root" || x == "worker.user" || x.starts_with("uid-");
}

bool has_product(const proto::PersonRow& x, std::string_view product) {
  return std::ranges::find(x.products(), product) != x.products().end();
}

result<> check_own_product(const proto::PersonRow& member,
                           std::string_view product) {
  if (has_product(member, product))
    return ok();
  return error{ec::forbidden, "member " + member.name()
                                + " cannot use the product "
                                + in_quotes(product) + ", only "
                                + join(member.products(), ", ")};
}

result<> check_person_change(const proto::PersonCommand& x) {
  auto refuse = [](std::string why) {
    return error{ec::invalid_argument, std::move(why)};
  };
  COPPICE_TRY(check_holder_name(x.name()));
  if (is_local_name(x.name()))
    return refuse("the name " + x.name() + " is reserved; choose another");
  if (x.products_size() > max_products_of_person)
    return refuse("a person can have at most 100 products");
  for (auto& product : x.products())
    if (product.empty() || !check_product_name(product))
      return refuse(in_quotes(product) + " is not the name of a product");
  if (x.account() == "root")
    return refuse("commands cannot run as root or another system account");
  if (!x.account().empty() && !is_name(x.account(), 64, "._-@$"))
    return refuse(in_quotes(x.account())
                  + " is not the name of a Unix account");
  return ok();
}

proto::RunAs run_as_for(const proto::PersonRow& x) {
  proto::RunAs out;
  out.set_owner(x.name());
  out.set_account(x.account());
  out.set_member(x.is_member() ? x.number() : 0);
  return out;
}

result<> check_member_task(const proto::PersonRow& member,
                           const proto::TaskSpec& x) {
  auto okay = check_own_product(member, effective_product(x));
  if (okay)
    okay = x.has_flow() ? check_member_flow(member, x.flow().flow())
                        : check_member_kind(x);
  for (auto& flow : x.flow().flows())
    if (okay)
      okay = check_member_flow(member, flow);
  return okay;
}

result<> adapt_to_owner(const proto::PersonRow& owner, std::string& spec) {
  auto must_change = runs_apart(owner) || needs_run_as(spec);
  if (!must_change && owner.products().empty())
    return ok();
  proto::TaskSpec x;
  if (!parse_message(x, spec))
    return error{ec::invalid_argument, "the spec is not a valid TaskSpec"};
  if (x.product().empty() && !owner.products().empty())
    x.set_product(owner.products(0));
  else if (!must_change)
    return ok();
  if (owner.is_revoked() && runs_apart(owner))
    return error{ec::forbidden, owner.name() + " is revoked"};
  COPPICE_TRY(owner.is_member() ? check_member_task(owner, x) : ok());
  x.clear_run_as();
  if (runs_apart(owner) || !x.queue().empty())
    *x.mutable_run_as() = run_as_for(owner);
  // A repeated submit must have the same bytes, also with maps.
  spec = canonical_bytes(x);
  return ok();
}

} // namespace coppice
