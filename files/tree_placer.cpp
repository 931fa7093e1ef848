// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/tree_placer.hpp"

#include "files/file_scan.hpp"
#include "files/object_reader.hpp"
#include "runtime/batch.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/os/files.hpp"
#include "runtime/stable_hash.hpp"
#include "runtime/text/spelling.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Returns how many leading *chunks* of *x* an existing file has.
size_t count_kept_chunks(int dir, const std::string& name,
                         const proto::FileEntry& x,
                         std::span<const file_chunk> chunks, bool is_draft) {
  unique_fd file{::openat(dir, name.c_str(),
                          O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)};
  struct stat info{};
  // Do not reuse a file with hard links, which may be outside the folder.
  if (!file || ::fstat(file.get(), &info) != 0 || !S_ISREG(info.st_mode)
      || info.st_nlink != 1)
    return 0;
  if (!is_draft
      && (static_cast<uint64_t>(info.st_size) != x.size()
          || (info.st_mode & 07777) != x.mode()))
    return 0;
  auto n = count_same_chunks(file.get(), chunks);
  // The existing file is kept, and gets the modification time of *x*.
  if (!is_draft && n == chunks.size() && !restore_attributes(file.get(), x))
    return 0;
  return n;
}

class tree_placer {
public:
  tree_placer(const file_access& how, const manifest& xs, target_folder& to)
    : how_(how),
      xs_(xs),
      to_(to),
      all_bytes_(measure(xs).bytes()) {
    // nop
  }

  result<> run() {
    for (auto& x : xs_)
      COPPICE_TRY(begin(x));
    for (auto& x : files_)
      COPPICE_TRY(write_file(x));
    for (auto* x : hard_links_)
      COPPICE_TRY(make_hard_link(*x));
    return ok();
  }

private:
  /// A file to write, starting at the chunk *first*.
  struct open_file {
    const proto::FileEntry* entry;
    size_t first = 0;
  };

  result<entry_place> locate_entry(const proto::FileEntry& x) {
    if (!is_inner_path(x.path()))
      return error{ec::corrupt_store,
                   in_quotes(x.path()) + " is not a valid path"};
    auto name = x.path().rfind('/') + 1;
    auto dir = COPPICE_TRY(
      to_.enter(std::string_view{x.path()}.substr(0, name ? name - 1 : 0)));
    auto last = x.path().substr(name);
    return entry_place{dir, last,
                       ".coppice-part-" + std::to_string(stable_hash(last))};
  }

  /// Creates a folder or link, or records which chunks of a file must be
  /// fetched.
  result<> begin(const proto::FileEntry& x) {
    auto place = COPPICE_TRY(locate_entry(x));
    auto& [dir, name, draft] = place;
    if (x.kind() == proto::FileEntry::FOLDER)
      return make_folder(x);
    if (x.kind() == proto::FileEntry::LINK) {
      ::unlinkat(dir, draft.c_str(), 0);
      if (::symlinkat(x.target().c_str(), dir, draft.c_str()) != 0)
        return to_.cannot_write(x.path());
      return to_.publish(place, x.path());
    }
    if (x.link_group() != 0
        && !link_groups_.try_emplace(x.link_group(), &x).second) {
      hard_links_.push_back(&x);
      done_bytes_ += x.size();
      return ok();
    }
    auto chunks = chunks_of(x);
    if (x.size() > 0
        && count_kept_chunks(dir, name, x, chunks, false) == chunks.size()) {
      done_bytes_ += x.size();
      return ok();
    }
    auto first = count_kept_chunks(dir, draft, x, chunks, true);
    files_.push_back({&x, first});
    done_bytes_ += std::min<uint64_t>(first * x.chunk_bytes(), x.size());
    for (auto& chunk : std::span{chunks}.subspan(first)) {
      wanted_.emplace_back(chunk.id, chunk.range.size);
      for (auto& patch : chunk.patches)
        wanted_.emplace_back(patch.id, chunk.size_of(patch));
    }
    return ok();
  }

