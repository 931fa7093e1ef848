// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests storing outputs and restart files, and reading an attempt's folder.

#include "files/attempt_files.hpp"

#include "files/changed_inputs.hpp"
#include "files/chunk_cache.hpp"
#include "files/folder_fetcher.hpp"
#include "files/folder_reader.hpp"
#include "files/placed_inputs.hpp"
#include "files/resume_files.hpp"
#include "files/unnamed_files.hpp"
#include "runtime/os/files.hpp"
#include "tests/files/memory_cluster.hpp"

#include <caf/test/unit_test.hpp>

#include <sys/stat.h>

#include <string>

using namespace coppice;
using namespace coppice::test;

namespace fs = std::filesystem;

namespace {

std::string paths_in(const manifest& xs) {
  std::string out;
  for (auto& x : xs)
    out += x.path() + (x.target().empty() ? "" : ">" + x.target()) + ' ';
  return out;
}

std::string paths_in(const scanned_files& xs) {
  manifest entries;
  for (auto& x : xs)
    entries.push_back(x.entry);
  return paths_in(entries);
}

struct fixture : memory_cluster {
  fixture() {
    fs::create_directories(work);
    node_access.ask = [this](std::vector<proto::Request> xs) {
      std::vector<proto::Reply> replies(xs.size());
      for (size_t i = 0; i < xs.size(); ++i) {
        xs[i].mutable_folder()->set_has_files(true);
        auto folder_reply = requests_left-- > 0
                              ? read_folder(at.folder, xs[i].folder())
                              : error{ec::unreachable, "away"};
        if (folder_reply)
          *replies[i].mutable_folder() = folder_reply.value();
        else
          replies[i].mutable_error()->set_code(
            static_cast<uint32_t>(folder_reply.error().code));
      }
      return replies;
    };
  }

  std::string paths_of(const std::string& tree) {
    return paths_in(unwrap(read_manifests(access(), {tree})).front());
  }

  result<> store_all(std::initializer_list<const char*> outputs) {
    proto::TaskFiles files;
    for (auto* x : outputs)
      files.add_outputs(x);
    std::vector<std::string> warnings;
    return store_outputs(access(), at, files, warnings);
  }

  std::string stored_outputs() {
    return paths_of(shard.read([&](auto& view) {
      return get_task_files(view, at.key.task).outputs().id();
    }));
  }

  resume_files track_restart_files(std::initializer_list<const char*> paths,
                                   proto::TaskFiles files = {}) const {
    for (auto* x : paths)
      files.add_resume(x);
    resume_files made{at, files};
    made.mark_as_saved();
    return made;
  }

  std::string text_in(const resume_files::saved& tree, const char* name) {
    unwrap(fetch(unwrap(tree).value().tree.id(), out, access()));
    return unwrap(read_file(out / "work" / name));
  }

  /// Does what `coppice checkpoint` does for the file or folder *name*.
  folder_snapshot capture(const char* name) const {
    const placed_inputs placed{at.folder};
    auto saved = folder_snapshot::read(at.folder / saved_list_entry, {});
    auto x = unwrap(capture_snapshot(
      {at, read_snapshot_rules(at.folder), placed, saved, work / name},
      {at.folder / moment_entry, [&](const scanned_file& y) {
         return !placed.contains(y) && !saved.find_stored(y);
       }}));
    unwrap(x.write(at.folder / moment_entry / snapshot_list_entry));
    return x;
  }

  /// Makes the files in the working folder the inputs of the attempt.
  proto::TaskFiles place_inputs() {
    proto::TaskFiles files;
    files.add_inputs()->set_tree(unwrap(store(work)).tree.id());
    unwrap(placed_inputs::record(
      at, *unwrap(cached_manifest(access(), files.inputs(0).tree())), {}));
    return files;
  }

  /// Downloads the entries *xs* of the attempt's folder into `out`.
  result<> get(manifest xs) {
    auto to = unwrap(target_folder::open(out, {}));
    return fetch_folder(node_access, from, xs, to);
  }

  result<> get() {
    return get(unwrap(list_folder(node_access, from, "", false)));
  }

