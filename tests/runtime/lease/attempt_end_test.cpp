// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/lease/attempt_end.hpp"

#include <caf/test/unit_test.hpp>

#include <string>
#include <utility>

using namespace coppice;

CAF_TEST(an attempt that was told to stop says why) {
  using proto::Reason;
  auto ends = [](Reason why, proto::TaskState outcome, const char* code) {
    auto x = stopped(why, {});
    CAF_CHECK_EQUAL(x.outcome(), outcome);
    CAF_CHECK_EQUAL(x.reason(), why);
    CAF_CHECK_EQUAL(x.error().code(), code);
  };
  ends(proto::CANCEL_REQUESTED, proto::CANCELLED, "");
  ends(proto::TOTAL_TIMEOUT, proto::TIMED_OUT, "timed_out");
  ends(proto::STALLED, proto::FAILED, "stalled");
  ends(proto::NODE_DRAINED, proto::FAILED, "node_drained");
  ends(proto::NODE_STOPPED, proto::FAILED, "node_stopping");
}

CAF_TEST(the reason that says most about the task wins) {
  for (auto [why, before] :
       {std::pair{proto::STALLED, proto::REASON_UNSPECIFIED},
        std::pair{proto::NODE_STOPPED, proto::STALLED},
        std::pair{proto::TOTAL_TIMEOUT, proto::NODE_DRAINED},
        std::pair{proto::CANCEL_REQUESTED, proto::TOTAL_TIMEOUT}}) {
    CAF_CHECK(outranks(why, before));
    CAF_CHECK(!outranks(before, why));
  }
  CAF_CHECK(!outranks(proto::NODE_DRAINED, proto::NODE_STOPPED));
}

CAF_TEST(what an attempt says can be sent) {
  for (auto& text : {std::string{"a\xFF"}, std::string(16'385, 'x')}) {
    auto odd = succeeded(text);
    CAF_CHECK(odd.outcome() == proto::SUCCEEDED && odd.result().empty());
    CAF_CHECK(!odd.result_lost().empty());
  }
  auto x = failed("exit_1", std::string(10'000, 'x'));
  CAF_CHECK_EQUAL(x.error().code(), "exit_1");
  CAF_CHECK_EQUAL(x.error().message().size(), 4'096u);
}
