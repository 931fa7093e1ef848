// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/bench/bench_session.hpp"

#include "apps/cli/complete_nodes.hpp"
#include "runtime/refusal.hpp"

#include <algorithm>
#include <csignal>
#include <utility>

namespace coppice {

namespace {

result<proto::Reply> refusal_as_error(result<proto::Reply> reply) {
  if (!reply)
    return error{ec::unreachable, reply.error().message};
  if (auto& x = reply.value(); x.has_error())
    return to_error(x.error());
  return reply;
}

} // namespace

bench_session::bench_session(context& user, bench_seconds planned)
  : user_(user),
    time_limit_(planned + 4 * patience()),
    signals_{SIGINT, SIGTERM, SIGHUP} {
  reconnect();
}

bench_session::~bench_session() {
  if (is_interrupted())
    std::raise(signal_);
}

void bench_session::reconnect() {
  auto how = user_.connection();
  how.persistence = how.answer = patience();
  link_ = std::make_unique<context>(std::move(how), user_.out, user_.err);
}

result<proto::Reply> bench_session::ask(proto::Request request) {
  const bench_stopwatch watch;
  auto reply = link_->cluster().ask(std::move(request));
  if (reply)
    round_trip_ = std::min(round_trip_, watch.elapsed());
  return refusal_as_error(std::move(reply));
}

result<proto::Reply> bench_session::ask_nodes() {
  return refusal_as_error(ask_complete_nodes(link_->cluster(), patience()));
}

std::chrono::milliseconds bench_session::patience() const {
  return std::max(user_.connection().patience,
                  std::chrono::milliseconds{5'000});
}

bool bench_session::is_interrupted() {
  if (signal_ != 0)
    return true;
  signal_ = signals_.take();
  // A second signal ends the process without waiting for the cancellation.
  if (signal_ != 0)
    std::signal(signal_, SIG_DFL);
  return signal_ != 0;
}

result<> bench_session::check_continue() {
  if (is_interrupted())
    return error{ec::deadline_exceeded, "interrupted"};
  if (since_start_.elapsed() > time_limit_)
    return error{ec::deadline_exceeded,
                 "the benchmark ran out of time; raise --patience"};
  return ok();
}

void bench_session::begin_progress(const std::string& name) {
  progress_label_ = "measuring " + name;
  user_.err << progress_label_ << (user_.err_screen().is_terminal ? "" : "\n")
            << std::flush;
}

void bench_session::show_progress(const std::string& text) {
  if (since_progress_.elapsed() < std::chrono::milliseconds{200})
    return;
  since_progress_ = {};
  if (user_.err_screen().is_terminal)
    user_.err << "\r\x1b[K" << progress_label_ << ": " << text << std::flush;
}

void bench_session::clear_progress() {
  if (user_.err_screen().is_terminal)
    user_.err << "\r\x1b[K" << std::flush;
}

} // namespace coppice
