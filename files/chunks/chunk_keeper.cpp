// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/chunks/chunk_keeper.hpp"

#include "files/store_state.hpp"
#include "runtime/batch.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/os/log.hpp"
#include "runtime/text/size_text.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace coppice {

namespace {

using keeper_clock = std::chrono::steady_clock;

constexpr auto max_fetch_time = std::chrono::seconds{1};

constexpr auto min_scrub_interval = std::chrono::seconds{5};

constexpr auto abandoned_after = std::chrono::hours{1};

/// Runs *work*, and returns its duration times *parts*. Pausing for that long
/// limits it to about 1/*parts* of the time.
keeper_clock::duration rest_after(int parts, const auto& work) {
  auto began = keeper_clock::now();
  work();
  return (keeper_clock::now() - began) * parts;
}

} // namespace

bool chunk_keeper::run_round(const file_access& how, time_point now) {
  auto state = rows_({});
  if (!state)
    return false;
  auto& head = state.value().head();
  if (!settled_to_)
    settled_to_ = head.last_chunk();
  check_for_losses();
  auto has_more = fetch_missing(how, head.last_chunk());
  obstacle_ = has_more ? "" : has_more.error().message;
  if (complete_to_ >= counted_to_)
    missing_bytes_ = 0;
  chunks_->cluster.with([&](chunk_cluster& x) {
    x.chunks_to = complete_to_;
    x.is_fetching = complete_to_ < settled_to_;
  });
  settled_to_ = head.last_chunk();
  if (now >= scrub_at_)
    scrub_at_ = now
                + std::max<keeper_clock::duration>(
                  min_scrub_interval, rest_after(200, [&] { scrub(); }));
  if (std::tuple store{head.least_ticket_ms(), head.own_bytes(),
                       head.last_chunk()};
      store != cleaned_for_ && now >= clean_at_)
    clean_at_ = now + rest_after(50, [&] {
                  if (delete_orphans(how) && reconcile_lost())
                    cleaned_for_ = store;
                });
  return has_more && has_more.value();
}

std::string chunk_keeper::trouble() const {
  if (missing_bytes_ > 0)
    return "it is missing " + render_bytes(missing_bytes_)
           + " of the stored files, "
           + (obstacle_.empty() ? "and is copying them from the other managers"
                                : "and cannot copy them: " + obstacle_);
  if (lost_.empty())
    return {};
  return "missing or damaged chunks of files in '"
         + chunks_->folder.dir().string() + "': " + std::to_string(lost_.size())
         + "; store their files again, or remove the outputs that have them";
}

result<proto::SweepFilesReply> chunk_keeper::rows_after(uint64_t number) const {
  proto::SweepFilesRequest x;
  x.set_chunks_after(number);
  return rows_(x);
}

// -- fetching -----------------------------------------------------------------

void chunk_keeper::check_for_losses() {
  auto misses = chunks_->folder.take_misses();
  // Ignore misses for chunks that were erased just before they were read.
  std::erase_if(misses, [this](uint64_t number) {
    if (number == 0 || number > complete_to_ || lost_.contains(number))
      return true;
    auto rows = rows_after(number - 1);
    return rows
           && (rows.value().objects().empty()
               || rows.value().objects(0).number() != number);
  });
  log_losses(misses);
  auto peers = chunks_->snapshot().peers.size();
  auto has_new_peer = peers > std::exchange(peers_, peers);
  // If one file is missing, others may be too, so check all chunks again.
  if (!misses.empty() || (has_new_peer && !lost_.empty()))
    complete_to_ = counted_to_ = missing_bytes_ = 0;
}

void chunk_keeper::log_losses(const std::set<uint64_t>& numbers) {
  if (numbers.empty())
    return;
  log::error("this manager: missing or damaged chunks of files in '{}': {}",
             chunks_->folder.dir().string(), numbers.size());
  logged_ = numbers;
}

result<bool> chunk_keeper::fetch_missing(const file_access& how,
                                         uint64_t last_chunk) {
  auto until = keeper_clock::now() + max_fetch_time;
  auto is_due = [&] { return keeper_clock::now() >= until; };
  auto may_batch = true;
  while (complete_to_ < last_chunk) {
    auto page = COPPICE_TRY(rows_after(complete_to_));
    auto& rows = page.objects();
    // The numbers after the last row are those of erased chunks.
    auto reached = rows.empty() ? last_chunk : complete_to_;
    row_list absent;
    result<> done = ok();
    for (auto& x : rows) {
      if (!chunks_->folder.has(x)) {
        if (x.number() > settled_to_)
          break;
        done = count_missing_bytes(how, settled_to_.value_or(0));
        may_batch = may_batch && fetch_batch(how, page, x.number());
        if (done && !chunks_->folder.has(x))
          done = fetch_one(how, x, absent);
        if (!done)
          break;
      }
      lost_.erase(x.number());
      reached = x.number();
      if (is_due())
        break;
    }
    COPPICE_TRY(give_up(how, absent));
    auto has_advanced = std::exchange(complete_to_, reached) < reached;
    if (!done)
      return done.error();
    if (!has_advanced || is_due())
      return has_advanced;
  }
  return false;
}

