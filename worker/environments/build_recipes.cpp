// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "worker/environments/build_recipes.hpp"

#include "config/environments/conda_file.hpp"
#include "config/environments/setup_file.hpp"
#include "runtime/os/folder_walk.hpp"
#include "runtime/spec/environment.hpp"
#include "runtime/spec/script.hpp"
#include "runtime/text/spelling.hpp"
#include "worker/commands/start_command.hpp"
#include "worker/environments/build_scripts.hpp"
#include "worker/environments/build_tools.hpp"

#include <set>

namespace coppice {

namespace {

result<build_recipe> conda_recipe(const std::string& file,
                                  const std::string& text) {
  auto plan = read_conda_file(text, conda_platform());
  if (!plan)
    return error{plan.error().code, file + ": " + plan.error().message};
  auto& x = plan.value();
  build_recipe out{{"from_conda_file", "./" + file}};
  out.files[x.is_locked ? "explicit.txt" : "environment.yml"] = x.text;
  if (!x.pip_requirements.empty())
    out.files["requirements.txt"] = x.pip_requirements;
  out.packages = x.packages;
  out.variables = x.variables;
  for (auto& [name, value] : x.variables)
    out.words.push_back(std::string{name}.append("=").append(value));
  return out;
}

result<build_recipe> registry_recipe(const proto::Environment& x) {
  auto y = COPPICE_TRY(parse_image_name(x.image()));
  return build_recipe{{"from_registry",
                       y.registry + '/' + y.repository + '@' + x.digest(),
                       y.is_local() ? "local" : "remote"}};
}

} // namespace

result<build_recipe> recipe_for(const proto::Environment& x,
                                const std::string& file,
                                const std::string& text) {
  if (!x.image().empty())
    return registry_recipe(x);
  if (!x.has_setup())
    return build_recipe{{"from_archive", "./" + file}};
  COPPICE_TRY(check_setup_text(x, text));
  auto tool = tool_by_content(x, text);
  if (tool == "conda")
    return conda_recipe(file, text);
  if (tool == "uv")
    return build_recipe{{"from_uv_lock", "./" + file}};
  if (tool == "python")
    return build_recipe{{"from_requirements", "./" + file},
                        {{"index_settings.py", index_settings_script}}};
  build_recipe out{interpreter_of(text)};
  out.words.insert(out.words.begin(), "from_script");
  out.words.push_back("./" + file);
  return out;
}

proto::StartCommand build_command(const build_recipe& x,
                                  const std::filesystem::path& dir) {
  proto::StartCommand out;
  for (auto* word : {"/bin/sh", "-ec", build_environment_script, "setup"})
    out.add_argv(word);
  out.add_argv(find_conda());
  out.mutable_argv()->Add(x.words.begin(), x.words.end());
  out.set_working_folder(dir / "build/files");
  out.set_steps_back(true);
  add_variable(out, "COPPICE_ENVIRONMENT", dir / "env");
  add_variable(out, "TMPDIR", dir / "build/tmp");
  return out;
}

result<> check_packages(const build_recipe& x,
                        const std::filesystem::path& folder) {
  std::set<std::string> installed;
  for (auto& record : entries_of(folder / "conda-meta"))
    installed.insert(conda_package_of(record.filename().native()));
  for (auto& name : x.packages)
    if (!installed.contains(name))
      return error{ec::invalid_argument,
                   find_conda() + " has not installed " + in_quotes(name)};
  return ok();
}

} // namespace coppice
