// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/chunk_cache.hpp"
#include "files/object_writer.hpp"
#include "files/tree_reader.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/os/files.hpp"
#include "tests/files/memory_cluster.hpp"

#include <caf/test/unit_test.hpp>

#include <sys/stat.h>

#include <map>
#include <memory>
#include <random>
#include <string>

using namespace coppice;
using namespace coppice::test;

namespace fs = std::filesystem;

namespace {

std::string seeded_bytes(size_t size, uint32_t seed) {
  std::minstd_rand rng{seed};
  std::string out(size, '\0');
  for (auto& c : out)
    c = static_cast<char>(rng() >> 8);
  return out;
}

/// Returns the mode and contents of everything in a folder.
std::map<std::string, std::string> contents(const fs::path& folder) {
  std::map<std::string, std::string> out;
  for (auto& x : fs::recursive_directory_iterator{folder})
    out[x.path().lexically_relative(folder).string()]
      = x.is_symlink()
          ? "link " + fs::read_symlink(x).string()
          : std::to_string(static_cast<int>(x.status().permissions()))
              + (x.is_directory() ? "/" : " " + unwrap(read_file(x)));
  return out;
}

template <class T>
std::string error_text(const result<T>& x) {
  return x ? "it worked" : x.error().message;
}

bool has_substring(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

proto::FileEntry entry(const std::string& path,
                       const std::string& target = "") {
  proto::FileEntry out;
  out.set_path(path);
  out.set_mode(0644);
  out.set_target(target);
  out.set_kind(target.empty() ? proto::FileEntry::FILE
                              : proto::FileEntry::LINK);
  return out;
}

struct fixture : memory_cluster {
  fixture() {
    before = [this](const proto::Request& x) -> result<> {
      for (auto& range : x.read_files().ranges())
        chunk_reads += is_object_id(range.id(), object_kind::chunk) ? 1 : 0;
      if (requests_left-- <= 0)
        return error{ec::unreachable, "away"};
      return ok();
    };
  }

  /// Stores the folder `in`, and returns the id of its tree.
  std::string tree() {
    return unwrap(store(in)).tree.id();
  }

  /// Returns the paths of the inputs that *pattern* selects.
  std::vector<std::string> names(const std::string& pattern,
                                 const scan_rules& rules = {}) {
    std::vector<std::string> all;
    auto scan = unwrap(scan_files(find_sources(in, pattern, rules), rules));
    all.reserve(scan.files.size());
    for (auto& x : scan.files)
      all.push_back(x.entry.path());
    return all;
  }

  temp_folder folder;
  fs::path in = folder.path() / "in [1]";
  fs::path out = folder.path() / "out";
  /// How many more requests succeed before all fail.
  int requests_left = 1'000'000;
  int chunk_reads = 0;
};

using texts = std::vector<std::string>;

} // namespace

CAF_TEST_FIXTURE_SCOPE(transfer_tests, fixture)

CAF_TEST(a folder arrives with its paths and modes and links) {
  write_text(in / "a/b/large", seeded_bytes(3 * max_message_data + 1, 1));
  write_text(in / "a/zeros", std::string(size_t{2} * max_message_data, '\0'));
  write_text(in / "empty", "");
  write_text(in / "run \xff\n.sh", "#!/bin/sh");
  fs::permissions(in / "run \xff\n.sh", static_cast<fs::perms>(0751));
  fs::create_directory(in / "hollow");
  fs::create_symlink("a/b", in / "link");
  for (auto i = 0; i < 1'200; ++i)
    write_text(in / "many" / std::to_string(i), std::to_string(i % 1'100));
  auto first = unwrap(store(in));
  CAF_CHECK_EQUAL(error_text(fetch(first.tree.id(), out, access())),
                  "it worked");
  CAF_CHECK(contents(in) == contents(out));
  CAF_CHECK(fs::last_write_time(in / "a/zeros")
            == fs::last_write_time(out / "a/zeros"));
  CAF_MESSAGE("only what has changed is sent");
  auto again = unwrap(store(in));
  CAF_CHECK(again.tree.id() == first.tree.id() && again.sent_bytes == 0);
  write_text(in / "many/7", "seven");
  CAF_CHECK(unwrap(store(in)).sent_bytes == 5);
}

CAF_TEST(patterns name files as in a shell) {
  for (auto* name : {"a.csv", "b.log", ".c.csv", "d/e.csv", "d/f/g.log", "[x]"})
    write_text(in / name, "x");
  CAF_CHECK(names("*.csv") == texts{"a.csv"});
  CAF_CHECK(names("./d//e.csv") == texts{"d/e.csv"});
  CAF_CHECK(names("[x]") == texts{"[x]"});
  CAF_CHECK(names("nothing*").empty());
  CAF_CHECK(names("d/", {{"*.log"}}) == (texts{"d", "d/e.csv", "d/f"}));
  CAF_CHECK(names("d", {{"f/"}}) == (texts{"d", "d/e.csv"}));
  CAF_CHECK(names(".", {{"/*.*", "./d/f"}}) == (texts{"[x]", "d", "d/e.csv"}));
  CAF_MESSAGE("what is elsewhere keeps only its own name");
  CAF_CHECK(names((in / "d/f/").string()) == (texts{"f", "f/g.log"}));
  CAF_CHECK(names("d/../a.csv") == texts{"a.csv"});
  write_text(in / "h/e.csv", "x");
  CAF_CHECK(has_substring(
    error_text(scan_files(find_sources(in, "d/../*/e.csv", {}), {})),
    "would have the same name"));
}

CAF_TEST(an interrupted transfer goes on where it was) {
  constexpr auto chunks = 80;
  write_text(in / "large", seeded_bytes(size_t{chunks} * max_message_data, 2));
  requests_left = 40;
  CAF_CHECK_EQUAL(error_text(store(in)), "away");
  requests_left = 1'000;
  auto stored = unwrap(store(in));
  CAF_CHECK(stored.sent_bytes < size_t{chunks - 30} * max_message_data);
  requests_left = 70;
  CAF_CHECK_EQUAL(error_text(fetch(stored.tree.id(), out, access())), "away");
  CAF_CHECK(!fs::exists(out / "large"));
  requests_left = 40;
  CAF_CHECK_EQUAL(error_text(fetch(stored.tree.id(), out, access())),
                  "it worked");
  CAF_CHECK(contents(in) == contents(out));
}

CAF_TEST(a file with more chunks than a page has room for is whole) {
  auto x = entry("huge");
  for (auto i = 0; i < 5'000; ++i)
    x.add_chunks(object_id(object_kind::chunk, std::to_string(i)));
  x.set_chunk_bytes(10);
  x.set_size(49'995);
  texts pages;
  for (auto& y : unwrap(encode_tree({x, entry("next")})))
    if (is_object_id(y.id(), object_kind::page))
      pages.push_back(y.data());
  auto read = unwrap(decode_manifest(pages));
  CAF_CHECK(pages.size() >= 5 && read.size() == 2);
  CAF_CHECK(read[0].SerializeAsString() == x.SerializeAsString());
}

CAF_TEST(a worker fetches a chunk once and distrusts its cache) {
  write_text(in / "a", "some text");
  auto id = tree();
  auto how = access();
  how.cache = std::make_shared<chunk_cache>(folder.path() / "cache", 3 * 4'096);
  CAF_CHECK(fetch(id, out / "1", how) && fetch(id, out / "2", how));
  CAF_CHECK_EQUAL(chunk_reads, 1);
  write_text(folder.path() / "cache"
               / object_id(object_kind::chunk, "some text"),
             "some test");
  CAF_CHECK(fetch(id, out / "3", how) && contents(out / "3") == contents(in));
  write_text(in / "b", "more");
  CAF_CHECK(fetch(tree(), out / "4", how));
  CAF_CHECK(contents(folder.path() / "cache").size() == 3);
}

CAF_TEST(what cannot be stored is named) {
  write_text(in / "small", "x");
  write_text(in / "large", seeded_bytes(5'000, 3));
  policy.max_tree_bytes = 5'000;
  CAF_CHECK(has_substring(error_text(store(in)),
                          "the largest: 'large' (4.9 KiB), 'small'"));
  policy.max_tree_bytes = 5'001;
  policy.max_own_bytes = 4'000;
  CAF_CHECK(has_substring(error_text(store(in)), "the store of files is full"));
  policy.max_own_bytes = 10'000;
  auto scan = unwrap(scan_files({{in, ""}}, {}));
  write_text(in / "small", "longer");
  CAF_CHECK_EQUAL(error_text(store_files(access(), scan.files)),
                  "'small' changed while it was read");
  CAF_REQUIRE_EQUAL(::mkfifo((in / "pipe").c_str(), 0600), 0);
  CAF_CHECK(has_substring(unwrap(scan_files({{in, ""}}, {})).warnings.at(0),
                          "'pipe' is left out"));
  CAF_CHECK(
    has_substring(error_text(scan_files({{in, "in"}}, {.owner = 54'321})),
                  "does not belong"));
}

CAF_TEST(a damaged chunk is found and can be stored again) {
  write_text(in / "a", "some text");
  auto id = tree();
  files_group.edit([](auto& view) {
    put_object_data(view, object_id(object_kind::chunk, "some text"),
                    "some test");
  });
  CAF_CHECK(
    has_substring(error_text(fetch(id, out, access())), "is damaged or lost"));
  CAF_CHECK(!fs::exists(out / "a"));
  CAF_CHECK(unwrap(store(in)).sent_bytes == 9);
  CAF_CHECK(fetch(id, out, access()) && contents(out) == contents(in));
}

CAF_TEST(the store takes nothing that is incomplete or not what its id says) {
  auto how = access();
  auto to = unwrap(object_writer::open(how));
  auto forged = make_object(object_kind::chunk, "a");
  forged.set_data("b");
  CAF_CHECK(has_substring(error_text(to.put({forged})), "damaged on its way"));
  auto x = entry("a");
  x.add_chunks(forged.id());
  CAF_CHECK(
    has_substring(error_text(store_manifest(how, {x})), "does not have"));
  CAF_CHECK(stored_bytes() == 0);
}

CAF_TEST(nothing is written outside the folder) {
  auto outside = folder.path() / "outside";
  write_text(outside / "file", "old");
  auto untouched = contents(outside);
  auto place = [&](const manifest& xs) {
    return error_text(
      fetch(unwrap(store_manifest(access(), xs)), out, access()));
  };
  for (auto& path :
       texts{"../outside/x", outside / "x", "a/../../outside/x", ".", "a//b"})
    CAF_CHECK(has_substring(place({entry(path)}), "has the invalid entry"));
  CAF_CHECK(has_substring(place({entry("a", outside), entry("a/x")}),
                          "a link or a file exists"));
  CAF_MESSAGE("nor through links that were there");
  CAF_CHECK(has_substring(place({entry("a/x")}), "a link or a file exists"));
  fs::create_symlink(outside / "file", out / "soft");
  fs::create_hard_link(outside / "file", out / "hard");
  CAF_CHECK_EQUAL(place({entry("hard"), entry("soft")}), "it worked");
  CAF_CHECK(contents(outside) == untouched);
}

CAF_TEST(each piece finds its item in a stored list) {
  proto::Split split;
  for (auto i = 0; i < 30'000; ++i)
    split.add_items("/data/" + std::to_string(i));
  unwrap(store_items(access(), split));
  CAF_CHECK(split.count() == 30'000 && split.items().empty());
  for (auto i : {0u, 4'700u, 29'999u})
    CAF_CHECK(unwrap(tree_reader{}.item(access(), split.stored_items(), i))
              == "/data/" + std::to_string(i));
  CAF_CHECK(!tree_reader{}.item(access(), split.stored_items(), 30'000));
}

CAF_TEST_FIXTURE_SCOPE_END()
