// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/capabilities.hpp"

#include "runtime/spec/label_rules.hpp"
#include "runtime/spec/option_tables.hpp"

#include <caf/test/unit_test.hpp>

#include <string>
#include <vector>

using namespace coppice;

namespace {

using labels = std::vector<std::string>;

} // namespace

// These labels must not change: the tables store them, and older workers
// announce them.
CAF_TEST(a task asks only for the newest capability that it needs) {
  proto::TaskSpec x;
  auto& exec = *x.mutable_exec();
  CAF_CHECK(capabilities_needed_by(x).empty());
  exec.set_script("ls");
  CAF_CHECK(capabilities_needed_by(x) == labels{"@runs=scripts"});
  exec.mutable_resources()->set_cpus(2);
  CAF_CHECK(capabilities_needed_by(x) == labels{"@books=resources"});
  exec.mutable_files()->add_outputs("o");
  CAF_CHECK(capabilities_needed_by(x) == labels{"@moves=files"});
  exec.set_stop_signal("INT");
  CAF_CHECK(capabilities_needed_by(x) == labels{"@resumes=files"});
  exec.set_preemptible(true);
  CAF_CHECK(capabilities_needed_by(x) == labels{"@preempts=commands"});
  exec.mutable_runs_in()->set_login("A");
  exec.add_secrets("B");
  CAF_CHECK(capabilities_needed_by(x)
            == (labels{"@preempts=commands", "@tool=apptainer", "@secret=A",
                       "@secret=B"}));
}

CAF_TEST(each missing capability has its own message) {
  for (auto& x : worker_capabilities()) {
    CAF_CHECK(parse_class_rule(x.label) && !parse_label_rule(x.label));
    CAF_CHECK(describe_missing_capability(x.label) == x.if_missing);
  }
  CAF_CHECK(describe_missing_capability("@secret=A")
              .value_or("")
              .starts_with("no connected worker has the secret A;"));
  CAF_CHECK(!describe_missing_capability("@secret=A, @secret=B"));
  CAF_CHECK(!describe_missing_capability("gpu=yes"));
}
