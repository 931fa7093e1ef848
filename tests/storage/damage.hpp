// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/os/files.hpp"

#include <filesystem>
#include <fstream>
#include <stdexcept>
#include <string>
#include <string_view>

namespace coppice::test {

/// Overwrites bytes of *file* in place, so that open descriptors and memory
/// maps see the change.
inline void overwrite(const std::filesystem::path& file, size_t at,
                      std::string_view bytes) {
  std::fstream out{file, std::ios::binary | std::ios::in | std::ios::out};
  out.seekp(static_cast<std::streamoff>(at));
  out << bytes;
}

/// Simulates bit rot: replaces each *from* in *file* with *to*, also in LMDB's
/// stale copies of a page.
inline void rot(const std::filesystem::path& file, std::string_view from,
                std::string_view to) {
  auto all = read_file(file).value();
  if (all.find(from) == all.npos)
    throw std::runtime_error{"nothing to damage in " + file.string()};
  for (auto at = all.find(from); at != all.npos; at = all.find(from, at + 1))
    overwrite(file, at, to);
}

} // namespace coppice::test
