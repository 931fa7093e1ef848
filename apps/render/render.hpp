// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "runtime/shown/cluster_words.hpp"
#include "runtime/shown/task_words.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/size_text.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

// Renders tasks and nodes for a terminal. Everything here is a pure function of
// its arguments, which include the time.

namespace coppice {

/// Unix time in milliseconds.
using unix_ms = int64_t;

/// Returns the current Unix time.
unix_ms now_ms();

/// Parses the name of a state for a filter: "waiting", "timed-out", …
result<proto::TaskState> parse_state(std::string_view text);

/// Renders the time since *then*; "-" if that is 0.
std::string render_age(unix_ms then, unix_ms now);

/// Renders *then* as a date in UTC.
std::string render_time(unix_ms then);

/// Renders *percent* for a sentence, rounded down so that only complete work is
/// at 100: "42%".
std::string short_percent(double percent);

/// Renders *percent* like `short_percent`, in four columns: " 42%".
std::string render_percent(double percent);

/// Renders a bar that is *width* columns wide, e.g. `[####......]`.
std::string render_bar(double percent, size_t width);

/// Returns the progress of *x*: the last one reported, or 100 on success.
double percent_of(const proto::Task& x);

/// Renders the parameters of a run, ordered by name: "day=1 sample=liver".
std::string
render_parameters(const google::protobuf::Map<std::string, std::string>& xs,
                  const char* separator = " ");

/// Renders the table of `coppice tasks`.
std::string render_tasks(const std::vector<proto::Task>& xs, unix_ms now);

/// Renders the table of `coppice products`.
std::string render_products(const proto::ProductsReply& x);

/// Renders the table of `coppice shards`.
std::string render_shards(const proto::ShardsReply& x);

/// Renders the table of `coppice managers`.
std::string render_managers(const proto::ManagersReply& x);

/// Renders the table of `coppice token list`.
std::string render_tokens(const proto::TokensReply& x, unix_ms now);

/// Renders the table of `coppice nodes`.
/// @param fleet Shows the nodes of this fleet, instead of the others and one
///              line for each fleet.
/// @param is_stale The numbers of running attempts are unknown.
std::string render_nodes(const proto::NodesReply& xs, unix_ms now,
                         const std::string& fleet = {}, bool is_stale = false);

/// Renders one line for each fleet, after an empty one; nothing if there is
/// none.
std::string
render_fleets(const google::protobuf::RepeatedPtrField<proto::Fleet>& xs);

/// Renders a regeneration: its target and outcome, its evidence, and its phases
/// with their durations.
std::string render_regeneration(const proto::RegenerationRow& x, unix_ms now);

/// Describes what has changed on a node that was restarted; empty: nothing.
std::string render_news(const proto::Node& before, const proto::Node& now);

/// Renders the tree of `coppice tree`.
std::string render_tree(const proto::TreeReply& x, unix_ms now);

/// Renders the output of `coppice status`, *columns* wide.
std::string render_status(const proto::Status& x, unix_ms now, size_t columns);

/// Renders the table of `coppice service list`.
/// @param memory The latest measurements of that vital.
std::string render_services(const std::vector<proto::ServiceRow>& xs,
                            unix_ms now,
                            const proto::HistoryReply& memory = {});

/// Renders everything known about a service.
std::string render_service(const proto::ServiceRow& row, unix_ms now,
                           const proto::HistoryReply& memory = {});

/// Renders an event on one line.
std::string render_event(const proto::Event& x);

/// Renders everything known about a task, including attempts and spec.
std::string render_task(const proto::Task& x, unix_ms now,
                        const proto::UsageSeries& series = {});

/// Renders the state of a task as a phrase: "running on n1, attempt 2".
std::string render_standing(const proto::Task& x, unix_ms now);

/// Renders "2 ran, 297 reused, 1 skipped" for a distributed job that has ended;
/// empty if it has neither reused nor skipped pieces.
std::string render_piece_counts(const proto::Task& x);

/// Renders an error of a task: "exit_3: the command ended with exit status 3".
std::string render_error(const proto::TaskError& x);

/// Quotes *words* so that a shell reads them unchanged.
std::string shell_quoted(const std::vector<std::string>& words);

/// Returns a command, or the beginning of a script, on one line.
std::string exec_text(const proto::ExecPayload& x);

} // namespace coppice
