// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/request/list_action.hpp"

#include "runtime/refusal.hpp"
#include "runtime/request/user_action.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

namespace {

proto::Request cancel_as_of(int64_t time) {
  proto::Request x;
  x.set_by("client ann");
  x.mutable_list_action()->set_as_of_ms(time);
  return x;
}

/// Tasks 1.1.1 to 1.1.3, which have changed at the times 1 to 3.
proto::Reply three_waiting(const std::string& next = {}) {
  proto::Reply x;
  for (auto i = 1; i <= 3; ++i) {
    auto& task = *x.mutable_list()->add_tasks();
    task.set_id("1.1." + std::to_string(i));
    task.set_changed_ms(i);
  }
  x.mutable_list()->set_next(next);
  return x;
}

proto::Reply first_has_started() {
  proto::Reply x;
  *x.mutable_cancel()->add_items()->mutable_error()
    = refusal(ec::conflict, "it has started").error();
  x.mutable_cancel()->add_items();
  return x;
}

} // namespace

CAF_TEST(later tasks are left alone and refusals are reported) {
  auto steps = act_on_list(cancel_as_of(2));
  steps.on_reply(three_waiting());
  CAF_CHECK(steps.next().cancel().only_waiting());
  CAF_CHECK_EQUAL(steps.next().cancel().ids_size(), 2);
  steps.on_reply(first_has_started());
  CAF_REQUIRE(steps.is_done());
  auto& x = steps.answer().list_action();
  CAF_CHECK(x.tasks() == 1 && x.refused() == 1 && !x.has_more());
  CAF_CHECK_EQUAL(x.reasons(0), "it has started");
}

CAF_TEST(what was done before a failure is reported and recorded) {
  auto steps = act_on_list(cancel_as_of(2));
  steps.on_reply(three_waiting("1.1.3"));
  steps.on_reply(first_has_started());
  steps.on_reply(refusal(ec::not_leader, "no leader"));
  CAF_REQUIRE(steps.is_done());
  CAF_CHECK(steps.answer().list_action().has_more());
  auto note = note_of_action(*action_of(cancel_as_of(2)), steps.answer(),
                             [](uint32_t) { return "one"; });
  CAF_REQUIRE(note);
  CAF_CHECK_EQUAL(note->text(), "cancel task 1.1.2");
  CAF_CHECK(note->more() == 0 && note->products(0) == "one");
}

CAF_TEST(counting and submitting are no actions) {
  auto x = cancel_as_of(2);
  x.mutable_list_action()->clear_as_of_ms();
  CAF_CHECK(!action_of(x));
  x.mutable_submit();
  CAF_CHECK(!action_of(x));
}

CAF_TEST(a change without options is an action only if it restarts) {
  proto::Request x;
  x.set_by("client ann");
  x.mutable_change();
  CAF_CHECK(!action_of(x));
  x.mutable_change()->set_now(true);
  CAF_CHECK(action_of(x).value().text == "restart task");
}
