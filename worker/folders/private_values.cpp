// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "worker/folders/private_values.hpp"

#include "runtime/os/files.hpp"
#include "runtime/spec/private_env.hpp"
#include "worker/commands/task_run_log.hpp"
#include "worker/folders/folder_record.hpp"

#include <unistd.h>

#include <sstream>

namespace coppice {

namespace {

std::filesystem::path private_values_file(const std::filesystem::path& log) {
  return log.parent_path() / (".private-" + log.stem().string());
}

} // namespace

result<> save_private_values(const std::filesystem::path& log_file,
                             const proto::ExecPayload& exec) {
  std::string bytes;
  for (auto& value : values_to_mask(exec))
    bytes += value + '\0';
  if (bytes.empty())
    return ok();
  // The record is removed with its log, so the log must exist first.
  if (auto log = open_log_file(log_file); !log)
    return log.as_failure();
  return replace_file(private_values_file(log_file), bytes);
}

secret_store_ptr masks_for_log(secret_store_ptr secrets,
                               const std::filesystem::path& log_file) {
  auto saved = read_file(private_values_file(follow_takeover(log_file)));
  std::vector<std::string> values;
  std::istringstream texts{saved ? saved.value() : ""};
  for (std::string text; std::getline(texts, text, '\0');)
    values.push_back(text);
  return secret_store::with_values(std::move(secrets), values);
}

void remove_private_values(const std::filesystem::path& log_file) {
  ::unlink(private_values_file(log_file).c_str());
}

} // namespace coppice
