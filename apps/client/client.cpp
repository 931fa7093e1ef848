// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/client/client.hpp"

#include "actors/replies.hpp"
#include "apps/client/client_dial.hpp"
#include "apps/client/profile.hpp"
#include "config/node/values.hpp"
#include "planning/format_needs.hpp"
#include "runtime/os/endpoints.hpp"
#include "runtime/release.hpp"
#include "runtime/request/request_copies.hpp"
#include "storage/tables/formats.hpp"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <optional>
#include <thread>

namespace coppice {

using clock = std::chrono::steady_clock;
using std::chrono::milliseconds;
using time_point = clock::time_point;

namespace {

/// How long one attempt to reach a manager waits.
constexpr dial_timeouts usual_dial{milliseconds{2'000}, milliseconds{2'000}};

/// The same while there are managers that have not been tried.
constexpr dial_timeouts first_dial{milliseconds{300}, milliseconds{500}};

/// An attempt gets this long even at the end of the patience. Otherwise its
/// timeout would hide why the earlier ones have failed.
constexpr auto min_dial_time = milliseconds{500};

/// Pauses between attempts, doubling from the first to the last.
constexpr auto first_pause = milliseconds{50};
constexpr auto last_pause = milliseconds{500};

/// The same while managers elect a leader, which does not take long. These grow
/// more slowly.
constexpr auto first_election_pause = milliseconds{15};
constexpr auto last_election_pause = milliseconds{100};

/// Returns whether *x* was ready by *deadline*.
template <class T>
bool arrived(std::future<T>& x, time_point deadline) {
  return x.wait_until(deadline) == std::future_status::ready;
}

/// Returns the problem with *x* if it may be temporary.
std::optional<error> passing_problem(const result<proto::Reply>& x,
                                     const proto::Request& request) {
  if (!x) {
    if (x.error().code == ec::unreachable)
      return x.error();
    return std::nullopt;
  }
  return passing_refusal(x.value(), request);
}

std::future<result<proto::Reply>> ready_answer(result<proto::Reply> x) {
  std::promise<result<proto::Reply>> answer;
  answer.set_value(std::move(x));
  return answer.get_future();
}

} // namespace

std::string user_at_host() {
  auto* user = ::getpwuid(::geteuid());
  return (user ? std::string{user->pw_name} : std::to_string(::geteuid())) + '@'
         + own_host_name();
}

class client::call {
public:
  proto::Request request;

  /// The caller has asked for the addresses, even if they are known.
  bool wants_addresses = false;

  /// It was sent at least once.
  bool sent = false;

  /// The answer, if the request must not be sent.
  std::optional<result<proto::Reply>> rejection;

  /// The answer to the latest transmission, until it is taken.
  std::optional<std::future<result<proto::Reply>>> answer;
};

struct client::impl {
  // -- constructors, destructors, and assignment operators --------------------

  explicit impl(client_options xs)
    : options(std::move(xs)),
      target(options.address) {
    // nop
  }

  // -- modifiers --------------------------------------------------------------

  /// Tries once. A refusal is final only when all managers have had their turn:
  /// one of them may be on this machine, and need no credential.
  result<> connect_once(time_point deadline) {
    auto up = dial(deadline);
    if (up)
      refusals = 0;
    else if (up.error().code == ec::protocol_violation
             && refusals++ < options.others.size())
      return error{ec::unreachable, up.error().message};
    return up;
  }

  result<> dial(time_point deadline) {
    auto left = std::max(
      std::chrono::ceil<milliseconds>(deadline - clock::now()), min_dial_time);
    auto is_first = !options.others.empty() && misses <= options.others.size();
    auto limits = is_first ? first_dial : usual_dial;
    auto found = dial_node(
      options, target,
      {std::min(left, limits.connect), std::min(left, limits.plain_handshake)});
    misses = found ? 0 : misses + 1;
    if (!found)
      return found.error();
    link = std::move(found.value());
    if (link->is_secure() && !announced)
      announced = load_announced(options.credential);
    return ok();
  }

  /// Switches to the next known manager.
  void try_another() {
    if (turn == options.others.size())
      turn = 0;
    else
      ++turn;
    target = turn == 0 ? options.address : options.others[turn - 1];
  }

  /// Switches to another manager if *x* is `not_leader`: this one may be cut
  /// off from the others.
  void follow(const error& x) {
    if (x.code != ec::not_leader || options.others.empty())
      return;
    try_another();
    connected = false;
  }

  /// Sends a request on the current connection, and waits for the answer.
  result<proto::Reply> ask_once(const proto::Request& x) {
    auto answer = link->send(x);
    if (arrived(answer, clock::now() + options.answer))
      return answer.get();
    return error{ec::unreachable,
                 "the node at " + to_string(target) + " does not answer"};
  }

