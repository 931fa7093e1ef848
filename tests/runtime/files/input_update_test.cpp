// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/files/input_update.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

namespace {

/// Returns a tree with one file, or an empty tree if *content* is '-'.
manifest tree_with(const std::string& path, char content) {
  manifest out(content == '-' ? 0 : 1);
  for (auto& x : out) {
    x.set_path(path);
    x.set_size(1);
    x.add_chunks(std::string(1, content));
  }
  return out;
}

/// Returns a file's content after the inputs are updated: '-' if the file is
/// absent, and '!' for a conflict.
/// @param versions Three characters: the file's content in the old input, the
///                 new input and the checkpoint.
std::string merged(const std::string& versions, bool is_covered = true) {
  auto saved = tree_with("work/f", versions[2]);
  auto done = update_inputs(
    {tree_with("f", versions[0]), tree_with("f", versions[1])}, "work",
    [&](auto&) { return is_covered; }, saved);
  CAF_CHECK(saved.empty() || saved[0].path() == "work/f");
  return !done.conflicts.empty() ? "!"
         : saved.empty()         ? "-"
                                 : saved[0].chunks(0);
}

} // namespace

CAF_TEST(a file that the command has not touched follows the input) {
  CAF_CHECK_EQUAL(merged("aba"), "b");
  CAF_CHECK_EQUAL(merged("a-a"), "-");
  CAF_CHECK_EQUAL(merged("-b-"), "b");
}

CAF_TEST(what only the command has changed stays) {
  CAF_CHECK_EQUAL(merged("aac"), "c");
  CAF_CHECK_EQUAL(merged("aa-"), "-");
  CAF_CHECK_EQUAL(merged("--c"), "c");
}

CAF_TEST(a file that both have changed is a conflict unless they agree) {
  for (auto* versions : {"abc", "ab-", "a-c", "-bc"})
    CAF_CHECK_EQUAL(merged(versions), "!");
  CAF_CHECK_EQUAL(merged("abb"), "b");
  CAF_CHECK_EQUAL(merged("a--"), "-");
}

CAF_TEST(inputs beside the checkpoint stay out of it) {
  CAF_CHECK_EQUAL(merged("ab-", false), "-");
}
