// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Chunk files, the limits of the store, and transfers that are avoided.

#include "files/attempt_files.hpp"
#include "files/chunk_cache.hpp"
#include "files/collector.hpp"
#include "files/copies/readonly_inputs.hpp"
#include "files/environments/environment_shelf.hpp"
#include "files/object_reader.hpp"
#include "files/object_writer.hpp"
#include "files/output_removal.hpp"
#include "files/resume_files.hpp"
#include "files/task_outputs.hpp"
#include "runtime/files/file_patches.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/folder_walk.hpp"
#include "tests/files/simulated_managers.hpp"

#include <caf/test/unit_test.hpp>

#include <random>
#include <thread>

using namespace coppice;
using namespace coppice::test;

namespace fs = std::filesystem;

namespace {

constexpr size_t mib = size_t{1} << 20;

struct large_fixture : simulated_managers {
  large_fixture() {
    fs::create_directories(work);
    how.cache = std::make_shared<chunk_cache>(top / "cache", 64 * mib);
    how.readonly_inputs = std::make_shared<environment_shelf>(
      top / "inputs", environment_shelf::limits{});
  }

  ~large_fixture() {
    remove_folder(top / "inputs");
  }

  result<stored_files> store_as(const file_access& who, const fs::path& path) {
    return store_files(who,
                       unwrap(scan_files({{path, path.filename()}}, {})).files);
  }

  result<stored_files> store_text(const std::string& text) {
    write_text(top / "file", text);
    return store_as(how, top / "file");
  }

  result<> store_output(const char* name) {
    proto::TaskFiles named;
    named.add_outputs(name);
    std::vector<std::string> warnings;
    return store_outputs(how, at, named, warnings);
  }

  /// Fetches these input trees for a new attempt, and returns its folders.
  result<attempt_context> start_with(const std::string& readonly,
                                     const std::string& ordinary = "") {
    auto dir = top / ("attempt-" + std::to_string(++attempts));
    attempt_context out{at.key, dir, dir / "work", {}, 0, {}, top / "inputs"};
    proto::TaskSpec spec;
    for (auto& tree : {readonly, ordinary})
      if (!tree.empty()) {
        auto& input = *spec.mutable_exec()->mutable_files()->add_inputs();
        input.set_path("data");
        input.set_tree(tree);
        input.set_is_readonly(tree == readonly);
      }
    auto done = fetch_inputs(how, out, spec);
    return done ? result<attempt_context>{out} : done.error();
  }

  /// Returns whether an unreferenced tree survives two garbage collections that
  /// are *ms* apart.
  bool survives_collection(const std::string& tree, int64_t ms) {
    unwrap(collect_files(how));
    pass(ms);
    unwrap(collect_files(how));
    return read_manifests(access(), {tree}).has_value();
  }

