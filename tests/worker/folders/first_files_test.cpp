// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "worker/folders/first_files.hpp"

#include "runtime/worker/folder_rules.hpp"
#include "tests/support/temp_folder.hpp"
#include "worker/folders/folder_record.hpp"

#include <caf/test/unit_test.hpp>

#include <filesystem>
#include <fstream>
#include <memory>

using namespace coppice;

CAF_TEST(a command that runs again does not inherit stopped writers) {
  const test::temp_folder top;
  auto base = std::filesystem::canonical(top.path());
  proto::TaskSpec spec;
  spec.mutable_exec()->add_argv("true");
  spec.mutable_exec()->mutable_files()->add_resume("state");
  spec.mutable_exec()->mutable_files()->add_outputs("out");
  auto old = first_record_of(spec);
  old.mutable_success()->set_outcome(proto::SUCCEEDED);
  old.set_stopped_writers("42 (sh)");
  std::filesystem::create_directories(base / "1/work");
  std::ofstream{base / "1/work/state"} << "5";
  write_record(base / "1", old);

  spec.mutable_exec()->add_argv("changed");
  file_origins from{std::make_shared<proto::TaskSpec>(spec),
                    {},
                    first_record_of(spec),
                    1,
                    {base / "1"}};
  from.follows_change = true;
  auto placed
    = place_first_files({}, {{}, base / "2", base / "2/work", {}}, from);
  CAF_REQUIRE(static_cast<bool>(placed));
  auto& origin = placed.value().origin;
  CAF_CHECK(origin.taken_over && exists(base / "2/work/state"));
  CAF_CHECK(!origin.record.has_success());
  CAF_CHECK(origin.record.stopped_writers().empty());
}
