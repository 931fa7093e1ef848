// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/files/rank_merge.hpp"

#include <caf/test/unit_test.hpp>

#include <sstream>
#include <string>
#include <vector>

using namespace coppice;

namespace {

/// Parses words such as "a/b=1" for a file with that content, and "a" for a
/// folder.
manifest parse_files(const std::string& text) {
  manifest out;
  std::istringstream in{text};
  for (std::string word; in >> word;) {
    auto& x = out.emplace_back();
    auto end = word.find('=');
    x.set_path(word.substr(0, end));
    if (end == std::string::npos)
      x.set_kind(proto::FileEntry::FOLDER);
    else
      x.add_chunks(word.substr(end + 1));
  }
  return out;
}

std::string print_files(const manifest& xs) {
  std::string out;
  for (auto& x : xs)
    out += (out.empty() ? "" : " ") + x.path()
           + (x.chunks().empty() ? "" : '=' + x.chunks(0));
  return out;
}

struct rank_folder {
  std::string began;
  std::string now;
};

std::vector<manifest> merge_folders(const std::vector<rank_folder>& xs) {
  std::vector<manifest> out;
  rank_merge all;
  for (auto& x : xs)
    all.add(
      out.emplace_back(mark_changes(parse_files(x.began), parse_files(x.now))));
  for (auto& x : out)
    x = all.files_of(x);
  return out;
}

/// Returns what each rank finds in the stored checkpoint, separated by bars.
std::string resumed(const std::vector<rank_folder>& xs) {
  auto ranks = merge_folders(xs);
  auto all = ranks[0];
  for (uint32_t i = 1; i < ranks.size(); ++i)
    for (auto& x : pack_rank_files(i, ranks[i], ranks[0]))
      all.push_back(x);
  sort_manifest(all);
  std::string out;
  for (uint32_t i = 0; i < ranks.size(); ++i)
    out += (i > 0 ? "|" : "") + print_files(unpack_rank_files(i, all));
  return out;
}

std::string outputs(const std::vector<rank_folder>& xs) {
  manifest out;
  for (uint32_t i = 0; auto& x : merge_folders(xs))
    add_rank_outputs(i++, x, out);
  return print_files(out);
}

} // namespace

CAF_TEST(each rank gets the shards of the others) {
  CAF_CHECK_EQUAL(resumed({{"", "a=1"}, {"", "b=1"}}), "a=1 b=1|a=1 b=1");
  CAF_CHECK_EQUAL(resumed({{"a=1 b=1", "a=2 b=1"}, {"a=1 b=1", "a=1 b=2"}}),
                  "a=2 b=2|a=2 b=2");
}

CAF_TEST(a removal reaches the ranks that have not changed the file) {
  CAF_CHECK_EQUAL(resumed({{"a=1", "a=1"}, {"a=1", ""}, {"a=1", "a=2"}}),
                  "||a=2");
  CAF_CHECK_EQUAL(resumed({{"a=1", "a=2"}, {"a=1", ""}}), "a=2|");
}

CAF_TEST(the lowest change reaches a rank without its own) {
  CAF_CHECK_EQUAL(resumed({{"a=0", "a=0"}, {"a=0", "a=1"}, {"a=0", "a=2"}}),
                  "a=1|a=1|a=2");
}

CAF_TEST(a rank that began with another version keeps it) {
  CAF_CHECK_EQUAL(resumed({{"a=1", "a=3"}, {"a=2", "a=2"}, {"", ""}}),
                  "a=3|a=2|");
}

CAF_TEST(rewriting the same content is a change) {
  auto files = parse_files("a=1");
  files[0].set_written_ns(1);
  CAF_CHECK(mark_changes(parse_files("a=1"), files)[0].change()
            == proto::FileEntry::WRITTEN);
}

CAF_TEST(files of different ranks never become hard links) {
  std::vector parts{parse_files("a=1 b=1"), parse_files("c=2 d=2")};
  rank_merge all;
  for (auto& part : parts) {
    for (auto& x : part)
      x.set_link_group(1);
    all.add(part = mark_changes({}, part));
  }
  auto files = all.files_of(parts[0]);
  CAF_CHECK(files.at(1).link_group() == 1 && files.at(2).link_group() == 0);
}

CAF_TEST(the newer output of a later rank replaces an old one) {
  CAF_CHECK_EQUAL(outputs({{"m=1", "m=1"}, {"m=1", "m=20"}}), "m=20");
}

CAF_TEST(outputs that differ get the number of their rank) {
  CAF_CHECK_EQUAL(outputs({{"", ""}, {"", "a=1"}, {"", "a=2"}, {"", "a=1"}}),
                  "a=1 a.rank2=2");
  CAF_CHECK_EQUAL(outputs({{"", "a=0 a.rank1=x"}, {"", "a=1"}}),
                  "a=0 a.rank1=x a.rank1.rank1=1");
}

CAF_TEST(a file and a folder of the same name both stay) {
  const std::vector<rank_folder> xs{{"", "a=1"}, {"", "a a/b=2"}};
  CAF_CHECK_EQUAL(resumed(xs), "a=1|a a/b=2");
  CAF_CHECK_EQUAL(outputs(xs), "a=1 a.rank1 a.rank1/b=2");
}
