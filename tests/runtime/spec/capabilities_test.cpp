// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/capabilities.hpp"

#include "runtime/spec/gang_spec.hpp"
#include "runtime/spec/label_rules.hpp"

#include <caf/test/unit_test.hpp>

#include <google/protobuf/text_format.h>

#include <algorithm>
#include <string>
#include <vector>

using namespace coppice;

namespace {

using labels = std::vector<std::string>;

} // namespace

CAF_TEST(options that only nodes support need one label) {
  for (auto* text :
       {"exec {script: 'ls'}", "exec {resources {cpus: 2}}",
        "exec {files {outputs: 'o'}}", "exec {files {resume: 'r'}}",
        "exec {stop_signal: 'INT'}", "exec {continue_on: 3}", "exec {nodes: 2}",
        "exec {private_env {key: 'A'}}", "timeouts {stop {seconds: 1}}",
        "timeouts {attempt {seconds: 1}}", "exec {terminal: true}",
        "exec {resources {milli_gpus: 500}}", "exec {nodes: 2 mpi: true}",
        "reuse: true exec {files {outputs: 'o'}}",
        "exec {files {inputs {is_row: true}}}",
        "exec {files {inputs {is_each: true}}}",
        "text: '{{item.a}}' split {stored_items: 'list'}"}) {
    proto::TaskSpec x;
    CAF_REQUIRE(google::protobuf::TextFormat::ParseFromString(text, &x));
    CAF_CHECK(capabilities_needed_by(x) == labels{"@runs=scripts"});
  }
}

CAF_TEST(a gang of mpirun runs MPI unless it opts out) {
  for (auto [text, is_mpi] :
       {std::pair{"nodes: 2 mpi: true script: 'ls'", true},
        {"nodes: 1 argv: 'mpirun'", true},
        {"nodes: 2 argv: '/opt/bin/mpiexec'", true},
        {"nodes: 2 argv: 'mpirun' mpi: false", false},
        {"nodes: 2 argv: 'mpirun' script: 'ls'", false},
        {"nodes: 2 argv: 'my-mpirun'", false},
        {"argv: 'mpirun'", false}}) {
    proto::TaskSpec x;
    CAF_REQUIRE(
      google::protobuf::TextFormat::ParseFromString(text, x.mutable_exec()));
    CAF_CHECK_EQUAL(runs_mpi(x.exec()), is_mpi);
  }
}

CAF_TEST(preemption and tools and secrets have their own labels) {
  proto::TaskSpec x;
  auto& exec = *x.mutable_exec();
  CAF_CHECK(capabilities_needed_by(x).empty());
  exec.set_script("ls");
  exec.set_preemptible(true);
  CAF_CHECK(capabilities_needed_by(x) == labels{"@preempts=commands"});
  exec.mutable_runs_in()->set_login("A");
  exec.add_secrets("B");
  CAF_CHECK(capabilities_needed_by(x)
            == (labels{"@preempts=commands", "@tool=apptainer", "@secret=A",
                       "@secret=B"}));
}

CAF_TEST(nodes announce each label that stored classes may require) {
  for (std::string_view x :
       {"@runs=scripts", "@books=resources", "@moves=files", "@resumes=files",
        "@preempts=commands", "@shares=inputs", "@continues=commands",
        "@hides=variables", "@times=attempts", "@runs=ranks", "@fills=fields",
        "@quotes=items", "@selects=inputs", "@runs=mpi", "@merges=ranks",
        "@knows=0.14"}) {
    CAF_CHECK(std::ranges::contains(builtin_labels, x));
    CAF_CHECK(parse_class_rule(x) && !parse_label_rule(x));
    CAF_CHECK(describe_missing_capability(x).has_value());
  }
}

CAF_TEST(only a single missing label has a message) {
  CAF_CHECK(describe_missing_capability("@secret=A")
              .value_or("")
              .starts_with("no connected worker has the secret A;"));
  CAF_CHECK(!describe_missing_capability("@secret=A, @secret=B"));
  CAF_CHECK(!describe_missing_capability("gpu=yes"));
}
