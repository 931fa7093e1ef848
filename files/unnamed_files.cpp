// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/unnamed_files.hpp"

#include "files/attempt_files.hpp"
#include "files/file_scan.hpp"
#include "files/folder_reader.hpp"
#include "files/placed_inputs.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/utf8.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <memory>
#include <system_error>

namespace coppice {

namespace fs = std::filesystem;

namespace {

using input_manifests = std::vector<std::shared_ptr<const manifest>>;

bool is_untouched_input(const input_manifests& inputs, const std::string& path,
                        const struct stat& info) {
  return std::ranges::any_of(inputs, [&](auto& all) {
    auto* x = find_entry(*all, path);
    return x && x->size() == static_cast<uint64_t>(info.st_size)
           && (x->written_ns() == 0
               || x->written_ns() == stamp_of(info).written_ns);
  });
}

/// Returns whether *path* is an output, excluded or internal, and so needs no
/// warning.
bool is_accounted_for(const proto::TaskFiles& files, const std::string& path) {
  // Without files, the command works in the folder of its attempt.
  auto is_shared = files.inputs().empty() && files.outputs().empty()
                   && files.resume().empty();
  return is_excluded("__pycache__", path)
         || (is_shared && (is_internal_entry(path) || path == checkpoint_entry))
         || std::ranges::any_of(files.outputs(),
                                [&](auto& x) { return is_selected(x, path); })
         || std::ranges::any_of(files.excludes(),
                                [&](auto& x) { return is_excluded(x, path); });
}

} // namespace

std::vector<std::string> find_unnamed_files(
  const fs::path& folder, const proto::TaskFiles& files, chunk_cache* cache,
  size_t limit,
  const std::function<bool(const std::string&, const file_stamp&)>& skips) {
  input_manifests inputs;
  for (auto& x : files.inputs())
    if (auto known = cache ? cache->find_manifest(x.tree()) : nullptr)
      inputs.push_back(std::move(known));
  std::vector<std::string> out;
  std::error_code err;
  // The command may have put a link in place of its folder.
  if (fs::is_symlink(folder, err))
    return out;
  for (fs::recursive_directory_iterator
         i{folder, fs::directory_options::skip_permission_denied, err},
       end;
       !err && i != end && out.size() < limit; i.increment(err)) {
    auto path = i->path().native().substr(folder.native().size() + 1);
    if (is_accounted_for(files, path))
      i.disable_recursion_pending();
    else if (struct stat info{};
             ::lstat(i->path().c_str(), &info) == 0 && S_ISREG(info.st_mode)
             && !is_untouched_input(inputs, path, info)
             && !(skips && skips(path, stamp_of(info, true))))
      out.push_back(std::move(path));
  }
  std::ranges::sort(out);
  return out;
}

std::string list_left_behind(const attempt_context& at, proto::TaskFiles files,
                             chunk_cache* cache, const scanned_files& saved) {
  constexpr size_t max_names = 5;
  files.mutable_outputs()->MergeFrom(files.resume());
  for (auto i = files.outputs_size(); i-- > 0;) {
    auto pattern = tidy_path(files.outputs(i));
    files.add_outputs(pattern + "-shm"); // SQLite rebuilds it.
    for (auto& x : companions_of(pattern))
      files.add_outputs(x);
  }
  const placed_inputs inputs{at.folder};
  auto is_kept = [&](const std::string& path, const file_stamp& stamp) {
    return inputs.contains(path, stamp)
           || std::ranges::binary_search(
             saved, join_paths(work_entry, path), {},
             [](auto& x) -> auto& { return x.entry.path(); });
  };
  auto paths = find_unnamed_files(at.working_folder, files, cache,
                                  max_names + 1, is_kept);
  std::string out;
  for (size_t i = 0; i < std::min(paths.size(), max_names); ++i)
    out += (i > 0 ? ", " : "") + in_quotes(clean_utf8(paths[i], 60));
  return out + (paths.size() > max_names ? " and more" : "");
}

std::string left_behind_warning(const attempt_key& key,
                                const std::string& names) {
  return "it resumed without " + names + " (see 'coppice get "
         + to_string(key.task) + " --attempt=" + std::to_string(key.attempt)
         + "'); '--resume .' keeps all files, and --exclude marks those that "
           "are not needed";
}

} // namespace coppice