  result<> make_hard_link(const proto::FileEntry& x) {
    auto first = locate_entry(*link_groups_[x.link_group()]);
    const unique_fd from{first ? ::fcntl(first.value().dir, F_DUPFD_CLOEXEC, 0)
                               : -1};
    auto place = COPPICE_TRY(first ? locate_entry(x) : first);
    auto& [dir, name, draft] = place;
    ::unlinkat(dir, draft.c_str(), 0);
    if (::linkat(from.get(), first.value().name.c_str(), dir, draft.c_str(), 0)
        != 0)
      return to_.cannot_write(x.path());
    auto done = to_.publish(place, x.path());
    // A rename leaves both names if they are links to one file.
    ::unlinkat(dir, draft.c_str(), 0);
    return done;
  }

  result<> make_folder(const proto::FileEntry& x) {
    auto dir = COPPICE_TRY(to_.enter(x.path()));
    // Its owner must be able to fill it, and to remove it.
    if (::fchmod(dir, x.mode() | 0700) != 0 && errno != EPERM)
      return to_.cannot_write(x.path());
    return ok();
  }

  result<> write_file(const open_file& what) {
    auto& x = *what.entry;
    auto place = COPPICE_TRY(locate_entry(x));
    auto* draft = place.draft.c_str();
    if (what.first == 0)
      ::unlinkat(place.dir, draft, 0);
    auto flags = what.first == 0 ? O_CREAT | O_EXCL : O_NOFOLLOW;
    unique_fd file{
      ::openat(place.dir, draft, O_WRONLY | O_CLOEXEC | flags, 0600)};
    if (!file)
      return to_.cannot_write(x.path());
    auto chunks = chunks_of(x);
    for (auto& chunk : std::span{chunks}.subspan(what.first)) {
      auto data = COPPICE_TRY(read_patched(chunk));
      COPPICE_TRY(write_all(file.get(), chunk.range.offset, data, x.path()));
      done_bytes_ += data.size();
    }
    if ((what.first > 0
         && ::ftruncate(file.get(), static_cast<off_t>(x.size())) != 0)
        || !restore_attributes(file.get(), x) || ::close(file.release()) != 0)
      return to_.cannot_write(x.path());
    return to_.publish(place, x.path());
  }

  result<std::string> read_patched(const file_chunk& x) {
    auto data = COPPICE_TRY(next_object());
    if (data.size() != x.range.size)
      return object_is_damaged(*x.id);
    for (auto& patch : x.patches) {
      auto patch_data = COPPICE_TRY(next_object());
      if (!x.apply(patch, patch_data, data))
        return object_is_damaged(*patch.id);
    }
    return data;
  }

  result<std::string> next_object() {
    if (next_fetched_index_ == fetched_.size()) {
      how_.on_progress(done_bytes_, all_bytes_);
      batch_room room{{max_message_objects, 4 * size_t{large_chunk_bytes}}};
      std::vector<std::string> ids;
      for (; next_ < wanted_.size(); ++next_) {
        auto [id, size] = wanted_[next_];
        if (!room.take(size))
          break;
        ids.push_back(*id);
      }
      fetched_.clear();
      fetched_ = COPPICE_TRY(read_objects(how_, ids));
      next_fetched_index_ = 0;
    }
    return std::move(fetched_[next_fetched_index_++]);
  }

  const file_access& how_;
  const manifest& xs_;
  target_folder& to_;
  uint64_t all_bytes_;
  uint64_t done_bytes_ = 0;
  std::vector<open_file> files_;

  /// The first file of each `link_group`, and all the others.
  std::map<uint32_t, const proto::FileEntry*> link_groups_;
  std::vector<const proto::FileEntry*> hard_links_;
  /// The ids and sizes of the objects that `files_` needs, in order, and the
  /// index of the first one not fetched yet.
  std::vector<std::pair<const std::string*, uint32_t>> wanted_;
  size_t next_ = 0;
  std::vector<std::string> fetched_;
  size_t next_fetched_index_ = 0;
};

} // namespace

size_t count_same_chunks(int fd, std::span<const file_chunk> xs) {
  auto other = std::ranges::find_if(xs, [fd](auto& x) {
    auto data = read_part(fd, x.range.offset, x.range.size, {});
    return !data || !x.is_content(data.value());
  });
  return static_cast<size_t>(other - xs.begin());
}

result<> place_files(const file_access& how, const manifest& xs,
                     target_folder& to) {
  return tree_placer{how, xs, to}.run();
}

} // namespace coppice
