// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/runs/turn_files.hpp"

#include "tests/files/memory_cluster.hpp"
#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;
using namespace coppice::test;

CAF_TEST(a job keeps its earlier input if only the times of files differ) {
  temp_folder folder;
  memory_cluster cluster;
  auto spec_with = [&](const std::string& text, int64_t written_ns) {
    write_text(folder.path() / "out", text);
    auto scan = unwrap(scan_files({{folder.path() / "out", "a/out"}}, {}));
    scan.files[0].entry.set_written_ns(written_ns);
    proto::TaskSpec out;
    out.mutable_exec()->mutable_files()->add_inputs()->set_tree(
      unwrap(store_files(cluster.access(), scan.files)).tree.id());
    return out;
  };
  auto earlier = spec_with("same", 1);
  for (const std::string text : {"same", "other"}) {
    job_turn x;
    x.spec = spec_with(text, 2).SerializeAsString();
    x.earlier_spec = earlier;
    unwrap(gather_turn(cluster.access(), x));
    CAF_CHECK_EQUAL(x.spec == earlier.SerializeAsString(), text == "same");
  }
}
