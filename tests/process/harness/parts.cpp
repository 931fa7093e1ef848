// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/process/harness/parts.hpp"

#include "tests/process/support/real_node.hpp"

#include <stdexcept>
#include <utility>

namespace coppice::trial {

proto::Task await_parts(client& c, const std::string& id) {
  proto::Request request;
  request.mutable_get()->add_ids(id);
  proto::Task last;
  while (!test::has_ended(last)) {
    auto goes_on = test::eventually([&] {
      auto reply = test::ask(c, request);
      auto& now = reply.get().items(0).task();
      auto count = [](const proto::Task& x) {
        return x.pieces().succeeded() + x.jobs().succeeded();
      };
      auto differs = count(now) > count(last) || test::has_ended(now);
      last = now;
      return differs;
    });
    if (!goes_on)
      throw std::runtime_error{"nothing goes on: " + last.ShortDebugString()};
  }
  return last;
}

std::vector<proto::Task> read_parts(client& c, const std::string& id) {
  std::vector<proto::Task> out;
  proto::Request request;
  auto& list = *request.mutable_list();
  list.set_of(id);
  list.set_limit(1'000);
  do {
    auto page = test::ask(c, request);
    proto::Request details;
    details.mutable_get()->set_full(true);
    for (auto& x : page.list().tasks())
      details.mutable_get()->add_ids(x.id());
    auto reply = test::ask(c, details);
    for (auto i = 0; i < reply.get().items_size(); ++i) {
      auto& task = *reply.mutable_get()->mutable_items(i)->mutable_task();
      *task.mutable_after() = page.list().tasks(i).after();
      out.push_back(std::move(task));
    }
    list.set_after(page.list().next());
  } while (!list.after().empty());
  return out;
}

} // namespace coppice::trial
