// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/runs/turn_files.hpp"

#include "files/equal_inputs.hpp"
#include "files/task_outputs.hpp"
#include "files/work_keys.hpp"

#include <utility>

namespace coppice {

namespace {

result<> gather_spec_and_key(const file_access& how, job_turn& x) {
  proto::TaskSpec spec;
  spec.ParseFromString(x.spec);
  COPPICE_TRY(gather_inputs(how, spec));
  if (x.earlier_spec)
    keep_equal_inputs(how, *x.earlier_spec, spec);
  x.spec = spec.SerializeAsString();
  if (!spec.reuse() || spec.has_split())
    return ok();
  work_keys keys{std::move(spec), {x.owner, x.turn.notes().awaited()}};
  auto key = COPPICE_TRY(keys.key_of_job(how));
  *x.turn.mutable_work()->mutable_key() = std::move(key);
  return ok();
}

} // namespace

result<> gather_turn(const file_access& how, job_turn& x) {
  auto done = gather_spec_and_key(how, x);
  if (done || may_pass(done.error()))
    return done;
  refuse(x.turn, "input " + done.error().message);
  x.spec.clear();
  return ok();
}

result<> add_keys(const file_access& how, piece_batch& x) {
  auto done = x.keys->fill(how, x.unkeyed);
  if (done || may_pass(done.error()))
    return done;
  for (auto& turn : x.unkeyed)
    refuse(turn, "input " + done.error().message);
  return ok();
}

} // namespace coppice
