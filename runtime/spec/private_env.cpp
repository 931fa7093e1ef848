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

bool has_omitted_values(const proto::TaskSpec& x) {
  return std::ranges::any_of(x.exec().private_env(), [](auto& variable) {
    return variable.second == private_marker;
  });
}

error omitted_values_error(const std::string& id) {
  return {ec::conflict,
          "task " + id
            + " cannot run again: it was restored from a backup, which omits "
              "the private variables of ended tasks; submit it again"};
}

std::vector<std::string> values_to_mask(const proto::ExecPayload& x) {
  std::vector<std::string> out;
  if (x.private_env().empty())
    return out;
  auto listed = x.env().find(slurm_masked_variable);
  auto names = listed == x.env().end() ? "" : ',' + listed->second;
  for (auto& [name, value] : x.private_env())
    if (!x.env().contains(slurm_uid_variable)
        || names.find(',' + name + ',') != std::string::npos)
      out.push_back(value);
  return out;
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
