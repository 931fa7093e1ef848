// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/copies/readonly_inputs.hpp"

#include "files/chunk_cache.hpp"
#include "files/copies/work_disk.hpp"
#include "files/object_reader.hpp"
#include "files/placed_inputs.hpp"
#include "files/transfer_retries.hpp"
#include "files/tree_placer.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/folder_walk.hpp"
#include "runtime/stable_hash.hpp"
#include "runtime/text/spelling.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <sstream>

namespace coppice {

namespace {

namespace fs = std::filesystem;

/// File in an attempt's folder that lists the read-only copies it uses.
constexpr auto copies_file = ".readonly";

/// File next to a copy that holds its `digest_stamps`, its size and its
/// top-level paths.
constexpr auto info_file = "facts";

/// Reads a file of null-terminated strings.
std::vector<std::string> read_texts(const fs::path& file) {
  // The command may have put a pipe in its place.
  std::error_code ignored;
  auto data = is_regular_file(file, ignored) ? read_file(file) : std::string{};
  std::vector<std::string> out;
  std::istringstream in{data ? data.value() : ""};
  for (std::string x; std::getline(in, x, '\0');)
    out.push_back(x);
  return out;
}

/// Hashes the inode, size and ctime of everything in *copy*. No command can set
/// the ctime back.
std::string digest_stamps(const fs::path& copy) {
  uint64_t sum = 0;
  for_each_below(copy, [&](auto&, auto& info, int) {
    const std::array<int64_t, 4> numbers{static_cast<int64_t>(info.st_ino),
                                         info.st_size, info.st_ctim.tv_sec,
                                         info.st_ctim.tv_nsec};
    sum += stable_hash(
      {reinterpret_cast<const char*>(numbers.data()), sizeof(numbers)});
  });
  return std::to_string(sum);
}

struct readonly_copy_info {
  explicit readonly_copy_info(const fs::path& copy)
    : outermost(read_texts(copy.parent_path() / info_file)) {
    if (outermost.size() < 2)
      return;
    digest = outermost[0];
    std::istringstream{outermost[1]} >> bytes;
    outermost.erase(outermost.begin(), outermost.begin() + 2);
  }

