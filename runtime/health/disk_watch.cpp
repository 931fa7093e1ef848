// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/disk_watch.hpp"

#include "runtime/text/duration.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

// -- modifiers ----------------------------------------------------------------

void disk_watch::begin_write(const std::string& who, time_point now) {
  std::unique_lock guard{lock_};
  parts_[who].writes_since = now;
}

void disk_watch::end_write(const std::string& who, bool has_written,
                           time_point now) {
  std::unique_lock guard{lock_};
  auto& x = parts_[who];
  auto took = now - std::exchange(x.writes_since, std::nullopt).value_or(now);
  if (!has_written)
    return;
  if (took >= hung_write_time)
    probation_end_ = now + probation;
  if (took > slow_write_time)
    ++x.slow_in_a_row;
  else // Reset all: they share the disk, and an idle one would stay slow.
    for (auto& [name, other] : parts_)
      other.slow_in_a_row = 0;
}

void disk_watch::set_failure(const std::string& who, std::string why,
                             time_point now) {
  std::unique_lock guard{lock_};
  if (!std::exchange(parts_[who].failure, std::move(why)).empty())
    probation_end_ = now + probation;
}

void disk_watch::set_damage(const std::string& group, std::string why) {
  std::unique_lock guard{lock_};
  parts_[group].damage = std::move(why);
}

void disk_watch::set_damaged_chunks(bool x) {
  std::unique_lock guard{lock_};
  has_damaged_chunks_ = x;
}

void disk_watch::set_short_of_space(bool x) {
  std::unique_lock guard{lock_};
  is_short_of_space_ = x;
}

void disk_watch::set_lagging(const std::string& group,
                             std::vector<std::string> names) {
  std::unique_lock guard{lock_};
  parts_[group].lagging = std::move(names);
}

void disk_watch::set_obstacle(std::string why) {
  std::unique_lock guard{lock_};
  rebuild_obstacle_ = std::move(why);
}

void disk_watch::set_catching_up(bool x) {
  std::unique_lock guard{lock_};
  is_catching_up_ = x;
}

// -- properties ---------------------------------------------------------------

bool disk_watch::is_fit(time_point now) const {
  std::unique_lock guard{lock_};
  return now >= probation_end_ && failure(now).empty() && !has_damage()
         && !is_short_of_space_;
}

bool disk_watch::fails(time_point now) const {
  std::unique_lock guard{lock_};
  return !failure(now).empty();
}

bool disk_watch::is_failing(const std::string& who) const {
  std::unique_lock guard{lock_};
  auto i = parts_.find(who);
  return i != parts_.end() && !i->second.failure.empty();
}

proto::DiskSpace::Health disk_watch::health(time_point now) const {
  std::unique_lock guard{lock_};
  if (has_damage())
    return proto::DiskSpace::DAMAGED;
  if (!failure(now).empty())
    return proto::DiskSpace::FAILING;
  return is_slow() ? proto::DiskSpace::SLOW : proto::DiskSpace::SOUND;
}

std::vector<std::string> disk_watch::troubles(time_point now) const {
  std::unique_lock guard{lock_};
  std::vector<std::string> out;
  if (auto why = failure(now); !why.empty())
    out.push_back("its disk fails: " + why);
  else if (is_slow())
    out.push_back("its disk is slow: each of its last writes took more than "
                  + format_duration(slow_write_time));
  for (auto& [group, x] : parts_)
    for (auto& name : x.lagging)
      out.push_back("manager " + name + " lags behind this manager in "
                    + group);
  return out;
}

std::string disk_watch::damage(const std::string& group) const {
  std::unique_lock guard{lock_};
  for (auto& [name, x] : parts_)
    if (!x.damage.empty() && (group.empty() || name == group))
      return x.damage;
  return {};
}

std::vector<std::string> disk_watch::lagging() const {
  std::unique_lock guard{lock_};
  std::vector<std::string> out;
  for (auto& [group, x] : parts_)
    out.insert(out.end(), x.lagging.begin(), x.lagging.end());
  return out;
}

std::string disk_watch::obstacle(time_point now) const {
  std::unique_lock guard{lock_};
  return failure(now).empty() ? rebuild_obstacle_ : "its disk fails";
}

bool disk_watch::is_catching_up() const {
  std::unique_lock guard{lock_};
  return is_catching_up_;
}

std::string disk_watch::failure(time_point now) const {
  for (auto& [name, x] : parts_) {
    if (!x.failure.empty())
      return x.failure;
    if (x.writes_since && now - *x.writes_since >= hung_write_time)
      return "a write of " + name + " has not ended for more than "
             + format_duration(hung_write_time);
  }
  return {};
}

bool disk_watch::is_slow() const {
  return std::ranges::any_of(
    parts_, [](auto& x) { return x.second.slow_in_a_row >= slow_write_count; });
}

bool disk_watch::has_damage() const {
  return has_damaged_chunks_ || std::ranges::any_of(parts_, [](auto& x) {
           return !x.second.damage.empty();
         });
}

} // namespace coppice
