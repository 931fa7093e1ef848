// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/state_machine/service_revisions.hpp"

#include "runtime/invariant.hpp"
#include "runtime/service/service_settings.hpp"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace coppice::state_machine {

namespace {

/// Returns the newest revision that has worked. A service's first revision
/// counts as soon as an instance is ready, since there is nothing better to
/// roll back to.
std::optional<proto::ServiceRevision> last_good(const proto::ServiceRow& row) {
  if (row.deploy().has_good())
    return row.deploy().good();
  auto serves = std::ranges::any_of(row.places(), [&](auto& x) {
    return x.revision() == row.revision() && x.status() == proto::SERVICE_READY;
  });
  if (row.has_deploy() && !serves)
    return std::nullopt;
  proto::ServiceRevision x;
  x.set_revision(row.revision());
  *x.mutable_spec() = row.spec();
  return x;
}

void count_revision(proto::ServiceRow& row) {
  row.set_revision(std::max(row.last_revision(), row.revision()) + 1);
  row.set_last_revision(row.revision());
  row.clear_failed();
}

/// Lets the instances of an earlier revision continue as the current one.
void carry_over(proto::ServiceRow& row, uint64_t from) {
  for (auto& place : *row.mutable_places())
    if (place.revision() == from)
      place.set_revision(row.revision());
}

void end_deploy(proto::ServiceRow& row) {
  row.clear_deploy();
  for (auto& place : *row.mutable_places())
    place.clear_is_proven();
}

/// Keeps the last good revision of a deploy for a rollback.
void retire_good(proto::ServiceRow& row) {
  if (!row.deploy().has_good())
    return;
  if (!is_same_spec(row.deploy().good().spec(), row.spec()))
    *row.mutable_previous() = row.deploy().good();
  row.mutable_deploy()->clear_good();
}

void begin_deploy(proto::ServiceRow& row,
                  std::optional<proto::ServiceRevision> good) {
  end_deploy(row);
  auto& deploy = *row.mutable_deploy();
  if (good)
    *deploy.mutable_good() = std::move(*good);
  // The data of a stopped service may be migrated before its next start, so an
  // automatic rollback is not safe.
  if (row.stopped())
    retire_good(row);
}

} // namespace

bool is_same_spec(const proto::ServiceSpec& x, const proto::ServiceSpec& y) {
  return google::protobuf::util::MessageDifferencer::Equals(x, y);
}

void revise(proto::ServiceRow& row, const proto::ServiceSpec& spec) {
  auto good = last_good(row);
  auto before = row.revision();
  auto continues = can_keep_instances(row.spec(), spec);
  *row.mutable_spec() = spec;
  count_revision(row);
  if (continues) {
    carry_over(row, before);
    if (!row.has_deploy())
      *row.mutable_previous() = std::move(*good);
  } else if (good && can_keep_instances(good->spec(), spec)) {
    carry_over(row, good->revision());
    end_deploy(row);
  } else {
    begin_deploy(row, std::move(good));
  }
}

void redeploy(proto::ServiceRow& row) {
  auto good = last_good(row);
  if (row.spec().has_runs_in())
    row.mutable_spec()->mutable_runs_in()->clear_digest();
  count_revision(row);
  begin_deploy(row, std::move(good));
}

void finish_deploy(proto::ServiceRow& row) {
  retire_good(row);
  end_deploy(row);
}

void give_up_deploy(proto::ServiceRow& row, const std::string& why,
                    int64_t date_ms) {
  COPPICE_AUDIT(row.deploy().has_good());
  auto& failed = *row.mutable_failed();
  failed.set_revision(row.revision());
  failed.set_why(why);
  failed.set_at_ms(date_ms);
  row.set_revision(row.deploy().good().revision());
  auto is_public
    = row.spec().is_public() && row.deploy().good().spec().is_public();
  *row.mutable_spec() = row.deploy().good().spec();
  row.mutable_spec()->set_is_public(is_public);
  end_deploy(row);
}

} // namespace coppice::state_machine
