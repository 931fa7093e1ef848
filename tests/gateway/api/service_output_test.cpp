// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/stream.hpp"
#include "runtime/output/service_reader.hpp"

#include <caf/test/unit_test.hpp>

#include <string>
#include <utility>

using namespace coppice;

namespace {

result<api::stream_ptr> try_web_output(http::query_list query) {
  api::call x;
  x.path["name"] = "web";
  x.query = std::move(query);
  return api::open_service_output(x);
}

api::stream_ptr web_output(http::query_list query = {}) {
  auto x = try_web_output(std::move(query));
  CAF_REQUIRE(x);
  return std::move(x.value());
}

proto::Reply web_placed_on(const std::string& node) {
  proto::Reply x;
  auto& row = *x.mutable_services()->add_services();
  row.mutable_spec()->set_name("web");
  row.mutable_spec()->set_form(proto::PROCESS_SERVICE);
  row.add_places()->set_node(node);
  return x;
}

proto::Reply log_reply(const std::string& data, uint64_t next,
                       bool has_more = false) {
  proto::Reply x;
  auto& part = *x.mutable_service_log()->add_parts();
  part.set_file(77);
  part.set_data(data);
  part.set_next(next);
  x.mutable_service_log()->set_has_more(has_more);
  return x;
}

proto::Reply node_not_found() {
  proto::Reply x;
  x.mutable_error()->set_code(static_cast<uint32_t>(ec::not_found));
  x.mutable_error()->set_message("gone");
  return x;
}

/// Returns the stream's next request as text: "services", or for a log read
/// SERVICE/INSTANCE@NODE with its tail length and FILE:OFFSET marks.
std::string next_read(api::stream& x) {
  auto request = x.next();
  if (request.has_services())
    return "services";
  auto& read = request.service_log();
  auto out = read.service() + '/' + std::to_string(read.instance()) + '@'
             + read.node();
  if (read.has_tail())
    out += " tail " + std::to_string(read.tail());
  for (auto& mark : read.marks())
    out += ' ' + std::to_string(mark.file()) + ':'
           + std::to_string(mark.offset());
  return out;
}

unsigned refusal_status(const api::stream::step& x) {
  return x.head && x.ends ? x.head->status : 0;
}

} // namespace

CAF_TEST(the output of an instance comes from its node) {
  auto x = web_output({{"tail", "5"}});
  CAF_CHECK(next_read(*x) == "services");
  CAF_CHECK(!x->on_reply(web_placed_on("a")).head);
  CAF_CHECK(next_read(*x) == "web/0@a tail 5");
  auto step = x->on_reply(log_reply("one", 3, true));
  CAF_REQUIRE(step.head);
  CAF_CHECK(step.head->status == 200 && !step.head->endless);
  CAF_CHECK(step.part == "one" && !step.ends);
  CAF_CHECK(next_read(*x) == "web/0@a 77:3");
  auto last = log_reply("two", 16);
  last.mutable_service_log()->mutable_parts(0)->set_left_out(10);
  step = x->on_reply(last);
  CAF_CHECK(!step.head && step.ends && !step.cut);
  CAF_CHECK_EQUAL(step.part,
                  "\n[coppice: 10 bytes of the output are left out here: node "
                  "a keeps only worker.output_max of web/0]\ntwo");
}

CAF_TEST(a named node may have the output of an instance that is gone) {
  auto x = web_output({{"instance", "3"}, {"node", "b"}});
  x->on_reply(web_placed_on("a"));
  CAF_CHECK(next_read(*x) == "web/3@b");
}

CAF_TEST(followed output moves with the instance and repeats nothing) {
  auto x = web_output({{"follow", "true"}});
  auto step = x->on_reply(web_placed_on(""));
  CAF_REQUIRE(step.head);
  CAF_CHECK(step.head->endless && !step.ends && step.pause.count() > 0);
  x->on_reply(web_placed_on("a"));
  x->on_reply(log_reply("one", 3));
  CAF_CHECK(next_read(*x) == "services");
  x->on_reply(web_placed_on("b"));
  CAF_CHECK(next_read(*x) == "web/0@a 77:3");
  CAF_CHECK(x->on_reply(log_reply("bye", 6)).part == "bye");
  CAF_CHECK(next_read(*x) == "web/0@b");
  CAF_CHECK(x->on_reply(log_reply("hi\n", 3)).part
            == "\n[coppice: node b]\nhi\n");
  // The reader reports only once that the previous node's output is missing.
  for (auto* note : {"[coppice: no output from node b: gone]\n", ""}) {
    x->on_reply(web_placed_on("a"));
    CAF_CHECK(next_read(*x) == "web/0@b 77:3");
    CAF_CHECK(x->on_reply(node_not_found()).part == note);
    CAF_CHECK(next_read(*x) == "web/0@a 77:6");
    CAF_CHECK(!x->on_reply(log_reply("", 6)).ends);
  }
  CAF_CHECK(x->on_reply({}).part.starts_with("[coppice: there is no service"));
  CAF_CHECK(x->on_reply({}).ends);
}

CAF_TEST(output of a service that breaks off does not look complete) {
  auto x = web_output();
  x->on_reply(web_placed_on("a"));
  x->on_reply(log_reply("one\n", 4, true));
  CAF_CHECK(x->on_reply(node_not_found()).part
            == "[coppice: no output from node a: gone]\n");
  auto step = x->on_reply({});
  CAF_CHECK(step.ends && step.cut);
}

CAF_TEST(lines of several instances stay whole and name their source) {
  service_log_order order;
  order.what.set_service("web");
  service_reader reader{order};
  auto two = web_placed_on("a");
  auto& row = *two.mutable_services()->mutable_services(0);
  row.mutable_spec()->set_instances(2);
  row.add_places()->set_node("b");
  reader.on_reply(two);
  std::string text;
  output_step step;
  for (auto& reply :
       {log_reply("one\nt", 5, true), log_reply("wo\nx", 9), node_not_found()})
    for (step = reader.on_reply(reply); auto& item : step.items)
      text += item.text;
  CAF_CHECK_EQUAL(text, "web/0@a | one\nweb/0@a | two\nweb/0@a | x\n");
  CAF_CHECK(step.ends && step.failure);
}

CAF_TEST(output that a service cannot have is refused) {
  CAF_CHECK(!try_web_output({{"instance", "100"}}));
  CAF_CHECK(!try_web_output({{"tail", "-1"}}));
  CAF_CHECK(!try_web_output({{"follow", "1"}}));
  CAF_CHECK(refusal_status(web_output()->on_reply({})) == 404);
  auto second = web_output({{"instance", "1"}});
  CAF_CHECK(refusal_status(second->on_reply(web_placed_on("a"))) == 404);
  auto native = web_placed_on("a");
  native.mutable_services()->mutable_services(0)->mutable_spec()->set_form(
    proto::NATIVE_SERVICE);
  CAF_CHECK(refusal_status(web_output()->on_reply(native)) == 409);
  auto x = web_output();
  x->on_reply(web_placed_on("a"));
  CAF_CHECK(refusal_status(x->on_reply(node_not_found())) == 404);
}
