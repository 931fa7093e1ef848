// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/input_times.hpp"

#include "files/changed_inputs.hpp"
#include "runtime/files/input_update.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>

namespace coppice {

namespace {

constexpr int max_earlier_inputs = 16;

result<> set_file_time(target_folder& in, const std::filesystem::path& path,
                       int64_t ns) {
  constexpr int64_t second = 1'000'000'000;
  const std::array<timespec, 2> times{
    {{0, UTIME_OMIT}, {ns / second, ns % second}}};
  auto dir = in.enter(path.parent_path().native());
  // A link may hide the file: a read-only input, or one of the command.
  if (dir
      && ::utimensat(dir.value(), path.filename().c_str(), times.data(),
                     AT_SYMLINK_NOFOLLOW)
           != 0
      && errno != ENOENT)
    return in.cannot_write(path.native());
  return ok();
}

} // namespace

void inherit_inputs(const proto::CheckpointInfo& from, int64_t now_ns,
                    proto::CheckpointInfo& out) {
  auto& all = *out.mutable_earlier_inputs() = from.earlier_inputs();
  if (std::ranges::equal(from.inputs(), out.inputs()))
    return;
  if (all.size() >= max_earlier_inputs)
    all.DeleteSubrange(0, 1);
  auto& x = *all.Add();
  *x.mutable_trees() = from.inputs();
  x.set_replaced_ns(now_ns);
}

result<>
set_input_times(const file_access& how, const attempt_context& at,
                const proto::CheckpointInfo& folder,
                const std::function<bool(const std::string&)>& is_placed) {
  if (folder.earlier_inputs().empty())
    return ok();
  auto read = [&](auto& trees) {
    return read_merged_manifest(how, {trees.begin(), trees.end()});
  };
  auto now = COPPICE_TRY(read(folder.inputs()));
  auto in = COPPICE_TRY(target_folder::open(at.working_folder, at.owner));
  for (auto& earlier : folder.earlier_inputs()) {
    auto old = COPPICE_TRY(read(earlier.trees()));
    for (auto& x : now)
      if (x.kind() == proto::FileEntry::FILE
          && !has_same_content(find_entry(old, x.path()), &x)
          && is_placed(x.path()))
        COPPICE_TRY(set_file_time(in, x.path(), earlier.replaced_ns()));
  }
  return ok();
}

} // namespace coppice
