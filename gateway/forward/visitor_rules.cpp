// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/forward/visitor_rules.hpp"

#include "runtime/text/strings.hpp"

#include <algorithm>
#include <utility>

namespace coppice::forward {

namespace {

/// Returns whether the gateway serves this path itself on `http.listen`, even
/// if the host name belongs to a service.
bool is_gateway_path(std::string_view target, bool is_api_client) {
  auto path = path_of(target);
  path = path.substr(0, path.find('?'));
  // Health checks need no token, so their callers cannot be told from a
  // service's visitors.
  if (path == "/healthz" || path == "/readyz")
    return true;
  return is_api_client
         && (path.starts_with("/v1/") || path.starts_with("/s/")
             || path == "/metrics");
}

service_route_ptr route_by_host(const http::request& x,
                                const route_table& routes, bool is_api_client) {
  if (!routes.has_hosts())
    return nullptr;
  auto route
    = routes.find_host(host_name(http::find_header(x.headers, "host")));
  if (!route)
    return nullptr;
  auto is_served = x.at_public_port ? route->is_public
                                    : !is_gateway_path(x.target, is_api_client);
  return is_served ? route : nullptr;
}

result<service_target> target_with_full_path(std::string_view target,
                                             const std::string& service) {
  auto path = path_of(target);
  if (!path.starts_with('/'))
    return error{ec::invalid_argument,
                 "the target of the request is not a path"};
  return service_target{service, std::string{path.substr(0, path.find('#'))},
                        true};
}

/// Returns whether applications trust this header as coming from their proxy.
bool is_proxy_header(std::string name) {
  // CGI and similar interfaces treat '_' and '-' in header names alike.
  std::ranges::replace(name, '_', '-');
  return name.starts_with("x-forwarded-") || name == "forwarded"
         || name == "x-real-ip";
}

std::string cookie_name(std::string_view service) {
  return "coppice-" + std::string{service};
}

/// Returns the value of the first cookie *name* in a header Cookie.
std::optional<std::string_view> find_cookie(std::string_view list,
                                            std::string_view name) {
  while (!list.empty()) {
    auto pair = list.substr(0, list.find(';'));
    list.remove_prefix(std::min(list.size(), pair.size() + 1));
    auto equals = pair.find('=');
    if (equals != pair.npos
        && trim(pair.substr(0, equals), space_or_tab) == name)
      return trim(pair.substr(equals + 1), space_or_tab);
  }
  return std::nullopt;
}

} // namespace

std::string host_name(std::string_view header) {
  // The colons of an IPv6 address are in brackets.
  auto end = header.starts_with('[') ? header.find(']') : 0;
  header = header.substr(0, header.find(':', end));
  if (header.ends_with('.'))
    header.remove_suffix(1);
  return to_lower(header);
}

std::optional<destination> find_destination(const http::request& x,
                                            const route_table* routes,
                                            bool is_api_client) {
  if (x.at_second_port)
    return std::nullopt;
  if (auto route = routes ? route_by_host(x, *routes, is_api_client) : nullptr)
    return destination{target_with_full_path(x.target, route->name), route};
  if (!is_service_target(x.target))
    return std::nullopt;
  destination found{parse_service_target(x.target), nullptr};
  if (found.target && routes)
    found.route = routes->find(found.target.value().name);
  if (x.at_public_port && !found.is_public())
    return std::nullopt;
  return found;
}

http::body_plan plan_for(const service_route& x, uint64_t whole_bytes) {
  auto max_bytes = x.max_body > 0 ? x.max_body : whole_bytes;
  // A native service gets each request in one piece.
  if (x.is_native)
    return {std::min(max_bytes, whole_bytes)};
  return {max_bytes, whole_bytes};
}

void add_forwarded(http::request& x, const service_target& to) {
  if (x.at_public_port)
    std::erase_if(x.headers, [](auto& y) { return is_proxy_header(y.first); });
  auto offer = [&](std::string_view name, std::string value) {
    if (!value.empty() && http::find_header(x.headers, name).empty())
      x.headers.emplace_back(name, std::move(value));
  };
  offer("x-forwarded-host", std::string{http::find_header(x.headers, "host")});
  offer("x-forwarded-proto", x.is_https ? "https" : "http");
  if (!to.is_by_host)
    offer("x-forwarded-prefix", "/s/" + to.name);
}

std::optional<uint32_t> sticky_instance(const http::header_list& xs,
                                        std::string_view service) {
  auto name = cookie_name(service);
  for (auto& [key, list] : xs) {
    auto text = key == "cookie" ? find_cookie(list, name) : std::nullopt;
    if (auto instance = parse_number<uint32_t>(text.value_or("")))
      return instance;
  }
  return std::nullopt;
}

std::string sticky_cookie(const http::header_list& xs, std::string_view service,
                          uint32_t instance) {
  // Put the service in the cookie's name, because a proxy in front may rewrite
  // the path.
  auto text = cookie_name(service) + '=' + std::to_string(instance)
              + "; Path=/; HttpOnly";
  // The cookie grants no access, and must be sent when a login redirects back
  // from another site. Browsers allow SameSite=None only with TLS.
  if (is_listed(http::find_header(xs, "x-forwarded-proto"), "https"))
    text += "; Secure; SameSite=None";
  return text;
}

} // namespace coppice::forward
