// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/chunks/chunk_folder.hpp"

#include "runtime/files/file_object.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/folder_walk.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/text/size_text.hpp"
#include "runtime/text/strings.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <ctime>
#include <utility>

namespace coppice {

namespace {

constexpr auto drafts_folder = "incoming";

/// Maximum space that chunks leave free in addition to `storage.reserve`.
constexpr uint64_t log_headroom_bytes = uint64_t{256} << 20;

/// Upload number for this manager's own writes. No sender picks it.
constexpr uint64_t local_upload_number = 0;

result<std::string> read_chunk_range(const std::filesystem::path& path,
                                     uint32_t offset, uint32_t size) {
  unique_fd file{::open(path.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!file && errno != ENOENT && errno != EIO)
    return file_refusal(path, "cannot be opened", errno);
  // Treat a read error as lost data.
  auto data = file ? read_part(file.get(), offset, size, path) : std::string{};
  return data ? std::move(data.value()) : std::string{};
}

result<std::string> read_draft(const std::filesystem::path& path,
                               const proto::FileObject& x) {
  auto data = COPPICE_TRY(read_chunk_range(path, 0, x.size() + 1));
  if (!is_whole(x, data))
    return error{ec::not_found,
                 "parts of a chunk were lost or damaged in transit"};
  return data;
}

} // namespace

std::string chunk_subfolder(unsigned number) {
  auto byte = static_cast<char>(number);
  return to_hex({&byte, 1});
}

// -- writing ------------------------------------------------------------------

result<> chunk_folder::check_free_disk_space(uint64_t bytes) const {
  auto kept_free
    = reserve_bytes_ + std::min(reserve_bytes_, log_headroom_bytes);
  if (free_bytes_in(dir_.parent_path()) >= kept_free + bytes)
    return ok();
  return error{ec::storage_failure,
               "the disk of '" + dir_.parent_path().string()
                 + "' has no space for more files without going below "
                   "storage.reserve plus "
                 + render_bytes(kept_free - reserve_bytes_)
                 + " for the logs; free some space"};
}

result<proto::ChunksReply> chunk_folder::write(const proto::ChunksRequest& x) {
  for (auto& part : x.parts()) {
    if (!is_object_id(part.id(), object_kind::chunk)
        || part.offset() + part.data().size() > large_chunk_bytes)
      return error{ec::invalid_argument, "a part of a chunk is invalid"};
    COPPICE_TRY(
      write_draft(draft_of(part.id(), x.upload()), part.offset(), part.data()));
  }
  proto::ChunksReply out;
  std::set<std::filesystem::path> folders;
  for (auto chunk : x.commit()) {
    if (!is_object_id(chunk.id(), object_kind::chunk) || chunk.size() == 0
        || chunk.size() > large_chunk_bytes)
      return error{ec::invalid_argument, "a chunk is invalid"};
    auto draft = draft_of(chunk.id(), x.upload());
    auto data = COPPICE_TRY(read_draft(draft, chunk));
    if (!is_chunk_file(chunk))
      set_sums(chunk, data);
    COPPICE_TRY(publish(draft, chunk));
    folders.insert(path_of(chunk).parent_path());
    *out.add_committed() = std::move(chunk);
  }
  for (auto& folder : folders)
    COPPICE_TRY(sync_folder(folder));
  return out;
}

result<std::string> chunk_folder::take_parts(const proto::FileObject& x,
                                             uint64_t upload) {
  if (!is_object_id(x.id(), object_kind::chunk))
    return error{ec::invalid_argument, "a chunk is invalid"};
  auto draft = draft_of(x.id(), upload);
  auto out = read_draft(draft, x);
  ::unlink(draft.c_str());
  return out;
}

result<> chunk_folder::put(const proto::FileObject& x, std::string_view data) {
  auto draft = draft_of(x.id(), local_upload_number);
  auto done = write_draft(draft, 0, data);
  if (done)
    done = publish(draft, x);
  return done ? sync_folder(path_of(x).parent_path()) : done;
}

result<> chunk_folder::take_from(chunk_folder& other,
                                 const proto::FileObject& x) {
  auto data = COPPICE_TRY(other.read(x, 0, x.size()));
  auto path = path_of(x);
  if (make_subfolder(path.parent_path())
      && ::link(other.path_of(x).c_str(), path.c_str()) == 0)
    return sync_folder(path.parent_path());
  return put(x, data);
}

void chunk_folder::remove(const proto::FileObject& x) {
  ::unlink(path_of(x).c_str());
  findings_.with([&](auto& found) { found.damaged.erase(chunk_name(x)); });
}

void chunk_folder::remove_abandoned(std::chrono::seconds age) const {
  auto latest = std::time(nullptr) - age.count();
  for (auto& path : entries_of(dir_ / drafts_folder))
    if (struct stat info{};
        ::stat(path.c_str(), &info) == 0 && info.st_mtime <= latest)
      ::unlink(path.c_str());
}

std::filesystem::path chunk_folder::draft_of(const std::string& id,
                                             uint64_t upload) const {
  return dir_ / drafts_folder / (id + '.' + std::to_string(upload));
}

result<> chunk_folder::write_draft(const std::filesystem::path& draft,
                                   uint32_t offset,
                                   std::string_view data) const {
  auto open = [&] {
    return unique_fd{
      ::open(draft.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600)};
  };
  COPPICE_TRY(check_free_disk_space(data.size()));
  auto file = open();
  if (!file && errno == ENOENT) {
    COPPICE_TRY(make_subfolder(draft.parent_path()));
    file = open();
  }
  if (!file)
    return file_refusal(draft, "cannot be created", errno);
  auto done = write_all(file.get(), offset, data, draft);
  // Start writeback when a chunk is complete, so that it overlaps with
  // receiving the next chunk.
  if (offset + data.size() == large_chunk_bytes
      || data.size() != max_message_data)
    ::sync_file_range(file.get(), 0, 0, SYNC_FILE_RANGE_WRITE);
  return done;
}

result<> chunk_folder::publish(const std::filesystem::path& draft,
                               const proto::FileObject& x) {
  auto path = path_of(x);
  unique_fd file{::open(draft.c_str(), O_WRONLY | O_CLOEXEC)};
  auto done = file ? sync_file(file.get(), draft)
                   : file_refusal(draft, "cannot be opened", errno);
  if (done)
    done = make_subfolder(path.parent_path());
  if (done && ::rename(draft.c_str(), path.c_str()) != 0)
    done = file_refusal(path, "cannot be created", errno);
  if (done)
    findings_.with([&](auto& found) { found.damaged.erase(chunk_name(x)); });
  else // After a failed sync, the next one would succeed without the data.
    ::unlink(draft.c_str());
  return done;
}

result<> chunk_folder::make_subfolder(const std::filesystem::path& path) const {
  if (::access(path.c_str(), F_OK) == 0)
    return ok();
  // Create all subfolders at once, so that one sync covers them.
  std::vector all{dir_, dir_ / drafts_folder};
  for (unsigned i = 0; i < chunk_subfolders; ++i)
    all.push_back(dir_ / chunk_subfolder(i));
  for (auto& folder : all)
    if (::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST)
      return file_refusal(folder, "cannot be created", errno);
  COPPICE_TRY(sync_folder(dir_));
  return sync_folder(dir_.parent_path());
}

// -- reading ------------------------------------------------------------------

result<std::string> chunk_folder::read(const proto::FileObject& x,
                                       uint32_t offset, uint32_t size) {
  if (!is_object_id(x.id(), object_kind::chunk) || x.size() > large_chunk_bytes
      || uint64_t{offset} + size > x.size())
    return error{ec::invalid_argument, "the range of a chunk is invalid"};
  constexpr auto block = max_message_data;
  auto first = offset / block * block;
  auto end = std::min((offset + size + block - 1) / block * block, x.size());
  auto data = read_chunk_range(path_of(x), first, end - first);
  if (!data)
    return data;
  if (auto& y = data.value();
      y.size() == end - first && matches_sums(x, y, first)) {
    y.erase(0, offset - first);
    y.resize(size);
    return data;
  }
  auto is_there = ::access(path_of(x).c_str(), F_OK) == 0;
  findings_.with([&](auto& found) {
    found.misses.insert(x.number());
    if (is_there)
      found.damaged.insert(chunk_name(x));
  });
  return object_is_gone(x.id());
}

bool chunk_folder::has(const proto::FileObject& x) {
  struct stat info{};
  return ::stat(path_of(x).c_str(), &info) == 0 && info.st_size == x.size()
         && !findings_.with(
           [&](auto& found) { return found.damaged.contains(chunk_name(x)); });
}

std::vector<proto::FileObject> chunk_folder::list(unsigned subfolder) const {
  std::vector<proto::FileObject> out;
  for (auto& path : entries_of(dir_ / chunk_subfolder(subfolder)))
    if (auto x = parse_chunk_name(path.filename().native()))
      out.push_back(std::move(*x));
  return out;
}

std::set<uint64_t> chunk_folder::take_misses() {
  return findings_.with(
    [](auto& found) { return std::exchange(found.misses, {}); });
}

std::filesystem::path chunk_folder::path_of(const proto::FileObject& x) const {
  return dir_ / x.id().substr(1, 2) / chunk_name(x);
}

} // namespace coppice
