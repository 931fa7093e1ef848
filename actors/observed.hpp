// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/activity.hpp"
#include "actors/atoms.hpp"

#include <caf/invoke_message_result.hpp>
#include <caf/make_message.hpp>
#include <caf/stateful_actor.hpp>

#include <functional>
#include <string>
#include <utility>

namespace coppice {

/// An actor that can be monitored. In CAF no actor can read the mailbox of
/// another, but each can read its own between two messages.
template <class Base>
class observed : public Base {
public:
  template <class... Ts>
  explicit observed(caf::actor_config& cfg, Ts&&... xs)
    : Base(cfg, std::forward<Ts>(xs)...),
      activity_(activities().enter(this->id())) {}

  ~observed() override {
    activities().leave(this->id());
  }

  using Base::consume;

  caf::invoke_message_result consume(caf::mailbox_element& x) override {
    activity_->begin(x.content());
    auto result
      = activities().is_watched() ? consume_watched(x) : Base::consume(x);
    activity_->end();
    return result;
  }

  /// Returns the actor's status as lines of text; may be set by its behaviour.
  std::function<std::string()> tell;

  /// Says in a sentence what work would stop with the actor; empty if none.
  std::function<std::string()> stake;

private:
  caf::invoke_message_result consume_watched(caf::mailbox_element& x) {
    if (answers(x))
      return caf::invoke_message_result::consumed;
    activity_->name.store(this->name(), std::memory_order_relaxed);
    auto visit = activities().begin(*activity_, *this->ctrl(), x);
    auto result = Base::consume(x);
    activities().end(*activity_, std::move(visit), this->mailbox().size());
    return result;
  }

  /// Answers *x* before the behaviour sees it, if it asks for the status.
  bool answers(const caf::mailbox_element& x) {
    auto& content = x.content();
    if (content.size() != 1 || !content.match_element<caf::atom_value>(0)
        || content.get_as<caf::atom_value>(0) != atom::inspect || !x.sender
        || !x.mid.is_request())
      return false;
    x.sender->enqueue(this->ctrl(), x.mid.response_id(),
                      caf::make_message(tell ? tell() : std::string{},
                                        stake ? stake() : std::string{}),
                      this->context());
    return true;
  }

  activity_ptr activity_;
};

/// Pointer to an observed actor, as its behaviour gets it.
template <class Handle, class State>
using observed_pointer
  = caf::stateful_actor<State, observed<typename Handle::base>>*;

} // namespace coppice
