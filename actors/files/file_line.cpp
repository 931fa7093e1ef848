// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/files/file_line.hpp"

#include "actors/replies.hpp"
#include "runtime/link/request_window.hpp"

#include <caf/actor_system.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/stateful_actor.hpp>

#include <chrono>
#include <deque>
#include <future>
#include <vector>

namespace coppice {

/// A request from a thread, which waits for the reply.
struct thread_question {
  proto::Request request;
  std::shared_ptr<std::promise<proto::Reply>> answer;
  bool gathers = false;
};

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::thread_question)

namespace coppice {

namespace {

/// Longer than CLUSTER_LINK and the DIRECTORY take to give up.
constexpr auto line_timeout = std::chrono::seconds{40};

constexpr auto output_gathering = std::chrono::milliseconds{20};

struct line_state {
  void take(caf::event_based_actor* self, thread_question x) {
    if (x.gathers && x.request.attach_files().objects_size() > 0
        && (open > 0 || !gathered.empty())) {
      if (gathered.empty())
        self->delayed_send(self, output_gathering, caf::tick_atom::value);
      return gathered.push_back(std::move(x));
    }
    waiting.push_back(std::move(x));
    go_on(self);
  }

  void end_gathering(caf::event_based_actor* self) {
    for (auto& x : std::exchange(gathered, {}))
      waiting.push_back(std::move(x));
    go_on(self);
  }

  void go_on(caf::event_based_actor* self) {
    for (; open < window.size() && !waiting.empty(); waiting.pop_front()) {
      ++open;
      auto settle = [this, self, asked = self->clock().now(),
                     to = waiting.front().answer](proto::Reply& x) {
        to->set_value(std::move(x));
        window.answered(self->clock().now() - asked, open--);
        go_on(self);
      };
      self->request(cluster, line_timeout, std::move(waiting.front().request))
        .then([settle](proto::Reply& x) { settle(x); },
              [settle](const caf::error& why) {
                auto x = refusal(to_error(lost_read(why)));
                settle(x);
              });
    }
  }

  static constexpr const char* name = "file_line";

  api_actor cluster;

  std::vector<thread_question> gathered;
  std::deque<thread_question> waiting;

  size_t open = 0;
  request_window window;
};

caf::behavior line_relay(caf::stateful_actor<line_state>* self,
                         api_actor cluster) {
  self->state.cluster = std::move(cluster);
  return {
    [self](thread_question& x) { self->state.take(self, std::move(x)); },
    [self](caf::tick_atom) { self->state.end_gathering(self); },
  };
}

proto::Reply await_reply(std::future<proto::Reply>& x,
                         const std::function<bool()>& is_cancelled) {
  try {
    while (!is_cancelled())
      if (x.wait_for(std::chrono::milliseconds{50})
          == std::future_status::ready)
        return x.get();
  } catch (const std::future_error&) {
    // The relay has ended.
  }
  return refusal(ec::deadline_exceeded, "the transfer was stopped");
}

std::vector<proto::Reply>
ask_by_line(const caf::actor_addr& relay, std::vector<proto::Request> xs,
            bool gathers, const std::function<bool()>& is_cancelled) {
  std::vector<proto::Reply> out;
  std::deque<std::future<proto::Reply>> open;
  for (auto next = xs.begin(); out.size() < xs.size(); open.pop_front()) {
    for (; next != xs.end() && open.size() < request_window::most; ++next) {
      auto answer = std::make_shared<std::promise<proto::Reply>>();
      open.push_back(answer->get_future());
      send_if_alive(
        relay, thread_question{std::move(*next), std::move(answer), gathers});
    }
    out.push_back(await_reply(open.front(), is_cancelled));
    if (out.back().has_error())
      out.resize(xs.size(), proto::Reply{out.back()});
  }
  return out;
}

} // namespace

file_line::file_line(caf::actor_system& sys, const api_actor& cluster,
                     file_access base)
  : relay_(sys.spawn(line_relay, cluster)),
    base_(std::move(base)) {
  base_.is_node = true;
}

file_line::~file_line() {
  *is_closed_ = true;
  caf::anon_send_exit(relay_, caf::exit_reason::user_shutdown);
}

file_access file_line::access(cancel_flag cancel, bool gathers) const {
  auto out = base_;
  out.is_cancelled = [is_closed = is_closed_, cancel = std::move(cancel)] {
    return *is_closed || (cancel && *cancel);
  };
  out.ask = [relay = relay_.address(), gathers,
             is_cancelled = out.is_cancelled](auto xs) {
    return ask_by_line(relay, std::move(xs), gathers, is_cancelled);
  };
  return out;
}

} // namespace coppice
