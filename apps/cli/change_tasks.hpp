// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"
#include "apps/cli/job_names.hpp"
#include "apps/render/json.hpp"
#include "runtime/batch.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/spec/idempotency_key.hpp"
#include "runtime/stable_hash.hpp"

#include <string>
#include <vector>

// Shared by the commands that change tasks by their ids.

namespace coppice {

/// What distinguishes one such command from the others.
template <class Item>
struct task_change {
  template <class T>
  using list = google::protobuf::RepeatedPtrField<T>;

  /// Returns the field for the ids.
  list<std::string>& (*ids)(proto::Request&);
  /// Returns the outcome for each task.
  const list<Item>& (*items)(const proto::Reply&);
  /// Describes the outcome, after the id: "1.1.42 waits for another attempt".
  const char* (*tell)(const Item&);
  /// The rest of the request.
  proto::Request request{};
};

/// Prints the outcome for each task in a reply.
/// @returns whether all were changed.
template <class Item>
bool print_changes(context& ctx, const task_change<Item>& what,
                   const proto::Reply& reply, bool json) {
  auto all = true;
  std::string warned;
  for (auto& item : what.items(reply)) {
    if (item.has_error()) {
      ctx.complain(item.error().message());
      all = false;
    }
    if (json)
      ctx.out << to_json(item) << "\n";
    else if (!item.has_error())
      ctx.out << item.id() << " " << what.tell(item) << "\n";
    if constexpr (requires { item.warning(); })
      if (!item.warning().empty() && item.warning() != warned)
        ctx.complain(warned = item.warning());
  }
  return all;
}

/// Requests the change and prints the outcome for each task.
template <class Item>
exit_code change_tasks(context& ctx, const task_change<Item>& what,
                       const std::vector<std::string>& ids, bool json) {
  auto code = exit_code::success;
  auto key = stable_hash(make_idempotency_key());
  for (auto& some : in_batches(ids, max_request_tasks)) {
    auto request = what.request;
    request.set_command_key(key);
    what.ids(request).Add(some.begin(), some.end());
    auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
    if (!print_changes(ctx, what, reply, json))
      code = exit_code::refused;
  }
  return code;
}

/// Parses the arguments of such a command.
template <class Item>
result<action> prepare_change(const arguments& args, task_change<Item> what) {
  auto ids = COPPICE_TRY(task_ids(args, 1));
  return with_tasks_to_change(
    ids,
    [what, json = args.has("json")](context& ctx, auto& found) {
      return change_tasks(ctx, what, found, json);
    },
    what.request.has_retry() ? proto::ResolveRequest::UNIQUE
                             : proto::ResolveRequest::UNFINISHED);
}

/// Declares the options of such a command.
inline void declare_change(boost::program_options::options_description& x) {
  x.add_options()("json", "print one JSON object per line");
}

} // namespace coppice
