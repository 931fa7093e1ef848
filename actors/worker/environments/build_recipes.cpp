// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/worker/environments/build_recipes.hpp"

#include "actors/worker/start_command.hpp"
#include "runtime/spec/environment.hpp"
#include "runtime/spec/script.hpp"

#include <unistd.h>

#include <sstream>

namespace coppice {

namespace {

// Each recipe is a script for `sh -e`. Caches are its own, so that no file of
// the environment is a hard link to something that others can change.

constexpr auto conda_recipe = R"(
export CONDA_PKGS_DIRS="$TMPDIR/pkgs" MAMBA_ROOT_PREFIX="$TMPDIR/mamba"
export CONDA_ALWAYS_YES=true MAMBA_ALWAYS_YES=true
export CONDA_REGISTER_ENVS=false MAMBA_REGISTER_ENVS=false
[ -w "$HOME" ] || export HOME="$TMPDIR"
rmdir "$COPPICE_ENVIRONMENT"
"$@" --prefix "$COPPICE_ENVIRONMENT")";

constexpr auto uv_recipe = R"(
export UV_NO_CACHE=1
uv venv --no-project "$COPPICE_ENVIRONMENT"
uv pip install --compile-bytecode -p "$COPPICE_ENVIRONMENT" -r "$1")";

constexpr auto pip_recipe = R"(
python3 -m venv "$COPPICE_ENVIRONMENT"
"$COPPICE_ENVIRONMENT/bin/python" -m pip install --no-cache-dir \
  --disable-pip-version-check --no-input -r "$1")";

/// Follows each recipe of a setup.
constexpr auto sealing = R"(
if find "$COPPICE_ENVIRONMENT" -lname "${TMPDIR%/*}/*" 2>/dev/null | grep .
then
  echo "this links to a folder that is removed after the build; copy the file"
  exit 1
fi
rm -rf "$TMPDIR" 2>/dev/null || true
chmod -R a-w "$COPPICE_ENVIRONMENT")";

constexpr auto image_recipe = R"(
export APPTAINER_TMPDIR="$TMPDIR" APPTAINER_CACHEDIR="$TMPDIR/cache"
rmdir "$COPPICE_ENVIRONMENT"
exec apptainer build --sandbox "$COPPICE_ENVIRONMENT" "$1")";

std::string find_conda() {
  return find_tool({"micromamba", "mamba", "conda"});
}

/// Returns a recipe and its arguments.
std::vector<std::string> setup_recipe(std::string_view tool,
                                      const std::string& file,
                                      const std::string& text) {
  if (tool == "sh") {
    auto out = interpreter_of(text);
    out.insert(out.begin(), "\"$@\"");
    out.push_back(file);
    return out;
  }
  auto conda = find_conda();
  if (('\n' + text).find("\n@EXPLICIT") != text.npos)
    return {conda_recipe, conda.empty() ? "conda" : conda, "create", "--file",
            file};
  if (tool == "conda")
    return {conda_recipe, conda, "env", "create", "--file", file};
  return {find_tool({"uv"}).empty() ? pip_recipe : uv_recipe, file};
}

} // namespace

std::string find_tool(std::initializer_list<const char*> names) {
  for (auto* name : names) {
    std::istringstream places{own_search_path()};
    for (std::string place; std::getline(places, place, ':');)
      if (::access(place.append("/").append(name).c_str(), X_OK) == 0)
        return place;
  }
  return {};
}

std::vector<std::string> tool_labels() {
  std::vector<std::string> out;
  for (auto& [name, found] : {std::pair{"apptainer", find_tool({"apptainer"})},
                              {"conda", find_conda()},
                              {"python", find_tool({"uv", "python3"})},
                              {"sh", "/bin/sh"}})
    if (!found.empty())
      out.push_back(std::string{tool_label_prefix} + name);
  return out;
}

proto::StartCommand
build_command(const proto::Environment& x, const std::filesystem::path& dir,
              const std::string& file, const std::string& text) {
  proto::StartCommand out;
  std::vector<std::string> words{
    image_recipe, (file.ends_with(".sif") ? "./" : "oci-archive:./") + file};
  if (x.has_setup()) {
    words = setup_recipe(tool_for(x), "./" + file, text);
    words[0] += sealing;
  } else if (auto name = parse_image_name(x.image())) {
    words[1] = "docker://" + name.value().registry + '/'
               + name.value().repository + '@' + x.digest();
    if (name.value().is_local())
      add_variable(out, "APPTAINER_NO_HTTPS", "true");
  }
  words.insert(words.begin() + 1, "setup");
  words.insert(words.begin(), {"/bin/sh", "-ec"});
  out.mutable_argv()->Assign(words.begin(), words.end());
  out.set_working_folder(dir / "build/files");
  out.set_steps_back(true);
  add_variable(out, "COPPICE_ENVIRONMENT", dir / "env");
  add_variable(out, "TMPDIR", dir / "build/tmp");
  return out;
}

} // namespace coppice
