// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/lmdb/file_check.hpp"
#include "tests/fuzz/property.hpp"

#include <algorithm>
#include <string>

using namespace coppice;
using namespace coppice::fuzz;

namespace {

/// Builds an LMDB file from the fuzzer's input. Most of such a file is zeros,
/// so the input has only the rest: records of an offset (2 bytes), a size (1
/// byte) and the data.
std::string expand(std::string_view in) {
  std::string out(size_t{1} << 16, '\0');
  auto byte = [&](size_t i) -> size_t { return static_cast<uint8_t>(in[i]); };
  while (in.size() > 3) {
    auto at = byte(0) << 8 | byte(1);
    auto run = in.substr(3, std::min(byte(2), out.size() - at));
    out.replace(at, run.size(), run);
    in.remove_prefix(3 + run.size());
  }
  return out;
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  auto bytes = expand(as_text(data, size));
  auto read = [&](uint64_t at, size_t n) -> result<std::string> {
    require(at + n <= bytes.size(), "it reads only within the file");
    return bytes.substr(at, n);
  };
  lmdb_file file{"file", bytes.size(), read, 2};
  auto whole = check_file(file);
  require(whole.broken || whole.rest.empty(), "one step can check everything");
  check_step step{{}, 100};
  for (auto steps = 0; !whole.broken; ++steps) {
    auto part = check_file(file, step);
    require(!part.broken, "the parts of a whole file are whole");
    require(steps < 10'000, "a pass ends");
    if (step.from = std::move(part.rest); step.from.empty())
      break;
  }
  return 0;
}
