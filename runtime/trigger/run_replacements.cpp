// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/trigger/run_replacements.hpp"

#include "runtime/files/file_paths.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/trigger/run_renewal.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>

namespace coppice {

namespace {

/// Replaces parts of one flow with those of another.
class flow_replacer {
public:
  flow_replacer(const proto::Flow& from, proto::Flow& to) : to_(to) {
    for (auto& job : from.jobs())
      from_.emplace(job.name(), &job);
  }

  /// @pre Each job comes after those that it follows.
  result<> replace_table(const std::string& name) {
    auto job
      = std::ranges::find(*to_.mutable_jobs(), name, &proto::FlowJob::name);
    auto& source = source_of(name);
    if (job == to_.mutable_jobs()->end() || !has_table(*job)
        || !has_table(source))
      return refuse("has no job " + in_quotes(name) + " with a table");
    job->set_split(source.split());
    if (job->task().has_split() || source.task().has_split()) {
      auto& rows = source.task().split();
      auto& split = *job->mutable_task()->mutable_split();
      split.set_count(rows.count());
      split.set_stored_items(rows.stored_items());
      *split.mutable_items() = rows.items();
    }
    std::set<std::string_view> with_rows{name};
    for (auto& x : *to_.mutable_jobs())
      if (x.name() == name
          || (!x.each().empty() && with_rows.contains(x.each(0)))) {
        with_rows.insert(x.name());
        COPPICE_TRY(replace_row_files(x));
      }
    return ok();
  }

  result<> replace_input(const std::string& path) {
    auto is_named = [&](auto& x) { return is_input_named(x, path); };
    // Jobs differ in their excludes, so each has its own tree if possible.
    const proto::FileInput* any = nullptr;
    for (auto& [name, job] : from_)
      any = any ? any : find_input(*job, is_named);
    auto is_used = false;
    for (auto& job : *to_.mutable_jobs()) {
      if (!any || !find_input(job, is_named))
        continue;
      is_used = true;
      auto* own = find_input(source_of(job.name()), is_named);
      for (auto& x : inputs_of(job))
        if (is_named(x))
          x.set_tree((own ? own : any)->tree());
    }
    return is_used ? result<>{ok()} : refuse("has no input " + in_quotes(path));
  }

private:
  static google::protobuf::RepeatedPtrField<proto::FileInput>&
  inputs_of(proto::FlowJob& x) {
    return *x.mutable_task()->mutable_exec()->mutable_files()->mutable_inputs();
  }

  static const proto::FileInput* find_input(const proto::FlowJob& x,
                                            const auto& test) {
    auto& inputs = x.task().exec().files().inputs();
    auto found = std::ranges::find_if(inputs, test);
    return found == inputs.end() ? nullptr : &*found;
  }

  const proto::FlowJob& source_of(const std::string& job) const {
    auto found = from_.find(job);
    return found == from_.end() ? proto::FlowJob::default_instance()
                                : *found->second;
  }

  result<> replace_row_files(proto::FlowJob& job) {
    if (!find_input(job, &proto::FileInput::is_row))
      return ok();
    for (auto& x : inputs_of(job)) {
      if (!x.is_row())
        continue;
      auto* source = find_input(source_of(job.name()), [&](auto& y) {
        return y.is_row() && y.path() == x.path();
      });
      if (!source)
        return refuse("needs the files " + x.path() + " for its job "
                      + in_quotes(job.name())
                      + ", which were not sent with the run's table");
      x.set_tree(source->tree());
    }
    return ok();
  }

  result<> refuse(const std::string& why) const {
    return error{ec::invalid_argument, to_.name() + ' ' + why};
  }

  proto::Flow& to_;

  std::map<std::string_view, const proto::FlowJob*> from_;
};

} // namespace

bool has_table(const proto::FlowJob& x) {
  auto& rows = x.task().split();
  return !x.table().empty() || x.split().starts_with("[\"{")
         || !rows.stored_items().empty() || !rows.items().empty();
}

bool is_input_named(const proto::FileInput& x, const std::string& path) {
  return x.job().empty() && !x.is_row()
         && x.path().starts_with('/') == path.starts_with('/')
         && tidy_path(x.path()) == tidy_path(path);
}

result<> replace_in_run(const proto::Replaced& what, const proto::Flow& from,
                        proto::FlowRun& run) {
  if (what.tables().empty() && what.inputs().empty())
    return ok();
  run.clear_replaced();
  run.set_stored_digest(digest_of(run));
  flow_replacer replacer{from, *run.mutable_flow()};
  // A request may repeat a name any number of times.
  for (auto& job : std::set(what.tables().begin(), what.tables().end()))
    COPPICE_TRY(replacer.replace_table(job));
  for (auto& path : std::set(what.inputs().begin(), what.inputs().end()))
    COPPICE_TRY(replacer.replace_input(path));
  *run.mutable_replaced() = what;
  return ok();
}

} // namespace coppice