  temp_folder folder;
  fs::path top = folder.path();
  fs::path work = top / "attempt/work";
  proto::TaskRef task = shard.leased_task();
  /// The attempt whose outputs are stored.
  attempt_context at{{machine::key(task), 1}, work.parent_path(), work, {}};
  /// The worker's access to the file store.
  file_access how = worker_access();
  int attempts = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(large_files_tests, large_fixture)

CAF_TEST(only chunks above 64 KiB leave the tables) {
  for (auto size : {small_chunk_bytes, small_chunk_bytes + 1}) {
    const std::string text(size, 'x');
    auto id = object_id(object_kind::chunk, text);
    unwrap(store_text(text));
    auto in_tables = files_group.read(
      [&](auto& view) { return get_object_data(view, id).size(); });
    CAF_CHECK_EQUAL(in_tables, size == small_chunk_bytes ? size : 0);
    CAF_CHECK(unwrap(read_objects(worker_access(), {id})).at(0) == text);
  }
}

CAF_TEST(a client gives an input the same id in every kind of store) {
  write_text(top / "file", std::string(mib, 'x'));
  memory_cluster without_chunk_files;
  auto client = worker_access();
  client.is_node = false;
  auto in_tables
    = unwrap(store_as(without_chunk_files.access(), top / "file")).tree.id();
  CAF_CHECK(unwrap(store_as(client, top / "file")).tree.id() == in_tables);
}

CAF_TEST(the chunks of a row do not depend on the other rows) {
  write_text(top / "file", std::string(mib, 'x'));
  policy.max_tree_bytes = 300 * mib;
  auto client = worker_access();
  client.is_node = false;
  auto files = unwrap(scan_files({{top / "file", "file"}}, {})).files;
  auto alone = unwrap(store_contents(client, files, nullptr)).front();
  for (auto i = 100; i < 356; ++i)
    files.emplace_back(scanned_file{alone, {}, {}})
      .entry.set_path("file" + std::to_string(i));
  CAF_CHECK(
    is_same_entry(unwrap(store_contents(client, files, nullptr))[0], alone));
}

CAF_TEST(limits follow the disk but never fall below those of the log) {
  constexpr uint64_t gib = uint64_t{1} << 30;
  set_limits(policy, {}, 1'000 * gib);
  CAF_CHECK(policy.max_own_bytes == 500 * gib
            && policy.max_tree_bytes == 500 * gib);
  set_limits(policy, {}, gib);
  CAF_CHECK(policy.max_own_bytes == 10 * gib);
  set_limits(policy, {gib, 2 * gib}, 1'000 * gib);
  CAF_CHECK(policy.max_own_bytes == 2 * gib && policy.max_tree_bytes == gib);
  CAF_CHECK(warn_of_full_store(gib * 3 / 2, policy).empty());
  CAF_CHECK(!warn_of_full_store(gib * 7 / 4, policy).empty());
}

CAF_TEST(a cap stops only its product) {
  how.uploader.set_product("lab");
  how.uploader.set_max_bytes(150'000);
  CAF_CHECK(store_text(std::string(100'000, 'a')));
  auto refused = store_text(std::string(100'000, 'b'));
  CAF_CHECK(!refused
            && refused.error().message.find("product lab")
                 != std::string::npos);
  how.uploader.Clear();
  CAF_CHECK(store_text(std::string(100'000, 'b')));
}

CAF_TEST(a lost chunk can be stored again in a full store) {
  const std::string text(100'000, 'a');
  policy.max_own_bytes = 150'000;
  unwrap(store_text(text));
  proto::Request lost;
  lost.mutable_store_files()->add_damaged(object_id(object_kind::chunk, text));
  unwrap(answer(lost));
  CAF_CHECK(unwrap(store_text(text)).sent_bytes == text.size());
  CAF_CHECK(!store_text(std::string(100'000, 'b')));
}

CAF_TEST(a superseded checkpoint goes within minutes unless a backup has it) {
  policy.grace = std::chrono::days{7};
  how.uploader.set_is_checkpoint(true);
  auto in_backup = unwrap(store_text("first")).tree.id();
  pass(1);
  proto::Request hold;
  hold.mutable_sweep_files()->mutable_change()->set_backup(true);
  unwrap(answer(hold));
  pass(1);
  auto later = unwrap(store_text("second")).tree.id();
  how.uploader.Clear();
  auto input = unwrap(store_text("third")).tree.id();
  CAF_CHECK(!survives_collection(later, 300'000));
  CAF_CHECK(survives_collection(in_backup, 300'000)
            && survives_collection(input, 300'000));
}

CAF_TEST(outputs can be removed once the task has ended) {
  write_text(work / "out", std::string(100'000, 'x'));
  unwrap(store_output("out"));
  auto id = to_string(at.key.task);
  auto remove = [&](const proto::Request& x) -> result<proto::Reply> {
    return x.has_remove_outputs()
             ? reply_for_files(shard.run(unwrap(command_for_files(x, policy))),
                               policy)
             : answer(x);
  };
  proto::Request early;
  early.mutable_remove_outputs()->set_id(id);
  CAF_CHECK(remove(early).error().code == ec::conflict);
  shard.finish(task, 1, proto::SUCCEEDED);
  auto client = access();
  client.ask = [&](auto xs) { return std::vector{unwrap(remove(xs.at(0)))}; };
  CAF_CHECK_EQUAL(unwrap(remove_outputs(client, id)).bytes(), 100'000u);
  CAF_CHECK(unwrap(read_outputs(access(), id, "")).is_removed);
  survives_collection("", 60'000);
  CAF_CHECK_EQUAL(stored_bytes(), 0u);
}

CAF_TEST(many small files are stored in the order of their rows) {
  for (auto i = 0; i < 5'000; ++i)
    write_text(top / "many" / std::to_string(i), std::to_string(i));
  std::vector<std::string> ids;
  before = [&](const proto::Request& x) -> result<> {
    for (auto& y : x.store_files().objects())
      if (is_object_id(y.id(), object_kind::chunk))
        ids.push_back(y.id());
    return ok();
  };
  auto tree = unwrap(store_as(how, top / "many")).tree.id();
  CAF_CHECK(ids.size() == 5'000 && std::ranges::is_sorted(ids));
  auto all = unwrap(read_manifests(how, {tree})).front();
  CAF_CHECK_EQUAL(find_entry(all, "many/42")->chunks(0),
                  object_id(object_kind::chunk, "42"));
}

CAF_TEST(a worker keeps what it has stored) {
  write_text(work / "out", std::string(2 * mib, 'x'));
  unwrap(store_output("out"));
  CAF_CHECK(
    how.cache->get(object_id(object_kind::chunk, std::string(2 * mib, 'x'))));
  CAF_CHECK(how.cache->recent->list().bytes().contains(
    key_of_files(to_string(at.key.task))));
}

CAF_TEST(only the end of a growing file is copied) {
  proto::TaskFiles named;
  named.add_resume("log");
  resume_files saver{at, named};
  std::string text(8 * mib + 10, 'a');
  // Saves the file, and returns the disk space that its temporary copy used.
  auto save = [&] {
    write_text(work / "log", text);
    uint64_t copied = 0;
    auto tree = unwrap(saver.save_running(how, [&](bool) {
      if (struct stat file_status{};
          ::stat((top / "attempt-copy/1").c_str(), &file_status) == 0)
        copied = static_cast<uint64_t>(file_status.st_blocks) * 512;
    }));
    unwrap(fetch(tree.value().tree.id(), top / "out", how));
    CAF_CHECK(unwrap(read_file(top / "out/work/log")) == text);
    return copied;
  };
  save();
  text += "more";
  auto of_growth = save();
  // On a file system with reflinks, shared blocks count towards the copy too.
  CAF_CHECK(of_growth < mib || of_growth >= text.size());
  CAF_MESSAGE("the copy took " << of_growth << " bytes");
  text[0] = 'b';
  text += "more";
  auto of_edit = save();
  CAF_CHECK(of_edit < mib || of_edit >= text.size());
  text[5 * mib] = 'b';
  text += "more";
  save();
  text += "more";
  save();
}

CAF_TEST(a save sends only the blocks that have changed) {
  proto::TaskFiles named;
  named.add_resume("state");
  std::mt19937_64 random{1};
  std::string text(9 * mib + 10, 'a');
  std::ranges::generate(text, [&] { return static_cast<char>(random()); });
  auto saver = std::make_unique<resume_files>(at, named);
  size_t sent = 0;
  how.ask = [&, ask = how.ask](std::vector<proto::Request> xs) {
    for (auto& x : xs)
      sent += x.ByteSizeLong();
    return ask(std::move(xs));
  };
  auto has_patches = false;
  auto written_at = fs::file_time_type::clock::now();
  for (size_t round = 0; round < 24; ++round) {
    // Some rounds rewrite much of a chunk, or change the size.
    auto is_small = round % 6 != 0;
    if (round % 12 == 6)
      text.resize(round == 6 ? 3 * mib + 5 : 8 * mib, 'b');
    for (auto n = is_small ? 3 : 50; n > 0; --n)
      ++text[random() % (is_small ? text.size() : 3 * mib)];
    write_text(work / "state", text);
    // The size and the time of the file do not show the change.
    fs::last_write_time(work / "state", written_at);
    sent = 0;
    auto saved = round % 3 == 2 ? saver->save_ended(how)
                                : saver->save_running(how, [](bool) {});
    auto tree = unwrap(std::move(saved)).value().tree.id();
    // A chunk that has many patches is stored afresh.
    CAF_CHECK(!is_small || round > 5 || sent < size_t{4} * patch_block_bytes);
    auto entries = unwrap(read_manifests(how, {tree})).front();
    auto& entry = *find_entry(entries, "work/state");
    has_patches |= entry.patches_size() > 0;
    for (auto& chunk : chunks_of(entry)) {
      size_t bytes = 0;
      for (auto& patch : chunk.patches)
        bytes += chunk.size_of(patch) - sizeof(block_set);
      CAF_CHECK_LESS_OR_EQUAL(bytes, chunk.range.size / 2 + patch_block_bytes);
    }
    unwrap(fetch(tree, top / "out", how));
    CAF_REQUIRE(unwrap(read_file(top / "out/work/state")) == text);
    // The next attempt continues from the stored version.
    if (round % 4 == 3) {
      saver = std::make_unique<resume_files>(at, named);
      saver->mark_as_saved(entries);
    }
  }
  CAF_CHECK(has_patches);
}

// For 0.14.
CAF_TEST(the store and its readers announce that they know patches) {
  auto reads = 0;
  auto watched = how;
  watched.cache = nullptr;
  watched.ask = [&](std::vector<proto::Request> xs) {
    for (auto& x : xs)
      if (x.read_files().ranges_size() > 0) {
        CAF_CHECK(x.read_files().knows_patches());
        ++reads;
      }
    return how.ask(std::move(xs));
  };
  write_text(top / "data/a", "text");
  auto tree = unwrap(store_as(how, top / "data")).tree.id();
  CAF_CHECK(read_manifests(watched, {tree}).has_value() && reads > 0);
  CAF_CHECK(unwrap(object_writer::open(how)).limits().takes_patches());
}

CAF_TEST(tasks share one copy of a read - only input) {
  write_text(top / "data/sub/a", "text");
  auto tree = unwrap(store_as(how, top / "data")).tree.id();
  auto first = unwrap(start_with(tree));
  auto second = unwrap(start_with(tree));
  auto file = first.working_folder / "data/sub/a";
  CAF_CHECK(fs::equivalent(file, second.working_folder / "data/sub/a"));
  CAF_CHECK(fs::status(file).permissions() == fs::perms{0444});
  CAF_CHECK(check_readonly_inputs(first));
  auto scan
    = unwrap(scan_files({{first.working_folder, ""}}, scan_rules_for(first)));
  CAF_CHECK(scan.files.empty());
  fs::copy_symlink(first.working_folder / "data", first.working_folder / "own");
  scan
    = unwrap(scan_files({{first.working_folder, ""}}, scan_rules_for(first)));
  CAF_CHECK(scan.files.size() == 1 && scan.warnings.size() == 1);
  CAF_MESSAGE("a change fails those who have used it, and no later task");
  // Sleep longer than the resolution of file timestamps.
  std::this_thread::sleep_for(std::chrono::milliseconds{20});
  auto written = fs::last_write_time(file);
  fs::permissions(file, fs::perms::owner_all);
  write_text(file, "test");
  fs::last_write_time(file, written);
  fs::permissions(file, fs::perms{0444});
  auto third = unwrap(start_with(tree));
  CAF_CHECK_EQUAL(unwrap(read_file(third.working_folder / "data/sub/a")),
                  "text");
  CAF_CHECK(check_readonly_inputs(third));
  CAF_CHECK(!check_readonly_inputs(second));
}

CAF_TEST(another input may repeat a read - only one but not change it) {
  write_text(top / "data/a", "text");
  auto shared = unwrap(store_as(how, top / "data")).tree.id();
  write_text(top / "code", "code");
  auto both
    = unwrap(scan_files({{top / "data", "data"}, {top / "code", "code"}}, {}));
  auto place = unwrap(
    start_with(shared, unwrap(store_files(how, both.files)).tree.id()));
  CAF_CHECK(fs::is_symlink(place.working_folder / "data")
            && fs::exists(place.working_folder / "code"));
  write_text(top / "data/b", "new");
  auto refused
    = start_with(shared, unwrap(store_as(how, top / "data")).tree.id());
  CAF_CHECK(!refused
            && refused.error().message.find("'data/b'") != std::string::npos);
}

CAF_TEST_FIXTURE_SCOPE_END()
