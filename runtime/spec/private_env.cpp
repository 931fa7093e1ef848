// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/private_env.hpp"

#include "runtime/spec/payload_check.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>

namespace coppice {

namespace {

constexpr auto private_marker = "(private)";

} // namespace

proto::TaskSpec hide_private_env(proto::TaskSpec x) {
  if (x.has_exec())
    for (auto& variable : *x.mutable_exec()->mutable_private_env())
      variable.second = private_marker;
  return x;
}

result<> check_private_env(const proto::TaskSpec& x) {
  auto refuse = [](const std::string& name, const char* why) {
    return bad_field("exec.private_env", in_quotes(name) + why);
  };
  for (auto& [name, value] : x.exec().private_env()) {
    if (name.empty() || name.find('=') != name.npos
        || (name + value).find('\0') != name.npos)
      return refuse(name, " cannot be a variable");
    if (value == private_marker)
      return refuse(name, " has the marker of a hidden value; give the value");
    if (x.exec().env().count(name) > 0)
      return refuse(name, " is also in exec.env");
    if (std::ranges::count(x.exec().secrets(), name) > 0)
      return refuse(name, " is also in exec.secrets");
  }
  for (auto& job : x.flow().flow().jobs())
    if (!job.task().exec().private_env().empty())
      return refuse(job.name(), " is a job of a flow; use a secret");
  return ok();
}

} // namespace coppice
