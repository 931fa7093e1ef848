// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/worker/command_end.hpp"

#include "runtime/worker/folder_rules.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

CAF_TEST(outputs that were cut short are used again only if they are accepted) {
  proto::TaskSpec spec;
  spec.mutable_exec()->mutable_files()->add_outputs("out");
  auto old = first_record_of(spec);
  old.mutable_success()->set_outcome(proto::SUCCEEDED);
  old.set_stopped_writers("42 (sh)");
  auto is_used = [&] {
    return reusable_part(old, spec.exec(), {old.work_id() == work_id_of(spec)})
           == folder_part::success;
  };
  CAF_CHECK(!is_used());
  auto& value = (*spec.mutable_exec()->mutable_env())[background_variable];
  value = "wait";
  CAF_CHECK(!is_used());
  value = "stop";
  CAF_CHECK(is_used());
  old.set_lacks_outputs(true);
  CAF_CHECK(!is_used());
}
