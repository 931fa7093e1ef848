// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/environments/conda_file.hpp"

#include "runtime/text/printable.hpp"
#include "runtime/text/strings.hpp"

#include <sys/utsname.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <set>
#include <sstream>

namespace coppice {

namespace {

/// Longer chains of dependencies keep the order of the file.
constexpr int max_dependency_depth = 100;

error bad_conda_file(const std::string& why) {
  return {ec::invalid_argument, printable(why)};
}

error bad_conda_line(const YAML::Node& x, const std::string& why) {
  return bad_conda_file("line " + std::to_string(x.Mark().line + 1) + ": "
                        + why);
}

error wrong_platform(const std::string& theirs, std::string_view own) {
  return bad_conda_file("it is locked for " + theirs + ", but this worker is "
                        + std::string{own} + "; lock it for that platform");
}

// -- explicit lists -----------------------------------------------------------

/// Returns the platform in a package's URL; empty if it is not
/// platform-specific.
std::string platform_in(std::string url) {
  url.erase(std::min(url.rfind('/'), url.size()));
  auto folder = url.substr(url.rfind('/') + 1);
  auto is_platform
    = url.find("://") != url.npos
      && (folder.starts_with("linux-") || folder.starts_with("osx-")
          || folder.starts_with("win-"));
  return is_platform ? folder : "";
}

result<conda_plan> read_explicit_list(const std::string& text,
                                      std::string_view platform) {
  constexpr std::string_view pip_mark = "# pip ";
  conda_plan out;
  out.text = text;
  out.is_locked = true;
  std::istringstream lines{text};
  for (std::string line; std::getline(lines, line);) {
    line = trim(line, ascii_white_space);
    // conda-lock writes "# pip NAME @ URL", or "# pip NAME === VERSION".
    if (line.starts_with(pip_mark)
        && (line.find(" @ ") != line.npos || line.find("==") != line.npos))
      out.pip_requirements += line.substr(pip_mark.size()) + '\n';
    auto url = line.substr(0, line.find('#'));
    if (url.empty() || url[0] == '@')
      continue;
    if (auto theirs = platform_in(url);
        !theirs.empty() && !platform.empty() && theirs != platform)
      return wrong_platform(theirs, platform);
    out.packages.push_back(conda_package_of(url.substr(url.rfind('/') + 1)));
  }
  return out;
}

// -- files of conda-lock ------------------------------------------------------

/// Returns the text below a key of a map; empty if there is none.
std::string text_at(const YAML::Node& map, const char* key) {
  return map && map.IsMap() ? map[key].as<std::string>("") : "";
}

/// Appends the URL of a package after those of its dependencies, since the
/// tools install an explicit list in its order.
/// @param open The packages that are not in *out* yet.
void add_in_order(const std::string& name,
                  std::map<std::string, YAML::Node>& open, int depth,
                  std::string& out) {
  if (depth > max_dependency_depth || !open.contains(name))
    return;
  const auto package = open.extract(name).mapped();
  if (const auto needs = package["dependencies"]; needs && needs.IsMap())
    for (const auto& x : needs)
      add_in_order(x.first.as<std::string>(""), open, depth + 1, out);
  auto hash = text_at(package["hash"], "md5");
  if (hash.empty())
    hash = text_at(package["hash"], "sha256");
  out += text_at(package, "url") + (hash.empty() ? "" : '#' + hash) + '\n';
}

std::string pip_line_for(const YAML::Node& package) {
  auto url = text_at(package, "url");
  auto hash = text_at(package["hash"], "sha256");
  if (!hash.empty() && url.find('#') == url.npos && !url.starts_with("git+"))
    url += "#sha256=" + hash;
  return "# pip " + text_at(package, "name") + " @ " + url + '\n';
}

result<conda_plan> read_conda_lock(const YAML::Node& packages,
                                   std::string_view platform) {
  std::map<std::string, YAML::Node> open;
  std::set<std::string> platforms;
  std::string pip_lines;
  for (const auto& x : packages) {
    if (text_at(x, "name").empty() || text_at(x, "url").empty())
      return bad_conda_line(x, "a package needs a name and a url");
    platforms.insert(text_at(x, "platform"));
    auto category = text_at(x, "category");
    if (text_at(x, "platform") != platform
        || (!category.empty() && category != "main"))
      continue;
    if (text_at(x, "manager") == "pip")
      pip_lines += pip_line_for(x);
    else
      open.emplace(text_at(x, "name"), x);
  }
  if (!platform.empty() && !platforms.contains(std::string{platform}))
    return wrong_platform(platforms.empty() ? "nothing" : join(platforms, ", "),
                          platform);
  std::string list = "@EXPLICIT\n";
  while (!open.empty())
    add_in_order(std::string{open.begin()->first}, open, 0, list);
  return read_explicit_list(list + pip_lines, platform);
}

// -- environment.yml ----------------------------------------------------------

/// Returns the name in a spec such as "conda-forge::numpy>=2"; empty for a URL,
/// a pattern, or a virtual package.
std::string name_in_spec(std::string spec) {
  spec.erase(std::min(spec.find_first_of(" =<>!~[("), spec.size()));
  spec.erase(0, spec.rfind(':') + 1);
  return spec.find_first_of("/*^") != spec.npos || spec.starts_with("__")
             || spec.ends_with(".conda") || spec.ends_with(".tar.bz2")
           ? ""
           : to_lower(spec);
}

result<> read_pip_section(const YAML::Node& section, conda_plan& out) {
  if (!section.IsSequence() && !section.IsNull())
    return bad_conda_line(section, "'pip' must be a list, as in '- NAME'");
  for (const auto& x : section) {
    if (!x.IsScalar())
      return bad_conda_line(
        x, "this is not a requirement for pip; write 'NAME==VERSION'");
    out.pip_requirements += x.Scalar() + '\n';
  }
  return ok();
}

/// Returns the dependencies that are for conda.
result<YAML::Node> read_dependencies(const YAML::Node& all, conda_plan& out) {
  if (!all.IsSequence() && !all.IsNull())
    return bad_conda_line(all, "'dependencies' must be a list, as in '- NAME' "
                               "with a space after the dash");
  YAML::Node for_conda{YAML::NodeType::Sequence};
  for (const auto& x : all) {
    auto key
      = x.IsMap() && x.size() == 1 ? x.begin()->first.as<std::string>("") : "";
    if (key == "pip") {
      COPPICE_TRY(read_pip_section(x["pip"], out));
    } else if (x.IsScalar() || key.starts_with("sel(")) {
      for_conda.push_back(x);
    } else if (!x.IsNull()) {
      return bad_conda_line(x, "this is not a package; write 'NAME=VERSION'");
    }
    if (auto name = name_in_spec(x.IsScalar() ? x.Scalar() : ""); !name.empty())
      out.packages.push_back(std::move(name));
  }
  if (!out.pip_requirements.empty()
      && std::ranges::count(out.packages, "pip") == 0)
    for_conda.push_back("pip");
  return for_conda;
}

result<> read_conda_variables(const YAML::Node& all, conda_plan& out) {
  if (!all.IsMap() && !all.IsNull())
    return bad_conda_line(all, "'variables' must have lines 'NAME: VALUE'");
  for (const auto& x : all) {
    auto name = x.first.as<std::string>("");
    auto value = x.second.IsScalar() ? x.second.Scalar() : "";
    if (name.empty() || name.find_first_of("= ") != name.npos || name[0] == '-'
        || (name + value).find('\0') != name.npos
        || !(x.second.IsScalar() || x.second.IsNull()))
      return bad_conda_line(
        x.first, "this is not a valid variable; write 'NAME: VALUE'");
    out.variables[name] = value;
  }
  return ok();
}

result<conda_plan> read_environment_file(const YAML::Node& root) {
  conda_plan out;
  YAML::Node for_conda;
  std::set<std::string> keys;
  for (const auto& x : root) {
    auto key = x.first.as<std::string>("");
    result<> okay = ok();
    if (!keys.insert(key).second && key == "dependencies") {
      okay = bad_conda_line(x.first, "'dependencies' is given twice");
    } else if (key == "pip") {
      okay = bad_conda_line(x.first, "'pip' must be one of the 'dependencies'");
    } else if (key == "variables") {
      okay = read_conda_variables(x.second, out);
    } else if (key != "dependencies") {
      for_conda[key] = x.second;
    } else if (auto own = read_dependencies(x.second, out)) {
      for_conda[key] = own.value();
    } else {
      okay = own.error();
    }
    if (!okay)
      return okay.error();
  }
  out.text = YAML::Dump(for_conda) + '\n';
  return out;
}

} // namespace

result<conda_plan> read_conda_file(const std::string& text,
                                   std::string_view platform) {
  if (('\n' + text).find("\n@EXPLICIT") != text.npos)
    return read_explicit_list(text, platform);
  try {
    const auto root = YAML::Load(text);
    if (root.IsMap() && root["dependencies"])
      return read_environment_file(root);
    if (root.IsMap() && root["package"] && root["package"].IsSequence())
      return read_conda_lock(root["package"], platform);
  } catch (const YAML::Exception& x) {
    return bad_conda_file("line " + std::to_string(x.mark.line + 1)
                          + " is not valid YAML: " + x.msg);
  }
  return bad_conda_file("a conda file needs 'dependencies' or '@EXPLICIT', or "
                        "must come from conda-lock");
}

std::string conda_package_of(std::string_view file) {
  auto without_build = file.substr(0, file.rfind('-'));
  return std::string{without_build.substr(0, without_build.rfind('-'))};
}

std::string conda_platform() {
  utsname own{};
  ::uname(&own);
  const std::string machine = own.machine;
  return "linux-" + (machine == "x86_64" ? "64" : machine);
}

} // namespace coppice
