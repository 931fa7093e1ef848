// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/simulation/trace.hpp"

#include "runtime/stable_hash.hpp"
#include "tests/simulation/os/fibers.hpp"

#include <spdlog/details/null_mutex.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <set>
#include <vector>

namespace coppice::sim {

namespace {

struct trace_data {
  int report_fd = -1;
  const char* level = std::getenv("COPPICE_TRACE");
  std::vector<std::pair<uint32_t, std::string>> lines;
  uint64_t hash = 0;
  std::set<std::string> covered;
  std::set<std::string> nodes_with_kills;
} trace;

std::string with_time(const std::string& text) {
  return fmt::format("{:8.3f} {}\n", static_cast<double>(to_ms(now())) / 1'000,
                     text);
}

class log_sink : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
  void sink_it_(const spdlog::details::log_msg& x) override {
    auto text = this_process().name + ": "
                + std::string{x.payload.begin(), x.payload.end()};
    if (trace.level)
      std::cout << with_time("    " + text) << std::flush;
    // No simulated fault needs an operator.
    require(x.level < spdlog::level::err || follows_from_kill(text), 8,
            whole_cluster, text);
  }

  void flush_() override {}
};

} // namespace

void begin_trace(int report_fd) {
  trace.report_fd = report_fd;
  auto logger
    = std::make_shared<spdlog::logger>("", std::make_shared<log_sink>());
  logger->set_level(
    std::min(spdlog::level::from_str(trace.level ? trace.level : "warn"),
             spdlog::level::warn));
  spdlog::set_default_logger(std::move(logger));
}

void record(uint32_t subject, const std::string& text) {
  trace.hash
    = stable_hash(fmt::format("{} {} {}", trace.hash, now().count(), subject));
  trace.lines.emplace_back(
    subject, with_time(subject == whole_cluster
                         ? text
                         : fmt::format("user {}: {}", subject, text)));
  if (trace.level)
    std::cout << trace.lines.back().second << std::flush;
}

void expect_killed_actors(const std::string& node) {
  trace.nodes_with_kills.insert(node);
}

bool follows_from_kill(const std::string& text) {
  constexpr std::array causes{"it was killed", "failed while it held commands",
                              "exclusive attempts of the previous executor"};
  return trace.nodes_with_kills.contains(this_process().name)
         && std::ranges::any_of(
           causes, [&](auto* x) { return text.find(x) != std::string::npos; });
}

void cover(const std::string& what) {
  trace.covered.insert(what);
}

void fail(int rule, uint32_t subject, const std::string& why) {
  std::string out;
  for (auto& [about, line] : trace.lines)
    if (!trace.level && (about == subject || about == whole_cluster))
      out += line;
  std::cout << out << with_time(fmt::format("RULE {} FAILS: {}", rule, why))
            << std::flush;
  std::_Exit(1);
}

void pass() {
  auto out = std::to_string(trace.hash ^ draw()) + '\n';
  for (auto& what : trace.covered)
    out += what + '\n';
  std::_Exit(::dprintf(trace.report_fd, "%s", out.c_str()) < 0 ? 1 : 0);
}

} // namespace coppice::sim
