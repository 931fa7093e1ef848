// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "worker/folders/folder_takeover.hpp"

#include "actors/worker/inherited_folders.hpp"
#include "runtime/os/files.hpp"
#include "runtime/worker/folder_rules.hpp"
#include "tests/support/temp_folder.hpp"
#include "worker/folders/folder_record.hpp"
#include "worker/folders/stable_path.hpp"

#include <caf/test/unit_test.hpp>

#include <fstream>

using namespace coppice;

namespace fs = std::filesystem;

namespace {

struct fixture {
  fixture() {
    fs::create_directories(old_folder / "work/frames");
    for (auto* name : {"state", "frames/1", "plot", "lock"})
      std::ofstream{old_folder / "work" / name} << name;
    fs::create_symlink(old_folder / "work/state", old_folder / "work/latest");
    files.add_resume("latest");
    files.add_outputs("frames");
    files.add_excludes("lock");
    record.set_work_id(7);
    record.set_working_folder(old_folder / "work");
    write_record(old_folder, record);
  }

  std::string text_of(const char* name) const {
    auto text = read_file(at.working_folder / name);
    return text ? text.value() : "missing";
  }

  test::temp_folder top;
  attempt_paths paths{top.path()};
  attempt_key first{{1, 1, 1}, 1};
  attempt_key second{{1, 1, 1}, 2};
  fs::path old_folder = paths.folder(first);
  /// The folders of the second attempt, which takes over the first one's files.
  attempt_context at{
    second, paths.folder(second), paths.folder(second) / "work", {}};
  proto::TaskFiles files;
  proto::FolderRecord record;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(folder_takeover_tests, fixture)

CAF_TEST(a new attempt gets all that is not excluded) {
  retire_attempt_folders(paths, {}, {}).wait();
  CAF_CHECK(find_reusable_folders(paths).at(first.task).is_unsaved);
  CAF_CHECK(peek_record(paths.places_of(first)).value().work_id() == 7);
  CAF_REQUIRE(
    take_restart_files(paths.places_of(first), at, files).is_complete);
  CAF_CHECK_EQUAL(text_of("latest") + text_of("frames/1") + text_of("plot")
                    + text_of("lock"),
                  "stateframes/1plotmissing");
  CAF_CHECK(find_reusable_folders(paths).empty());
}

CAF_TEST(the stable path is not used while processes may write to it) {
  fs::create_directories(at.folder);
  CAF_REQUIRE(move_to_stable_path(old_folder, first.task));
  CAF_CHECK(!move_to_stable_path(at.folder, first.task));
  leave_stable_path(old_folder, true);
  CAF_CHECK(!move_to_stable_path(at.folder, first.task));
  retire_attempt_folders(paths, {second}, {}).wait();
  CAF_CHECK(move_to_stable_path(at.folder, first.task));
}

CAF_TEST(only a change lets other work use a folder) {
  proto::TaskSpec spec;
  auto& own = *spec.mutable_exec()->mutable_files() = files;
  auto x = first_record_of(spec);
  auto is_used = [&](folder_relation how) {
    return reusable_part(x, spec.exec(), how) == folder_part::restart_files;
  };
  CAF_CHECK(is_used({true, false}) && is_used({false, true}) && !is_used({}));
  x.set_needs_change(true);
  CAF_CHECK(!is_used({true, false}) && is_used({false, true}));
  x.set_is_saved(true);
  CAF_CHECK(!is_used({false, true}));
  own.add_resume("lock");
  CAF_CHECK(is_used({false, true}));
}

CAF_TEST(outputs without restart files are not taken) {
  fs::remove(old_folder / "work/latest");
  CAF_CHECK(!take_restart_files(paths.places_of(first), at, files).is_complete);
}

CAF_TEST(a folder that is being pruned is not taken) {
  remove_record(old_folder);
  CAF_CHECK(!take_working_folder(paths.places_of(first), at));
}

CAF_TEST(after a restart of the machine only a synced folder is intact) {
  auto written = read_record(old_folder).value();
  CAF_CHECK(is_intact(written, written.boot_id()));
  CAF_CHECK(!is_intact(written, "another") && !is_intact(record, ""));
  CAF_REQUIRE(sync_recorded_folders(paths.places_of(first)).has_value());
  CAF_CHECK(is_intact(read_record(old_folder).value(), "another"));
}

CAF_TEST(a folder follows the attempt that has taken over its command) {
  const attempt_key third{first.task, 3};
  CAF_REQUIRE(link_takeover(paths, first, second)
              && link_takeover(paths, second, third));
  CAF_CHECK(read_takeovers(paths).at(first) == third);
  CAF_CHECK(follow_takeover(paths.log_file(third)) == paths.log_file(first));
  CAF_CHECK(!retire_attempt_folders(paths, {third}, {}).valid());
  retire_attempt_folders(paths, {}, {}).wait();
  CAF_CHECK(find_reusable_folders(paths).at(first.task).attempt == 3);
  CAF_CHECK(fs::is_empty(old_folder.parent_path()));
}

CAF_TEST_FIXTURE_SCOPE_END()
