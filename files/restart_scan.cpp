// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/restart_scan.hpp"

#include "files/copies/readonly_inputs.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/stable_hash.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <iterator>

namespace coppice {

namespace {

/// Links in a row that a named path may lead through.
constexpr int max_link_depth = 8;

/// Adds *path* under the name that it really has below *top*, and if it is a
/// link to something there, that too.
result<> add_source(const std::filesystem::path& top,
                    std::filesystem::path path, std::vector<file_source>& out) {
  for (auto depth = 0; depth < max_link_depth; ++depth) {
    std::error_code err;
    auto real = std::filesystem::weakly_canonical(path.parent_path(), err)
                / path.filename();
    auto name = real.lexically_normal().lexically_relative(top).string();
    if (name.empty() || !stays_inside(name))
      return error{ec::invalid_argument,
                   in_quotes(path.string())
                     + " is outside the command's folder"};
    if (!std::filesystem::exists(std::filesystem::symlink_status(real, err)))
      break;
    out.push_back({real, join_paths(work_entry, tidy_path(name)), true});
    auto target = std::filesystem::read_symlink(real, err);
    if (err)
      break;
    path = real.parent_path() / target;
  }
  return ok();
}

result<scanned_files> scan_patterns(const attempt_place& at,
                                    const proto::TaskFiles& files,
                                    bool are_outputs) {
  auto rules = rules_for(at);
  rules.top = {at.working_folder, work_entry};
  rules.follows = false;
  // The rules of the scan would see the paths below `work_entry`.
  auto is_left_out = [&](std::string_view name) {
    return are_outputs
           && std::ranges::any_of(files.excludes(), [&](auto& pattern) {
                return is_excluded(pattern, std::string{name});
              });
  };
  rules.ignores
    = [&, others = rules.ignores](const file_source& x, bool is_folder) {
        auto below = std::string_view{x.name}.substr(
          std::min(x.name.size(), std::string_view{work_entry}.size() + 1));
        return (others && others(x, is_folder))
               || (is_left_out(below)
                   && std::ranges::count(files.outputs(), below) == 0);
      };
  std::error_code ignored;
  auto top = std::filesystem::weakly_canonical(at.working_folder, ignored);
  std::vector<file_source> sources;
  for (auto& pattern : are_outputs ? files.outputs() : files.resume())
    for (auto& x : find_sources(at.working_folder, pattern, {})) {
      auto added = is_readonly_link(at, x.from)
                     ? ok()
                     : add_source(top, top / x.name, sources);
      // An output that leads out of the folder stays where it is.
      if (!added && !are_outputs)
        return added.error();
    }
  auto found = scan_files(sources, rules);
  if (!found)
    return found.error();
  for (auto& x : found.value().files)
    x.is_optional = are_outputs;
  return std::move(found.value().files);
}

bool is_restart_file(const scanned_file& x) {
  return !x.is_optional && x.entry.kind() != proto::FileEntry::FOLDER;
}

} // namespace

result<scanned_files> scan_restart_files(const attempt_place& at,
                                         const proto::TaskFiles& files,
                                         bool adds_outputs) {
  auto own = scan_patterns(at, files, false);
  if (!own || !adds_outputs || files.outputs().empty())
    return own;
  auto outputs = scan_patterns(at, files, true);
  if (!outputs)
    return outputs;
  scanned_files out;
  std::set_union(std::move_iterator{own.value().begin()},
                 std::move_iterator{own.value().end()},
                 std::move_iterator{outputs.value().begin()},
                 std::move_iterator{outputs.value().end()},
                 std::back_inserter(out), [](const auto& x, const auto& y) {
                   return x.entry.path() < y.entry.path();
                 });
  return out;
}

uint64_t digest_restart_files(const scanned_files& xs) {
  uint64_t out = 0;
  for (auto& x : xs)
    if (auto& y = x.entry; is_restart_file(x))
      out = stable_hash(std::to_string(out) + ' ' + std::to_string(y.size())
                        + ' ' + std::to_string(y.written_ns()) + ' ' + y.path()
                        + '\0' + y.target())
            | 1;
  return out;
}

int64_t last_written_ms(const scanned_files& xs) {
  int64_t out = 0;
  for (auto& x : xs)
    if (is_restart_file(x))
      out = std::max(out, x.entry.written_ns() / 1'000'000);
  return out;
}

file_stamps stamps_of(const scanned_files& xs) {
  file_stamps out;
  for (auto& x : xs)
    out.emplace_hint(out.end(), x.entry.path(), x.stamp);
  return out;
}

std::vector<std::string>
find_unwritten_outputs(const attempt_place& at,
                       const std::vector<std::string>& patterns) {
  // The times of files are coarse, and the start is recorded a little late.
  auto since_ns = (at.started_ms - 500) * 1'000'000;
  std::vector<std::string> out;
  for (auto& pattern : patterns) {
    auto found
      = scan_files(find_sources(at.working_folder, pattern, {}), rules_for(at));
    if (found && std::ranges::none_of(found.value().files, [&](auto& x) {
          return x.entry.kind() == proto::FileEntry::FILE
                 && x.entry.written_ns() >= since_ns;
        }))
      out.push_back(pattern);
  }
  return out;
}

} // namespace coppice
