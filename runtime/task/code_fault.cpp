// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/task/code_fault.hpp"

#include "runtime/task/attempt_ref.hpp"
#include "runtime/task/task_id.hpp"

#include <utility>

namespace coppice {

bool has_culprit(const proto::CodeFault& x) {
  return x.has_task() || !x.service().empty();
}

std::string describe(const proto::CodeFault& x) {
  auto who = x.has_task()
               ? "task " + to_string(to_attempt_key(x.task(), x.attempt()).task)
               : "service " + x.service();
  return who + ' ' + x.cause();
}

void append_fault(std::vector<proto::CodeFault>& xs, proto::CodeFault x) {
  constexpr size_t max_faults = 32;
  if (xs.size() >= max_faults)
    xs.erase(xs.begin());
  xs.push_back(std::move(x));
}

} // namespace coppice
