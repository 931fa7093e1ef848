// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/upstream/relay.hpp"

#include <utility>

namespace coppice::forward {

relay::relay(http::exchange_ptr client, upstream_ptr link, process_visit* visit,
             std::function<void(relay_end)> done)
  : client_(std::move(client)),
    link_(std::move(link)),
    visit_(visit),
    done_(std::move(done)) {
  // nop
}

// -- from the client ----------------------------------------------------------

void relay::on_room() {
  if (!client_)
    return;
  if (visit_ && has_input_ && !is_stream_)
    visit_->made_progress();
  if (visit_)
    visit_->set_awaits_client(true);
  client_->receive([self = shared_from_this()](http::input x) {
    self->on_input(std::move(x));
  });
}

void relay::on_input(http::input x) {
  if (visit_ && x.then != http::input::state::broken)
    visit_->set_awaits_client(false);
  if (!client_)
    return;
  has_input_ = true;
  if (x.then == http::input::state::broken)
    end(stage_ == stage::open ? relay_end::gone : relay_end::wound_down);
  else
    link_->send(std::move(x.bytes), x.then == http::input::state::last);
}

// -- to the client ------------------------------------------------------------

void relay::on_answer(delivered x) {
  auto self = shared_from_this();
  auto& head = x.head;
  ends_with_link_ = x.ends_with_link;
  // The server would abort an endless response when it stops; the relay ends it
  // cleanly instead.
  is_stream_ = std::exchange(head.endless, false);
  if (head.status == 101)
    frames_.emplace();
  auto client = client_;
  client->open(std::move(head));
  if (frames_)
    on_room();
  if (link_)
    link_->next();
  if (is_stream_)
    client->watch_server([x = weak_from_this()] {
      if (auto alive = x.lock())
        alive->wind_down(time::clock::now());
    });
}

void relay::on_part(std::string part, bool last) {
  if (visit_ && !is_stream_)
    visit_->made_progress();
  if (frames_)
    trim_frames(part);
  if (last && ends_with_link_ && !is_stream_ && visit_ && visit_->is_cut())
    end(relay_end::gone);
  else if (last)
    end(relay_end::complete, std::move(part));
  else if (stage_ == stage::closing && frames_ && frames_->has_closed())
    end(relay_end::wound_down, std::move(part));
  else if (part.empty())
    link_->next();
  else
    send_to_client(std::move(part));
}

void relay::trim_frames(std::string& part) {
  if (stage_ != stage::finishing_frame) {
    frames_->follow(part);
    if (stage_ == stage::closing)
      part.clear();
    return;
  }
  auto n = frames_->finish_frame(part);
  if (!frames_->is_between())
    return;
  stage_ = stage::closing;
  auto needs_close = !frames_->has_closed();
  frames_->follow(std::string_view{part}.substr(n));
  part.resize(n);
  if (needs_close)
    part += restart_frame;
}

void relay::send_to_client(std::string part) {
  // `send` may find the client disconnected and end this relay.
  auto client = client_;
  client->send(std::move(part), [self = shared_from_this()](bool sent) {
    if (!sent)
      self->end(relay_end::gone);
    else if (self->link_)
      self->link_->next();
  });
}

// -- the end ------------------------------------------------------------------

void relay::wind_down(time now) {
  if (!client_ || !is_stream_ || stage_ != stage::open)
    return;
  // Clients drop an event that is incomplete at the end.
  if (!frames_)
    return end(relay_end::wound_down);
  closes_at_ = now + closing_time;
  // The client replies with its own close frame, which notifies the service.
  stage_ = frames_->is_between() || frames_->has_closed()
             ? stage::closing
             : stage::finishing_frame;
  if (stage_ == stage::closing && !frames_->has_closed())
    client_->send(std::string{restart_frame}, nullptr);
}

void relay::tick(time now) {
  if (stage_ != stage::open && now >= closes_at_)
    end(relay_end::wound_down);
  else if (visit_ && visit_->must_end_stream())
    wind_down(now);
}

void relay::end(relay_end why, std::string last_part) {
  if (!client_)
    return;
  auto self = shared_from_this();
  auto client = client_;
  auto done = std::move(done_);
  // After a complete answer, the connection may serve another request.
  if (why != relay_end::complete)
    link_->abandon();
  detach();
  done(why);
  if (why == relay_end::gone)
    return;
  if (!last_part.empty())
    client->send(std::move(last_part), nullptr);
  client->close();
}

void relay::detach() {
  client_ = nullptr;
  link_ = nullptr;
  visit_ = nullptr;
  done_ = nullptr;
}

} // namespace coppice::forward
