// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Command of the cluster group about members and Unix accounts.

#include "runtime/access/people.hpp"

#include "storage/old_formats.hpp"
#include "storage/rows/trust_rows.hpp"
#include "storage/state_machine/commands.hpp"

namespace coppice::state_machine {

namespace {

/// Maximum number of people; fits into the default range of
/// `worker.member_uids`.
constexpr size_t max_people = 65'535;

result<> change_person(context ctx, const proto::PersonCommand& x) {
  COPPICE_TRY(check_person_change(x));
  auto all = get_people(ctx.view);
  auto row = get_person(ctx.view, x.name());
  if (row.name().empty() && all.size() >= max_people)
    return error{ec::conflict, "the cluster knows 65,535 people already"};
  if (row.name().empty())
    row.set_number(static_cast<uint32_t>(all.size()) + 1);
  row.set_name(x.name());
  if (x.has_is_member()) {
    row.set_is_member(x.is_member());
    row.clear_is_revoked();
  }
  if (!x.products().empty())
    *row.mutable_products() = x.products();
  if (x.has_account())
    row.set_account(x.account());
  if (row.is_member() && row.products().empty())
    return error{ec::invalid_argument,
                 "a member needs a product: add --product"};
  for (auto& other : all)
    if (!row.account().empty() && other.account() == row.account()
        && other.name() != row.name() && (other.is_member() || row.is_member()))
      return error{ec::conflict, other.name() + " has the account "
                                   + row.account()
                                   + " already, and a member cannot share one"};
  put_person(ctx.view, row);
  return ok();
}

} // namespace

bool keeps_people(context ctx) {
  return get_format(ctx.view) >= members_format;
}

void apply_person(context ctx, const proto::PersonCommand& command,
                  proto::PersonOutcome& outcome) {
  if (auto done = keeps_people(ctx) ? change_person(ctx, command) : ok(); !done)
    set_error(*outcome.mutable_error(), done.error().code,
              done.error().message);
}

} // namespace coppice::state_machine
