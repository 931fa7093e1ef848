// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests which files a piece gets, and the key that covers them.

#include "files/work_keys.hpp"

#include "files/attempt_files.hpp"
#include "files/chunk_cache.hpp"
#include "files/piece_inputs.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/spec/piece_turns.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/text/strings.hpp"
#include "tests/files/memory_cluster.hpp"

#include <caf/test/unit_test.hpp>

#include <google/protobuf/text_format.h>

#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

using namespace coppice;
using namespace coppice::test;

namespace {

proto::TaskSpec parse_spec(const std::string& text) {
  proto::TaskSpec out;
  CAF_REQUIRE(google::protobuf::TextFormat::ParseFromString(text, &out));
  return out;
}

/// Names the digests in which two keys differ.
std::string differences(const proto::ReuseKey& x, const proto::ReuseKey& y) {
  std::string out = x.command() == y.command() ? "" : "command";
  out += x.variables() == y.variables() ? "" : "variables";
  out += x.environment() == y.environment() ? "" : "environment";
  out += x.inputs() == y.inputs() ? "" : "inputs";
  CAF_CHECK_EQUAL(x.id() == y.id(), out.empty());
  return out;
}

struct fixture : memory_cluster {
  fixture() {
    before = [this](auto& x) -> result<> {
      objects_read += x.read_files().ranges_size();
      return ok();
    };
  }

  /// Stores files with these texts, and returns their tree in quotes. Each call
  /// gives them other times.
  std::string tree(const std::map<std::string, std::string>& files,
                   uint32_t mode = 0644) {
    temp_folder from;
    for (auto& [path, text] : files)
      write_text(from.path() / path, text);
    auto xs = unwrap(store(from.path())).entries;
    for (auto& x : xs)
      if (x.kind() == proto::FileEntry::FILE) {
        x.set_mode(mode);
        x.set_written_ns(++clock);
      }
    return "'" + unwrap(store_manifest(access(), xs)) + "'";
  }

  proto::ReuseKey key_of(const std::string& spec,
                         const work_context& context = {}) {
    return unwrap(work_keys{parse_spec(spec), context}.key_of_job(access()));
  }

  std::vector<proto::PieceTurn> turns_of(const proto::TaskSpec& job,
                                         const proto::WorkTurn& work = {}) {
    std::vector<proto::PieceTurn> out(count_pieces(job.split()));
    for (uint32_t i = 0; i < out.size(); ++i) {
      out[i].set_piece(i);
      *out[i].mutable_work() = work;
    }
    unwrap(work_keys{job, {}}.fill(access(), out));
    return out;
  }

  /// Returns the paths that a worker places for a task.
  std::string placed_for(proto::TaskSpec spec) {
    temp_folder to;
    auto how = access();
    how.cache = std::make_shared<chunk_cache>(to.path() / "cache", 1 << 20);
    std::shared_ptr<const manifest> files;
    auto done = fetch_inputs(how, {{}, to.path(), to.path() / "work", {}}, spec,
                             {}, &files);
    return done ? join(*files, " ", &proto::FileEntry::path)
                : done.error().message;
  }

