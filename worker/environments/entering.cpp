// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "worker/environments/entering.hpp"

#include "files/copies/readonly_inputs.hpp"
#include "files/target_folder.hpp"
#include "runtime/files/file_paths.hpp"
#include "worker/commands/start_command.hpp"
#include "worker/environments/environment_record.hpp"

#include <link.h>
#include <sys/auxv.h>
#include <unistd.h>

#include <set>

namespace coppice {

namespace {

namespace fs = std::filesystem;

/// Apptainer passes a variable into the container only if its name has this
/// prefix.
constexpr auto apptainer_variable_prefix = "APPTAINERENV_";

/// What the node's program needs to run in an image with other libraries.
struct own_libraries {
  fs::path loader;
  std::set<fs::path> folders;
};

/// Finds the dynamic loader and the library folders of the running program.
own_libraries find_own_libraries() {
  own_libraries out;
  ::dl_iterate_phdr(
    [](dl_phdr_info* x, size_t, void* to) {
      auto& found = *static_cast<own_libraries*>(to);
      std::error_code err;
      if (x->dlpi_addr == ::getauxval(AT_BASE))
        found.loader = fs::canonical(x->dlpi_name, err);
      else if (x->dlpi_name[0] == '/')
        found.folders.insert(fs::path{x->dlpi_name}.parent_path());
      return 0;
    },
    &out);
  return out;
}

/// Builds the command line of `apptainer exec`.
struct apptainer_arguments {
  void bind(const std::string& from, const std::string& to,
            const char* more = "") {
    words.insert(words.end(),
                 {"--mount", "type=bind,\"source=" + from
                               + "\",\"destination=" + to + '"' + more});
  }

  std::vector<std::string> words{"apptainer",  "-s",        "exec",
                                 "--cleanenv", "--no-eval", "--writable-tmpfs",
                                 "--no-mount", "tmp,cwd"};
};

void mount_coppice_binary(const container_view& view, apptainer_arguments& line,
                          proto::StartCommand& x) {
  static const auto libraries = find_own_libraries();
  if (view.reporter.empty())
    return;
  line.bind(view.reporter, "/.coppice/bin", ",ro");
  add_variable(x, "PREPEND_PATH", "/.coppice/bin");
  if (libraries.loader.empty() || ::access(view.program.c_str(), X_OK) != 0)
    return;
  line.bind(libraries.loader, "/.coppice/loader", ",ro");
  line.bind(view.program, "/.coppice/coppice", ",ro");
  std::string path;
  for (auto n = 0; auto& folder : libraries.folders) {
    auto inside = "/.coppice/lib" + std::to_string(n++);
    line.bind(folder, inside, ",ro");
    path += (path.empty() ? "" : ":") + inside;
  }
  add_variable(x, "COPPICE_LIBRARIES", path);
}

/// Creates the container's home, /tmp and /var/tmp in *own*, with mount points
/// for the *shared* folders that lie in the latter two.
result<> make_own_folders(const fs::path& own,
                          const std::vector<fs::path>& shared,
                          const proto::StartCommand& x) {
  auto top = COPPICE_TRY(target_folder::open(
    own, x.has_user()
           ? std::optional<file_owner>{{x.user().uid(), x.user().gid()}}
           : std::nullopt));
  std::vector<std::string> paths{"/home", "/tmp", "/var/tmp"};
  std::ranges::copy_if(shared, std::back_inserter(paths), [](auto& y) {
    return y.native().starts_with("/tmp/")
           || y.native().starts_with("/var/tmp/");
  });
  for (auto& path : paths)
    COPPICE_TRY(top.enter(tidy_path(".coppice-container" + path)));
  return ok();
}

/// Applies the variables of a conda activation, except those that *x* already
/// sets or unsets.
void activate(const proto::Activation& activation, proto::StartCommand& x) {
  std::set<std::string> own{x.unset().begin(), x.unset().end()};
  for (auto& y : x.environment())
    own.insert(y.name());
  // micromamba sets LC_ALL, which would override the locale of the task.
  if (std::ranges::any_of(
        own, [](auto& y) { return y == "LANG" || y.starts_with("LC_"); }))
    own.insert("LC_ALL");
  for (auto& y : activation.variables())
    if (!own.contains(y.name()))
      add_variable(x, y.name(), y.value());
  for (auto& name : activation.unset())
    if (!own.contains(name))
      x.add_unset(name);
}

} // namespace

void enter_setup(const fs::path& environment, proto::StartCommand& x) {
  auto path = own_search_path();
  for (auto& y : x.environment())
    if (y.name() == "PATH")
      path = y.value();
  auto record = read_environment_record(environment);
  auto& activation = record.activation();
  std::string first;
  for (auto& folder : activation.path())
    first += folder + ':';
  add_variable(x, "PATH",
               (first.empty() ? environment.string() + "/bin:" : first) + path);
  add_variable(x, "COPPICE_ENVIRONMENT", environment);
  add_variable(x, "PYTHONNOUSERSITE", "1");
  for (auto [variable, sign] :
       {std::pair{"CONDA_PREFIX", "conda-meta"}, {"VIRTUAL_ENV", "pyvenv.cfg"}})
    if (::access((environment / sign).c_str(), F_OK) == 0)
      add_variable(x, variable, environment);
    else
      x.add_unset(variable);
  activate(activation, x);
}

result<> enter_image(const fs::path& image, const container_view& view,
                     proto::StartCommand& x) {
  auto shared = view.shared;
  auto folder = fs::path{x.working_folder()}.lexically_normal();
  if (std::ranges::none_of(shared,
                           [&](auto& y) {
                             return stays_inside(
                               folder.lexically_relative(y).native());
                           })
      && folder != "/")
    shared.push_back(folder);
  auto readonly = readonly_copies_of(view.own);
  for (auto* paths : {&shared, &readonly})
    COPPICE_TRY(make_own_folders(view.own, *paths, x));
  apptainer_arguments line;
  auto own = view.own.string() + "/.coppice-container";
  for (auto* path : {"/tmp", "/var/tmp"})
    if (folder != path)
      line.bind(own + path, path);
  for (auto& y : shared)
    line.bind(y, y);
  for (auto& y : readonly)
    line.bind(y, y, ",ro");
  mount_coppice_binary(view, line, x);
  std::string home = "/home/coppice";
  for (auto& y : *x.mutable_environment())
    if (y.name() != "HOME")
      y.set_name(apptainer_variable_prefix + y.name());
    else
      home = y.value();
  if (!view.gpu_flag.empty())
    line.words.push_back(view.gpu_flag);
  line.words.insert(line.words.end(),
                    {"--home", own + "/home:" + home, "--pwd", folder, image});
  line.words.insert(line.words.end(), x.argv().begin(), x.argv().end());
  x.mutable_argv()->Assign(line.words.begin(), line.words.end());
  x.set_variable_prefix(apptainer_variable_prefix);
  // Signal only the main process: Apptainer forwards the signal, so the command
  // would otherwise get it twice.
  x.set_stops_main(true);
  return ok();
}

} // namespace coppice
