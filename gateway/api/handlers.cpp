// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/handlers.hpp"

#include "gateway/api/preconditions.hpp"
#include "gateway/http/problem.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/json/encoding.hpp"
#include "runtime/json/proto_json.hpp"
#include "runtime/names/name_finder.hpp"
#include "runtime/refusal.hpp"
#include "runtime/text/strings.hpp"

namespace coppice::api {

const std::vector<route>& routes() {
  static const auto all = [] {
    std::vector<route> xs;
    add_submit_routes(xs);
    add_task_routes(xs);
    add_task_action_routes(xs);
    add_input_routes(xs);
    add_file_routes(xs);
    add_folder_routes(xs);
    add_lease_routes(xs);
    add_node_routes(xs);
    add_product_routes(xs);
    add_flow_routes(xs);
    add_trigger_routes(xs);
    add_service_routes(xs);
    add_regeneration_routes(xs);
    add_gateway_routes(xs);
    add_preconditions(xs);
    return xs;
  }();
  return all;
}

http::response json(const google::protobuf::Message& x, unsigned status) {
  return {status, "application/json", {}, to_json(x) + "\n"};
}

http::response refused(const proto::Error& x) {
  return http::problem(to_error(x));
}

result<uint32_t> number(const call& x, std::string_view name, uint32_t most) {
  auto text = x.parameter(name);
  if (!text)
    return 0u;
  auto value = parse_number<uint32_t>(*text);
  if (!value || *value > most)
    return error{ec::invalid_argument, "'" + std::string{name}
                                         + "' must be a number up to "
                                         + std::to_string(most)};
  return *value;
}

result<bool> flag(const call& x, std::string_view name) {
  auto text = x.parameter(name).value_or("false");
  if (text != "true" && text != "false")
    return error{ec::invalid_argument,
                 "'" + std::string{name} + "' must be true or false"};
  return text == "true";
}

result<std::string> task(const call& x) {
  auto& text = x.path.at("id");
  COPPICE_TRY(check_task_name(text));
  return text;
}

result<std::string> file_path(const call& x) {
  auto path = tidy_path(x.parameter("path").value_or(""));
  if (path.empty())
    return error{ec::invalid_argument, "'path' must name the file"};
  return path;
}

http::response download_head(const std::string& path) {
  auto name = encode_for(destination::url, path.substr(path.rfind('/') + 1));
  // Always serve a download: an HTML page would run with the dashboard's
  // origin.
  return {200,
          "application/octet-stream",
          {{"Content-Disposition",
            "attachment; filename*=UTF-8''" + name.value_or("file")},
           {"Cache-Control", "no-store"},
           {"X-Content-Type-Options", "nosniff"}},
          {}};
}

std::string key_in_header(const call& x) {
  return std::string{http::find_header(x.headers, "idempotency-key")};
}

namespace {

/// Equals `json`, without its cost of describing the type for each answer.
http::response answer_new_task(const proto::SubmitReply::Item& x) {
  if (x.id().find_first_not_of("0123456789.") != std::string::npos)
    return json(x, 201);
  return {201, "application/json", {}, R"({"id":")" + x.id() + "\"}\n"};
}

} // namespace

http::response answer_submit(const call&, const proto::Reply& x) {
  if (x.submit().items_size() != 1)
    return http::problem(
      {ec::protocol_violation, "the manager returned no id"});
  auto& item = x.submit().items(0);
  if (item.has_error())
    return refused(item.error());
  auto result = item.duplicate() ? json(item) : answer_new_task(item);
  result.headers.emplace_back("Location", "/v1/tasks/" + item.id());
  return result;
}

} // namespace coppice::api
