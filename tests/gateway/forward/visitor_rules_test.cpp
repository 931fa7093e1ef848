// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/forward/visitor_rules.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace coppice::forward;

namespace {

enum class caller_kind { visitor, api_client, at_public_port, at_dashboard };

struct fixture {
  fixture() {
    proto::ServicesReply reply;
    auto add = [&](const char* name, uint32_t number, const char* host,
                   bool is_public) {
      auto& row = *reply.add_services();
      row.set_number(number);
      row.mutable_spec()->set_name(name);
      row.mutable_spec()->add_hosts(host);
      row.mutable_spec()->set_is_public(is_public);
    };
    add("late", 3, "shop.test", true);
    add("shop", 1, "shop.test", true);
    add("admin", 2, "admin.test", false);
    routes = route_table{reply};
  }

  /// Returns "SERVICE PATH" for the destination of a request, or else "none" or
  /// "malformed".
  std::string destination_of(const char* host, const char* target,
                             caller_kind who = caller_kind::visitor) const {
    http::request x{"GET", target, {{"host", host}}, {}};
    x.at_public_port = who == caller_kind::at_public_port;
    x.at_second_port = who == caller_kind::at_dashboard;
    auto found = find_destination(x, &routes, who == caller_kind::api_client);
    if (!found || !found->target)
      return found ? "malformed" : "none";
    return found->target.value().name + ' ' + found->target.value().rest;
  }

  /// Returns the headers that a service receives for a request with *xs*.
  static http::header_list forwarded(http::header_list xs, bool at_public_port,
                                     bool is_by_host = false) {
    http::request x{"GET", "/", std::move(xs), {}};
    x.at_public_port = at_public_port;
    add_forwarded(x, {"shop", "/", is_by_host});
    return x.headers;
  }

  route_table routes;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(visitor_rules_tests, fixture)

CAF_TEST(a host is found however it is written) {
  for (auto* host : {"shop.test", "Shop.TEST", "shop.test:80", "shop.test.:80"})
    CAF_CHECK(destination_of(host, "/a?b") == "shop /a?b");
  for (auto* host : {"", ".", "a.shop.test", "shop.test..", "[::1]:80", "["})
    CAF_CHECK(destination_of(host, "/a") == "none");
  CAF_CHECK(destination_of("shop.test", "http://shop.test/a#b") == "shop /a");
  CAF_CHECK(destination_of("shop.test", "*") == "malformed");
  CAF_CHECK(destination_of("shop.test", "/", caller_kind::at_dashboard)
            == "none");
}

CAF_TEST(a host takes nothing from the clients of the API) {
  for (auto* path : {"/v1/tasks", "/metrics"}) {
    CAF_CHECK(destination_of("shop.test", path, caller_kind::api_client)
              == "none");
    CAF_CHECK(destination_of("shop.test", path) == std::string{"shop "} + path);
  }
  CAF_CHECK(destination_of("shop.test", "/s/admin/", caller_kind::api_client)
            == "admin /");
  CAF_CHECK(destination_of("shop.test", "/s/admin/") == "shop /s/admin/");
  CAF_CHECK(destination_of("admin.test", "/a", caller_kind::api_client)
            == "admin /a");
  CAF_CHECK(destination_of("shop.test", "/readyz?a") == "none");
}

CAF_TEST(only public services exist at the public port) {
  auto who = caller_kind::at_public_port;
  CAF_CHECK(destination_of("shop.test", "/healthz", who) == "shop /healthz");
  CAF_CHECK(destination_of("other", "/s/shop/a", who) == "shop /a");
  for (auto* path : {"/", "/v1/tasks", "/s/admin/", "/s/unknown/", "/s//"})
    CAF_CHECK(destination_of("admin.test", path, who) == "none");
}

CAF_TEST(a proxy in front is believed and a visitor is not) {
  http::header_list own{{"host", "h:1"},
                        {"x-forwarded-host", "h:1"},
                        {"x-forwarded-proto", "http"},
                        {"x-forwarded-prefix", "/s/shop"}};
  http::header_list claimed{{"host", "h:1"},
                            {"x-forwarded-host", "outer"},
                            {"x-forwarded-proto", "https"},
                            {"x-forwarded-prefix", "/outer"},
                            {"x-forwarded-for", "a"},
                            {"x_forwarded_port", "1"},
                            {"x-real-ip", "a"},
                            {"forwarded", "for=a"}};
  CAF_CHECK(forwarded({{"host", "h:1"}}, false) == own);
  CAF_CHECK(forwarded(claimed, false) == claimed);
  CAF_CHECK(forwarded(claimed, true) == own);
  own.pop_back();
  CAF_CHECK(forwarded(claimed, true, true) == own);
}

CAF_TEST(a client cannot have those headers dropped) {
  http::request x{"GET", "/", {{"connection", "x-forwarded-proto"}}, {}};
  add_forwarded(x, {"shop", "/"});
  auto head = render_forwarded(x, {nullptr, "shop", "/", "id"});
  CAF_CHECK(head.find("x-forwarded-proto: http\r\n") != std::string::npos);
}

CAF_TEST(a cookie counts only with its exact name and a number) {
  auto of = [](const char* list) {
    return sticky_instance({{"cookie", "a=b"}, {"cookie", list}}, "shop");
  };
  CAF_CHECK(of("x=1;coppice-shop=12; y") == 12u);
  for (auto* list : {"coppice-shop2=1", "x=coppice-shop=1",
                     "coppice-shop=", "coppice-shop=-1", "coppice-shop=1x",
                     "coppice-shop", "coppice-shop=99999999999"})
    CAF_CHECK(!of(list));
  CAF_CHECK(sticky_cookie({{"x-forwarded-proto", "https"}}, "shop", 1)
              .ends_with("; Secure; SameSite=None"));
}

CAF_TEST(only processes get more than the gateway reads whole) {
  service_route x;
  CAF_CHECK(plan_for(x, 100).most == 100u);
  x.max_body = 500;
  CAF_CHECK(plan_for(x, 100).most == 500u);
  x.is_native = true;
  auto plan = plan_for(x, 100);
  CAF_CHECK(plan.most == 100u && !plan.streams_above);
}

CAF_TEST_FIXTURE_SCOPE_END()
