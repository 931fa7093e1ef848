// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/backup/remains.hpp"

#include "runtime/group_name.hpp"
#include "runtime/os/unique_fd.hpp"
#include "storage/check/group_check.hpp"
#include "storage/consensus/lmdb_log_store.hpp"
#include "storage/state_machine/state_machine.hpp"
#include "storage/tables/tables_transfer.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

namespace coppice {

namespace fs = std::filesystem;

namespace {

/// Number of bytes read and applied at a time.
constexpr size_t step_bytes = size_t{1} << 20;

} // namespace

result<remains> remains::open(const fs::path& groups,
                              const std::set<std::string>& recorded,
                              const tables_options& options) {
  auto names = recorded;
  std::error_code err;
  for (fs::directory_iterator i{groups, err}, end; !err && i != end;
       i.increment(err))
    names.insert(i->path().filename());
  remains out;
  for (auto& name : names) {
    part x;
    x.name = name;
    auto found = check_group(groups / name, recorded.contains(name));
    if (!found)
      return found.as_failure();
    if (auto why = found.value().damage())
      return *why;
    auto store = open_tables(groups / name, options);
    if (!store)
      return store.as_failure();
    x.store = std::move(store.value());
    auto log = lmdb_log_store::open(groups / name / log_folder_name,
                                    options.environment.map_size_bytes);
    if (!log)
      return log.as_failure();
    x.log = std::move(log.value());
    out.parts_.push_back(std::move(x));
  }
  auto is_cluster = [](auto& x) { return x.name == cluster_group; };
  if (err || std::none_of(out.parts_.begin(), out.parts_.end(), is_cluster))
    return error{ec::corrupt_store,
                 "'" + groups.parent_path().string()
                   + "' does not contain the state of a manager"};
  return out;
}

std::vector<std::string> remains::group_names() const {
  std::vector<std::string> out;
  for (auto& x : parts_)
    out.push_back(x.name);
  return out;
}

result<> remains::extract(size_t group, const fs::path& to) const {
  unique_fd out{
    ::open(to.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
  if (!out)
    return error{ec::storage_failure,
                 "'" + to.string()
                   + "' cannot be created: " + std::strerror(errno)};
  COPPICE_TRY(parts_[group].store->copy_to(out.get()));
  if (::fsync(out.get()) != 0)
    return error{ec::storage_failure,
                 "'" + to.string()
                   + "' cannot be written: " + std::strerror(errno)};
  return ok();
}

result<> remains::complete(size_t group, tables& to) const {
  auto& log = *parts_[group].log;
  while (to.applied() < log.last_index()) {
    auto first = to.applied() + 1;
    auto entries = log.read(first, log.last_index() + 1, step_bytes);
    if (!entries)
      return entries.as_failure();
    auto end = to.position();
    end.position
      = {first + entries.value().size() - 1, entries.value().back().term};
    COPPICE_TRY(to.apply(
      [&](table_view& view) {
        for (auto index = first; auto& x : entries.value())
          state_machine::apply(view, committed_entry{index++, x});
      },
      end));
  }
  return ok();
}

} // namespace coppice
