// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/files/file_patches.hpp"

#include "runtime/files/file_object.hpp"
#include "runtime/files/manifest.hpp"

#include <caf/test/unit_test.hpp>

#include <string>
#include <vector>

using namespace coppice;

namespace {

/// Returns a file of this many chunks of three blocks, each with one patch.
proto::FileEntry patched_file(uint32_t chunks, uint64_t sum) {
  proto::FileEntry out;
  out.set_path("f");
  out.set_chunk_bytes(3 * patch_block_bytes);
  out.set_size(uint64_t{chunks} * out.chunk_bytes() - 1);
  for (uint32_t i = 0; i < chunks; ++i) {
    auto id = object_id(object_kind::chunk, std::to_string(i));
    out.add_chunks(id);
    add_patch({&id, 0b101, sum}, out);
  }
  return out;
}

} // namespace

CAF_TEST(a patch replaces its blocks and its result is verified) {
  const std::string block(patch_block_bytes, 'n');
  auto wanted = block + std::string(patch_block_bytes, 'o') + block.substr(1);
  auto file = patched_file(1, sum_of_chunk(sums_of_blocks(wanted)));
  auto chunk = chunks_of(file).at(0);
  auto patch = patch_header(0b101) + block + block.substr(1);
  auto result_of = [&](char old, const std::string& data) {
    std::string out(file.size(), old);
    return chunk.apply(chunk.patches.at(0), data, out) ? out : "refused";
  };
  CAF_CHECK(patch_header(0x0105) == std::string(6, '\0') + "\x01\x05");
  CAF_CHECK(result_of('o', patch) == wanted);
  CAF_CHECK(result_of('x', patch) == "refused");
  CAF_CHECK(result_of('o', patch + 'n') == "refused");
  CAF_CHECK(result_of('o', patch_header(0b110) + patch.substr(8)) == "refused");
}

CAF_TEST(the patches of a long entry span pages) {
  auto file = patched_file(2'500, 7);
  auto objects = encode_tree(manifest{file}).value();
  std::vector<std::string> pages;
  for (size_t i = 0; i + 1 < objects.size(); ++i)
    pages.push_back(objects[i].data());
  CAF_CHECK_GREATER(pages.size(), 1u);
  CAF_CHECK(decode_manifest(pages).value().at(0).SerializeAsString()
            == file.SerializeAsString());
}

CAF_TEST(a patch must follow a chunk) {
  for (auto place : {0u, 1u, 3u, 4u}) {
    auto file = patched_file(2, 0);
    file.mutable_patches(0)->set_place(place);
    CAF_CHECK_EQUAL(is_valid_entry(file), place == 1);
  }
}
