// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/services/service_logs.hpp"

#include "actors/replies.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/output_guard.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/service/service_rules.hpp"
#include "runtime/text/utf8.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// A log file that is larger than this is rotated when the instance starts.
constexpr uintmax_t rotation_bytes = uintmax_t{16} << 20;

constexpr int max_rotated_files = 2;

/// Maximum amount of output in one answer.
constexpr uint64_t log_answer_bytes = uint64_t{192} << 10;

/// Maximum amount of output that is searched for the last lines of a file.
constexpr uint64_t tail_search_bytes = uint64_t{64} << 20;

/// How many bytes from the end of an instance's output are reported with a
/// failure.
constexpr uint64_t failure_output_bytes = 300;

std::filesystem::path rotated_path(std::filesystem::path file, int age) {
  return age == 0 ? file : file += '.' + std::to_string(age);
}

/// An open log file of an instance.
struct open_log {
  unique_fd fd;
  uint64_t inode = 0;
  uint64_t size = 0;
  /// Where reading begins.
  uint64_t offset = 0;

  /// @returns Whether the file was opened. If not, `errno` says why.
  bool open(const std::filesystem::path& file) {
    fd = unique_fd{::open(file.c_str(), O_RDONLY | O_CLOEXEC)};
    struct stat info{};
    if (!fd || ::fstat(fd.get(), &info) != 0)
      return false;
    inode = info.st_ino;
    size = static_cast<uint64_t>(info.st_size);
    return true;
  }

  /// Reads up to *n* bytes at the offset *from*. Returns fewer at the end of
  /// the file, and after a failure.
  std::string read(uint64_t from, uint64_t n) const {
    std::string out(n, '\0');
    auto got = ::pread(fd.get(), out.data(), n, static_cast<off_t>(from));
    out.resize(static_cast<size_t>(std::max<ssize_t>(got, 0)));
    return out;
  }

  /// Skips all but the last *lines* lines.
  /// @returns How many of the requested lines are missing from this file.
  uint64_t skip_to_tail(uint64_t lines) {
    offset = size;
    // The last byte ends a line, whatever it is.
    auto end = size - std::min<uint64_t>(size, 1);
    while (lines > 0 && end > 0 && size - end < tail_search_bytes) {
      offset = end - std::min(end, log_answer_bytes);
      auto text = read(offset, end - offset);
      for (auto i = text.size(); i > 0; --i)
        if (text[i - 1] == '\n' && --lines == 0) {
          offset += i;
          return 0;
        }
      end = offset;
    }
    if (lines == 0 || end > 0)
      return 0;
    offset = 0;
    return size == 0 ? lines : lines - 1;
  }
};

/// Opens the files of an instance, the oldest first.
result<std::vector<open_log>> open_logs(const std::filesystem::path& file,
                                        const proto::ServiceLogRequest& x) {
  std::vector<open_log> out;
  uint64_t lines = x.tail();
  // Open the newest file first: then a concurrent rotation shows a file twice,
  // instead of hiding it.
  for (auto age = 0; age <= max_rotated_files; ++age) {
    open_log log;
    if (!log.open(rotated_path(file, age))) {
      if (errno == ENOENT)
        continue;
      return error{ec::system_failure,
                   "the output cannot be read: "
                     + std::system_category().message(errno)};
    }
    if (std::ranges::count(out, log.inode, &open_log::inode) > 0)
      continue;
    if (x.has_tail())
      lines = log.skip_to_tail(lines);
    // A new file may have got the inode of one that was deleted.
    for (auto& mark : x.marks())
      if (mark.file() == log.inode && mark.offset() <= log.size)
        log.offset = mark.offset();
    out.insert(out.begin(), std::move(log));
  }
  return out;
}

/// Reads up to *budget* bytes, and subtracts them from *budget*. Sets *budget*
/// to 0 if the file has more data, so that output of later files does not come
/// first.
void read_log_part(const open_log& log, uint64_t& budget,
                   proto::ServiceLogReply::Part& out) {
  out.set_file(log.inode);
  out.set_next(log.offset);
  if (budget == 0 || log.offset >= log.size)
    return;
  auto kept = find_kept(log.fd.get(), log.offset);
  out.set_data(log.read(kept.from, std::min(budget, kept.to - kept.from)));
  out.set_left_out(kept.from - log.offset);
  out.set_next(kept.from + out.data().size());
  auto has_more = !out.data().empty() && out.next() < log.size;
  budget = has_more ? 0 : budget - out.data().size();
}

} // namespace

std::filesystem::path service_log_file(const std::filesystem::path& folder,
                                       const service_instance& who) {
  return folder / (who.service + '-' + std::to_string(who.instance) + ".log");
}

result<uint64_t> prepare_service_log(const std::filesystem::path& file) {
  COPPICE_TRY(make_folders(file.parent_path()));
  std::error_code code;
  auto size = std::filesystem::file_size(file, code);
  if (code)
    return uint64_t{0};
  if (size <= rotation_bytes)
    return uint64_t{size};
  // Missing files are ignored. If the rename fails otherwise, the file keeps
  // growing.
  for (auto age = max_rotated_files; age > 0; --age)
    std::filesystem::rename(rotated_path(file, age - 1),
                            rotated_path(file, age), code);
  return uint64_t{code ? size : 0};
}

std::string end_of_service_log(const std::filesystem::path& file, uint64_t from,
                               const secret_store_ptr& secrets) {
  open_log log;
  if (!log.open(file))
    return {};
  // A later instance may have rotated the file.
  auto own = from <= log.size ? log.size - from : log.size;
  auto n = std::min(own, failure_output_bytes);
  auto text = log.read(log.size - n, n);
  if (secrets)
    secrets->mask(text, log.fd.get(), log.size - n);
  // Drop a partial first line, unless it is the only line.
  if (auto line = text.find('\n');
      own > n && line != text.npos && line + 1 < text.size())
    text.erase(0, line + 1);
  while (!text.empty() && text.back() == '\n')
    text.pop_back();
  for (auto i = text.find('\n'); i != std::string::npos;
       i = text.find('\n', i + 3))
    text.replace(i, 1, " | ");
  return clean_utf8(text, failure_output_bytes * 3);
}

result<proto::ServiceLogReply>
read_service_logs(const std::filesystem::path& folder,
                  const proto::ServiceLogRequest& x,
                  const secret_store_ptr& secrets) {
  COPPICE_TRY(check_service_name(x.service()));
  proto::ServiceLogReply out;
  auto budget = log_answer_bytes;
  for (uint32_t i = 0; i < max_service_instances; ++i) {
    if (x.has_instance() && x.instance() != i)
      continue;
    auto logs = COPPICE_TRY(
      open_logs(service_log_file(service_log_folder(folder, x.member()),
                                 {x.service(), i}),
                x));
    for (auto& log : logs) {
      auto& part = *out.add_parts();
      part.set_instance(i);
      read_log_part(log, budget, part);
      if (secrets)
        secrets->mask(*part.mutable_data(), log.fd.get(),
                      part.next() - part.data().size());
    }
  }
  out.set_has_more(budget == 0);
  return out;
}

api_actor::behavior_type
service_logs(observed_pointer<api_actor, service_logs_state>,
             std::filesystem::path folder, secret_store_ptr secrets) {
  return {
    [folder = std::move(folder),
     secrets = std::move(secrets)](const proto::Request& x) {
      auto found = read_service_logs(folder, x.service_log(), secrets);
      if (!found)
        return refusal(found.error());
      proto::Reply reply;
      *reply.mutable_service_log() = std::move(found.value());
      return reply;
    },
  };
}

} // namespace coppice
