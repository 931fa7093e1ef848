// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/definitions/user_input.hpp"

#include "config/node/values.hpp"
#include "runtime/text/user_text.hpp"

#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <iostream>

namespace coppice {

namespace {

std::string input_name(const std::string& file) {
  return file == "-" ? "the standard input" : "'" + file + "'";
}

result<std::string> read_at_most(std::istream& in, const std::string& name,
                                 size_t max_bytes) {
  std::string out;
  std::array<char, 1 << 16> buffer;
  while (in) {
    in.read(buffer.data(), buffer.size());
    auto size = static_cast<size_t>(in.gcount());
    if (out.size() + size > max_bytes)
      return error{ec::invalid_argument, name
                                           + " is too large: it has more than "
                                           + show_size(max_bytes)};
    out.append(buffer.data(), size);
  }
  if (in.bad())
    return error{ec::storage_failure,
                 name + " cannot be read: " + std::strerror(errno)};
  return out;
}

} // namespace

result<std::string> read_user_bytes(const std::string& file, size_t max_bytes) {
  if (file == "-") {
    // Use a separate stream, so that `std::cin` does not reach EOF: the
    // interactive shell continues to read from it.
    std::istream in{std::cin.rdbuf()};
    return read_at_most(in, input_name(file), max_bytes);
  }
  auto name = input_name(file);
  std::ifstream in{file, std::ios::binary};
  if (!in)
    return error{ec::storage_failure,
                 name + " cannot be opened: " + std::strerror(errno)};
  return read_at_most(in, name, max_bytes);
}

result<std::string> read_user_input(const std::string& file, size_t max_bytes) {
  auto bytes = COPPICE_TRY(read_user_bytes(file, max_bytes));
  return read_user_text(std::move(bytes), input_name(file));
}

} // namespace coppice