  int64_t clock = 0;
  int objects_read = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(work_keys_tests, fixture)

CAF_TEST(each part of the work changes its own digest) {
  auto plain = key_of("exec {}");
  for (auto* x :
       {"product: 'p' exec {}", "name: 'n' exec {}",
        "run_as {owner: 'o'} exec {}", "labels: 'a=b' exec {}",
        "node: 'n' exec {}", "exec {argv: 'a'}", "exec {script: 'a'}",
        "exec {stdin: 'a'}", "exec {nodes: 2}", "exec {files {outputs: 'a'}}",
        "exec {files {excludes: 'a'}}"})
    CAF_CHECK_EQUAL(differences(plain, key_of(x)), "command");
  CAF_CHECK_EQUAL(
    differences(key_of("exec {argv: 'ab'}"), key_of("exec {argv: ['a', 'b']}")),
    "command");
  CAF_CHECK_EQUAL(differences(plain, key_of("exec {}", {.owner = "o"})),
                  "command");
  CAF_CHECK_EQUAL(differences(plain, key_of("exec {}", {.awaited = "a"})),
                  "inputs");
  CAF_CHECK_EQUAL(differences(plain, key_of("exec {env {key: 'A'}}")),
                  "variables");
  CAF_CHECK_EQUAL(differences(plain, key_of("exec {runs_in {image: 'a'}}")),
                  "environment");
  CAF_CHECK_EQUAL(
    differences(
      plain,
      key_of("priority: 1 retry {attempts: 2} exec {resources {cpus: 2}}")),
    "");
  CAF_CHECK_EQUAL(
    differences(key_of("exec {nodes: 2 mpi: true}"),
                key_of("exec {nodes: 2 mpi: true resources {cpus: 2}}")),
    "command");
}

CAF_TEST(a key has the paths and contents of files but not their times) {
  for (auto [begin, end, digest] :
       {std::tuple{"exec {files {inputs {tree: ", "}}}", "inputs"},
        {"exec {files {inputs {is_readonly: true tree: ", "}}}", "inputs"},
        {"exec {runs_in {setup {tree: ", "}}}", "environment"}}) {
    auto key = key_of(begin + tree({{"a", "1"}}) + end);
    CAF_CHECK_EQUAL(
      differences(key, key_of(begin + tree({{"a", "1"}}, 0600) + end)), "");
    for (auto& other :
         {tree({{"a", "2"}}), tree({{"b", "1"}}), tree({{"a", "1"}}, 0755)})
      CAF_CHECK_EQUAL(differences(key, key_of(begin + other + end)), digest);
  }
}

CAF_TEST(a row keeps its key if it moves and other rows or columns change) {
  auto job = [&](const std::string& items, const std::string& files) {
    return parse_spec("reuse: true split {piece_name: '{{item.s}}' items: "
                      + items
                      + "} exec {script: 'x' files {outputs: 'o' inputs {path: "
                        "'p' is_row: true tree: "
                      + files + "}}}");
  };
  auto old = turns_of(job(R"(['{"s":"A"}', '{"s":"B"}'])",
                          tree({{"0/r/a", "a"}, {"1/r/b", "b"}})));
  auto now = job(R"(['{"s":"B","n":1}', '{"s":"C","n":1}', '{"s":"A","n":1}'])",
                 tree({{"0/r/b", "b"}, {"2/r/a", "new"}}));
  for (auto is_stored : {false, true}) {
    if (is_stored)
      unwrap(store_items(access(), *now.mutable_split()));
    auto turns = turns_of(now);
    CAF_CHECK_EQUAL(join(turns, " ", &proto::PieceTurn::name), "B C A");
    CAF_CHECK_EQUAL(differences(old[1].work().key(), turns[0].work().key()),
                    "");
    CAF_CHECK_EQUAL(differences(old[0].work().key(), turns[2].work().key()),
                    "inputs");
    CAF_CHECK_EQUAL(placed_for(split_spec{now}.piece(2)), "r r/a");
    CAF_CHECK_EQUAL(placed_for(split_spec{now}.piece(1)), "");
  }
}

CAF_TEST(equal items are separate pieces and equal names are refused) {
  auto job
    = parse_spec("reuse: true split {items: ['a', 'b', 'a', '/']} exec {}");
  auto turns = turns_of(job);
  CAF_CHECK_EQUAL(differences(turns[0].work().key(), turns[2].work().key()),
                  "command");
  job.mutable_split()->set_items(1, "a");
  CAF_CHECK_EQUAL(
    differences(turns[2].work().key(), turns_of(job)[1].work().key()), "");
  job.mutable_split()->set_piece_name("{{item}}");
  turns = turns_of(job);
  CAF_CHECK_EQUAL(join(turns, ",", &proto::PieceTurn::name), "a,,,");
  for (auto& x : turns)
    CAF_CHECK_EQUAL(x.skipped() == proto::BAD_INPUT, x.piece() > 0);
}

CAF_TEST(a piece with each gets the matching outputs of its source) {
  auto job = parse_spec(
    "reuse: true split {items: ['s', 't'] each: ['a', 'b']} exec {files "
    "{outputs: 'o' inputs {job: 'a' path: '{{item}}.*' is_each: true}}}");
  auto work = [&](const std::map<std::string, std::string>& files,
                  uint32_t attempt_of_a, uint32_t attempt_of_b) {
    proto::WorkTurn out;
    CAF_REQUIRE(google::protobuf::TextFormat::ParseFromString(
      "sources {job: 'a' tree: " + tree(files)
        + " origin {attempt: " + std::to_string(attempt_of_a)
        + "}} sources {job: 'b' origin {attempt: "
        + std::to_string(attempt_of_b) + "}}",
      &out));
    return out;
  };
  auto first = work({{"s.bam", "1"}, {"log", "1"}}, 1, 1);
  auto turns = turns_of(job, first);
  CAF_CHECK_EQUAL(turns[1].error().message(),
                  "input 'a:t.*': the piece of that job has no such output");
  auto compare = [&](const proto::WorkTurn& x) {
    return differences(turns[0].work().key(), turns_of(job, x)[0].work().key());
  };
  CAF_CHECK_EQUAL(compare(work({{"s.bam", "1"}, {"log", "2"}}, 2, 1)), "");
  CAF_CHECK_EQUAL(compare(work({{"s.bam", "2"}}, 1, 1)), "inputs");
  CAF_CHECK_EQUAL(compare(work({{"s.bam", "1"}}, 1, 2)), "inputs");
  unwrap(store_items(access(), *job.mutable_split()));
  auto piece = split_spec{job}.piece(0);
  give_sources(piece, first.sources());
  CAF_CHECK_EQUAL(placed_for(piece), "a/s.bam");
}

CAF_TEST(a piece of split_files gets its file) {
  const split_spec job{
    parse_spec("split {items: ['a/1', 'a/2']} exec {files {inputs {job: 'a' "
               "path: '*' is_split: true tree: "
               + tree({{"a/1", ""}, {"a/10", ""}}) + "}}}")};
  CAF_CHECK_EQUAL(placed_for(job.piece(0)), "a/1");
  CAF_CHECK(placed_for(job.piece(1)).contains("not among"));
}

CAF_TEST(a row is found in few pages even beside large files) {
  temp_folder folder;
  write_text(folder.path() / "f", "x");
  auto file = unwrap(store(folder.path())).entries.at(0);
  manifest all;
  constexpr auto rows = 200;
  for (auto i = 0; i < rows; ++i) {
    auto& x = all.emplace_back(file);
    x.set_path(std::to_string(i) + '/' + std::string(3'000, 'f'));
    // These continue over several pages.
    for (; i % 100 == 17 && x.size() < 2'100; x.set_size(x.size() + 1))
      x.add_chunks(file.chunks(0));
  }
  sort_manifest(all);
  auto id = unwrap(store_manifest(access(), all));
  tree_reader reader;
  objects_read = 0;
  for (auto i = rows; i >= 0; --i) {
    auto found
      = unwrap(reader.entries(access(), id, paths_below(std::to_string(i))));
    CAF_REQUIRE_EQUAL(found.size(), i < rows ? 1u : 0u);
    CAF_CHECK(found.empty()
              || is_same_entry(found[0], *find_entry(all, found[0].path())));
    CAF_CHECK(objects_read <= (i == rows ? 8 : 18));
  }
}

CAF_TEST(fetched results are left out of local inputs) {
  auto local = tree({{"a/points", ""},
                     {"a/run.sh", ""},
                     {"b/0/score", ""},
                     {"b/S1/score", ""},
                     {"b/S1/log", ""},
                     {"c/score", ""}});
  auto spec = [&](const char* path, const std::string& more = "") {
    return parse_spec(
      "exec {files {inputs {job: 'a' path: 'points' tree: " + tree({})
      + "} inputs {job: 'b' path: 's*' tree: " + tree({}) + "} inputs {path: '"
      + path + "' tree: " + local + more + "}}}");
  };
  auto gathered = [&](proto::TaskSpec x) {
    auto& files = *x.mutable_exec()->mutable_files();
    unwrap(store_without_fetched_results(access(), files));
    return join(unwrap(read_manifests(access(), {files.inputs(2).tree()}))[0],
                " ", &proto::FileEntry::path);
  };
  const std::string rest = "a a/run.sh b b/S1 b/S1/log c c/score";
  CAF_CHECK_EQUAL(gathered(spec(".")), rest);
  CAF_CHECK_EQUAL(gathered(spec(".", " is_readonly: true")), rest);
  CAF_CHECK_EQUAL(placed_for(spec(".")), rest);
  CAF_CHECK(gathered(spec("a/points")).contains("a/points"));
}

CAF_TEST(only a transient error fails a whole batch) {
  auto job
    = parse_spec("reuse: true split {count: 1} exec {files {inputs {tree: '"
                 + object_id(object_kind::tree, "lost") + "'}}}");
  CAF_CHECK(turns_of(job)[0].skipped() == proto::BAD_INPUT);
  job.mutable_exec()->mutable_files()->mutable_inputs(0)->set_tree(
    unwrap(store_manifest(access(), {})));
  work_keys keys{job, {}};
  std::vector<proto::PieceTurn> turns(1);
  auto working = std::exchange(
    before, [](auto&) -> result<> { return error{ec::unreachable, "away"}; });
  CAF_CHECK(!keys.fill(access(), turns));
  before = working;
  unwrap(keys.fill(access(), turns));
  CAF_CHECK_EQUAL(turns[0].work().key().id().size(), 32u);
}

CAF_TEST_FIXTURE_SCOPE_END()