  temp_folder folder;
  fs::path work = folder.path() / "attempt/work";
  fs::path out = folder.path() / "out";
  /// The attempt whose files are stored.
  attempt_context at{
    {machine::key(shard.leased_task()), 1}, work.parent_path(), work, {}};
  /// A freezer that leaves the command running.
  command_freezer no_pause = [](bool) {};
  /// The attempt's folder, as the source of downloads.
  attempt_folder from{"1.1.1"};
  file_access node_access;
  /// Number of folder requests that succeed before the node is unreachable.
  int requests_left = 1'000'000;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(attempt_files_tests, fixture)

CAF_TEST(an output that is missing or too large costs no other) {
  policy.max_tree_bytes = 1 << 20;
  write_text(work / "a", std::string(400'000, 'a'));
  write_text(work / "model", std::string(700'000, 'm'));
  write_text(work / "z", std::string(400'000, 'z'));
  auto missing = store_all({"a", "b", "c"});
  CAF_CHECK(missing.error().message
            == "the command did not write its output 'b', nor 'c'");
  CAF_CHECK(stored_outputs() == "a ");
  CAF_CHECK(is_beyond_limits(store_all({"."}).error()));
  CAF_CHECK(stored_outputs() == "a z ");
  auto both = store_all({".", "typo"}).error();
  CAF_CHECK(is_missing_output(both) && is_beyond_limits(both));
  CAF_CHECK(left_outputs_unstored(both)
            && !left_outputs_unstored(missing.error()));
  // A failed task stores only the message.
  for (auto& x : {missing.error(), both, store_all({"."}).error()})
    CAF_CHECK(restore_output_error(x.message).cause == x.cause);
}

CAF_TEST(links into the folder work wherever it is placed) {
  write_text(work / "d/real", "x");
  fs::create_symlink(work / "d/real", work / "d/absolute");
  fs::create_symlink(work / "d/absolute", work / "d/chained");
  fs::create_symlink("../../work/d/real", work / "d/around");
  fs::create_symlink("./real", work / "d/plain");
  fs::create_symlink("/etc/passwd", work / "d/outside");
  unwrap(store_all({"d"}));
  CAF_CHECK_EQUAL(stored_outputs(),
                  "d d/absolute>real d/around>real d/chained>absolute "
                  "d/outside>/etc/passwd d/plain>./real d/real ");
}

CAF_TEST(a link to resume from brings what it points to) {
  auto files = track_restart_files({"latest", "way/state"});
  write_text(work / "epoch-7", "7");
  write_text(work / "real/state", "s");
  fs::create_symlink(work / "epoch-7", work / "latest");
  fs::create_symlink("real", work / "way");
  CAF_CHECK_EQUAL(
    paths_of(unwrap(files.save_ended(access())).value().tree.id()),
    "work work/epoch-7 work/latest>epoch-7 work/real work/real/state "
    "work/way>real ");
  fs::remove(work / "latest");
  fs::create_symlink("/etc/passwd", work / "latest");
  CAF_CHECK(!files.check_fit(access()));
}

CAF_TEST(all links on the way to a restart file count as restart files) {
  proto::TaskFiles files;
  files.add_resume("state");
  write_text(work / "v3/file", "3");
  write_text(work / "v3/other", "no progress");
  fs::create_symlink("v3", work / "current");
  std::string expected = "work/current>v3 ";
  std::string target = "current/file";
  for (auto name = 'd'; name < 'p'; ++name) {
    fs::create_symlink(target, work / std::string{name});
    expected += "work/" + std::string{name} + '>' + target + ' ';
    target = name;
  }
  fs::create_symlink(target, work / "state");
  CAF_CHECK_EQUAL(paths_in(unwrap(scan_restart_files(at, files))),
                  expected + "work/state>o work/v3/file ");
}

CAF_TEST(only files that have changed make a copy) {
  write_text(work / "input", "in");
  auto files = track_restart_files({"."});
  CAF_CHECK(!unwrap(files.save_running(access(), no_pause)));
  CAF_CHECK(!unwrap(files.save_ended(access())));
  write_text(work / "state", "1");
  CAF_CHECK(text_in(files.save_running(access(), no_pause), "state") == "1");
  CAF_CHECK(!unwrap(files.save_running(access(), no_pause)));
  CAF_CHECK(!fs::exists(at.folder.string() + "-copy"));
  fs::remove(work / "state");
  fs::remove(work / "input");
  CAF_CHECK(!unwrap(files.save_ended(access())));
}

CAF_TEST(a copy shows one moment although the pause fails) {
  auto files = track_restart_files({"a", "b"});
  std::string text;
  auto step = [&] {
    text += "x";
    write_text(work / "a", text);
    write_text(work / "b", text);
  };
  step();
  auto is_held = false;
  auto steps_left = 5;
  auto hold = [&](bool x) {
    if (is_held = x; x && steps_left-- > 0)
      step();
  };
  auto tree = files.save_running(access(), hold);
  CAF_CHECK(!is_held && text_in(tree, "a") == text
            && text_in(tree, "b") == text);
  step();
  steps_left = 1'000;
  CAF_CHECK(files.save_running(access(), hold).error().code == ec::conflict);
  CAF_CHECK(!is_held);
}

CAF_TEST(a quiet file that changes during the upload is copied after all) {
  write_text(work / "old", "before");
  fs::last_write_time(work / "old", fs::last_write_time(work / "old")
                                      - std::chrono::hours{1});
  auto files = track_restart_files({"."});
  write_text(work / "state", "1");
  auto pauses = 0;
  auto tree = files.save_running(access(), [&](bool is_held) {
    if (!is_held)
      write_text(work / "old", "after " + std::to_string(++pauses));
  });
  CAF_CHECK(text_in(tree, "old") == "after 1");
}

CAF_TEST(a command whose files do not fit is never paused) {
  policy.max_tree_bytes = 3;
  auto files = track_restart_files({"state"});
  write_text(work / "state", "1234");
  CAF_CHECK(is_beyond_limits(files.check_fit(access()).error()));
  CAF_CHECK(!files.save_running(access(), [](bool) { CAF_CHECK(false); }));
}

CAF_TEST(an input that the command has removed stays away) {
  write_text(out / "todo/1", "1");
  write_text(out / "program", "p");
  proto::TaskSpec spec;
  auto& files = *spec.mutable_exec()->mutable_files();
  files.add_resume("todo");
  auto& input = *files.add_inputs();
  input.set_path(".");
  input.set_tree(unwrap(store(out)).tree.id());
  auto how = access();
  how.cache = std::make_shared<chunk_cache>(folder.path() / "cache", 1 << 20);
  unwrap(fetch_inputs(how, at, spec, covered_part({}, files)));
  CAF_CHECK(fs::exists(work / "program") && !fs::exists(work / "todo"));
}

CAF_TEST(a folder is listed in pages and by pattern) {
  for (auto i = 0; i < 700; ++i)
    write_text(work / "many" / (std::string(200, 'n') + std::to_string(i)), "");
  write_text(work / "a/b/c.csv", "1");
  write_text(work / "a/b/d.txt", "1");
  CAF_CHECK(unwrap(list_folder(node_access, from, "many", false)).size()
            == 701);
  requests_left = 3;
  CAF_CHECK(paths_in(unwrap(list_folder(node_access, from, "a/*/*.csv", false)))
            == "a/b/c.csv ");
}

CAF_TEST(no link leads a reader out of the folder) {
  write_text(folder.path() / "secret/key", "k");
  fs::create_symlink(folder.path() / "secret", work / "dir");
  fs::create_symlink(folder.path() / "secret/key", work / "file");
  CAF_REQUIRE(::mkfifo((work / "pipe").c_str(), 0600) == 0);
  proto::FolderRequest x;
  x.set_has_files(true);
  for (auto* path :
       {"dir", "dir/key", "file", "pipe", "..", "../../secret/key", "/etc"}) {
    x.set_path(path);
    x.clear_offset();
    CAF_CHECK(!read_folder(at.folder, x));
    x.set_offset(0);
    CAF_CHECK(!read_folder(at.folder, x));
  }
  CAF_CHECK(get() && from.flaws.empty());
  CAF_CHECK(fs::is_symlink(out / "file") && !fs::exists(out / "pipe"));
  fs::remove_all(work);
  fs::create_symlink(folder.path() / "secret", work);
  CAF_CHECK(!list_folder(node_access, from, "", false));
}

CAF_TEST(a fetch from a folder goes on where it was) {
  std::string data(40 * folder_part_bytes + 1, 'a');
  data.back() = 'z';
  write_text(work / "model", data);
  requests_left = 35;
  CAF_CHECK(!get() && !fs::exists(out / "model"));
  requests_left = 10;
  CAF_CHECK(get() && from.flaws.empty()
            && unwrap(read_file(out / "model")) == data);
}

CAF_TEST(a file that changes or goes during a fetch is named) {
  for (auto* name : {"gone", "grown", "same", "shrunk"})
    write_text(work / name, "12");
  auto listed = unwrap(list_folder(node_access, from, "", false));
  fs::remove(work / "gone");
  write_text(work / "grown", "123");
  write_text(work / "shrunk", "1");
  CAF_CHECK(get(listed) && from.flaws.size() == 3);
  CAF_CHECK(std::distance(fs::directory_iterator{out}, {}) == 3);
}

CAF_TEST(a checkpoint has all other files but they are no progress) {
  proto::TaskFiles named;
  named.add_outputs("frames");
  named.add_outputs("later");
  named.add_excludes("*.tmp");
  auto files = track_restart_files({"state"}, named);
  fs::create_directory(work / "frames");
  write_text(work / "frames/1", "1");
  write_text(work / "frames/2.tmp", "2");
  CAF_CHECK(!unwrap(files.save_running(access(), no_pause)));
  write_text(work / "state", "1");
  auto first = unwrap(files.save_running(access(), no_pause)).value();
  CAF_CHECK_EQUAL(paths_of(first.tree.id()),
                  "work work/frames work/frames/1 work/state ");
  write_text(work / "frames/2", "2");
  auto second = files.save_ended(access());
  CAF_CHECK(unwrap(second).value().info.digest() == first.info.digest());
  CAF_CHECK_EQUAL(text_in(second, "frames/2"), "2");
}

CAF_TEST(excludes remove neither restart files nor outputs with that name) {
  proto::TaskFiles named;
  named.add_outputs("build/log");
  named.add_excludes("build");
  named.add_excludes("*.tmp");
  auto files = track_restart_files({"state.tmp"}, named);
  for (auto* name : {"state.tmp", "other.tmp", "build/log", "build/o", "plot"})
    write_text(work / name, "1");
  CAF_CHECK_EQUAL(
    paths_of(unwrap(files.save_ended(access())).value().tree.id()),
    "work work/build/log work/plot work/state.tmp ");
}

CAF_TEST(a new folder is progress unless it is the one for restart files) {
  auto files = track_restart_files({"done"});
  fs::create_directory(work / "done");
  CAF_CHECK(!unwrap(files.save_ended(access())));
  fs::create_directory(work / "done/1");
  CAF_CHECK(unwrap(files.save_ended(access())));
}

CAF_TEST(writing the same restart files again is no progress) {
  auto digest_with = [&](const char* text, int hours) {
    write_text(work / "state", text);
    fs::last_write_time(work / "state", fs::file_time_type::clock::now()
                                          - std::chrono::hours{hours});
    proto::TaskFiles named;
    named.add_resume("state");
    return digest_restart_files(unwrap(scan_restart_files(at, named)));
  };
  CAF_CHECK(digest_with("a", 1) == digest_with("a", 2));
  CAF_CHECK(digest_with("a", 1) != digest_with("b", 1));
}

CAF_TEST(a checkpoint is stored whole or not at all) {
  policy.max_own_bytes = 150'000;
  proto::TaskFiles named;
  named.add_outputs("big");
  auto files = track_restart_files({"state"}, named);
  write_text(work / "big", std::string(200'000, 'b'));
  write_text(work / "state", std::string(100'000, 's'));
  CAF_CHECK(files.save_ended(access()).error().code == ec::storage_failure);
}

CAF_TEST(an old output is read again only if it was edited) {
  proto::TaskFiles named;
  named.add_outputs("old");
  auto files = track_restart_files({"state"}, named);
  auto written = fs::file_time_type::clock::now() - std::chrono::hours{1};
  auto how = access();
  uint64_t read_bytes = 0;
  how.on_progress = [&](uint64_t, uint64_t all) { read_bytes = all; };
  for (auto text : {'a', 'b'}) {
    write_text(work / "old", std::string(100'000, text));
    fs::last_write_time(work / "old", written);
    for (const auto* state : {"1", "22"}) {
      write_text(work / "state", state);
      CAF_CHECK(text_in(files.save_running(how, no_pause), "old")
                == std::string(100'000, text));
    }
    CAF_CHECK_EQUAL(read_bytes, 2u);
  }
}

CAF_TEST(an input is read again only if it was edited) {
  write_text(work / "data", std::string(17 << 20, 'a'));
  auto files = place_inputs();
  files.add_resume(".");
  resume_files x{at, files,
                 digest_restart_files(unwrap(scan_restart_files(at, files)))};
  x.mark_as_saved();
  write_text(work / "state", "1");
  auto how = access();
  uint64_t read_bytes = 0;
  how.on_progress = [&](uint64_t, uint64_t all) { read_bytes = all; };
  CAF_CHECK(text_in(x.save_running(how, no_pause), "data").size() == 17 << 20);
  CAF_CHECK_EQUAL(read_bytes, 1u);
  fs::remove(work / "state");
  auto time = fs::last_write_time(work / "data");
  std::fstream{work / "data"} << 'b';
  fs::last_write_time(work / "data", time);
  CAF_CHECK(text_in(x.save_ended(how), "data").starts_with("ba"));
}

CAF_TEST(the log of a database is saved and is progress if it is named) {
  for (const std::string pattern : {"db", "db*"}) {
    fs::remove(work / "db-wal");
    auto x = track_restart_files({pattern.c_str()});
    write_text(work / "db", pattern);
    auto first = unwrap(x.save_ended(access())).value();
    write_text(work / "db-wal", "2");
    auto second = unwrap(x.save_ended(access())).value();
    CAF_CHECK_EQUAL(paths_of(second.tree.id()), "work work/db work/db-wal ");
    CAF_CHECK((second.info.digest() != first.info.digest())
              == (pattern != "db"));
  }
}

CAF_TEST(a named checkpoint has the folder of its moment) {
  for (auto* name : {"in/kept", "in/gone", "in/gone later"})
    write_text(work / name, name);
  auto files = place_inputs();
  fs::remove(work / "in/gone");
  write_text(work / "rows", "1");
  write_text(work / "state", "at 1");
  CAF_CHECK_EQUAL(capture("state").copies.size(), 2u);
  fs::remove_all(work / "in");
  write_text(work / "rows", "1 2");
  auto saved
    = resume_files{at, files}.save_captured(access(), at.folder / moment_entry);
  CAF_CHECK_EQUAL(text_in(saved, "rows") + text_in(saved, "in/gone later"),
                  "1in/gone later");
  proto::CheckpointHead head;
  head.set_tree(saved.value()->tree.id());
  *head.mutable_info() = saved.value()->info;
  std::vector<std::string> updated;
  CAF_CHECK_EQUAL(
    paths_in(unwrap(read_updated_checkpoint(access(), head, files, updated))),
    "checkpoint work work/in work/in/gone later work/in/kept work/rows "
    "work/state ");
}

CAF_TEST(a checkpoint replaces inputs by the excludes of its moment) {
  for (auto* name : {"in/a", "in/b"})
    write_text(work / name, name);
  auto files = place_inputs();
  write_text(work / "state", "1");
  files.add_excludes("a");
  unwrap(write_snapshot_rules(at.folder, files));
  capture("state");
  files.set_excludes(0, "b");
  auto saved = unwrap(resume_files{at, files}.save_captured(
                        access(), at.folder / moment_entry))
                 .value();
  CAF_CHECK_EQUAL(paths_of(saved.tree.id()),
                  "checkpoint work work/in work/in/b ");
  auto part = covered_part(saved.info, files);
  CAF_CHECK(!is_covered_input(part, "in/a") && is_covered_input(part, "in/b"));
}

CAF_TEST(a checkpoint of an older worker replaces only what it names) {
  proto::TaskFiles files;
  files.add_resume("state.tmp");
  files.add_excludes("*.tmp");
  proto::CheckpointInfo old;
  old.add_outputs("out");
  auto part = covered_part(old, files);
  CAF_CHECK(is_covered_input(part, "state.tmp")
            && is_covered_input(part, "out/a"));
  CAF_CHECK(!is_covered_input(part, "out/a.tmp")
            && !is_covered_input(part, "b"));
}

CAF_TEST(a small file travels alone only if nothing else has changed) {
  write_text(work / "in/a", "a");
  place_inputs();
  write_text(work / "state", "1");
  CAF_CHECK(capture("state").is_only_change);
  fs::create_directory(work / "marker");
  CAF_CHECK(!capture("state").is_only_change);
  fs::remove(work / "marker");
  CAF_CHECK(capture("state").is_only_change);
  fs::remove(work / "in/a");
  CAF_CHECK(!capture("state").is_only_change);
}

CAF_TEST(a stored file is not copied again) {
  write_text(work / "old", "old");
  fs::last_write_time(work / "old", fs::last_write_time(work / "old")
                                      - std::chrono::hours{1});
  resume_files x{at, {}};
  for (auto copies : {2u, 1u}) {
    write_text(work / "state", std::to_string(copies));
    CAF_CHECK_EQUAL(capture("state").copies.size(), copies);
    CAF_CHECK(
      text_in(x.save_captured(access(), at.folder / moment_entry), "old")
      == "old");
  }
}

CAF_TEST(undeclared files are what a command has made except for caches) {
  for (auto* name : {"in/same", "in/edited"})
    write_text(work / name, "in");
  auto files = place_inputs();
  files.add_excludes("*.tmp");
  fs::create_directory(work / "empty");
  CAF_CHECK(unwrap(find_unnamed_files(at, files)).empty());
  for (auto* name : {"in/edited", "new", "a.tmp", "in/__pycache__/m",
                     "env/pyvenv.cfg", "target/CACHEDIR.TAG"})
    write_text(work / name, "out");
  auto found = unwrap(find_unnamed_files(at, files));
  unwrap(store_undeclared(access(), at, found));
  CAF_CHECK_EQUAL(stored_outputs(), "empty in/edited new ");
  policy.max_tree_bytes = 10'000'000;
  write_text(work / "model", std::string(100'000, 'm'));
  CAF_CHECK(
    !store_undeclared(access(), at, unwrap(find_unnamed_files(at, files))));
  CAF_CHECK_EQUAL(stored_outputs(), "empty in/edited new ");
}

CAF_TEST(a planned move needs space for the outputs that are not stored yet) {
  policy.max_own_bytes = 1 << 20;
  proto::TaskFiles files;
  files.add_outputs("frames");
  auto x = track_restart_files({"state"}, files);
  write_text(work / "state", "1");
  write_text(work / "frames/1", std::string(600'000, '1'));
  CAF_CHECK(x.check_fit(access()) && x.save_running(access(), no_pause)
            && x.check_fit(access()));
  write_text(work / "frames/2", std::string(1 << 20, '2'));
  CAF_CHECK(!x.check_fit(access()));
}

CAF_TEST(outputs for reuse have a digest without their times) {
  auto later = 0;
  auto content_of = [&](const std::string& text) {
    write_text(work / "o", text);
    fs::last_write_time(work / "o", fs::last_write_time(work)
                                      + std::chrono::seconds{++later});
    unwrap(store_all({"o"}));
    return shard.read([&](auto& view) {
      return get_task_files(view, at.key.task).outputs().content();
    });
  };
  CAF_CHECK(content_of("a").empty());
  at.is_reusable = true;
  for (auto size : {size_t{1}, size_t{100'000}}) {
    auto first = content_of(std::string(size, 'a'));
    CAF_CHECK(content_of(std::string(size, 'a')) == first);
    CAF_CHECK(content_of(std::string(size, 'b')) != first);
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
