// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the DIRECTORY that lists events, and records who did what.

#include "actors/directory/directory.hpp"
#include "actors/replies.hpp"
#include "runtime/group_name.hpp"
#include "runtime/members/event_scope.hpp"
#include "runtime/os/log.hpp"
#include "runtime/request/user_action.hpp"
#include "runtime/request/wish.hpp"
#include "runtime/shown/cluster_words.hpp"
#include "runtime/text/spelling.hpp"
#include "storage/query/people_query.hpp"
#include "storage/rows/node_list_rows.hpp"
#include "storage/rows/service_tables.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace coppice {

proto::Reply directory_state::events(const proto::Request& request) const {
  auto& x = request.events();
  auto caller = person_named_by(request.by());
  // Otherwise `has_earlier` would tell a member what hidden events say.
  auto is_for_member
    = request.role() == proto::MEMBER && !(x.is_survey() && x.text().empty());
  auto is_wanted = [&](const proto::Event& event) {
    return (x.node().empty() || x.node() == event.node())
           && (x.kinds().empty()
               || std::ranges::contains(x.kinds(), int{event.kind()}))
           && (!is_for_member || is_visible_to(caller, event))
           && (x.text().empty() || mentions(event.by(), x.text())
               || mentions(event_text(event), x.text()));
  };
  auto limit = x.limit() == 0 ? 100 : std::min(x.limit(), 1'000u);
  proto::Reply reply;
  auto& out = *reply.mutable_events();
  auto read = read_cluster([&](const table_view& view) {
    auto found = find_events(
      view, {x.after(), x.before(), limit + 1, !x.is_survey()}, is_wanted);
    out.set_has_earlier(found.size() > limit);
    out.mutable_events()->Add(found.begin() + (out.has_earlier() ? 1 : 0),
                              found.end());
  });
  return read ? reply : not_leader(cluster_group);
}

directory_state::reply_handler directory_state::noting(const lead_info& to,
                                                       const proto::Request& x,
                                                       reply_handler f) {
  auto wish = x.by().empty() || to.group != cluster_group ? "" : wish_of(x);
  if (wish.empty())
    return f;
  proto::Command command;
  auto& note = *command.mutable_note();
  note.set_text(wish);
  note.set_by(x.by());
  // The members of that product may see the event.
  auto product = only_product_in(x.change_flows().change());
  if (x.service().has_apply())
    product = x.service().apply().run_as().product();
  else if (x.has_service())
    read_cluster([&](const table_view& view) {
      if (auto row = get_service(view, service_in(x.service())))
        product = row->spec().run_as().product();
    });
  if (!product.empty())
    note.add_products(product);
  if (auto& who = x.invited().holder(); who.kind() == proto::Identity::CLIENT)
    note.set_data(invitation_data(who));
  return [this, log = to.replicator, command, f](proto::Reply& reply) {
    if (reply.has_error() || !reply.part().would_stop().empty())
      return f(reply);
    auto answer = std::make_shared<proto::Reply>(std::move(reply));
    self->request(log, answer_timeout, command)
      .then(
        [answer, f](const proto::Outcome& said) {
          if (said.has_error() || said.note().has_error())
            log::warn("{} could not record who requested a change", name);
          f(*answer);
        },
        [answer, f](const caf::error&) {
          log::warn("{} could not record who requested a change", name);
          f(*answer);
        });
  };
}

directory_state::reply_handler
directory_state::recording(const proto::Request& x, reply_handler f) {
  auto action = action_of(x);
  if (!action)
    return f;
  return
    [this, action = std::move(*action), f = std::move(f)](proto::Reply& reply) {
      auto note = note_of_action(action, reply, [this](uint32_t number) {
        std::string out;
        read_cluster([&](const table_view& view) {
          out = get_product(view, number).value_or(proto::ProductRow{}).name();
        });
        return out;
      });
      if (!note)
        return f(reply);
      auto kept = std::make_shared<proto::Reply>(std::move(reply));
      auto answer = [f, kept] { f(*kept); };
      if (note->key().empty()
          || next_actions.try_emplace({note->by(), note->key()}).second)
        return send_action({std::move(*note), {std::move(answer)}});
      auto& next = next_actions[{note->by(), note->key()}];
      if (next.replies.empty())
        next.note = std::move(*note);
      else
        add_to_action(next.note, *note);
      next.replies.emplace_back(std::move(answer));
    };
}

void directory_state::send_action(action_batch x) {
  proto::Request request;
  *request.mutable_record() = x.note;
  ask(cluster_group, std::move(request),
      [this, x = std::move(x)](proto::Reply& said) {
        if (said.has_error())
          log::warn("{} could not record who changed a task: {}", name,
                    said.error().message());
        for (auto& reply : x.replies)
          reply();
        auto next = next_actions.find({x.note.by(), x.note.key()});
        if (next == next_actions.end())
          return;
        if (next->second.replies.empty())
          next_actions.erase(next);
        else
          send_action(std::exchange(next->second, {}));
      });
}

void directory_state::record(const lead_info& to, const proto::NoteCommand& x,
                             const reply_handler& f) {
  proto::Command command;
  *command.mutable_note() = x;
  change_cluster(to, std::move(command), f,
                 [](auto& said, auto&) { return &said.note().error(); });
}

} // namespace coppice
