// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/output_removal.hpp"

#include "runtime/files/file_object.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace coppice {

namespace {

class output_remover {
public:
  output_remover(const file_access& how, const std::string& id)
    : how_(how),
      open_{id} {
    request_.mutable_remove_outputs()->set_id(id);
  }

  result<proto::StoredTree> run() {
    // Without tasks, this only checks that the removal is allowed.
    auto done = send();
    while (done && !open_.empty()) {
      auto id = std::move(open_.back());
      open_.pop_back();
      done = visit(id);
    }
    // Naming the whole also removes the outputs that no query lists.
    auto& last = *request_.mutable_remove_outputs();
    if (std::ranges::count(last.tasks(), last.id()) == 0)
      last.add_tasks(last.id());
    if (done)
      done = send();
    if (!done)
      return done.error();
    return total_;
  }

private:
  result<> visit(const std::string& id) {
    proto::Request request;
    request.mutable_outputs()->set_id(id);
    request.mutable_outputs()->set_with_undeclared(true);
    do {
      auto reply = COPPICE_TRY(send_one_request(how_, request));
      auto& x = reply.outputs();
      auto done = x.has_tree()      ? add(id, x.tree())
                  : x.has_partial() ? add(id, x.partial())
                                    : ok();
      for (auto& part : x.parts())
        if (!part.has_tree())
          open_.push_back(part.id());
        else if (done)
          done = add(part.id(), part.tree());
      if (!done)
        return done;
      request.mutable_outputs()->set_after(x.next());
    } while (request.outputs().after() != 0);
    return ok();
  }

  result<> add(const std::string& id, const proto::StoredTree& outputs) {
    total_.set_files(total_.files() + outputs.files());
    total_.set_bytes(total_.bytes() + outputs.bytes());
    auto& x = *request_.mutable_remove_outputs();
    x.add_tasks(id);
    return std::cmp_less(x.tasks_size(), max_message_objects) ? ok() : send();
  }

  result<> send() {
    auto reply = send_one_request(how_, request_);
    request_.mutable_remove_outputs()->clear_tasks();
    return reply ? result<>{ok()} : reply.error();
  }

  const file_access& how_;

  /// Tasks whose outputs and parts have not been queried yet.
  std::vector<std::string> open_;

  proto::Request request_;
  proto::StoredTree total_;
};

} // namespace

result<proto::StoredTree> remove_outputs(const file_access& how,
                                         const std::string& id) {
  return output_remover{how, id}.run();
}

} // namespace coppice
