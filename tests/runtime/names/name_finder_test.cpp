// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/names/name_finder.hpp"

#include "runtime/names/named_request.hpp"
#include "tests/runtime/output/scripted_cluster.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <string>

using namespace coppice;

namespace {

using choices = proto::ResolveRequest;

/// A member's cluster, in which the tasks 1.1.1 to 1.1.9 may have names.
struct fixture : test::scripted_cluster {
  void add_named(uint64_t n, const std::string& name, proto::TaskState state) {
    task(n).set_name(name);
    task(n).set_state(state);
  }

  proto::Reply serve(const proto::Request& x) {
    proto::Reply out;
    if (x.has_resolve()) {
      auto finder = resolve_names(x);
      while (!finder.is_done())
        finder.on_reply(serve(finder.next()));
      return finder.answer();
    }
    if (!x.list().flow().empty())
      return refusal(ec::forbidden, "not your product");
    if (!x.list().mine())
      return answer(x);
    auto& states = x.list().states();
    for (uint64_t n = 9; n > 0; --n)
      if (task(n).name() == x.list().name()
          && (states.empty() || std::ranges::contains(states, task(n).state())))
        *out.mutable_list()->add_tasks() = task(n);
    return out;
  }

  /// Returns the id, or the beginning of the error.
  std::string find(const std::string& name,
                   choices::Choice choice = choices::NEWEST) {
    proto::Request x;
    x.mutable_resolve()->add_names(name);
    x.mutable_resolve()->set_choice(choice);
    auto item = serve(x).resolve().items(0);
    return item.has_error() ? item.error().message().substr(0, 7) : item.id();
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(name_finder_tests, fixture)

CAF_TEST(the use of a reused name decides which task it means) {
  add_named(1, "sim", proto::RUNNING);
  add_named(2, "sim", proto::SUCCEEDED);
  CAF_CHECK(find("sim") == "1.1.2");
  CAF_CHECK(find("sim", choices::UNFINISHED) == "1.1.1");
  CAF_CHECK(find("sim", choices::UNIQUE) == "several");
  task(1).set_state(proto::FAILED);
  CAF_CHECK(find("sim", choices::UNFINISHED) == "several");
  CAF_CHECK(find("sim", choices::UNFINISHED_OR_NEWEST) == "1.1.2");
  add_named(3, "sim", proto::WAITING);
  add_named(4, "sim", proto::WAITING);
  CAF_CHECK(find("sim", choices::UNFINISHED_OR_NEWEST) == "several");
}

CAF_TEST(names come before Slurm ids and both take paths) {
  add_named(1, "sweep", proto::RUNNING);
  add_parts(1, 20, 2, false);
  add_piece(1, 21, 1);
  task(21).set_item("8");
  for (auto name : {"sweep/1", "10000001/1", "10000001_8"})
    CAF_CHECK(find(name) == "1.1.21");
  CAF_CHECK(find("10000001_1") == "job 100");
  CAF_CHECK(find("other/1") == "not you");
  CAF_CHECK(find("12") == "'12' is");
  add_named(2, "10000001", proto::RUNNING);
  CAF_CHECK(find("10000001") == "1.1.2");
}

CAF_TEST(a submit gets ids for its dependencies) {
  add_named(1, "sim", proto::RUNNING);
  proto::Request x;
  for (auto name : {"1.1.1", "sim", "none"}) {
    CAF_CHECK(has_task_names(x) == (x.submit().specs_size() > 1));
    proto::TaskSpec spec;
    spec.add_after_any(name);
    x.mutable_submit()->add_specs(spec.SerializeAsString());
  }
  named_request request{x};
  CAF_CHECK(!request.on_reply(serve(request.next())));
  auto sent = request.next().submit();
  CAF_CHECK(sent.specs(1) == sent.specs(0));
  proto::Reply reply;
  reply.mutable_submit()->add_items();
  reply.mutable_submit()->add_items();
  reply.mutable_submit()->add_items()->mutable_error()->set_code(1);
  reply = request.on_reply(reply).value_or(reply);
  CAF_CHECK(reply.submit().items(2).error().message().starts_with(
    "after: 'none' is not"));
}

CAF_TEST_FIXTURE_SCOPE_END()