  /// Empty if the info is missing.
  std::string digest;
  uint64_t bytes = 0;
  std::vector<std::string> outermost;
};

/// Returns whether *copy* still has the *digest* with which it was made.
bool has_digest(const attempt_context& at, const fs::path& copy,
                const std::string& digest) {
  auto walk = [&] { return digest_stamps(copy); };
  return digest == (at.disk ? at.disk->checks.walk(copy, walk) : walk());
}

/// Returns the length of the shortest parent folder of *path* that satisfies
/// *test*; `npos` if none does.
size_t find_above(std::string_view path, const auto& test) {
  auto i = path.find('/');
  while (i != path.npos && !test(path.substr(0, i)))
    i = path.find('/', i + 1);
  return i;
}

/// Writes the files, and retries through short outages. Failing would lose the
/// progress, because the cache deletes incomplete copies.
result<> place_with_retries(file_access how, const manifest& xs,
                            target_folder& to) {
  transfer_retries retries{transfer_kind::inputs};
  how.fills_cache = false;
  how.on_progress = [&, show = how.on_progress](uint64_t done, uint64_t all) {
    retries.progress(done);
    show(done, all);
  };
  for (;;) {
    auto done = place_files(how, xs, to);
    if (done || !retries.pause_after(done.error(), how.is_cancelled))
      return done;
  }
}

result<> make_copy(const file_access& how, const attempt_context& at,
                   const std::string& tree, const fs::path& copy) {
  auto read = COPPICE_TRY(read_manifests(how, {tree}));
  auto& xs = read.front();
  // The node owns the copy, and `worker.user` must be able to read it.
  for (auto& x : xs)
    x.set_mode((x.mode() & 0100) != 0 ? 0555 : 0444);
  auto to = COPPICE_TRY(target_folder::open(copy, {}));
  // Keep other users out of the copy.
  if (auto above = copy.parent_path();
      at.owner
      && (::chmod(above.c_str(), 0500) != 0
          || ::chown(above.c_str(), at.owner->user, at.owner->group) != 0))
    return file_refusal(above, "cannot be given to the task", errno);
  if (at.disk)
    COPPICE_TRY(at.disk->claim(at.folder, xs));
  COPPICE_TRY(place_with_retries(how, xs, to));
  if (at.disk)
    at.disk->settle(at.folder);
  ::fchmod(to.top(), 0555);
  std::error_code err;
  for (fs::recursive_directory_iterator i{copy, err}, end; !err && i != end;
       i.increment(err))
    if (std::error_code ignored;
        !i->is_symlink(ignored) && i->is_directory(ignored))
      ::chmod(i->path().c_str(), 0555);
  auto info
    = digest_stamps(copy) + '\0' + std::to_string(measure(xs).bytes()) + '\0';
  for (auto& x : xs)
    if (find_above(x.path(), [&](auto above) { return find_entry(xs, above); })
        == std::string::npos)
      info.append(x.path()) += '\0';
  return replace_file(copy.parent_path() / info_file, info);
}

/// Returns the folder and info of an unmodified copy of *tree*. Downloads the
/// copy if it is missing or was changed.
result<std::pair<fs::path, readonly_copy_info>>
obtain_copy(const file_access& how, const attempt_context& at,
            const std::string& tree) {
  environment_shelf::order order{
    at.owner ? tree + '-' + std::to_string(at.owner->user) : tree, at.folder,
    [&](auto& folder) { return make_copy(how, at, tree, folder / "env"); }};
  order.wait = [&, has_told = false]() mutable {
    if (!std::exchange(has_told, true))
      how.on_stage("waiting for a read-only input that is being fetched");
    return !how.is_cancelled();
  };
  order.is_requested_since = [](int64_t) { return true; };
  for (auto tries = 0; tries < 2; ++tries) {
    auto copy = COPPICE_TRY(how.readonly_inputs->obtain(order));
    // A recent walk is enough, because each success is checked again.
    if (readonly_copy_info info{copy};
        !info.digest.empty()
        && ((at.disk && at.disk->checks.recent(copy) == info.digest)
            || has_digest(at, copy, info.digest)))
      return std::pair{copy, std::move(info)};
    how.readonly_inputs->discard(copy);
  }
  return error{ec::overloaded, "another task keeps changing a read-only input"};
}

/// Returns whether *path* exists and, if *x* is a file, has its size and
/// modification time.
bool is_placed(const proto::FileEntry& x, const fs::path& path) {
  struct stat info{};
  if (::lstat(path.c_str(), &info) != 0)
    return false;
  return x.kind() != proto::FileEntry::FILE
         || (std::cmp_equal(info.st_size, x.size())
             && stamp_of(info).written_ns == x.written_ns());
}

/// The command can change the list of its copies.
bool is_copy_of_worker(const attempt_context& at, const fs::path& copy) {
  return copy.parent_path().parent_path().parent_path() == at.readonly_home;
}

/// Adds the links to read-only inputs to *xs*, and removes the entries that
/// those links replace.
/// @param copies Maps the path of each link to the copy that it points into.
result<> add_links(const std::map<std::string, fs::path, std::less<>>& copies,
                   manifest& xs) {
  auto copy_above = [&](std::string_view path) {
    auto is_link = [&](auto above) { return copies.contains(above); };
    return copies.find(path.substr(0, find_above(path, is_link)));
  };
  manifest out;
  for (auto& x : xs) {
    auto link = copy_above(x.path());
    if (link == copies.end())
      out.push_back(std::move(x));
    else if (!is_placed(x, link->second / x.path()))
      return error{ec::invalid_argument,
                   "the input " + in_quotes(x.path())
                     + " would change the read-only input "
                     + in_quotes(link->first)};
  }
  for (auto& [path, copy] : copies) {
    proto::FileEntry link;
    link.set_path(path);
    link.set_kind(proto::FileEntry::LINK);
    link.set_target(copy / path);
    if (auto above = copy_above(path); above->first == path)
      out.push_back(std::move(link));
    else if (!is_placed(link, above->second / path))
      return error{ec::invalid_argument, "the read-only input "
                                           + in_quotes(path) + " would change "
                                           + in_quotes(above->first)};
  }
  sort_manifest(out);
  xs = std::move(out);
  return ok();
}

} // namespace

result<> link_readonly_inputs(const file_access& how, const attempt_context& at,
                              const proto::TaskFiles& files, manifest& inputs) {
  std::map<std::string, fs::path, std::less<>> copies;
  std::string list;
  for (auto& x : files.inputs()) {
    if (!x.is_readonly())
      continue;
    auto [copy, info] = COPPICE_TRY(obtain_copy(how, at, x.tree()));
    for (auto& path : info.outermost)
      copies[path] = copy;
    list.append(copy.native()) += '\0';
    how.cache->recent->add(x.tree(), info.bytes);
  }
  auto file = at.folder / copies_file;
  unique_fd out{
    ::open(file.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600)};
  COPPICE_TRY(out ? write_all(out.get(), 0, list, file)
                  : file_refusal(file, "cannot be created", errno));
  return add_links(copies, inputs);
}

std::vector<fs::path> readonly_copies_of(const fs::path& folder) {
  auto all = read_texts(folder / copies_file);
  return {all.begin(), all.end()};
}

result<> check_readonly_inputs(const attempt_context& at) {
  if (at.readonly_home.empty())
    return ok();
  auto is_unchanged = [&](const fs::path& copy) {
    return is_copy_of_worker(at, copy)
           && has_digest(at, copy, readonly_copy_info{copy}.digest);
  };
  if (std::ranges::all_of(readonly_copies_of(at.folder), is_unchanged))
    return ok();
  return error{
    ec::invalid_argument,
    "this or another task has changed a read-only input, or made a hard link "
    "to it; a task that does so needs --input"};
}

bool is_readonly_link(const attempt_context& at, const fs::path& path) {
  std::error_code ignored;
  auto target = at.readonly_home.empty() ? "" : read_symlink(path, ignored);
  if (!target.native().starts_with(at.readonly_home.native() + '/'))
    return false;
  // A link that the command has made has a different path than its target has
  // in the copy.
  auto own = weakly_canonical(path.parent_path(), ignored) / path.filename();
  auto name
    = own.lexically_relative(weakly_canonical(at.working_folder, ignored));
  return target.native().ends_with("/env/" + name.native());
}

std::vector<std::string> drop_readonly_links(const attempt_context& at,
                                             std::vector<scanned_file>& xs) {
  if (at.readonly_home.empty())
    return {};
  std::set<std::string> removed;
  for (auto& copy : readonly_copies_of(at.folder))
    if (auto texts = read_texts(copy.parent_path() / info_file);
        texts.size() > 2 && is_copy_of_worker(at, copy))
      removed.insert(texts.begin() + 2, texts.end());
  std::erase_if(xs, [&](auto& x) {
    auto path = path_in_work(x.entry.path());
    return x.entry.target().starts_with(at.readonly_home.native() + '/')
           && x.entry.target().ends_with("/env/" + path)
           && removed.erase(path) > 0;
  });
  return {removed.begin(), removed.end()};
}

void remove_readonly_link(const attempt_context& at, const std::string& path) {
  if (is_inner_path(path) && is_readonly_link(at, at.working_folder / path))
    ::unlink((at.working_folder / path).c_str());
}

} // namespace coppice
