// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/node/damage_desk.hpp"

#include "config/node/replica_records.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

damage_desk::damage_desk(std::filesystem::path dir,
                         std::shared_ptr<const disk_watch> disk,
                         std::shared_ptr<scrubber> checks,
                         std::shared_ptr<node_troubles> troubles,
                         manager_chunks_ptr chunks)
  : dir_(std::move(dir)),
    disk_(std::move(disk)),
    scrubber_(std::move(checks)),
    troubles_(std::move(troubles)),
    chunks_(std::move(chunks)) {
  // nop
}

bool damage_desk::has_news() const {
  return scrubber_->checked() != checked_ || disk_->damage() != damage_;
}

void damage_desk::fill(proto::VitalsRequest& out, disk_watch::time_point now) {
  // Read `checked` first: a check that ends between the two reads may have
  // found damage.
  checked_ = scrubber_->checked();
  damage_ = disk_->damage();
  node_ = out.node();
  out.set_checked(checked_);
  out.set_damage(damage_);
  if (!damage_.empty())
    out.set_obstacle(disk_->obstacle(now));
  out.set_fetches_chunks(chunks_ && chunks_->snapshot().is_fetching);
  // A manager that is catching up may not know all of its groups yet, so report
  // at least one as a learner.
  if (disk_->is_catching_up())
    out.set_learns(std::max(out.learns(), 1u));
}

void damage_desk::take(const proto::VitalsReply& x, uint64_t regeneration) {
  if (x.has_permit())
    permit_ = regeneration;
  scrubber_->check_all(damage_.empty() ? x.check() : 0);
  troubles_->set_of("permit",
                    x.no_permit().empty()
                      ? ""
                      : "the damaged replica of " + node_
                          + " cannot be regenerated: " + x.no_permit());
}

result<> damage_desk::prepare_restart(uint64_t regeneration) const {
  if (regeneration != permit_ || disk_->damage().empty())
    return ok();
  return order_new_replicas(dir_);
}

} // namespace coppice