bool chunk_keeper::fetch_batch(const file_access& how,
                               const proto::SweepFilesReply& rows,
                               uint64_t first) {
  row_list xs;
  batch_room room{{max_message_objects, large_chunk_bytes}};
  for (auto& x : rows.objects())
    if (!room.is_full() && x.number() >= first && x.number() <= settled_to_
        && !chunks_->folder.has(x) && room.take(x.size()))
      xs.push_back(x);
  if (xs.size() < 2)
    return true;
  auto data = fetch_together(how, chunks_->snapshot(), xs);
  for (size_t i = 0; i < data.size(); ++i) {
    if (!chunks_->folder.put(xs[i], data[i]))
      return false;
    missing_bytes_ -= std::min<uint64_t>(missing_bytes_, xs[i].size());
  }
  return !data.empty();
}

result<> chunk_keeper::fetch_one(const file_access& how,
                                 const proto::FileObject& x, row_list& absent) {
  auto data = fetch_from_peers(how, chunks_->snapshot(), x, 0, x.size());
  if (!data && data.error().code == ec::not_found)
    absent.push_back(x);
  else
    COPPICE_TRY(data ? chunks_->folder.put(x, data.value()) : data.error());
  missing_bytes_ -= std::min<uint64_t>(missing_bytes_, x.size());
  return ok();
}

result<> chunk_keeper::count_missing_bytes(const file_access& how,
                                           uint64_t last_chunk) {
  counted_to_ = std::max(counted_to_, complete_to_);
  while (counted_to_ < last_chunk && !how.is_cancelled()) {
    auto page = COPPICE_TRY(rows_after(counted_to_));
    if (page.objects().empty())
      counted_to_ = last_chunk;
    for (auto& x : page.objects()) {
      counted_to_ = std::min(x.number(), last_chunk);
      if (x.number() <= last_chunk && !chunks_->folder.has(x))
        missing_bytes_ += x.size();
    }
  }
  return ok();
}

result<> chunk_keeper::give_up(const file_access& how, const row_list& xs) {
  if (xs.empty())
    return ok();
  // Ask the leader: this replica may be behind, and the chunks may have been
  // erased.
  proto::SweepFilesRequest request;
  std::set<uint64_t> numbers;
  for (auto& x : xs) {
    request.add_find(x.id());
    numbers.insert(x.number());
  }
  auto current = COPPICE_TRY(query_store(how, std::move(request)));
  proto::Request report;
  std::set<uint64_t> newly_lost;
  for (auto& x : current.objects())
    if (numbers.contains(x.number())) {
      lost_[x.number()] = x.id();
      if (!x.damaged())
        report.mutable_store_files()->add_damaged(x.id());
      if (!x.damaged() && !logged_.contains(x.number()))
        newly_lost.insert(x.number());
    }
  log_losses(newly_lost);
  if (!report.has_store_files())
    return ok();
  COPPICE_TRY(send_one_request(how, std::move(report)));
  return ok();
}

// -- upkeep -------------------------------------------------------------------

void chunk_keeper::scrub() {
  auto page = rows_after(scrubbed_to_);
  if (page && page.value().objects().empty())
    page = rows_after(scrubbed_to_ = 0);
  if (!page)
    return;
  batch_room room{{max_message_objects, large_chunk_bytes}};
  for (auto& x : page.value().objects()) {
    if (!room.take(x.size()))
      return;
    scrubbed_to_ = x.number();
    // `read` records missing and damaged chunks as a side effect.
    std::ignore = chunks_->folder.read(x, 0, x.size());
  }
}

result<> chunk_keeper::delete_orphans(const file_access& how) {
  auto& folder = chunks_->folder;
  folder.remove_abandoned(abandoned_after);
  for (unsigned i = 0; i < chunk_subfolders && !how.is_cancelled(); ++i)
    for (auto& files : in_batches(folder.list(i), max_message_objects)) {
      proto::SweepFilesRequest request;
      for (auto& x : files)
        request.add_find(x.id());
      auto found = COPPICE_TRY(rows_(request));
      std::set<std::string> named;
      for (auto& row : found.objects())
        if (is_chunk_file(row))
          named.insert(chunk_name(row));
      // A file with a later ticket may get its row in an entry that this
      // replica has not applied yet.
      for (auto& x : files)
        if (x.ticket_ms() < found.head().least_ticket_ms()
            && !named.contains(chunk_name(x)))
          folder.remove(x);
    }
  return ok();
}

result<> chunk_keeper::reconcile_lost() {
  std::map<uint64_t, std::string> still_lost;
  for (auto next = lost_.begin(); next != lost_.end();) {
    proto::SweepFilesRequest request;
    for (; next != lost_.end()
           && std::cmp_less(request.find_size(), max_message_objects);
         ++next)
      request.add_find(next->second);
    auto found = COPPICE_TRY(rows_(request));
    for (auto& x : found.objects())
      if (lost_.contains(x.number()))
        still_lost[x.number()] = x.id();
  }
  lost_ = std::move(still_lost);
  return ok();
}

} // namespace coppice
