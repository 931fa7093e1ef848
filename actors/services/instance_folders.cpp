// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/services/instance_folders.hpp"

#include "files/attempt_files.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/folder_walk.hpp"
#include "runtime/os/own_thread.hpp"
#include "runtime/service/service_rules.hpp"
#include "runtime/service/service_settings.hpp"
#include "worker/environments/entering.hpp"
#include "worker/folders/small_file.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <tuple>

namespace coppice {

namespace {

namespace fs = std::filesystem;

constexpr auto fetched_marker_file = "fetched";
/// Name of the file that contains the path of the instance's environment.
constexpr auto environment_mark = "environment";

constexpr auto restored_marker_file = "restored";

fs::path run_folder_of(const fs::path& homes, const instance_key& x) {
  return homes / (x.who.service + '.' + std::to_string(x.epoch) + ".run");
}

void remove_in_background(const fs::path& folder) {
  // If no thread can be started, the next start of the node removes the folder.
  std::ignore = run_in_own_thread([folder] { remove_folder(folder); });
}

/// Pins the image digest of an instance in the cluster; see
/// `preparation::settle`.
result<std::string> pin_digest(const file_access& how, const instance_key& key,
                               const std::string& digest) {
  if (digest.empty())
    return digest;
  proto::Request request;
  auto& x = *request.mutable_service()->mutable_pin();
  x.set_service(key.who.service);
  x.set_epoch(key.epoch);
  x.set_digest(digest);
  auto reply = COPPICE_TRY(send_one_request(how, std::move(request)));
  auto& row = reply.service().service();
  for (auto& place : row.places())
    if (place.epoch() == key.epoch)
      return spec_at(row, place.revision()).runs_in().digest();
  return error{ec::conflict, "it has lost its place"};
}

/// Returns when a file last changed in any way; zeros if it is a folder.
std::pair<int64_t, int64_t> last_change_of(const fs::path& file) {
  struct stat x{};
  if (::lstat(file.c_str(), &x) != 0 || S_ISDIR(x.st_mode))
    return {};
  return {x.st_ctim.tv_sec, x.st_ctim.tv_nsec};
}

/// The name of the data folder includes the uid, because another user may later
/// have a service of the same name.
std::string data_suffix(const command_rights& x) {
  return x.is_apart ? '.' + std::to_string(x.user->ids.uid()) + ".data"
                    : ".data";
}

/// An empty folder that the node has not closed is new, or a bare mount point.
bool is_gone(const fs::path& folder) {
  std::error_code err;
  auto mode = fs::status(folder, err).permissions() & fs::perms::all;
  return err || (mode != fs::perms::owner_all && fs::is_empty(folder, err));
}

} // namespace

instance_folders::instance_folders(const fs::path& homes,
                                   const instance_key& key,
                                   const command_rights& rights)
  : key_(key),
    data_(homes / (key.who.service + data_suffix(rights))),
    run_folder_(run_folder_of(homes, key)),
    user_(rights.user) {
  // nop
}

result<> instance_folders::create(bool needs_data) const {
  if (needs_data && is_gone(data_))
    return error{ec::not_found,
                 "its data is not in " + data_.string()
                   + "; put it there, or run 'coppice service move --afresh "
                   + key_.who.service + "' to start without it"};
  std::vector all{data_, inputs()};
  if (user_ && user_->home.empty())
    all.push_back(home());
  for (auto& dir : all) {
    COPPICE_TRY(make_folders(dir));
    if (::chmod(dir.c_str(), 0700) != 0
        || (user_
            && ::chown(dir.c_str(), user_->ids.uid(), user_->ids.gid()) != 0))
      return file_refusal(dir, "cannot be given to the service", errno);
  }
  for (auto& way : {run_folder_, run_folder_.parent_path(),
                    run_folder_.parent_path().parent_path()})
    if (user_ && ::chmod(way.c_str(), 0711) != 0)
      return file_refusal(way, "cannot be opened to worker.user", errno);
  return ok();
}

std::optional<bool> instance_folders::has_data() const {
  std::error_code err;
  auto is_empty = fs::is_empty(data_, err);
  return err ? std::nullopt : std::optional{!is_empty};
}

result<> instance_folders::fetch(const file_access& how,
                                 const proto::ServiceSpec& spec) const {
  attempt_context at{{}, run_folder_, inputs(), {}};
  if (user_)
    at.owner = {user_->ids.uid(), user_->ids.gid()};
  auto task = task_options_of(spec);
  COPPICE_TRY(fetch_inputs(how, at, task));
  return write_small_file(run_folder_ / fetched_marker_file, "");
}

result<> instance_folders::prepare(preparation x,
                                   const file_access& how) const {
  x.order.user = run_folder_;
  x.order.attempt = key_.epoch;
  x.settle = std::bind_front(pin_digest, std::cref(how), key_);
  auto folder = COPPICE_TRY(x.run(how));
  return write_small_file(run_folder_ / environment_mark, folder.native());
}

result<> instance_folders::enter(const proto::ServiceSpec& spec,
                                 bool has_amd_gpus,
                                 proto::StartCommand& x) const {
  auto folder = COPPICE_TRY(read_file(run_folder_ / environment_mark));
  if (spec.runs_in().has_setup()) {
    enter_setup(folder, x);
    return ok();
  }
  return enter_image(
    folder,
    {run_folder_, {data_}, gpu_flag_for(spec.resources(), has_amd_gpus)}, x);
}

std::string instance_folders::find_modified_input() const {
  auto fetched = last_change_of(run_folder_ / fetched_marker_file);
  std::error_code err;
  for (fs::recursive_directory_iterator i{inputs(), err}, end; !err && i != end;
       i.increment(err))
    if (i->path().filename() == "__pycache__")
      i.disable_recursion_pending();
    else if (last_change_of(i->path()) > fetched)
      return i->path().lexically_relative(inputs());
  return {};
}

void instance_folders::set_restored(bool x) const {
  // If the marker cannot be written, an adopted process gets its last saved
  // state again, as after a crash.
  if (x)
    std::ignore = write_small_file(run_folder_ / restored_marker_file, "");
  else
    ::unlink((run_folder_ / restored_marker_file).c_str());
}

bool instance_folders::is_restored() const {
  return ::access((run_folder_ / restored_marker_file).c_str(), F_OK) == 0;
}

void instance_folders::remove() const {
  remove_in_background(run_folder_);
}

void remove_instance_folders(const fs::path& homes,
                             const std::vector<instance_key>& running) {
  std::error_code err;
  for (fs::directory_iterator i{homes, err}, end; !err && i != end;
       i.increment(err))
    if (i->path().extension() == ".run"
        && std::ranges::none_of(running, [&](auto& x) {
             return run_folder_of(homes, x) == i->path();
           }))
      remove_in_background(i->path());
}

} // namespace coppice
