// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/files/file_object.hpp"
#include "runtime/files/manifest.hpp"
#include "tests/gateway/api/route_calls.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace coppice::test::route_calls;

namespace {

/// Returns a request that posts the list *files* to /v1/inputs.
http::request input(const std::string& files, const std::string& query = "") {
  return make("POST", "/v1/inputs" + query, R"({"files":[)" + files + "]}");
}

std::string chunk_id() {
  return object_id(object_kind::chunk, "abc");
}

http::request one_file() {
  return input(R"({"path":"d/a","size":3,"chunks":[")" + chunk_id().substr(1)
               + R"("]})");
}

proto::Reply reply_with_size_limit() {
  proto::Reply x;
  x.mutable_store_files()->set_max_tree_bytes(10);
  return x;
}

} // namespace

CAF_TEST(missing chunks are named and then sent) {
  auto missing_reply = reply_with_size_limit();
  missing_reply.mutable_store_files()->add_missing(chunk_id());
  CAF_CHECK(answer(one_file(), missing_reply).body
            == R"({"missing":[")" + chunk_id().substr(1) + "\"]}\n");
  auto sent = ask(make("POST", "/v1/inputs/chunks", R"({"chunks":["YWJj"]})"));
  CAF_CHECK(sent && sent.value().store_files().objects(0).id() == chunk_id());
  for (auto* body : {"{}", R"({"chunks":[""]})"})
    CAF_CHECK(!ask(make("POST", "/v1/inputs/chunks", body)));
}

CAF_TEST(a body may have a byte order mark) {
  std::string json = R"({"chunks":["YWJj"]})";
  std::string wide;
  for (auto c : json)
    wide += {c, '\0'};
  for (auto& body : {"\uFEFF" + json, "\xFF\xFE" + wide})
    CAF_CHECK(ask(make("POST", "/v1/inputs/chunks", body)).has_value());
  auto refused = refusal(make("POST", "/v1/inputs/chunks", wide));
  CAF_CHECK(refused.status == 400
            && contains(refused.body, "UTF-16 without a byte order mark"));
}

CAF_TEST(a tree is named only when it is durable) {
  auto x = stream_for(one_file());
  CAF_CHECK(x->next().store_files().ids(0) == chunk_id());
  CAF_CHECK(!x->on_reply(reply_with_size_limit()).head);
  auto objects = x->next().store_files().objects();
  auto files = decode_manifest({objects[0].data()});
  CAF_REQUIRE(files);
  CAF_CHECK(files.value()[0].path() == "d/a"
            && files.value()[0].mode() == 0644);
  CAF_CHECK(contains(x->on_reply(reply_with_size_limit()).head.value().body,
                     objects[1].id()));
}

CAF_TEST(sizes are checked before anything is read) {
  auto check = [](const std::string& size) {
    return answer(input(R"({"path":"big","size":)" + size + "}", "?check=true"),
                  reply_with_size_limit());
  };
  CAF_CHECK(check("10").body == "{}\n");
  CAF_CHECK(contains(check("11").body, "the largest: 'big'"));
}

CAF_TEST(what no worker could place is refused) {
  CAF_CHECK(ask(input(R"({"path":"a/b"},{"path":"a","kind":"FOLDER"})")));
  for (auto* files :
       {R"({"path":"../a"})", R"({"path":"/a"})", R"({"path":"a/./b"})", "{}",
        R"({"path":"a"},{"path":"a"})", R"({"path":"a","mode":644})",
        R"({"path":"a","size":1})", R"({"path":"a","size":1,"chunks":["x"]})",
        R"({"path":"a","kind":"LINK"})", R"({"path":"a","target":"b"})",
        R"({"path":"a","kind":"LINK","target":"/"},{"path":"a/b/c"})"})
    CAF_CHECK(!ask(input(files)));
}
