// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/s3/shared_folder.hpp"

#include "runtime/files/file_object.hpp"
#include "runtime/os/command_rights.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/text/strings.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <set>
#include <tuple>

namespace coppice::s3 {

namespace {

namespace fs = std::filesystem;

/// Subfolders are named by the first two digits of the hashes.
constexpr unsigned long last_subfolder = 0xff;

result<> as_store_error(const result<>& x) {
  if (x)
    return x;
  return error{ec::unreachable, "files.store: " + x.error().message,
               error_cause::bucket};
}

fs::path cluster_folder_of(const proto::Bucket& x) {
  return fs::path{x.folder()} / x.owner();
}

/// Checks that the cluster's folder is accessible. Only then does a missing
/// file count as lost.
result<> check_home(const proto::Bucket& x) {
  if (::access(cluster_folder_of(x).c_str(), X_OK) == 0)
    return ok();
  auto why = file_refusal(cluster_folder_of(x), "cannot be used", errno);
  why.message += "; is the shared file system mounted on this node?";
  return why;
}

fs::path path_of_key(const call& x) {
  if (auto chunk = parse_key(x.bucket, x.target))
    return cluster_folder_of(x.bucket) / chunk->id().substr(1, 2)
           / chunk_name(*chunk);
  return fs::path{x.bucket.folder()} / x.target;
}

result<> make_durable_folder(const fs::path& dir) {
  if (::mkdir(dir.c_str(), 0700) == 0)
    return sync_folder(dir.parent_path());
  if (errno == EEXIST)
    return ok();
  return file_refusal(dir, "cannot be created", errno);
}

/// Returns the user as whom this node must write in *dir*, so that the other
/// nodes can read the files: its owner, if this node runs as root.
std::optional<system_user> find_writer(const fs::path& dir) {
  struct stat info{};
  if (::geteuid() != 0 || ::stat(dir.c_str(), &info) != 0 || info.st_uid == 0)
    return std::nullopt;
  system_user out;
  out.ids.set_uid(info.st_uid);
  out.ids.set_gid(info.st_gid);
  out.ids.add_groups(info.st_gid);
  return can_enter(out, dir) ? std::optional{out} : std::nullopt;
}

// A key gets its row only after this write, and its data never changes. So no
// temporary name is needed, and a concurrent writer does no harm.
result<> put_key(const call& x, const fs::path& path) {
  auto writer = find_writer(cluster_folder_of(x.bucket));
  // Earlier versions have left folders and files that belong to root.
  for (auto& entry : {path.parent_path(), path})
    if (writer)
      std::ignore
        = ::lchown(entry.c_str(), writer->ids.uid(), writer->ids.gid());
  const acting_as rights{writer};
  COPPICE_TRY(make_durable_folder(path.parent_path()));
  unique_fd file{::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600)};
  if (!file)
    return file_refusal(path, "cannot be created", errno);
  COPPICE_TRY(write_all(file.get(), 0, x.data, path));
  return sync_file(file.get(), path);
}

result<> read_file_for_call(call& x, const fs::path& path) {
  unique_fd file{::open(path.c_str(), O_RDONLY | O_CLOEXEC)};
  struct stat info{};
  if (!file || ::fstat(file.get(), &info) != 0) {
    x.is_missing = errno == ENOENT;
    return x.is_missing ? check_home(x.bucket)
                        : file_refusal(path, "cannot be opened", errno);
  }
  uint64_t first = 0;
  auto end = std::min<uint64_t>(static_cast<uint64_t>(info.st_size),
                                large_chunk_bytes + 1);
  if (auto dash = x.range.find('-'); dash != x.range.npos) {
    first = leading_number<uint64_t>(x.range).value();
    end = leading_number<uint64_t>(x.range.substr(dash + 1)).value() + 1;
  }
  x.answer = COPPICE_TRY(read_part(file.get(), first, end - first, path));
  return ok();
}

result<> run_folder_call(call& x, std::set<fs::path>& written) {
  auto path = path_of_key(x);
  if (x.what == call::verb::get)
    return read_file_for_call(x, path);
  COPPICE_TRY(check_home(x.bucket));
  if (x.what == call::verb::put) {
    written.insert(path.parent_path());
    return put_key(x, path);
  }
  if (::unlink(path.c_str()) != 0 && errno != ENOENT)
    return file_refusal(path, "cannot be removed", errno);
  return ok();
}

} // namespace

result<> create_store(const proto::Bucket& x) {
  if (x.folder().empty())
    return ok();
  const acting_as rights{find_writer(x.folder())};
  return as_store_error(make_durable_folder(cluster_folder_of(x)));
}

result<> run_folder_calls(std::vector<call>& xs,
                          const std::function<bool()>& is_cancelled) {
  std::set<fs::path> written;
  for (auto& x : xs) {
    if (x.bucket.folder().empty())
      continue;
    if (is_cancelled())
      return error{ec::deadline_exceeded, "the transfer was stopped"};
    if (auto done = run_folder_call(x, written); !done)
      return as_store_error(done);
  }
  for (auto& dir : written)
    if (auto done = sync_folder(dir); !done)
      return as_store_error(done);
  return ok();
}

result<key_page> list_folder_keys(const proto::Bucket& bucket,
                                  const std::string& token,
                                  std::string_view within) {
  if (auto okay = check_home(bucket); !okay)
    return as_store_error(okay).error();
  key_page out;
  auto number
    = token.empty() ? 0 : leading_number<unsigned long>(token).value();
  do {
    std::array<char, 20> name{};
    std::snprintf(name.data(), name.size(), "%02lx", number++);
    auto dir
      = cluster_folder_of(bucket) / (within.empty() ? name.data() : within);
    std::error_code err;
    for (fs::directory_iterator i{dir, err}, end; !err && i != end;
         i.increment(err))
      out.keys.push_back(folder_of(bucket).append(within)
                         + i->path().filename().string());
    if (err && err != std::errc::no_such_file_or_directory)
      return as_store_error(file_refusal(dir, "cannot be read", err.value()))
        .error();
  } while (within.empty() && number <= last_subfolder
           && out.keys.size() < max_message_objects);
  if (within.empty() && number <= last_subfolder)
    out.next = std::to_string(number);
  return out;
}

} // namespace coppice::s3
