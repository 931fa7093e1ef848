// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/commands/script/progress_line.hpp"
#include "apps/commands/script/snapshot.hpp"
#include "apps/render/text.hpp"
#include "files/folder_snapshot.hpp"
#include "runtime/task/task_context.hpp"
#include "worker/folders/checkpoint_file.hpp"
#include "worker/folders/small_file.hpp"

#include <unistd.h>

#include <cstdlib>
#include <filesystem>

namespace fs = std::filesystem;

namespace coppice {

namespace {

/// Set by the node: a folder of this attempt.
constexpr const char* folder_variable = "COPPICE_ATTEMPT_FOLDER";

/// All checkpoints of an attempt share one name, so that they do not pile up.
constexpr const char* copy_name = ".coppice-checkpoint";

/// Reads a checkpoint that is worth saving.
result<std::string> read_checkpoint(const fs::path& file) {
  auto bytes = read_small_file(file, max_checkpoint_bytes);
  // Otherwise a file that could not be written, say because the disk is full,
  // would replace a good checkpoint.
  if (bytes && bytes.value().empty())
    return error{ec::invalid_argument, file.string() + " is empty"};
  return bytes;
}

/// Writes *bytes* to the folder of the attempt, atomically. It may replace an
/// older copy that the node has not read yet.
result<fs::path> write_copy(const fs::path& folder, std::string_view bytes) {
  auto place = folder / copy_name;
  auto draft = fs::path{place.string() + "-" + std::to_string(getpid())};
  auto written = write_small_file(draft, bytes);
  std::error_code err;
  if (written)
    fs::rename(draft, place, err);
  if (written && err)
    written = error{ec::system_failure,
                    "cannot write " + place.string() + ": " + err.message()};
  if (written)
    return place;
  fs::remove(draft, err);
  return written.error();
}

/// Copies *file*, because the node reads a checkpoint some time later, while
/// the script may write to the file at any time.
result<fs::path> copy_aside(const fs::path& file) {
  auto* folder = std::getenv(folder_variable);
  if (folder != nullptr && !read_snapshot_rules(folder).resume().empty())
    return error{ec::invalid_argument, resumes_instead};
  auto is_large = is_large_checkpoint(file);
  auto bytes = COPPICE_TRY(is_large ? std::string{} : read_checkpoint(file));
  if (folder == nullptr || *folder == '\0')
    return error{ec::invalid_argument, "COPPICE_ATTEMPT_FOLDER is not set: "
                                       "keep the value that the node has set"};
  if (auto* work = std::getenv(saved_folder_variable))
    return write_folder_snapshot({folder, work}, file);
  return is_large ? write_snapshot(folder, file) : write_copy(folder, bytes);
}

exit_code save(context& ctx, const std::string& file) {
  // Outside a task nobody would ever remove the copy.
  if (std::getenv("COPPICE_PROGRESS_FD") == nullptr)
    return write_protocol_line(ctx, {});
  auto copy = copy_aside(file);
  if (!copy) {
    ctx.complain("the checkpoint was not saved, and the previous one is kept: "
                 + copy.error().message);
    return exit_code::usage;
  }
  auto path = copy.value().string();
  if (path.empty())
    return exit_code::success;
  if (path.find('\n') != std::string::npos) {
    ctx.complain("the path " + quote(path) + " contains a line break");
    return exit_code::usage;
  }
  return write_protocol_line(ctx, "checkpoint " + path);
}

result<action> prepare_checkpoint(const arguments& args) {
  COPPICE_TRY(expect_words(args, 1, 1, "the file"));
  return action{
    [file = args.words[0]](context& ctx) { return save(ctx, file); }};
}

} // namespace

const command checkpoint_command_info{
  .name = "checkpoint",
  .brief = "save a checkpoint for the next attempt",
  .synopsis = "FILE|FOLDER",
  .text
  = "Saves a file or folder as the task's checkpoint, together with the\n"
    "working folder as it is now. The data is copied first, so the script can\n"
    "change or remove it as soon as this command returns. The next attempt\n"
    "starts in that working folder, and finds the file or folder at the path\n"
    "in COPPICE_CHECKPOINT. A call saves nothing if copying the other files\n"
    "would take more than 1 % of the task's time.\n"
    "\n"
    "Example: coppice checkpoint state.json\n",
  .declare = nullptr,
  .prepare = prepare_checkpoint,
  .remote = false,
};

} // namespace coppice
