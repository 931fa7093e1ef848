// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/supervise/supervisor.hpp"

#include "actors/activity.hpp"
#include "actors/atoms.hpp"
#include "actors/failed_check.hpp"
#include "actors/supervise/part_desk.hpp"
#include "runtime/os/log.hpp"

#include <caf/actor_cast.hpp>
#include <caf/exit_reason.hpp>
#include <caf/sec.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <exception>
#include <stdexcept>
#include <string>
#include <utility>

// CAF's own handler prints the exception's message to standard output, and
// tells the supervisor only that there was an exception. The linker prefers
// this definition to libcaf_core's.
caf::error
caf::scheduled_actor::default_exception_handler(pointer self,
                                                std::exception_ptr& x) {
  std::string what = "an exception of an unknown type";
  auto is_check = false;
  try {
    std::rethrow_exception(x);
  } catch (const std::exception& known) {
    what = known.what();
    is_check = dynamic_cast<const std::logic_error*>(&known) != nullptr;
  } catch (...) {
  }
  coppice::log::error("{} failed with an exception: {}", self->name(), what);
  return is_check ? coppice::failed_check(std::move(what))
                  : make_error(sec::runtime_error, std::move(what));
}

namespace coppice {

namespace {

/// How long a killed child may take to end. One that takes longer has a thread
/// of its own, which is stuck.
constexpr auto kill_patience = std::chrono::milliseconds{500};

/// How long a child may take to say what would stop with it; less than the
/// caller's timeout.
constexpr auto stake_patience = std::chrono::seconds{2};

bool is_normal(const caf::error& why) {
  return !why || why == caf::exit_reason::normal
         || why == caf::exit_reason::user_shutdown;
}

} // namespace

supervisor_state::~supervisor_state() {
  for (auto& x : children)
    if (x.handle)
      caf::anon_send_exit(x.handle, caf::exit_reason::kill);
}

// -- handlers -----------------------------------------------------------------

void supervisor_state::init(supervisor_options xs,
                            std::vector<supervised_child> ys) {
  options = std::move(xs);
  policy.emplace(options.limits);
  for (auto& x : ys) {
    if (!policy->add(x.spec))
      continue;
    to_start.push_back(x.spec.name);
    children.push_back({std::move(x)});
  }
  advance();
}

caf::result<started_child> supervisor_state::on_start(supervised_child& x) {
  auto refuse = [](std::string why) {
    return started_child{{}, error{ec::invalid_argument, std::move(why)}};
  };
  if (closing)
    return refuse(options.name + " is stopping, and starts nothing new");
  if (!policy->add(x.spec))
    return refuse(options.name + " already has a child " + x.spec.name);
  children.push_back({std::move(x)});
  auto& added = children.back();
  if (auto why = start(added)) {
    policy->remove(added.what.spec.name);
    children.pop_back();
    return started_child{{}, std::move(why)};
  }
  return started_child{added.handle, std::nullopt};
}

caf::result<bool> supervisor_state::on_stop(stop_order& x) {
  closing = true;
  to_start.clear();
  failures.clear();
  to_stop.insert(to_stop.end(), x.names.begin(), x.names.end());
  auto promise = self->make_response_promise<bool>();
  waiting.push_back(promise);
  advance();
  return promise;
}

caf::result<proto::Reply>
supervisor_state::on_request(const proto::Request& x) {
  if (auto* wanted = part_to_restart(x); wanted && find(*wanted))
    return x.part().force() ? restart(*wanted) : restart_idle(*wanted);
  std::vector<known_part> parts;
  for (auto& y : children) {
    auto& part = parts.emplace_back();
    part.row.set_name(y.what.spec.name);
    part.row.set_state(!y.handle            ? proto::TreePart::ENDED
                       : y.stop_number != 0 ? proto::TreePart::STOPPING
                                            : proto::TreePart::RUNNING);
    part.row.set_restarts(y.restarts);
    part.row.set_since_ms(y.since_ms);
    part.row.set_last_end(y.last_end);
    part.handle = y.handle;
    part.has_parts = y.what.has_parts;
    part.replaceable = can_restart(y.what.spec.name);
  }
  return answer_for_parts(self, x, options.row, std::move(parts));
}

caf::result<proto::Reply>
supervisor_state::restart_idle(const std::string& wanted) {
  auto& handle = find(wanted)->handle;
  if (!handle)
    return restart(wanted);
  auto promise = self->make_response_promise<proto::Reply>();
  auto go_on
    = [this, wanted, promise]() mutable { promise.deliver(restart(wanted)); };
  activities().watch();
  self->request(handle, stake_patience, atom::inspect)
    .then(
      [promise, go_on](const std::string&, const std::string& stake) mutable {
        if (stake.empty())
          return go_on();
        proto::Reply reply;
        reply.mutable_part()->set_would_stop(stake);
        promise.deliver(std::move(reply));
      },
      // It is stuck, or cannot be asked.
      [go_on](const caf::error&) mutable { go_on(); });
  return promise;
}

proto::Reply supervisor_state::restart(const std::string& wanted) {
  if (!can_restart(wanted) || closing)
    return cannot_replace(wanted);
  log::info("{}: {} will be restarted: a user requested it", options.name,
            wanted);
  to_stop.push_back(wanted);
  to_start.push_back(wanted);
  advance();
  return said_of_part("is started again");
}

void supervisor_state::on_down(const caf::down_msg& x) {
  auto i = std::find_if(children.begin(), children.end(), [&](const child& y) {
    return y.handle && y.handle.address() == x.source;
  });
  if (i == children.end())
    return;
  auto& spec = i->what.spec;
  auto asked = i->stop_number != 0;
  i->handle = nullptr;
  i->stop_number = 0;
  i->killed = false;
  i->since_ms = wall_clock_ms();
  if (!asked) {
    i->last_end = describe_end(self->system(), x.reason);
    auto how = is_normal(x.reason) ? child_end::normal : child_end::failure;
    if (!closing) {
      failures.push_back({spec.name, how, i->last_end});
      log::error("{}: {} ended: {}", options.name, spec.name, i->last_end);
    }
  }
  advance();
}

void supervisor_state::on_overdue(uint64_t number) {
  auto i = std::find_if(children.begin(), children.end(), [&](const child& x) {
    return x.stop_number == number;
  });
  if (i == children.end())
    return;
  auto& name_of_it = i->what.spec.name;
  if (!std::exchange(i->killed, true)) {
    log::warn("{}: {} did not stop in time and is killed", options.name,
              name_of_it);
    self->send_exit(i->handle, caf::exit_reason::kill);
    self->delayed_send(self, kill_patience, overdue_stop{number});
    return;
  }
  // A second one must not run beside it.
  log::error("{}: {} did not end even after it was killed", options.name,
             name_of_it);
  self->demonitor(i->handle);
  i->handle = nullptr;
  i->stop_number = 0;
  i->since_ms = wall_clock_ms();
  i->last_end = "it did not stop";
  if (!closing)
    give_up({name_of_it, child_end::failure, i->last_end});
  advance();
}

void supervisor_state::on_exit(const caf::exit_msg& x) {
  end(x.reason);
  advance();
}

// -- parts of the handlers ----------------------------------------------------

void supervisor_state::advance() {
  for (;;) {
    if (stop_next())
      return;
    forget();
    for (auto& x : std::exchange(waiting, {}))
      x.deliver(true);
    if (end_reason) {
      self->quit(*end_reason);
      return;
    }
    if (!to_start.empty())
      start_next();
    else if (!failures.empty())
      judge();
    else
      return;
  }
}

bool supervisor_state::stop_next() {
  while (!to_stop.empty()) {
    auto* x = find(to_stop.front());
    if (x && x->handle) {
      if (x->stop_number != 0)
        return true;
      x->stop_number = ++stops;
      self->send_exit(x->handle, caf::exit_reason::user_shutdown);
      self->delayed_send(self, x->what.spec.shutdown, overdue_stop{stops});
      return true;
    }
    // If it has failed meanwhile, that does not matter any more.
    std::erase_if(failures, [&](auto& y) { return y.name == to_stop.front(); });
    to_stop.pop_front();
  }
  return false;
}

void supervisor_state::start_next() {
  auto next = std::move(to_start.front());
  to_start.pop_front();
  auto* x = find(next);
  if (!x || x->handle)
    return;
  auto again = x->since_ms != 0;
  auto why = start(*x);
  if (!why) {
    if (again) {
      ++x->restarts;
      log::info("{}: {} was restarted", options.name, next);
    }
    return;
  }
  // Once this failure was judged, the others start with this child or without.
  if (options.limits.strategy != restart_strategy::one_for_one)
    to_start.clear();
  x->since_ms = wall_clock_ms();
  x->last_end = to_string(*why);
  log::error("{}: {} cannot be started: {}", options.name, next, x->last_end);
  failures.push_front({next, child_end::failure, x->last_end});
}

void supervisor_state::judge() {
  auto x = std::move(failures.front());
  failures.pop_front();
  auto decision = policy->ended(x.name, x.how, self->clock().now());
  if (decision.give_up) {
    give_up(x);
    return;
  }
  to_stop.assign(decision.stop.begin(), decision.stop.end());
  to_start.assign(decision.start.begin(), decision.start.end());
}

std::optional<error> supervisor_state::start(child& x) {
  auto& spec = x.what.spec;
  try {
    x.handle = COPPICE_TRY(x.what.start());
  } catch (const std::exception& why) {
    return error{ec::invalid_argument, why.what()};
  }
  if (!x.handle)
    return error{ec::invalid_argument, spec.name + " could not be created"};
  x.since_ms = wall_clock_ms();
  self->monitor(x.handle);
  return std::nullopt;
}

void supervisor_state::give_up(const failure& last) {
  auto& limits = options.limits;
  auto text
    = options.name + " gives up: " + last.name + " ended (" + last.why + ")";
  if (can_restart(last.name))
    text += "; that was failure " + std::to_string(policy->recent())
            + " within " + std::to_string(limits.period.count() / 1'000) + " s";
  log::error("{}", text);
  auto why = caf::make_error(caf::sec::runtime_error, std::move(text));
  options.on_give_up(why);
  end(why);
}

void supervisor_state::end(caf::error why) {
  if (end_reason)
    return;
  closing = true;
  end_reason = std::move(why);
  to_start.clear();
  failures.clear();
  // The child that is being stopped comes first, whatever its position.
  for (auto& x : policy->stop_order())
    if (std::find(to_stop.begin(), to_stop.end(), x) == to_stop.end())
      to_stop.push_back(x);
}

void supervisor_state::forget() {
  std::erase_if(children, [](const child& x) {
    return x.what.spec.restart == restart_kind::temporary && !x.handle
           && x.since_ms != 0;
  });
}

bool supervisor_state::can_restart(const std::string& name_of_it) {
  auto* x = find(name_of_it);
  return options.limits.intensity > 0 && x != nullptr
         && x->what.spec.restart != restart_kind::essential;
}

supervisor_state::child* supervisor_state::find(const std::string& name_of_it) {
  for (auto& x : children)
    if (x.what.spec.name == name_of_it)
      return &x;
  return nullptr;
}

// -- supervisor ---------------------------------------------------------------

supervisor_impl::behavior_type
supervisor(observed_pointer<supervisor_impl, supervisor_state> self,
           supervisor_options options, std::vector<supervised_child> children) {
  self->set_exit_handler(
    [self](const caf::exit_msg& x) { self->state.on_exit(x); });
  self->set_down_handler(
    [self](const caf::down_msg& x) { self->state.on_down(x); });
  self->state.init(std::move(options), std::move(children));
  return {
    [self](const proto::Request& x) { return self->state.on_request(x); },
    [self](supervised_child& x) { return self->state.on_start(x); },
    [self](stop_order& x) { return self->state.on_stop(x); },
    [self](const overdue_stop& x) { self->state.on_overdue(x.number); },
  };
}

} // namespace coppice
