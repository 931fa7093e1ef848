// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/pages.hpp"

#include <caf/test/unit_test.hpp>

#include <array>

using namespace coppice;

namespace {

constexpr std::array<web_file, 2> files{
  {{"/", "text/html; charset=utf-8", {"\"1\"", "page"}, {"\"1z\"", "packed"}},
   {"/app.js", "text/javascript", {"\"2\"", "script"}, {"\"2z\"", "packed"}}}};

std::optional<http::response> get(const std::string& target,
                                  http::header_list headers = {}) {
  return answer_page({"GET", target, std::move(headers), {}}, files);
}

/// Returns status, encoding, tag and body of the first page.
std::string page_for(http::header_list headers) {
  auto x = get("/", std::move(headers));
  CAF_REQUIRE(x);
  CAF_CHECK(http::find_header(x->headers, "Vary") == "Accept-Encoding");
  auto out = std::to_string(x->status);
  for (auto* name : {"Content-Encoding", "ETag"})
    if (auto value = http::find_header(x->headers, name); !value.empty())
      out.append(" ").append(value);
  return x->status == 406 || x->body.empty() ? out : out + ' ' + x->body;
}

} // namespace

CAF_TEST(pages may load nothing from elsewhere) {
  auto x = get("/?theme=dark");
  CAF_REQUIRE(x);
  CAF_CHECK_EQUAL(x->status, 200u);
  CAF_CHECK_EQUAL(x->body, "page");
  auto policy = http::find_header(x->headers, "Content-Security-Policy");
  CAF_CHECK(policy.starts_with("default-src 'none'; script-src 'self';"));
  CAF_CHECK(policy.find("unsafe") == std::string_view::npos);
  CAF_CHECK(policy.find("http") == std::string_view::npos);
}

CAF_TEST(only a client that prefers gzip gets it) {
  auto plain = "200 \"1\" page";
  auto gzipped = "200 gzip \"1z\" packed";
  auto is = [](const char* accepted, const char* expected) {
    CAF_MESSAGE(accepted);
    return page_for({{"accept-encoding", accepted}}) == expected;
  };
  for (auto* x : {"gzip", "br, GZip , deflate", "x-gzip", "*", "gzip;q=0.001",
                  "gzip ; Q=0.5, identity;q=0.5", "*;q=0, gzip", ",,gzip,",
                  "identity;q=0, *"})
    CAF_CHECK(is(x, gzipped));
  for (auto* x : {"", "identity", "br", "gzipped", "gzip;q=0", "gzip;q=0.000",
                  "*, gzip;q=0", "gzip;q=0.5, identity", "gzip;q=0.5, *",
                  "*;q=0, identity", "gzip;", "gzip;q=", "gzip;q=2",
                  "gzip;q=nan", "gzip;q=1x", ";"})
    CAF_CHECK(is(x, plain));
  for (auto* x : {"*;q=0", "br, identity;q=0"})
    CAF_CHECK(is(x, "406"));
  CAF_CHECK(page_for({}) == plain);
  CAF_CHECK(page_for({{"accept-encoding", "br"}, {"accept-encoding", "gzip"}})
            == gzipped);
}

CAF_TEST(what a browser has is not sent again) {
  auto with = [](const char* known, const char* accepted) {
    return page_for({{"if-none-match", known}, {"accept-encoding", accepted}});
  };
  for (auto* known : {"\"1\"", "W/\"1\"", "\"0\", \"1\"", "*"})
    CAF_CHECK(with(known, "identity") == "304 \"1\"");
  CAF_CHECK(with("\"1z\"", "gzip") == "304 \"1z\"");
  // Each encoding has its own tag.
  CAF_CHECK(with("\"1z\"", "identity") == "200 \"1\" page");
  CAF_CHECK(with("\"1\"", "gzip") == "200 gzip \"1z\" packed");
}

CAF_TEST(all else is up to the API) {
  CAF_CHECK(!get("/v1/tasks"));
  CAF_CHECK(!get("/App.js"));
  CAF_CHECK(!answer_page({"POST", "/", {}, {}}, files));
}
