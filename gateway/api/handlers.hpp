// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/api/routes.hpp"

#include <google/protobuf/message.h>

#include <cstdint>
#include <string_view>

// Shared by the handlers of the API.

namespace coppice::api {

/// Returns an answer in protobuf JSON.
http::response json(const google::protobuf::Message& x, unsigned status = 200);

/// Returns the answer for a refusal of one task or node.
http::response refused(const proto::Error& x);

/// Returns a number from the query; 0 if it is missing.
result<uint32_t> number(const call& x, std::string_view name, uint32_t most);

/// Returns whether a parameter of the query is `true`; `false` if missing.
result<bool> flag(const call& x, std::string_view name);

/// Returns the task from the path of the URL: an id, or a name or path,
/// which HTTP_BRIDGE looks up.
result<std::string> task(const call& x);

/// Returns the parameter `path`, which must name a file.
result<std::string> file_path(const call& x);

/// Returns the head of a response that has the contents of a file.
http::response download_head(const std::string& path);

/// Returns the header Idempotency-Key; empty if it is missing.
std::string key_in_header(const call& x);

/// Answers a submit of one task.
http::response answer_submit(const call& x, const proto::Reply& reply);

/// Reads the filters and the order of a list of tasks.
result<proto::Request> ask_list(const call& x);

/// Asks what a retry of the task in the path would do.
result<proto::Request> ask_retry_preview(const call& x);

/// The routes by subject.
void add_submit_routes(std::vector<route>& xs);
void add_task_routes(std::vector<route>& xs);
void add_task_action_routes(std::vector<route>& xs);
void add_input_routes(std::vector<route>& xs);
void add_file_routes(std::vector<route>& xs);
void add_folder_routes(std::vector<route>& xs);
void add_lease_routes(std::vector<route>& xs);
void add_node_routes(std::vector<route>& xs);

void add_product_routes(std::vector<route>& xs);
void add_flow_routes(std::vector<route>& xs);
void add_trigger_routes(std::vector<route>& xs);
void add_service_routes(std::vector<route>& xs);
void add_regeneration_routes(std::vector<route>& xs);
void add_gateway_routes(std::vector<route>& xs);

} // namespace coppice::api