  /// Checks before the first change that the manager is of a supported release:
  /// any other would silently ignore fields. It may still be read and stopped,
  /// which its upgrade needs.
  result<> check_release(const proto::Request& x) {
    if (is_release_checked || changes_nothing(x) || x.has_stop()
        || x.has_stop_node() || is_supported_release(link->node_version))
      return ok();
    // A stale read needs no leader. Supported managers mark its answer as
    // incomplete, which tells them apart while their tables await the raise.
    proto::Request request;
    request.mutable_managers();
    request.set_stale(true);
    auto reply = COPPICE_TRY(ask_once(request));
    if (reply.has_managers() && !reply.has_incomplete()
        && reply.managers().format() < oldest_served_format)
      return error{ec::protocol_violation,
                   "the manager at " + to_string(target)
                     + " runs a version before "
                     + std::string{oldest_supported_release}
                     + ", which this client does not support: upgrade it"};
    is_release_checked = true;
    return ok();
  }

  void send(call& x) {
    if (auto okay = check_release(x.request); !okay) {
      x.answer = ready_answer(okay.error());
      return;
    }
    number_copy(x.request);
    if (announced && link->is_secure()) {
      auto& known = *x.request.mutable_known_addresses();
      known.set_digest(x.wants_addresses ? 0 : announced->digest());
      known.set_host(host);
    }
    x.answer = link->send(x.request);
    x.sent = true;
  }

  /// Saves the addresses that came with a reply.
  void note_addresses(const proto::ClusterAddresses& x) {
    if (!announced || !link->is_secure() || !may_replace(*announced, x))
      return;
    announced = x;
    update_profile(options.credential, x);
    for (auto& text : x.managers())
      if (auto at = parse_host_port(text);
          options.adds_managers && at && at.value() != options.address
          && std::ranges::count(options.others, at.value()) == 0)
        options.others.push_back(at.value());
  }

  bool waits_long() const {
    return long_waits > 0 && answered && options.wait_persistence;
  }

  /// Returns the deadline for retries that start now. All failures before the
  /// first answer share one deadline.
  time_point patience_ends() {
    if (answered)
      return clock::now()
             + (waits_long()
                  ? options.wait_persistence.value_or(options.persistence)
                  : options.persistence);
    if (!first_try)
      first_try = clock::now();
    return *first_try + options.patience;
  }

  /// Remembers the task that a long wait is for.
  void note_awaited(const proto::Reply& x) {
    for (auto& item : x.get().items())
      if (long_waits > 0 && !awaited && item.has_task()
          && item.task().parent().empty())
        awaited = {item.task().id(), item.task().submitted_ms()};
  }

  /// Checks on a new connection that the id still means that task. Managers
  /// that have started without their data give out the same ids again.
  result<> check_awaited() {
    if (!awaited)
      return ok();
    proto::Request request;
    request.mutable_get()->add_ids(awaited->first);
    auto reply = ask_once(request);
    if (auto problem
        = reply ? passing_refusal(reply.value(), request) : reply.error())
      return error{ec::unreachable, problem->message};
    for (auto& item : reply.value().get().items())
      if (item.has_task() && item.task().submitted_ms() != awaited->second)
        return error{ec::conflict,
                     "the managers have another task " + awaited->first
                       + "; they may have started without their data"};
    return ok();
  }

  /// Tries once to get an answer to *x*.
  /// @param deadline When to stop trying to connect; set unless connected.
  result<proto::Reply> attempt(call& x, std::optional<time_point> deadline) {
    if (!connected) {
      auto up = connect_once(*deadline);
      if (up)
        up = check_awaited();
      if (!up) {
        try_another();
        return up.error();
      }
      connected = true;
    }
    if (!x.answer)
      send(x);
    auto answer = std::move(*x.answer);
    x.answer.reset();
    auto has_arrived = arrived(answer, clock::now() + options.answer);
    if (!has_arrived && waits_long() && changes_nothing(x.request)) {
      const error why{ec::unreachable,
                      "the node at " + to_string(target) + " does not answer"};
      connected = false;
      try_another();
      return why;
    }
    if (!has_arrived)
      return error{ec::deadline_exceeded,
                   "the node at " + to_string(target)
                     + " is running, but does not answer; whether the request "
                       "took effect is unknown"};
    auto reply = answer.get();
    if (!reply) {
      connected = reply.error().code != ec::unreachable;
      return reply.error();
    }
    note_awaited(reply.value());
    if (x.request.managers().of_group().empty())
      min_format = std::max(min_format, reply.value().managers().format());
    if (reply.value().has_addresses())
      note_addresses(reply.value().addresses());
    if (auto problem = passing_problem(reply, x.request))
      follow(*problem);
    else
      answered = true;
    return reply;
  }

  /// Asks each other manager once, until one has a complete answer.
  std::optional<proto::Reply> ask_others(call& x) {
    // The last turn leads back to the manager that has answered.
    for (auto left = options.others.size(); !options.others.empty(); --left) {
      try_another();
      connected = false;
      if (left == 0)
        break;
      connected = dial(clock::now() + usual_dial.connect).has_value();
      auto reply = connected ? attempt(x, std::nullopt) : error{};
      if (reply && !reply.value().has_error() && !is_incomplete(reply.value()))
        return std::move(reply.value());
    }
    return std::nullopt;
  }

  // -- member variables -------------------------------------------------------

