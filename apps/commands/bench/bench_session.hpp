// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"
#include "apps/commands/attach/terminal.hpp"
#include "apps/commands/bench/load_pacer.hpp"

#include <chrono>
#include <memory>
#include <string>

namespace coppice {

class bench_stopwatch {
public:
  bench_seconds elapsed() const {
    return std::chrono::steady_clock::now() - start_;
  }

private:
  std::chrono::steady_clock::time_point start_
    = std::chrono::steady_clock::now();
};

/// What the measurements of one run share.
struct bench_options {
  std::string product;
  /// How long each measurement sends new work.
  bench_seconds duration{};
};

/// The connection of a benchmark, with short timeouts, and the reasons to stop
/// early: a signal, or the time limit of the whole run.
class bench_session {
public:
  /// @param planned The total duration of all measurements.
  bench_session(context& user, bench_seconds planned);

  /// Raises the signal that has stopped the benchmark, if there was one.
  ~bench_session();

  bench_session(const bench_session&) = delete;

  bench_session& operator=(const bench_session&) = delete;

  /// Returns the context for requests, which is valid until `reconnect`.
  context& link() {
    return *link_;
  }

  /// Drops the connection, so that the next request avoids a silent manager.
  void reconnect();

  /// @returns A refusal as its error, and `unreachable` for a missing answer.
  result<proto::Reply> ask(proto::Request request);

  /// Waits for a complete list of nodes. Fails as `ask` does.
  result<proto::Reply> ask_nodes();

  /// Returns how long to wait for an answer, or for any task to end.
  std::chrono::milliseconds patience() const;

  /// Returns the time of the fastest request so far.
  bench_seconds round_trip() const {
    return round_trip_;
  }

  bool is_interrupted();

  /// Fails after a signal, or when the time limit has passed.
  result<> check_continue();

  /// Announces a measurement on standard error.
  void begin_progress(const std::string& name);

  /// Updates the announcement, if standard error is a terminal.
  void show_progress(const std::string& text);

  void clear_progress();

private:
  context& user_;
  std::unique_ptr<context> link_;
  bench_stopwatch since_start_;
  bench_stopwatch since_progress_;
  std::string progress_label_;
  bench_seconds time_limit_;
  bench_seconds round_trip_ = bench_seconds::max();
  signal_pipe signals_;
  int signal_ = 0;
};

} // namespace coppice
