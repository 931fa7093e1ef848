// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "worker/folders/last_words.hpp"

#include "runtime/os/log.hpp"

#include <cstddef>
#include <fstream>
#include <system_error>

namespace fs = std::filesystem;

namespace coppice {

namespace {

constexpr const char* file_name = "last-words";

/// Leaves room in the hello for the list of what the node holds.
constexpr size_t max_bytes = size_t{128} << 10;

constexpr const char* time_limits_file = "time-limits";

bool leave_message(const fs::path& file, const google::protobuf::Message& x,
                   const char* what) {
  // Not synced: the node stops, not the machine, and an orderly shutdown of the
  // machine writes its files.
  auto temporary = file.string() + ".tmp";
  std::ofstream out{temporary, std::ios::binary | std::ios::trunc};
  x.SerializeToOstream(&out);
  out.close();
  std::error_code err;
  if (out)
    fs::rename(temporary, file, err);
  if (!out || err)
    log::warn("executor cannot save {} in {} for its next start", what,
              file.string());
  return out && !err;
}

void read_left_message(const fs::path& file, google::protobuf::Message& out,
                       const char* what) {
  std::ifstream in{file, std::ios::binary};
  if (in && !out.ParseFromIstream(&in)) {
    log::warn("executor cannot read {} in {}", what, file.string());
    out.Clear();
  }
}

} // namespace

void leave_last_words(const fs::path& data_dir, const last_words& xs) {
  proto::Hello words;
  size_t bytes = 0;
  for (auto& x : xs) {
    bytes += x.ByteSizeLong();
    if (bytes > max_bytes)
      break;
    *words.add_finishes() = x;
  }
  leave_message(data_dir / file_name, words, "the outcomes of attempts");
}

last_words read_last_words(const fs::path& data_dir) {
  proto::Hello words;
  read_left_message(data_dir / file_name, words,
                    "the outcomes of earlier attempts");
  return {words.finishes().begin(), words.finishes().end()};
}

void forget_last_words(const fs::path& data_dir) {
  std::error_code ignored;
  fs::remove(data_dir / file_name, ignored);
}

void leave_time_limits(const fs::path& data_dir, const proto::SavedLimits& x) {
  auto file = data_dir / time_limits_file;
  // An outdated limit could stop a command that has been given more time.
  if (std::error_code ignored; !leave_message(file, x, "the time limits"))
    fs::remove(file, ignored);
}

proto::SavedLimits read_time_limits(const fs::path& data_dir) {
  proto::SavedLimits out;
  read_left_message(data_dir / time_limits_file, out, "the time limits");
  return out;
}

} // namespace coppice
