// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/files/store_rules.hpp"

#include "runtime/text/size_text.hpp"

#include <algorithm>

namespace coppice {

namespace {

constexpr int64_t max_checkpoint_grace_ms = 300'000;

/// Enough for a sync and a commit on a busy disk.
constexpr int64_t min_ticket_life_ms = 30'000;

uint64_t bytes_below_limit(uint64_t limit, uint64_t used, uint64_t credit) {
  used -= std::min(used, credit);
  return limit - std::min(limit, used);
}

uint64_t free_bytes_on_managers(const store_quota& x) {
  return x.command.has_bucket()
           ? UINT64_MAX
           : bytes_below_limit(x.command.max_own_bytes(), x.own_bytes,
                               x.command.uploader().credit_bytes());
}

uint64_t free_bytes_for_product(const store_quota& x) {
  auto& who = x.command.uploader();
  return who.has_max_bytes()
           ? bytes_below_limit(who.max_bytes(), x.product_bytes,
                               who.credit_bytes())
           : UINT64_MAX;
}

} // namespace

uint64_t store_quota::free_bytes() const {
  return std::min(free_bytes_on_managers(*this), free_bytes_for_product(*this));
}

std::string store_quota::why_full() const {
  if (auto& who = command.uploader();
      free_bytes_for_product(*this) < free_bytes_on_managers(*this))
    return "the store of files is full for product " + who.product()
           + ": it has " + render_bytes(product_bytes) + " of "
           + render_bytes(who.max_bytes())
           + "; free outputs with 'coppice files ID --remove', or raise its "
             "--max-files";
  return "the store of files is full: it has " + render_bytes(own_bytes)
         + " of " + render_bytes(command.max_own_bytes())
         + "; free outputs with 'coppice files ID --remove', raise "
           "files.max_total, or set files.store";
}

int64_t checkpoint_grace_ms(int64_t grace_ms) {
  return std::min(grace_ms, max_checkpoint_grace_ms);
}

int64_t grace_of(const proto::FileObject& x, const proto::FilesHead& head,
                 const proto::SweepFilesCommand& rules) {
  return x.checkpoint_ms() > head.backup_ms() && rules.checkpoint_grace_ms() > 0
           ? rules.checkpoint_grace_ms()
           : rules.grace_ms();
}

int64_t ticket_life_ms(const proto::FilesHead& head, int64_t grace_ms) {
  return std::max(checkpoint_grace_ms(grace_ms),
                  head.buckets().empty() ? min_ticket_life_ms : 0);
}

} // namespace coppice
