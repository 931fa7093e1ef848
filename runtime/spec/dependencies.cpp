// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/dependencies.hpp"

#include "runtime/spec/payload_check.hpp"
#include "runtime/spec/spec_visitor.hpp"
#include "runtime/task/task_id.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/spelling.hpp"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

namespace coppice {

std::vector<proto::Dependency> dependencies_of(const proto::TaskSpec& x) {
  std::vector<proto::Dependency> out;
  auto add = [&](const auto& ids, proto::RunIf needs) {
    for (auto& id : ids) {
      out.emplace_back().set_id(id);
      out.back().set_needs(needs);
    }
  };
  add(x.after(), proto::ALL_SUCCEEDED);
  add(x.after_any(), proto::ALL_ENDED);
  add(x.after_failure(), proto::ANY_FAILED);
  return out;
}

bool peek_has_dependencies(std::string_view encoded) {
  using google::protobuf::internal::WireFormatLite;
  google::protobuf::io::CodedInputStream in{
    reinterpret_cast<const uint8_t*>(encoded.data()),
    static_cast<int>(encoded.size())};
  while (auto tag = in.ReadTag()) {
    auto field = WireFormatLite::GetTagFieldNumber(tag);
    if (field == proto::TaskSpec::kAfterFieldNumber
        || field == proto::TaskSpec::kAfterAnyFieldNumber
        || field == proto::TaskSpec::kAfterFailureFieldNumber)
      return true;
    if (!WireFormatLite::SkipField(&in, tag))
      break;
  }
  return false;
}

bool satisfies(proto::TaskState state, proto::RunIf needs) {
  return has_ended(state)
         && (needs == proto::ALL_ENDED
             || (needs == proto::ALL_SUCCEEDED) == (state == proto::SUCCEEDED));
}

bool is_blocked(const proto::Dependency& x) {
  return has_ended(x.state()) || x.state() == proto::TASK_STATE_UNSPECIFIED;
}

std::string describe_dependency(const proto::Dependency& x) {
  const std::string end = x.needs() == proto::ALL_ENDED    ? "end"
                          : x.needs() == proto::ANY_FAILED ? "fail"
                                                           : "succeed";
  auto state = std::string{state_verb(x.state())} + ' ' + state_name(x.state());
  if (!is_blocked(x))
    return "it waits for task " + x.id() + " to " + end + "; that task "
           + state;
  auto out = "it can never start: task " + x.id() + " must " + end + ", but ";
  if (x.state() == proto::TASK_STATE_UNSPECIFIED)
    return out + "has left the history";
  return out + state
         + (x.state() == proto::SUCCEEDED
              ? ""
              : "; 'coppice retry " + x.id() + "' tries that task again");
}

result<> check_dependencies(const proto::TaskSpec& x) {
  if (count_dependencies(x) > max_dependencies)
    return bad_field("after", "names more than 1000 tasks; wait for a "
                              "distributed job or a flow instead");
  for (auto& dependency : dependencies_of(x))
    if (!parse_task_id(dependency.id()))
      return bad_field("after", "has " + in_quotes(dependency.id())
                                  + ", which is not a task id such as 1.1.42");
  auto is_only_for_single_tasks = [&](auto& job) {
    return &job != &x
           && (count_dependencies(job) > 0 || job.paused()
               || !job.queue().empty());
  };
  if (x.has_flow() && any_spec(x, is_only_for_single_tasks))
    return bad_field("flow", "has a job whose task has after, paused or queue; "
                             "use the job's own after and approve");
  return ok();
}

} // namespace coppice
