// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/folder_fetcher.hpp"

#include "files/file_scan.hpp"
#include "files/folder_reader.hpp"
#include "files/tree_placer.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/os/files.hpp"
#include "runtime/stable_hash.hpp"
#include "runtime/text/spelling.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

namespace coppice {

namespace {

/// Number of parts of a file that are requested at once.
constexpr size_t parts_at_once = 32;

proto::Request folder_request(const attempt_folder& from,
                              const std::string& path) {
  proto::Request out;
  out.mutable_folder()->set_id(from.task);
  out.mutable_folder()->set_attempt(from.attempt);
  out.mutable_folder()->set_path(path);
  return out;
}

class folder_walk {
public:
  folder_walk(const file_access& how, attempt_folder& from,
              std::string_view pattern, bool only_outputs)
    : how_(how),
      from_(from),
      pattern_(pattern),
      only_outputs_(only_outputs) {
    // nop
  }

  result<manifest> run() {
    for (open_ = {""}; !open_.empty();) {
      auto folder = std::move(open_.back());
      open_.pop_back();
      auto okay = visit(folder);
      if (!okay && (folder.empty() || okay.error().code != ec::not_found))
        return okay.error();
      if (!okay)
        from_.flaws.push_back(okay.error());
    }
    sort_manifest(out_);
    return std::move(out_);
  }

private:
  result<> visit(const std::string& folder) {
    for (std::string after;;) {
      auto request = folder_request(from_, folder);
      request.mutable_folder()->set_after(after);
      auto reply = COPPICE_TRY(send_one_request(how_, std::move(request)));
      auto& x = *reply.mutable_folder();
      from_.attempt = x.attempt();
      if (x.has_unstored())
        outputs_ = x.unstored();
      for (auto& entry : x.entries())
        take(entry);
      if (out_.size() + open_.size() > max_manifest_entries)
        return too_many_files();
      if (!x.has_more() || x.entries().empty())
        return ok();
      auto& last = x.entries().rbegin()->path();
      after = last.substr(last.rfind('/') + 1);
    }
  }

  void take(const proto::FileEntry& x) {
    auto is_wanted = [&](auto test) {
      return test(pattern_, x.path())
             && (!only_outputs_
                 || std::ranges::any_of(outputs_.outputs(), [&](auto& y) {
                      return test(y, x.path());
                    }));
    };
    if (only_outputs_ && std::ranges::count(outputs_.outputs(), x.path()) == 0
        && std::ranges::any_of(outputs_.excludes(), [&](auto& y) {
             return is_excluded(y, x.path());
           }))
      return;
    if (is_wanted(is_selected))
      out_.push_back(x);
    if (x.kind() == proto::FileEntry::FOLDER && is_wanted(may_select_below))
      open_.push_back(x.path());
  }

  const file_access& how_;
  attempt_folder& from_;
  std::string_view pattern_;
  bool only_outputs_;
  proto::TaskFiles outputs_;
  /// Folders that are yet to be listed.
  std::vector<std::string> open_;
  manifest out_;
};

class folder_copy {
public:
  folder_copy(const file_access& how, const attempt_folder& from,
              target_folder& to, uint64_t all_bytes)
    : how_(how),
      from_(from),
      to_(to),
      all_bytes_(all_bytes) {
    // nop
  }

  /// @returns Whether the file has stayed as it was listed.
  result<bool> fetch(const proto::FileEntry& x) {
    if (!is_inner_path(x.path()))
      return error{ec::protocol_violation, "the node sent an invalid path"};
    auto slash = x.path().rfind('/');
    auto name = x.path().substr(slash + 1);
    auto dir = COPPICE_TRY(
      to_.enter(slash == std::string::npos ? "" : x.path().substr(0, slash)));
    auto draft
      = ".coppice-part-"
        + std::to_string(stable_hash(from_.task + x.SerializeAsString()));
    unique_fd file{::openat(dir, draft.c_str(),
                            O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600)};
    if (!file)
      return to_.cannot_write(x.path());
    auto is_same = fill(file, x);
    if (!is_same && is_same.error().code == ec::not_found)
      ::unlinkat(dir, draft.c_str(), 0);
    if (!is_same)
      return is_same;
    if (!restore_attributes(file.get(), x) || ::fsync(file.get()) != 0)
      return to_.cannot_write(x.path());
    COPPICE_TRY(to_.publish({dir, name, draft}, x.path()));
    return is_same;
  }

private:
  result<bool> fill(const unique_fd& file, const proto::FileEntry& x) {
    auto at = static_cast<uint64_t>(::lseek(file.get(), 0, SEEK_END));
    auto before = std::exchange(done_bytes_, done_bytes_ + x.size());
    auto is_same = true;
    while (at < x.size()) {
      how_.on_progress(before + at, all_bytes_);
      auto replies = COPPICE_TRY(ask_all(how_, requests_for(x, at)));
      for (auto& reply : replies) {
        auto& now = reply.folder().entries();
        is_same = is_same && !now.empty() && now[0].size() == x.size()
                  && now[0].written_ns() == x.written_ns();
        auto wanted = std::min<uint64_t>(folder_part_bytes, x.size() - at);
        auto data = std::string_view{reply.folder().data()}.substr(0, wanted);
        COPPICE_TRY(write_all(file.get(), at, data, x.path()));
        if (data.size() < wanted)
          return false; // It has shrunk.
        at += wanted;
      }
    }
    return is_same;
  }

  std::vector<proto::Request> requests_for(const proto::FileEntry& x,
                                           uint64_t at) const {
    std::vector<proto::Request> out;
    for (; at < x.size() && out.size() < parts_at_once; at += folder_part_bytes)
      out.emplace_back(folder_request(from_, x.path()))
        .mutable_folder()
        ->set_offset(at);
    return out;
  }

  const file_access& how_;
  const attempt_folder& from_;
  target_folder& to_;
  uint64_t all_bytes_;
  uint64_t done_bytes_ = 0;
};

} // namespace

result<manifest> list_folder(const file_access& how, attempt_folder& from,
                             std::string_view pattern, bool only_outputs) {
  return folder_walk{how, from, pattern, only_outputs}.run();
}

result<> fetch_folder(const file_access& how, attempt_folder& from,
                      manifest& xs, target_folder& to) {
  auto is_file = [](auto& x) { return x.kind() == proto::FileEntry::FILE; };
  manifest written;
  std::ranges::remove_copy_if(xs, std::back_inserter(written), is_file);
  COPPICE_TRY(place_files(how, written, to));
  folder_copy copy{how, from, to, measure(xs).bytes()};
  for (auto& x : xs) {
    if (!is_file(x))
      continue;
    auto is_same = copy.fetch(x);
    // An unreadable file must not stop the download of the others.
    if (!is_same && is_same.error().code != ec::not_found)
      return is_same.error();
    if (!is_same) {
      from.flaws.push_back(is_same.error());
      continue;
    }
    written.push_back(x);
    if (!is_same.value())
      from.flaws.push_back(
        {ec::conflict, in_quotes(x.path()) + " changed while it was read"});
  }
  xs = std::move(written);
  return ok();
}

} // namespace coppice
