// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/environments/setup_file.hpp"

#include "config/definitions/toml_value.hpp"
#include "config/environments/conda_file.hpp"
#include "runtime/spec/environment.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <sstream>
#include <vector>

namespace coppice {

namespace {

constexpr auto foreign_lock_files = std::to_array<std::string_view>(
  {"Cargo.lock", "Gemfile.lock", "Podfile.lock", "bun.lock", "composer.lock",
   "deno.lock", "flake.lock", "go.mod", "go.sum", "mix.lock", "pdm.lock",
   "pnpm-lock.yaml", "pubspec.lock", "renv.lock", "spack.lock", "yarn.lock"});

/// A conda file begins with one of these strings, and no script does.
constexpr auto conda_beginnings = std::to_array<std::string_view>(
  {"@EXPLICIT", "channels:", "dependencies:", "name:", "version:"});

error bad_setup(const std::string& why) {
  return {ec::invalid_argument, "setup: " + why};
}

/// Returns the first line that is neither empty nor a comment.
std::string first_statement(const std::string& text) {
  std::istringstream lines{text};
  std::string line;
  while (std::getline(lines >> std::ws, line))
    if (!line.starts_with('#') && !line.starts_with("---"))
      return line;
  return {};
}

result<> check_requirements(const std::string& text) {
  std::istringstream lines{text};
  for (std::string line; std::getline(lines >> std::ws, line);)
    if (line.starts_with("-e") || line.starts_with("--ed"))
      return bad_setup(
        in_quotes(line)
        + " is an editable install, whose code would be missing when the task "
          "runs; send the code as an input, or install it without -e");
  return ok();
}

const toml_value* toml_member(const toml_value* table, std::string_view name) {
  if (!table)
    return nullptr;
  auto found = std::ranges::find(table->items, name, &toml_value::name);
  return found == table->items.end() ? nullptr : &*found;
}

/// Returns the name in a requirement, as lock files spell it.
std::string normal_package_name(std::string_view requirement) {
  std::string out;
  for (auto c : requirement) {
    if (std::isalnum(static_cast<unsigned char>(c)) != 0)
      out += to_lower(c);
    else if (c != '-' && c != '_' && c != '.')
      break;
    else if (!out.ends_with('-'))
      out += '-';
  }
  return out;
}

/// Returns the clauses of a requirement, such as ">=1" and "<2". Leaves out
/// those that uv may spell in another way.
std::vector<std::string> plain_clauses(std::string requirement) {
  std::erase(requirement, ' ');
  std::istringstream all{requirement.substr(
    std::min(requirement.find_first_of("<>=!~@"), requirement.size()))};
  std::vector<std::string> out;
  for (std::string x; all.peek() != '@' && std::getline(all, x, ',');) {
    auto has_zero_padding = false;
    for (size_t i = 1; i + 1 < x.size(); ++i)
      has_zero_padding
        |= x[i] == '0' && (x[i - 1] < '0' || x[i - 1] > '9') && x[i + 1] != '.';
    if (x.find_first_not_of("<>=!~.*0123456789") == x.npos && !has_zero_padding)
      out.push_back(x);
  }
  return out;
}

/// Returns whether a lock was made for a requirement. uv records each in the
/// form { name = "a", specifier = ">=1,<2" }, or with another kind of source.
bool is_locked_for(const std::string& lock, const std::string& requirement) {
  auto start = "{ name = \"" + normal_package_name(requirement) + '"';
  auto clauses = plain_clauses(requirement);
  for (auto at = lock.find(start); at != lock.npos;
       at = lock.find(start, at + 1)) {
    auto entry = lock.substr(at, lock.find('}', at) - at);
    std::ranges::replace(entry, '"', ',');
    auto has
      = [&](const std::string& x) { return entry.find(x) != entry.npos; };
    if (std::ranges::all_of(clauses,
                            [&](auto& x) { return has(',' + x + ','); })
        || std::ranges::any_of(
          std::array{" git =", " url =", " path =", " directory =",
                     " editable =", " virtual ="},
          has))
      return true;
  }
  return false;
}

} // namespace

std::string_view tool_by_content(const proto::Environment& x,
                                 const std::string& text) {
  auto by_name = tool_for(x);
  if (by_name == "uv" || by_name == "apptainer" || text.starts_with("#!"))
    return by_name;
  auto first = first_statement(text);
  if (std::ranges::any_of(conda_beginnings,
                          [&](auto y) { return first.starts_with(y); }))
    return "conda";
  auto is_for_pip = first.starts_with('-') || first.find("==") != first.npos;
  return setup_name(x).ends_with(".lock") && is_for_pip ? "python" : by_name;
}

result<> check_setup_text(const proto::Environment& x,
                          const std::string& text) {
  if (std::ranges::count(foreign_lock_files, setup_name(x)) > 0)
    return bad_setup(in_quotes(setup_name(x))
                     + " is not for conda, pip or uv; write a script that "
                       "installs from it, and send it with the option "
                       "'setup_input'");
  auto tool = tool_by_content(x, text);
  if (tool != "conda")
    return tool == "python" ? check_requirements(text) : ok();
  auto plan = read_conda_file(text, "");
  return plan
           ? check_requirements(plan.value().pip_requirements)
           : bad_setup(in_quotes(setup_name(x)) + ": " + plan.error().message);
}

result<> check_uv_project(const std::string& lock, const std::string& project) {
  auto root = parse_toml(project, "pyproject.toml");
  if (!root)
    return bad_setup(root.error().message);
  auto* wanted
    = toml_member(toml_member(&root.value(), "project"), "dependencies");
  if (!wanted)
    return ok();
  // 'uv lock --check' is not used, because it also fails on a worker with
  // another package index. Requirements with a marker (';') are skipped,
  // because the marker may exclude all platforms of the lock.
  for (auto& x : wanted->items)
    if (x.text.find(';') == std::string::npos && !is_locked_for(lock, x.text))
      return bad_setup("uv.lock was not made for " + in_quotes(x.text)
                       + ", which pyproject.toml asks for; run 'uv lock'");
  return ok();
}

} // namespace coppice
