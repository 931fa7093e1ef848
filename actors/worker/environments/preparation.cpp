// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/environments/preparation.hpp"

#include "config/environments/setup_file.hpp"
#include "files/attempt_files.hpp"
#include "files/environments/registry.hpp"
#include "files/tree_placer.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/sha256.hpp"
#include "runtime/spec/script.hpp"
#include "runtime/text/user_text.hpp"
#include "runtime/text/utf8.hpp"
#include "worker/commands/output_watch.hpp"
#include "worker/commands/start_command.hpp"
#include "worker/environments/build_recipes.hpp"
#include "worker/environments/environment_record.hpp"
#include "worker/folders/small_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <set>

namespace coppice {

namespace {

/// Returns the text of a file from the store. A file that cannot be converted
/// stays as it is, for its tool to read.
std::string stored_text(const std::string& bytes) {
  auto text = read_user_text(bytes, "");
  return text ? text.value() : bytes;
}

/// Size limit for a dump of environment variables; more than a process can
/// have.
constexpr size_t max_variables_bytes = size_t{4} << 20;

/// Returns whether a task, or the run or distributed job that contains it, was
/// submitted or retried at or after *time_ms*.
bool was_task_requested_since(const file_access& how, std::string id,
                              int64_t time_ms) {
  while (true) {
    proto::Request request;
    request.mutable_get()->add_ids(id);
    auto reply = send_one_request(how, std::move(request));
    if (!reply || reply.value().get().items().empty())
      return true;
    auto& task = reply.value().get().items(0).task();
    if (std::ranges::any_of(task.actions(), [&](auto& x) {
          return x.kind() == proto::TaskAction::RETRIED && x.at_ms() >= time_ms;
        }))
      return true;
    if (task.parent().empty())
      return task.submitted_ms() >= time_ms;
    id = task.parent();
  }
}

/// Creates or replaces a file below *to*, and follows no link.
result<> put_build_file(target_folder& to, const std::filesystem::path& path,
                        std::string_view text) {
  auto dir = COPPICE_TRY(to.enter(path.parent_path().native()));
  auto name = path.filename();
  ::unlinkat(dir, name.c_str(), 0);
  const unique_fd fd{
    ::openat(dir, name.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
  if (!fd || !to.give(dir, name.c_str()))
    return to.cannot_write(path.native());
  return write_all(fd.get(), 0, text, path);
}

struct image_source {
  image_name name;
  /// USER:PASSWORD, or empty.
  std::string login;
};

/// The state and the steps of one call of `preparation::run`.
class environment_maker {
public:
  environment_maker(preparation& x, const file_access& how)
    : preparation_(x),
      how_(how) {}

  result<> read_sources() {
    if (!preparation_.what.image().empty())
      return resolve_image_digest();
    for (auto* input : files_of(preparation_.what)) {
      auto some = COPPICE_TRY(cached_manifest(how_, input->tree()));
      files_.insert(files_.end(), some->begin(), some->end());
      if (main_file_.empty() && files_.size() != 1)
        return error{ec::invalid_argument,
                     "its setup or image is not one file"};
      main_file_ = files_.front().path();
    }
    sort_manifest(files_);
    auto* main = find_entry(files_, main_file_);
    if (!main || main->kind() != proto::FileEntry::FILE)
      return error{ec::invalid_argument, "its setup or image is not a file"};
    return ok();
  }

  /// Returns the cache key of the environment. File times and most permissions
  /// are left out, because they differ in each checkout.
  std::string hash() const {
    sha256 sum;
    sum.update(
      (is_public() ? "" : preparation_.owner) + '\0'
      + (preparation_.rights.user ? preparation_.rights.user->name : "") + '\0'
      + preparation_.what.digest() + '\0' + main_file_ + '\0');
    // Add the uid, because a member's name may equal that of another user's
    // Unix account.
    if (preparation_.rights.is_apart)
      sum.update(std::to_string(preparation_.rights.user->ids.uid()) + '\0');
    if (preparation_.what.has_setup())
      for (auto& name :
           std::set(preparation_.secrets.begin(), preparation_.secrets.end()))
        sum.update(name + '\0');
    for (auto file : files_) {
      file.clear_written_ns();
      file.set_mode(file.mode() & 0100);
      sum.update(file.SerializeAsString());
    }
    return sum.finish().substr(0, 32);
  }

  result<> build(const std::filesystem::path& dir) {
    how_.on_stage(preparation_.what.has_setup() ? "building its environment"
                                                : "fetching its image");
    auto recipe = COPPICE_TRY(
      preparation_.what.image().empty() ? place_sources(dir) : prepare_pull());
    auto done = chown_build_folders(dir, recipe);
    if (done)
      done = run_recipe(dir, recipe);
    if (done)
      done = check_packages(recipe, dir / "env");
    return done ? write_record(dir, recipe) : done;
  }

private:
  /// Returns whether all owners can share the environment: it has no setup
  /// files and no registry login.
  bool is_public() const {
    return !preparation_.what.has_setup() && preparation_.what.login().empty();
  }

  result<> run_recipe(const std::filesystem::path& dir,
                      const build_recipe& recipe) const {
    auto command = build_command(recipe, dir);
    command.set_log_file(preparation_.log_file);
    COPPICE_TRY(add_secrets(command));
    auto begin
      = output_watch{preparation_.log_file, preparation_.rights.secrets}
          .read()
          .size();
    auto end
      = COPPICE_TRY(preparation_.runner(std::move(command), how_.is_cancelled));
    if (!end.has_signal() && end.code() == 0)
      return ok();
    auto why = describe_failure(end, begin);
    if (auto from = source();
        !preparation_.what.image().empty() && from
        && is_pull_interrupted(from.value().name, from.value().login,
                               why.message))
      why.code = ec::unreachable;
    return why;
  }

  result<> write_record(const std::filesystem::path& dir,
                        const build_recipe& recipe) const {
    proto::EnvironmentRecord record;
    auto& info = *record.mutable_info();
    info.set_source(preparation_.what.image().empty()
                      ? files_of(preparation_.what)[0]->path()
                      : preparation_.what.image());
    info.set_digest(preparation_.what.digest());
    info.set_owner(is_public() ? "" : preparation_.owner);
    info.set_user(preparation_.rights.user ? preparation_.rights.user->name
                                           : "");
    info.set_member(preparation_.rights.member);
    info.set_built_ms(wall_clock_ms());
    if (std::error_code ignored; exists(dir / "build/before", ignored)) {
      // The user who ran the build wrote these files, and may have replaced
      // them with links.
      auto uid = owner() ? std::optional{owner()->user} : std::nullopt;
      auto before
        = read_small_file(dir / "build/before", max_variables_bytes, uid);
      auto after
        = read_small_file(dir / "build/after", max_variables_bytes, uid);
      if (!before || !after)
        return error{ec::invalid_argument,
                     "it cannot be activated: "
                       + (before ? after : before).error().message};
      *record.mutable_activation()
        = activation_between(before.value(), after.value(), dir / "build");
    }
    for (auto& [name, value] : recipe.variables) {
      auto& y = *record.mutable_activation()->add_variables();
      y.set_name(name);
      y.set_value(value);
    }
    return write_environment_record(dir / "env", std::move(record));
  }

  result<std::string> login() const {
    auto& name = preparation_.what.login();
    if (name.empty())
      return name;
    auto text = preparation_.rights.secret(name);
    if (text && text.value().find(':') == std::string::npos)
      return error{ec::invalid_argument,
                   "the secret " + name + " must have USER:PASSWORD"};
    return text;
  }

  result<image_source> source() const {
    auto name = COPPICE_TRY(parse_image_name(preparation_.what.image()));
    auto secret = COPPICE_TRY(login());
    if (!preparation_.what.digest().empty())
      name.version = preparation_.what.digest();
    return image_source{name, secret};
  }

  result<std::string> query_registry_digest() const {
    auto from = COPPICE_TRY(source());
    return find_digest(from.name, from.login);
  }

  /// Checks the image name with the registry before the pull, because
  /// Apptainer's errors do not distinguish an unreachable registry from a wrong
  /// name.
  result<build_recipe> prepare_pull() const {
    auto from = COPPICE_TRY(source());
    COPPICE_TRY(check_before_pull(from.name, from.login));
    return recipe_for(preparation_.what, "", "");
  }

  result<> resolve_image_digest() {
    auto& image = preparation_.what.image();
    if (auto at = image.find('@'); at != image.npos)
      preparation_.what.set_digest(image.substr(at + 1));
    auto digest = preparation_.what.digest().empty()
                    ? preparation_.settle("")
                    : preparation_.what.digest();
    if (digest && digest.value().empty())
      if (digest = query_registry_digest(); digest)
        digest = preparation_.settle(digest.value());
    if (!digest)
      return digest.error();
    preparation_.what.set_digest(digest.value());
    return ok();
  }

  std::optional<file_owner> owner() const {
    auto& user = preparation_.rights.user;
    return user ? std::optional<file_owner>{{user->ids.uid(), user->ids.gid()}}
                : std::nullopt;
  }

  /// Fetches the setup files or the image archive into "build/files", and
  /// converts a setup to UTF-8 with line feeds.
  result<build_recipe> place_sources(const std::filesystem::path& dir) const {
    auto to = target_folder::open(dir / "build/files", owner());
    // No other user may access the files while the node writes them.
    ::chmod((dir / "build").c_str(), 0700);
    auto done = to ? place_files(how_, files_, to.value()) : to.error();
    auto bytes = COPPICE_TRY(!done ? done.error()
                             : preparation_.what.has_setup()
                               ? read_file(dir / "build/files" / main_file_)
                               : std::string{});
    auto text = with_line_feeds(convert_old_line_ends(stored_text(bytes)));
    if (text != bytes)
      done = put_build_file(to.value(), main_file_, text);
    if (done && tool_for(preparation_.what) == "uv")
      done = check_pyproject_file(dir / "build/files", text);
    return done ? recipe_for(preparation_.what, main_file_, text)
                : done.error();
  }

  result<> check_pyproject_file(const std::filesystem::path& folder,
                                const std::string& lock) const {
    auto path
      = std::filesystem::path{main_file_}.replace_filename("pyproject.toml");
    auto* entry = find_entry(files_, path.string());
    if (!entry || entry->kind() != proto::FileEntry::FILE)
      return error{
        ec::invalid_argument,
        "uv.lock needs the pyproject.toml beside it as a 'setup_input'"};
    auto project = COPPICE_TRY(read_file(folder / path));
    return check_uv_project(lock, stored_text(project));
  }

  result<> chown_build_folders(const std::filesystem::path& dir,
                               const build_recipe& recipe) const {
    auto top = COPPICE_TRY(target_folder::open(dir, owner()));
    for (auto& [name, text] : recipe.files)
      COPPICE_TRY(put_build_file(top, "build/" + name, text));
    for (auto* path : {"env", "build/files", "build/tmp", "build", ""}) {
      auto own = COPPICE_TRY(top.enter(path));
      if (!top.give(own, "."))
        return top.cannot_write(path);
    }
    if (owner() && ::fchmod(top.top(), 0700) != 0)
      return top.cannot_write("");
    return ok();
  }

  result<> add_secrets(proto::StartCommand& to) const {
    auto secret = COPPICE_TRY(login());
    if (auto colon = secret.find(':'); colon != std::string::npos) {
      add_variable(to, "APPTAINER_DOCKER_USERNAME", secret.substr(0, colon));
      add_variable(to, "APPTAINER_DOCKER_PASSWORD", secret.substr(colon + 1));
    }
    // Without these, a build would get its packages from the public indexes.
    auto rights = preparation_.rights;
    rights.passed_variables.insert(rights.passed_variables.end(),
                                   {"PIP_*", "UV_*INDEX", "UV_*INDEX_URL",
                                    "UV_FIND_LINKS", "UV_CONFIG_FILE",
                                    "CONDARC", "CONDA_CHANNEL*"});
    return add_rights(
      rights,
      preparation_.what.has_setup() ? preparation_.secrets : secret_list{}, to);
  }

  /// @param begin The size of the log before the build.
  error describe_failure(const proto::CommandExited& end,
                         uint64_t begin) const {
    constexpr size_t max_output_bytes = 500;
    auto log
      = output_watch{preparation_.log_file, preparation_.rights.secrets}.read();
    auto words = log.data();
    words.erase(0, words.size()
                     - std::min<uint64_t>(words.size(), log.size() - begin));
    words.erase(words.find_last_not_of(" \r\n") + 1);
    if (auto cut = words.size() - std::min(words.size(), max_output_bytes);
        cut > 0)
      words.erase(0, std::max(cut, words.find('\n', cut) + 1));
    return {ec::invalid_argument,
            (end.has_signal() ? "signal " + std::to_string(end.signal())
                              : "exit status " + std::to_string(end.code()))
              + (words.empty() ? "" : ": ") + to_valid_utf8(words)};
  }

  preparation& preparation_;
  const file_access& how_;
  manifest files_;
  std::string main_file_;
};

} // namespace

void preparation::serve(const attempt_key& key, const file_access& how) {
  order.attempt = key.attempt;
  order.is_requested_since = std::bind_front(
    was_task_requested_since, std::cref(how), to_string(key.task));
  settle = [&how, key, image = what.image()](
             const std::string& digest) -> result<std::string> {
    proto::Request request;
    auto& x = *request.mutable_attach_files();
    x.set_id(to_string(key.task));
    x.set_attempt(key.attempt);
    x.set_image(image);
    x.set_digest(digest);
    auto reply = COPPICE_TRY(send_one_request(how, std::move(request)));
    return reply.store_files().digest();
  };
}

result<std::filesystem::path> preparation::run(const file_access& how) {
  auto quiet = how;
  quiet.on_progress = [](uint64_t, uint64_t) {};
  environment_maker maker{*this, quiet};
  COPPICE_TRY(maker.read_sources());
  auto full = order;
  full.hash = maker.hash();
  full.build = std::bind_front(&environment_maker::build, &maker);
  full.is_current = [this](auto& folder) {
    return is_environment_whole(folder)
           && (!what.has_setup() || is_setup_current(folder));
  };
  full.wait = [&how, is_first = true]() mutable {
    if (std::exchange(is_first, false))
      how.on_stage(
        "waiting for its environment, which another attempt is building");
    return !how.is_cancelled();
  };
  return shelf->obtain(full);
}

} // namespace coppice
