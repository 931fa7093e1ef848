// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/files/file_object.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/files/manifest.hpp"
#include "tests/fuzz/property.hpp"

#include <google/protobuf/stubs/logging.h>

#include <filesystem>

using namespace coppice;
using namespace coppice::fuzz;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  google::protobuf::LogSilencer silence;
  auto files = decode_manifest({std::string{as_text(data, size)}});
  if (!files)
    return 0;
  for (auto& x : files.value()) {
    auto place = (std::filesystem::path{"/top"} / x.path()).lexically_normal();
    require(place.string() == "/top/" + x.path(), "a path stays in its folder");
    require(is_selected(x.path(), x.path()), "a path selects itself");
    uint64_t bytes = 0;
    for (auto i = 0; i < x.chunks_size(); ++i)
      bytes += chunk_size(x, i);
    require(x.kind() != proto::FileEntry::FILE || bytes == x.size(),
            "the chunks of a file have its size");
  }
  return 0;
}
