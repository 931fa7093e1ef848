// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/log.hpp"

#include "runtime/os/journal.hpp"
#include "runtime/text/printable.hpp"

#include <fmt/format.h>
#include <spdlog/formatter.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <atomic>
#include <exception>
#include <iterator>
#include <string_view>
#include <utility>

namespace coppice::log {

namespace {

/// Writes level names as `log.level` and the keeper spell them: spdlog itself
/// says "warning".
class level_name : public spdlog::custom_flag_formatter {
public:
  void format(const spdlog::details::log_msg& x, const tm&,
              spdlog::memory_buf_t& out) override {
    auto name = spdlog::level::to_string_view(x.level);
    std::string_view text{name.data(), name.size()};
    if (x.level == spdlog::level::warn)
      text = "warn";
    out.append(text.data(), text.data() + text.size());
  }

  std::unique_ptr<spdlog::custom_flag_formatter> clone() const override {
    return std::make_unique<level_name>();
  }
};

/// Writes the severity for the journal.
class journal_level : public spdlog::custom_flag_formatter {
public:
  void format(const spdlog::details::log_msg& x, const tm&,
              spdlog::memory_buf_t& out) override {
    auto text = journal_prefix(x.level >= spdlog::level::err    ? level::error
                               : x.level == spdlog::level::warn ? level::warn
                               : x.level == spdlog::level::info ? level::info
                                                                : level::debug);
    out.append(text.data(), text.data() + text.size());
  }

  std::unique_ptr<spdlog::custom_flag_formatter> clone() const override {
    return std::make_unique<journal_level>();
  }
};

/// Writes the text of a line, in which values from users stay text.
class printable_text : public spdlog::custom_flag_formatter {
public:
  void format(const spdlog::details::log_msg& x, const tm&,
              spdlog::memory_buf_t& out) override {
    auto text = printable({x.payload.data(), x.payload.size()});
    out.append(text.data(), text.data() + text.size());
  }

  std::unique_ptr<spdlog::custom_flag_formatter> clone() const override {
    return std::make_unique<printable_text>();
  }
};

spdlog::level::level_enum to_spdlog(level x) {
  switch (x) {
    case level::debug:
      return spdlog::level::debug;
    case level::info:
      return spdlog::level::info;
    case level::warn:
      return spdlog::level::warn;
    default:
      return spdlog::level::err;
  }
}

/// Level that returns at the time `ends`; if that is 0, the current one stays.
std::atomic<int> usual_level{0};
std::atomic<std::chrono::steady_clock::rep> ends{0};

void end_other_level(spdlog::logger& logger) {
  auto until = ends.load(std::memory_order_relaxed);
  if (until == 0
      || std::chrono::steady_clock::now().time_since_epoch().count() < until)
    return;
  if (ends.compare_exchange_strong(until, 0))
    logger.set_level(
      static_cast<spdlog::level::level_enum>(usual_level.load()));
}

} // namespace

void write(level severity, fmt::string_view format, fmt::format_args args) {
  auto* logger = spdlog::default_logger_raw();
  end_other_level(*logger);
  auto to = to_spdlog(severity);
  if (!logger->should_log(to))
    return;
  try {
    logger->log(to, fmt::vformat(format, args));
  } catch (const std::exception& x) {
    // A bad log line must not make its caller fail.
    logger->log(to, "{} ({})", std::string_view{format.data(), format.size()},
                x.what());
  }
}

std::unique_ptr<spdlog::formatter> line_format(const std::string& who) {
  auto result = std::make_unique<spdlog::pattern_formatter>();
  result->add_flag<level_name>('*').add_flag<printable_text>('v');
  result->add_flag<journal_level>('j');
  result->set_pattern(std::string{goes_to_journal() ? "%j" : ""}
                      + "%Y-%m-%d %H:%M:%S.%e %* [" + who + "] %v");
  return result;
}

void init(const std::string& level, const std::string& who) {
  auto logger = spdlog::stderr_logger_mt("coppice-" + who);
  logger->set_formatter(line_format(who));
  logger->set_level(spdlog::level::from_str(level));
  spdlog::set_default_logger(std::move(logger));
}

result<std::string> set_level(const std::string& level,
                              std::chrono::milliseconds time) {
  constexpr std::string_view known[] = {"debug", "info", "warn", "error"};
  if (std::ranges::find(known, level) == std::end(known))
    return coppice::error{
      ec::invalid_argument,
      "'" + level + "' is not a log level; use debug, info, warn or error"};
  auto* logger = spdlog::default_logger_raw();
  end_other_level(*logger);
  // Temporary levels do not stack: the level from before all of them returns.
  auto before = ends.load() != 0
                  ? static_cast<spdlog::level::level_enum>(usual_level.load())
                  : logger->level();
  usual_level = before;
  auto until = std::chrono::steady_clock::now() + time;
  ends = time.count() == 0 ? 0 : until.time_since_epoch().count();
  logger->set_level(spdlog::level::from_str(level));
  auto name = spdlog::level::to_string_view(before);
  return before == spdlog::level::warn ? std::string{"warn"}
                                       : std::string{name.data(), name.size()};
}

} // namespace coppice::log
