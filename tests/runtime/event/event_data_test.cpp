// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/event/event_data.hpp"

#include "runtime/trigger/event_condition.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;

namespace {

std::string complaint(const result<>& x) {
  return x ? "" : x.error().message;
}

} // namespace

CAF_TEST(a value of an event is what was written) {
  auto data = R"({"order": {"id": 90071992547409931}, "paid": true,
                  "name": "a \"b\" {{date}}", "items": [1, 2]})";
  CAF_CHECK(check_event_data(data));
  CAF_CHECK_EQUAL(event_value(data, "order.id"), "90071992547409931");
  CAF_CHECK_EQUAL(event_value(data, "paid"), "true");
  CAF_CHECK_EQUAL(event_value(data, "name"), "a \"b\" {{date}}");
  CAF_CHECK_EQUAL(event_value(data, "items"), "[1,2]");
  CAF_CHECK_EQUAL(event_value(R"({"a":{"b":{"c":[true]}}})", "a.b"),
                  R"({"c":[true]})");
  for (auto* missing : {"", "x", "order.x", "order.id.x"})
    CAF_CHECK_EQUAL(event_value(data, missing), "");
  CAF_CHECK_EQUAL(event_value("", "x"), "");
}

CAF_TEST(numbers in lists and objects keep their digits) {
  auto data = R"({"a": {"z": 3.10, "b": [9007199254740993, 1e3, " ]"]},
                  "no": [], "\u0041": null})";
  CAF_CHECK_EQUAL(event_value(data, "a"),
                  R"({"z":3.10,"b":[9007199254740993,1e3," ]"]})");
  CAF_CHECK_EQUAL(event_value(data, "no"), "[]");
  CAF_CHECK_EQUAL(event_value(data, "A"), "null");
  for (auto* half : {R"({"a": "\uD800"})", R"({"a": "\uDC00"})"})
    CAF_CHECK(!check_event_data(half));
}

CAF_TEST(what is no JSON object is refused) {
  auto deep = std::string(8'000, '[');
  for (auto& bad : {std::string{""}, std::string{"[]"}, std::string{"17"},
                    std::string{"{a: 1}"}, std::string{"{'a': 1}"},
                    "{\"a\": " + deep, std::string{"{\"a\": 1} x"}})
    CAF_CHECK(!check_event_data(bad));
  auto large = "{\"a\": \"" + std::string(max_event_data, 'x') + "\"}";
  CAF_CHECK(complaint(check_event_data(large)).find("16 KiB")
            != std::string::npos);
}

CAF_TEST(a condition compares something of the event) {
  for (auto* good :
       {"{{event.n}} > 100", "{{event}} != {}", "{{event.a}} == {{event.b}}"})
    CAF_CHECK_EQUAL(complaint(check_event_condition(good)), "");
  for (auto* bad : {"event.n > 100", "{{evnt.n}} > 1", "{{event.n}}"})
    CAF_CHECK(!check_event_condition(bad));
  auto holds = [](const char* text) {
    return holds_for_event(text, R"({"n": 250, "none": null, "s": "b"})");
  };
  CAF_CHECK(holds("{{event.n}} > 100"));
  CAF_CHECK(holds("{{event.s}} == b"));
  CAF_CHECK(holds("{{event.s}} > a"));
  CAF_CHECK(holds("{{event.s}} > 1 || {{event.s}} == 'b' && {{event.n}} > 1"));
  for (auto* text : {"{{event.n}} >= 1,000", "{{event.x}} < 100",
                     "{{event.none}} > 100", "{{event.s}} > 100"})
    CAF_CHECK(!holds(text));
}

CAF_TEST(the events of the cluster have names and data) {
  proto::Event x;
  x.set_kind(proto::Event::DOWN);
  x.set_node("b");
  CAF_CHECK_EQUAL(event_name(x), "node-down");
  CAF_CHECK_EQUAL(event_value(event_data(x), "node"), "b");
  x.set_kind(proto::Event::NOTE);
  CAF_CHECK_EQUAL(event_name(x), "");
  x.set_name("order-paid");
  x.set_data("{\"order\": 17}");
  CAF_CHECK_EQUAL(event_name(x), "order-paid");
  CAF_CHECK_EQUAL(event_value(event_data(x), "order"), "17");
  CAF_CHECK_EQUAL(make_event_data({{"a", "\"\n"}, {"b", ""}}),
                  R"({"a":"\"\n","b":""})");
}

CAF_TEST(a name that is mistyped is not taken for that of another event) {
  for (auto* good : {"node-down", "cluster-start", "ended:p/t", "order-paid"})
    CAF_CHECK(check_event(good));
  CAF_CHECK_EQUAL(complaint(check_event("node-dwon")),
                  "there is no event 'node-dwon'; did you mean 'node-down'?");
  CAF_CHECK(!check_event("service-gone"));
  CAF_CHECK(!check_event("order paid"));
  CAF_CHECK(!check_own_event("node-down"));
  CAF_CHECK(!check_own_event("ended:p/t"));
  CAF_CHECK(check_own_event("order-paid"));
}
