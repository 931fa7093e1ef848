// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/simulation/trigger_user.hpp"

#include "runtime/flow/flow_start.hpp"
#include "tests/simulation/trace.hpp"
#include "tests/simulation/trigger_generator.hpp"
#include "tests/simulation/trigger_rules.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace coppice::sim {

namespace {

clock_errors errors_of_managers(cluster& target) {
  clock_errors out{never, -never};
  for (size_t i = 0; i < cluster::manager_count; ++i) {
    auto error = target.machines[i].node().clock_offset;
    out = {std::min(out.min, error), std::max(out.max, error)};
  }
  return out;
}

class trigger_user {
public:
  trigger_user(cluster& target, user_record& self)
    : target_(target),
      self_(self),
      history_(self.trigger.emplace()),
      generator_(self.number) {
    history_.name = generator_.name();
    history_.clocks = errors_of_managers(target);
    self_.limits.add(never);
  }

  void run() {
    edit();
    for (auto end = now() + 14s; now() < end;) {
      if (percent(30))
        wait(&target_, now() + 2s); // Until a fault begins.
      sleep_for(between(0s, percent(30) ? 20ms : 3s));
      // A change may exclude the runs that have not started by then.
      if (percent(40))
        await_runs(target_, self_, now() + between(0s, 3s));
      act();
    }
    if (state().is_paused)
      resume();
    await_runs(target_, self_, now());
    if (state().rules)
      remove();
  }

private:
  const trigger_state& state() const {
    return history_.states.back();
  }

  /// Returns the current state, to be changed into the next one.
  trigger_state next_state() const {
    auto out = state();
    out.discards = false;
    return out;
  }

  void act() {
    auto pick = below(100);
    if (percent(40))
      emit();
    if (!state().rules || pick < 50)
      edit();
    else if (pick < 80 && state().is_paused)
      resume();
    else if (pick < 68)
      pause();
    else if (pick < 75)
      remove();
    else if (pick < 95)
      move_product();
    if (percent(state().is_paused ? 70 : 30))
      emit();
  }

  proto::Reply send(const proto::Request& x) {
    record(self_.number, "asks " + x.ShortDebugString());
    auto out = target_.insist(x);
    record(self_.number, "gets " + out.ShortDebugString());
    return out;
  }

  void change(const proto::DefinitionCommand& x, trigger_state next) {
    // Runs that a pause or removal forbids would be allowed afterwards.
    if (state().is_paused || !state().rules)
      check_runs(target_, self_);
    proto::Request request;
    auto& command = *request.mutable_change_flows()->mutable_change() = x;
    auto send_change = [&] {
      if (next.discards)
        command.add_discard(history_.name);
      return static_cast<ec>(send(request).error().code());
    };
    next.sent_at = now();
    auto code = send_change();
    if (code == ec::conflict && !std::exchange(next.discards, true)) {
      cover("case: change refused for a backlog");
      code = send_change();
    }
    // An earlier copy of a removal may have taken effect.
    require(code == ec{} || (code == ec::not_found && !next.rules), 14,
            self_.number, "the change is refused");
    next.acknowledged_at = now();
    history_.states.push_back(std::move(next));
  }

  void edit() {
    auto next = next_state();
    auto command = generator_.edit(next);
    change(command, std::move(next));
    if (percent(60))
      await_runs(target_, self_, now() + 4s);
  }

  void pause() {
    proto::DefinitionCommand command;
    command.add_pause(history_.name);
    auto next = next_state();
    next.is_paused = true;
    change(command, std::move(next));
  }

  void resume() {
    proto::DefinitionCommand command;
    command.add_resume(history_.name);
    auto next = next_state();
    next.is_paused = false;
    next.discards = percent(30);
    change(command, std::move(next));
  }

  void remove() {
    auto next = next_state();
    next.rules.reset();
    next.is_paused = false;
    change(generator_.removal(), std::move(next));
  }

  void emit() {
    emitted_event event{generator_.draw_event(), percent(70),
                        history_.states.size() - 1};
    auto index = history_.events.size();
    proto::Request request;
    request.mutable_emit()->set_name(event.name);
    request.mutable_emit()->set_idempotency_key(std::to_string(index));
    request.mutable_emit()->set_data(fmt::format(
      R"({{"index": {}, "urgency": {}}})", index, event.is_urgent ? 1 : 0));
    require(send(request).has_emit(), 14, self_.number, "the event is refused");
    history_.events.push_back(std::move(event));
  }

  /// The events start runs in both shards at almost the same time.
  void move_product() {
    emit();
    sleep_for(between(0s, 300ms));
    proto::Request request;
    request.mutable_bind()->set_product(product_of_flow(history_.name));
    request.mutable_bind()->set_shard(below(target_.shards));
    send(request);
    emit();
  }

  cluster& target_;
  user_record& self_;
  trigger_history& history_;
  trigger_generator generator_;
};

} // namespace

void act_as_trigger_user(cluster& target, user_record& self) {
  trigger_user{target, self}.run();
  self.is_done = true;
}

} // namespace coppice::sim
