// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/upstream/upstream.hpp"
#include "runtime/service/local_services.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <string>

// The questions that a node asks its own processes.

namespace coppice::forward {

struct process_question {
  /// Method and path, such as "GET /health"; empty: only a connection.
  std::string request;
  std::chrono::milliseconds patience{1'000};
  /// Maximum size of the body; 0: it is not read.
  size_t most_bytes = 0;
};

struct process_answer {
  /// 0 if there was no answer, or no question.
  unsigned status = 0;
  std::string body{};
  /// Why it failed, as a clause that begins with its verb; empty if it did not.
  std::string trouble{};
};

/// Asks a process, and records every answer as a sign of life. Statuses from
/// 400 on are trouble. Calls *done* later, unless *links* is closed before.
void ask_process(upstreams& links, const local_service& what,
                 const process_question& x,
                 std::function<void(process_answer)> done);

} // namespace coppice::forward
