// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/copies/work_disk.hpp"

#include "runtime/os/folder_walk.hpp"
#include "runtime/text/size_text.hpp"

namespace coppice {

work_disk::work_disk(const std::filesystem::path& dir, const limits& x,
                     std::shared_ptr<chunk_cache> cache,
                     std::shared_ptr<environment_shelf> readonly_inputs)
  : spares(dir / "spare", x.spare_folders),
    dir_(dir),
    limits_(x),
    cache_(std::move(cache)),
    readonly_inputs_(std::move(readonly_inputs)) {
  cache_->keep_free(limits_.reserve_bytes);
}

result<> work_disk::claim(const std::filesystem::path& attempt,
                          const manifest& files) {
  if (files.empty())
    return ok();
  auto bytes = disk_bytes_of(files);
  auto free = make_room(bytes);
  std::lock_guard guard{lock_};
  if (claims_.contains(attempt))
    return ok();
  auto may_borrow
    = limits_.may_use_reserve && (borrower_.empty() || borrower_ == attempt);
  if (free < claimed_ + bytes + (may_borrow ? 0 : limits_.reserve_bytes)) {
    refused_[attempt] = bytes;
    return error{
      ec::overloaded,
      "they need " + render_bytes(bytes) + ", and the node's disk has "
        + render_bytes(free - std::min<uint64_t>(free, claimed_)) + " free"
        + (may_borrow ? ""
                      : ", with a storage.reserve of "
                          + render_bytes(limits_.reserve_bytes))};
  }
  if (free < claimed_ + bytes + limits_.reserve_bytes)
    borrower_ = attempt;
  refused_.erase(attempt);
  claimed_ += claims_[attempt] = bytes;
  cache_->keep_free(limits_.reserve_bytes + claimed_);
  return ok();
}

void work_disk::settle(const std::filesystem::path& attempt) {
  std::lock_guard guard{lock_};
  if (auto x = claims_.extract(attempt))
    cache_->keep_free(limits_.reserve_bytes + (claimed_ -= x.mapped()));
}

void work_disk::release(const std::filesystem::path& attempt) {
  settle(attempt);
  std::lock_guard guard{lock_};
  refused_.erase(attempt);
  if (borrower_ == attempt.native())
    borrower_.clear();
}

uint64_t work_disk::tend() {
  spares.prune(std::chrono::seconds{10}, cache_->max_bytes());
  make_room(0);
  auto wanted = min_refused_bytes();
  if (readonly_inputs_)
    readonly_inputs_->prune(wanted);
  return wanted;
}

void work_disk::clear_caches(uint64_t bytes) {
  make_room(bytes);
  if (readonly_inputs_)
    readonly_inputs_->prune(bytes);
}

uint64_t work_disk::min_refused_bytes() {
  std::lock_guard guard{lock_};
  return refused_.empty() ? 0
                          : std::ranges::min_element(refused_, {}, [](auto& x) {
                              return x.second;
                            })->second;
}

uint64_t work_disk::make_room(uint64_t more) {
  auto wanted = limits_.reserve_bytes + claimed_ + more;
  if (auto free = free_bytes_in(dir_); free >= wanted)
    return free;
  spares.prune({});
  cache_->evict_until_free(wanted);
  return free_bytes_in(dir_);
}

} // namespace coppice