  client_options options;
  /// The manager to connect to.
  host_port target;
  /// Index of the target: 0 is `address`, the `others` follow.
  size_t turn = 0;
  /// Number of dials that were refused since the last connection.
  size_t refusals = 0;
  /// Number of dials that have failed in a row.
  size_t misses = 0;
  /// Number of `long_wait` objects.
  int long_waits = 0;
  /// The id of a task that they wait for, and when it was submitted.
  std::optional<std::pair<std::string, int64_t>> awaited;
  /// What the cluster has last announced; absent until a connection has TLS.
  std::optional<proto::ClusterAddresses> announced;
  std::string host = own_host_name();
  trouble_listener on_trouble;
  std::optional<time_point> first_try;
  /// Somebody has answered at least once.
  bool answered = false;
  bool connected = false;
  bool is_release_checked = false;
  /// The cluster has at least this format.
  uint32_t min_format = 0;
  std::unique_ptr<client_link> link;
};

client::client(client_options options)
  : impl_(std::make_unique<impl>(std::move(options))) {
  // nop
}

client::~client() = default;

client::long_wait::long_wait(client& x) : client_(x) {
  ++client_.impl_->long_waits;
}

client::long_wait::~long_wait() {
  if (--client_.impl_->long_waits == 0)
    client_.impl_->awaited.reset();
}

void client::on_trouble(trouble_listener f) {
  impl_->on_trouble = std::move(f);
}

const client_options& client::options() const noexcept {
  return impl_->options;
}

const host_port& client::current_manager() const noexcept {
  return impl_->target;
}

result<> client::connect() {
  auto& self = *impl_;
  if (self.connected)
    return ok();
  auto deadline = self.patience_ends();
  for (auto pause = first_pause;; pause = std::min(pause * 2, last_pause)) {
    auto up = self.connect_once(deadline);
    if (up) {
      self.connected = true;
      return up;
    }
    self.try_another();
    auto problem = up.error();
    if (problem.code != ec::unreachable || clock::now() + pause >= deadline)
      return problem;
    if (self.on_trouble)
      self.on_trouble(problem);
    std::this_thread::sleep_for(pause);
  }
}

std::optional<result<proto::Reply>>
client::check_format(const proto::Request& x) {
  auto need = format_needed_by(x);
  if (need.format <= impl_->min_format)
    return std::nullopt;
  proto::Request request;
  request.mutable_managers();
  if (auto reply = ask(std::move(request)); !reply || reply.value().has_error())
    return reply;
  if (need.format <= impl_->min_format)
    return std::nullopt;
  return refusal(ec::conflict,
                 std::string{"the cluster does not support "} + need.what
                   + " yet: all managers must run this version for "
                     "cluster.upgrade_after (1 hour) first");
}

client::call_ptr client::begin(proto::Request request) {
  auto x = std::make_shared<call>();
  request.set_client_version(COPPICE_VERSION);
  request.set_by(impl_->options.by);
  request.set_task_token(impl_->options.task_token);
  x->wants_addresses = request.has_known_addresses();
  x->request = std::move(request);
  x->rejection = check_format(x->request);
  if (impl_->connected && !x->rejection)
    impl_->send(*x);
  return x;
}

result<proto::Reply> client::ask(proto::Request request) {
  auto x = begin(std::move(request));
  auto asked = clock::now();
  auto reply = finish(x);
  if (reply && reply.value().is_cut_off() && is_incomplete(reply.value()))
    if (auto better = impl_->ask_others(*x))
      reply = std::move(*better);
  if (reply)
    std::this_thread::sleep_for(
      pause_after(x->request, reply.value(), clock::now() - asked));
  return reply;
}

result<proto::Reply> client::finish(const call_ptr& x) {
  if (x->rejection)
    return *x->rejection;
  auto& self = *impl_;
  std::optional<time_point> deadline;
  auto may_elect = !self.options.others.empty();
  auto pause = may_elect ? first_election_pause : first_pause;
  std::optional<proto::Reply> refusal;
  for (;;) {
    if (!deadline && !self.connected)
      deadline = self.patience_ends();
    auto reply = self.attempt(*x, deadline);
    if (reply && refusal)
      keep_accepted(*refusal, reply.value());
    auto problem = passing_problem(reply, x->request);
    if (problem && was_untouched(x->request, *problem))
      x->sent = false;
    if (!problem || (x->sent && !is_repeatable(x->request)))
      return reply;
    if (!deadline)
      deadline = self.patience_ends();
    if (clock::now() + pause >= *deadline) {
      if (reply || !refusal || reply.error().code != ec::unreachable)
        return reply;
      // A refusal says more than an unreachable manager; but the request may
      // have taken effect since.
      if (x->sent && !changes_nothing(x->request))
        return *passing_refusal(*refusal, x->request);
      return std::move(*refusal);
    }
    if (self.on_trouble)
      self.on_trouble(*problem);
    if (reply)
      refusal = std::move(reply.value());
    std::this_thread::sleep_for(pause);
    pause = may_elect ? std::min(pause * 5 / 4, last_election_pause)
                      : std::min(pause * 2, last_pause);
  }
}

} // namespace coppice
