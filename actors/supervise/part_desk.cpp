// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/supervise/part_desk.hpp"

#include "actors/activity.hpp"
#include "actors/atoms.hpp"
#include "runtime/os/log.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <caf/sec.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <chrono>
#include <sstream>

namespace coppice {

namespace {

/// Less than the timeout of callers that ask another node.
constexpr auto patience = std::chrono::seconds{4};

constexpr auto kill_pause = std::chrono::milliseconds{100};

/// Upper limit for a temporary log level: nobody reads such a log for longer.
constexpr uint64_t longest_log_ms = 24 * uint64_t{3'600'000};

proto::Reply for_attempt(const known_part& part, const proto::PartRequest& x) {
  auto& id = part.row.name();
  if (!x.has_inspect())
    return refusal(ec::invalid_argument,
                   in_quotes(id)
                     + " is a task, not an actor; use 'coppice cancel', "
                       "'coppice regenerate' or 'coppice trace --task'");
  auto reply = said_of_part(part.row.work());
  reply.mutable_part()->add_lines(part.details);
  return reply;
}

/// @param who 0 for all parts.
proto::Reply trace_reply(caf::actor_id who, const proto::TracePart& x) {
  trace_filter filter{who, std::nullopt, x.without_ticks()};
  if (!x.task().empty()) {
    auto task = parse_task_id(x.task());
    if (!task)
      return refusal(task.error());
    filter.task = task.value();
  }
  proto::Reply reply;
  reply.mutable_part()->set_filters(true);
  for (auto& y : activities().trace(filter, x.after()))
    *reply.mutable_part()->add_messages() = std::move(y);
  return reply;
}

std::string describe_silence_of(const known_part& part) {
  proto::TreePart row;
  activities().describe(part.handle->id(), row);
  if (row.now().empty())
    return " does not answer: it is busy, or waits for a thread";
  return " does not answer: it has been busy with " + row.now() + " for "
         + format_duration(std::chrono::seconds{row.now_us() / 1'000'000});
}

proto::Reply no_such_part(const std::string& part,
                          const std::vector<known_part>& all) {
  auto names = join(all, ", ", [](auto& x) { return x.row.name(); });
  return refusal(ec::not_found,
                 "there is no part " + in_quotes(part) + " here"
                   + (names.empty() ? "" : "; there are " + names));
}

} // namespace

const std::string* part_to_restart(const proto::Request& x) {
  return x.part().restart() && x.part().path_size() == 1 ? &x.part().path(0)
                                                         : nullptr;
}

proto::Reply cannot_replace(const std::string& part) {
  return refusal(ec::conflict,
                 in_quotes(part)
                   + " cannot restart without its whole node. Use 'regenerate' "
                     "for the node, or 'kill' with --yes");
}

proto::Reply said_of_part(std::string line) {
  proto::Reply reply;
  reply.mutable_part()->add_lines(std::move(line));
  return reply;
}

caf::result<proto::Reply> part_desk_state::on_request(proto::Request& x) {
  answer = self->make_response_promise<proto::Reply>();
  auto& wanted = *x.mutable_part();
  if (wanted.path().empty()) {
    finish(for_node(wanted));
    return answer;
  }
  auto& first = wanted.path(0);
  auto i = std::find_if(parts.begin(), parts.end(),
                        [&](auto& y) { return y.row.name() == first; });
  if (i == parts.end()) {
    finish(no_such_part(first, parts));
  } else if (!i->details.empty() && wanted.path_size() == 1) {
    finish(for_attempt(*i, wanted));
  } else if (!i->handle) {
    finish(refusal(ec::not_found, in_quotes(first) + " is not running"));
  } else if (wanted.path_size() == 1) {
    for_part(*i, wanted);
  } else if (!i->has_parts) {
    finish(refusal(ec::not_found, in_quotes(first) + " has no parts"));
  } else {
    wanted.mutable_path()->erase(wanted.path().begin());
    pass_on(*i, std::move(x), false);
  }
  return answer;
}

proto::Reply part_desk_state::for_node(const proto::PartRequest& x) {
  if (!x.trace().task().empty())
    return trace_reply(0, x.trace());
  if (!x.has_log_level())
    return refusal(
      ec::invalid_argument,
      "the name of the part is missing; 'coppice tree' shows all parts");
  auto& wanted = x.log_level();
  auto time = std::chrono::milliseconds{
    std::min<uint64_t>(wanted.for_ms(), longest_log_ms)};
  auto usual = log::set_level(wanted.level(), time);
  if (!usual)
    return refusal(usual.error());
  return said_of_part("logs " + wanted.level()
                      + (time.count() == 0 ? " from now on"
                                           : " for " + format_duration(time)
                                               + ", then " + usual.value()));
}

void part_desk_state::for_part(const known_part& part, proto::PartRequest& x) {
  switch (x.action_case()) {
    case proto::PartRequest::kInspect:
      return inspect(part);
    case proto::PartRequest::kKill:
      return kill(part, x.kill().force());
    case proto::PartRequest::kSend:
      return pass_on(part, std::move(*x.mutable_send()), true);
    case proto::PartRequest::kTrace:
      return finish(trace_reply(part.handle->id(), x.trace()));
    case proto::PartRequest::kRestart:
      if (!part.row.work().empty())
        return finish(refusal(ec::invalid_argument,
                              "use 'coppice service restart' or 'coppice "
                              "regenerate' to restart a service"));
      return finish(cannot_replace(part.row.name()));
    default:
      return finish(refusal(ec::protocol_violation,
                            "this version does not support this action"));
  }
}

void part_desk_state::inspect(const known_part& part) {
  activities().watch();
  self->request(part.handle, patience, atom::inspect)
    .then(
      [this, part](const std::string& said, const std::string&) {
        auto row = part.row;
        activities().describe(part.handle->id(), row);
        auto age = std::chrono::seconds{
          std::max<int64_t>(0, wall_clock_ms() - row.since_ms()) / 1'000};
        auto reply = said_of_part(
          "running for " + format_duration(age) + ", "
          + std::to_string(row.restarts()) + " restarts, mailbox "
          + std::to_string(row.mailbox()) + ", " + std::to_string(row.handled())
          + " messages handled");
        if (!row.work().empty())
          reply.mutable_part()->add_lines(row.work());
        if (!row.last_end().empty())
          reply.mutable_part()->add_lines("last failure: " + row.last_end());
        std::istringstream lines{said};
        for (std::string line; std::getline(lines, line);)
          reply.mutable_part()->add_lines(line);
        finish(std::move(reply));
      },
      [this, part](const caf::error& why) {
        finish(
          refusal(ec::deadline_exceeded, in_quotes(part.row.name())
                                           + (why == caf::sec::request_timeout
                                                ? describe_silence_of(part)
                                                : " cannot be inspected")));
      });
}

void part_desk_state::kill(const known_part& part, bool force) {
  auto& name_of_it = part.row.name();
  if (!part.replaceable && !force)
    return finish(cannot_replace(name_of_it));
  log::warn("{}: {} is killed: a user requested it", name, name_of_it);
  // The answer must leave first, because the node may end with the part.
  caf::delayed_anon_send(
    part.handle, kill_pause,
    caf::exit_msg{self->address(), caf::exit_reason::kill});
  finish(said_of_part("is killed"));
}

void part_desk_state::pass_on(const known_part& part, proto::Request x,
                              bool direct) {
  self->request(caf::actor_cast<api_actor>(part.handle), patience, std::move(x))
    .then(
      [this, direct](proto::Reply& reply) {
        if (!direct)
          return finish(std::move(reply));
        proto::Reply out;
        *out.mutable_part()->mutable_reply() = std::move(reply);
        finish(std::move(out));
      },
      [this, who = part.row.name()](const caf::error& why) {
        auto text = why == caf::sec::unexpected_message
                      ? " does not accept requests"
                      : " does not answer";
        finish(refusal(ec::deadline_exceeded, in_quotes(who) + text));
      });
}

void part_desk_state::finish(proto::Reply x) {
  answer.deliver(std::move(x));
  self->quit();
}

part_desk_actor::behavior_type
part_desk(part_desk_actor::stateful_pointer<part_desk_state> self,
          std::vector<known_part> parts) {
  self->state.parts = std::move(parts);
  return {
    [self](proto::Request& x) { return self->state.on_request(x); },
  };
}

} // namespace coppice
