// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/local_setup.hpp"

#include "apps/cli/arguments.hpp"
#include "apps/render/text.hpp"
#include "config/definitions/user_input.hpp"
#include "config/environments/setup_file.hpp"
#include "runtime/spec/environment.hpp"
#include "runtime/text/user_text.hpp"

#include <algorithm>

namespace coppice {

namespace {

result<std::string> read_setup_text(const std::filesystem::path& file) {
  auto text = read_user_input(file, size_t{16} << 20);
  if (!text)
    return error{text.error().code, "setup: " + text.error().message};
  return convert_old_line_ends(text.value());
}

/// Adds the files next to a uv.lock that uv also reads to the inputs of *x*.
void add_uv_project(proto::Environment& x, const std::filesystem::path& base) {
  for (auto* name : {"pyproject.toml", ".python-version"}) {
    auto path = std::filesystem::path{x.setup().path()}.replace_filename(name);
    if (std::error_code ignored;
        is_regular_file(base / path, ignored)
        && std::ranges::count(x.inputs(), path.string(),
                              &proto::FileInput::path)
             == 0)
      x.add_inputs()->set_path(path);
  }
}

} // namespace

result<std::string> read_local_setup(const proto::Environment& x,
                                     const std::filesystem::path& base) {
  auto all = files_of(x);
  if (all.empty() || !all[0]->job().empty() || !all[0]->tree().empty())
    return std::string{};
  auto file = base / all[0]->path();
  if (std::error_code ignored; !is_regular_file(file, ignored))
    return usage_error(
      (x.has_setup() ? "setup: there is no file " : "image: there is no file ")
      + quote(all[0]->path())
      + (is_directory(file, ignored) ? ", only a folder" : ""));
  if (!x.has_setup())
    return std::string{};
  auto text = read_setup_text(file);
  auto okay = text ? check_setup_text(x, text.value()) : text.error();
  if (okay && tool_for(x) == "uv") {
    auto project = read_setup_text(file.replace_filename("pyproject.toml"));
    okay = project
             ? check_uv_project(text.value(), project.value())
             : usage_error(
                 "setup: uv.lock needs a readable pyproject.toml beside it");
  }
  return okay ? text : okay.error();
}

void complete_setup(proto::Environment& x, const std::filesystem::path& base) {
  auto text = read_local_setup(x, base);
  if (!text || text.value().empty())
    return;
  const std::string tool{tool_by_content(x, text.value())};
  if (tool == "uv")
    add_uv_project(x, base);
  if (tool != tool_for(x))
    x.mutable_setup()->set_tool(tool);
}

} // namespace coppice
