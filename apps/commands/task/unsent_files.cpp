// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/task/unsent_files.hpp"

#include "apps/render/render.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/request/task_path.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <filesystem>
#include <regex>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Returns whether *path* is a local file that is not uploaded with the task.
bool is_unsent(const proto::ExecPayload& exec, const std::string& path) {
  auto has
    = [&](auto& pattern) { return is_selected(pattern, tidy_path(path)); };
  std::error_code ignored;
  return exec.folder().empty() && stays_inside(path)
         && std::filesystem::is_regular_file(path, ignored)
         && std::ranges::none_of(exec.files().inputs(), has,
                                 &proto::FileInput::path)
         && std::ranges::none_of(exec.files().outputs(), has)
         && std::ranges::none_of(exec.files().resume(), has);
}

void print_hint(context& ctx, const char* kind, const std::string& path) {
  ctx.complain(kind + in_quotes(path)
               + " exists here, but a task starts in an empty folder; to send "
                 "it, add --input "
               + shell_quoted({path}));
}

} // namespace

void warn_of_unsent_argument(context& ctx, const proto::TaskSpec& spec) {
  auto& words = spec.exec().argv();
  // A program without a slash is looked up in PATH.
  auto first = !spec.exec().script().empty() || words.empty()
                   || words[0].find('/') != std::string::npos
                 ? words.begin()
                 : words.begin() + 1;
  auto found = std::find_if(first, words.end(), [&](auto& word) {
    return is_unsent(spec.exec(), word);
  });
  if (found != words.end())
    print_hint(ctx, "warning: ", *found);
}

void hint_at_unsent_file(context& ctx, const std::string& id,
                         const proto::TaskSpec& spec) {
  static const std::regex missing{
    "no such file|not found|can(no|')t (open|find)|does not exist",
    std::regex::icase};
  // Programs name files by their whole paths in the folder of the attempt.
  static const std::regex folder{".*/attempts/[^/]+/(work/)?"};
  proto::Request request;
  request.mutable_get()->add_ids(id);
  auto reply = ctx.cluster().ask(std::move(request));
  auto task = reply ? only_task(reply.value(), id) : reply.error();
  if (!task || !std::regex_search(task.value().cause(), missing))
    return;
  for (auto word : split_words(task.value().cause(), " '\"`:,()"))
    if (auto path = std::regex_replace(std::string{word}, folder, "");
        is_unsent(spec.exec(), path))
      return print_hint(ctx, "", path);
}

} // namespace coppice
