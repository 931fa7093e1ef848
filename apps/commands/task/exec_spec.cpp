// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/task/exec_spec.hpp"

#include "apps/cli/point_in_time.hpp"
#include "apps/commands/task/split_option.hpp"
#include "apps/render/text.hpp"
#include "config/node/values.hpp"
#include "runtime/duration.hpp"
#include "runtime/utf8.hpp"

#include <cstdlib>
#include <ctime>
#include <filesystem>

namespace coppice {

namespace {

using std::chrono::milliseconds;

/// More than any machine has.
constexpr uint64_t most_memory = uint64_t{1024} << 40;

/// Protobuf strings must be UTF-8, but command-line words are arbitrary bytes.
result<> expect_utf8(const std::string& what, const std::string& text) {
  if (is_valid_utf8(text))
    return ok();
  return usage_error(what + ": " + quote(text) + " is not valid UTF-8");
}

result<> set_names(const arguments& args, proto::TaskSpec& spec) {
  for (auto* option : {"product", "key", "name"})
    if (auto okay = expect_utf8(std::string{"--"} + option, args.text(option));
        !okay)
      return okay;
  spec.set_product(args.text("product"));
  spec.set_idempotency_key(args.text("key"));
  spec.set_name(args.text("name"));
  for (auto& pool : args.texts("pool")) {
    if (auto okay = expect_utf8("--pool", pool); !okay)
      return okay;
    spec.add_pools(pool);
  }
  for (auto& rule : args.texts("label")) {
    if (auto okay = expect_utf8("--label", rule); !okay)
      return okay;
    spec.add_labels(rule);
  }
  return ok();
}

result<> set_numbers(const arguments& args, proto::TaskSpec& spec) {
  auto priority = args.number("priority", 0, -9, 9);
  if (!priority)
    return priority.error();
  spec.set_priority(static_cast<int32_t>(priority.value()));
  auto weight = args.number("weight", 0, 1, 1'000);
  if (!weight)
    return weight.error();
  spec.set_weight(static_cast<uint32_t>(weight.value()));
  auto attempts = args.number("attempts", 0, 1, 1'000);
  if (!attempts)
    return attempts.error();
  if (attempts.value() != 0)
    spec.mutable_retry()->set_attempts(static_cast<uint32_t>(attempts.value()));
  return ok();
}

result<> set_clocks(const arguments& args, proto::TaskSpec& spec) {
  auto total = args.duration("timeout", milliseconds{0}, max_stated_duration);
  if (!total)
    return total.error();
  auto stall
    = args.duration("stall-timeout", milliseconds{0}, max_stated_duration);
  if (!stall)
    return stall.error();
  auto backoff = args.duration("backoff", milliseconds{0}, max_stated_duration);
  if (!backoff)
    return backoff.error();
  if (total.value())
    *spec.mutable_timeouts()->mutable_total() = to_proto(*total.value());
  if (stall.value())
    *spec.mutable_timeouts()->mutable_stall() = to_proto(*stall.value());
  if (backoff.value())
    *spec.mutable_retry()->mutable_backoff() = to_proto(*backoff.value());
  return ok();
}

result<> set_start(const arguments& args, proto::TaskSpec& spec) {
  auto delay = args.duration("in", milliseconds{1}, max_stated_duration);
  if (!delay)
    return delay.error();
  if (delay.value())
    *spec.mutable_delay() = to_proto(*delay.value());
  if (!args.has("at"))
    return ok();
  if (delay.value())
    return usage_error("--in and --at contradict each other");
  auto at = parse_point_in_time(args.text("at"), std::time(nullptr));
  if (!at)
    return usage_error("--at: " + at.error().message);
  spec.mutable_not_before()->set_seconds(at.value());
  return ok();
}

result<> set_environment(const arguments& args, proto::ExecPayload& exec) {
  for (auto& text : args.texts("env")) {
    auto equals = text.find('=');
    if (equals == 0 || equals == std::string::npos)
      return usage_error("--env: " + quote(text) + " is not KEY=VALUE");
    if (auto okay = expect_utf8("--env", text); !okay)
      return okay;
    (*exec.mutable_env())[text.substr(0, equals)] = text.substr(equals + 1);
  }
  return ok();
}

result<> set_folder(const std::string& text, proto::ExecPayload& exec) {
  if (text.empty())
    return usage_error("--folder: the name of the folder is missing");
  std::error_code err;
  auto folder = std::filesystem::absolute(text, err).string();
  if (err)
    return usage_error("--folder: " + quote(text)
                       + " is relative, and the current folder is unknown: "
                       + err.message());
  if (auto okay = expect_utf8("--folder", folder); !okay)
    return okay;
  exec.set_folder(folder);
  return ok();
}

result<> expect_no_growth(const arguments& args) {
  if (args.has("memory-growth") || args.has("memory-max"))
    return usage_error(
      "--memory is missing: a limit that can grow needs a first value");
  return ok();
}

/// Parses *option* as a size; 0 if it was not given.
result<uint64_t> read_size(const arguments& args, const std::string& option) {
  if (!args.has(option))
    return uint64_t{0};
  auto bytes = parse_size(args.text(option), {1, most_memory});
  if (!bytes)
    return usage_error("--" + option + ": " + bytes.error().message);
  return bytes.value();
}

result<> set_memory(const arguments& args, proto::ExecLimits& limits) {
  auto first = read_size(args, "memory");
  if (!first)
    return first.error();
  limits.set_memory_bytes(first.value());
  auto most = read_size(args, "memory-max");
  if (!most)
    return most.error();
  limits.set_memory_max_bytes(most.value());
  if (most.value() > 0)
    limits.set_memory_growth(2);
  if (!args.has("memory-growth"))
    return ok();
  auto text = args.text("memory-growth");
  char* end = nullptr;
  auto growth = std::strtod(text.c_str(), &end);
  if (text.empty() || *end != '\0' || !(growth >= 1 && growth <= 100))
    return usage_error("--memory-growth: " + quote(text)
                       + " is not a number from 1 to 100");
  limits.set_memory_growth(growth);
  return ok();
}

result<> set_surroundings(const arguments& args, proto::ExecPayload& exec) {
  if (auto okay = set_environment(args, exec); !okay)
    return okay;
  if (args.has("folder"))
    if (auto okay = set_folder(args.text("folder"), exec); !okay)
      return okay;
  if (args.has("stdin")) {
    auto bytes = read_input("--stdin", args.text("stdin"));
    if (!bytes)
      return bytes.error();
    exec.set_stdin(bytes.value());
  }
  return args.has("memory") ? set_memory(args, *exec.mutable_limits())
                            : expect_no_growth(args);
}

} // namespace

void declare_run_options(boost::program_options::options_description& x) {
  x.add_options()("product", text_value("NAME"),
                  "product of the task (default: default)")(
    "priority", text_value("N"),
    "-9 to 9; higher runs first within the product (default 0)")(
    "label", texts_value("RULE"),
    "required label of the node, e.g. gpu=yes or zone!=a; may be repeated")(
    "weight", text_value("N"),
    "slots that it takes on its node, 1 to 1000 (default 1)")(
    "key", text_value("KEY"),
    "idempotency key: within a product, the same key names the same task")(
    "attempts", text_value("N"), "maximum number of attempts, 1 to 1000")(
    "backoff", text_value("TIME"),
    "pause before the second attempt, e.g. 500ms; doubles for each further "
    "one")("timeout", text_value("TIME"),
           "time limit from the first start to the end, over all attempts; 0s "
           "is none")(
    "stall-timeout", text_value("TIME"),
    "stop an attempt after this long without progress; 0s is none")(
    "in", text_value("TIME"), "start after this time, e.g. 10m")(
    "at", text_value("DATE"),
    "start at this time, e.g. '2026-12-24 18:00' (your local time) or 18:00")(
    "env", texts_value("KEY=VALUE"),
    "set an environment variable; may be repeated")(
    "folder", text_value("DIR"),
    "working folder (default: a new one for each attempt)")(
    "stdin", text_value("FILE"),
    "file for the standard input of the command; - is your standard input")(
    "memory", text_value("SIZE"),
    "address space limit for each process, e.g. 512MiB")(
    "memory-growth", text_value("X"),
    "after an attempt that ran out of memory, give the next one X times as "
    "much")("memory-max", text_value("SIZE"),
            "limit for --memory-growth; alone, it implies --memory-growth=2")(
    "pool", texts_value("NAME:N"),
    "start only while fewer than N tasks run in this pool, e.g. db:5; may be "
    "repeated")("name", text_value("TEXT"), "name shown in lists")(
    "wait,w", "show progress until the task has ended")(
    "json", "print JSON objects instead of the id")(
    "quiet,q", "print only errors, for cron");
  declare_split_options(x);
}

result<proto::TaskSpec> exec_spec(const arguments& args) {
  if (!args.words.empty() || !args.separated)
    return usage_error("put -- before the command, as in: coppice run -- ls "
                       "/tmp");
  if (args.tail.empty() || args.tail[0].empty())
    return usage_error("the command after -- is missing");
  proto::TaskSpec spec;
  spec.set_kind("exec");
  for (auto& word : args.tail) {
    if (auto okay = expect_utf8("the command", word); !okay)
      return okay.error();
    spec.mutable_exec()->add_argv(word);
  }
  if (auto okay = set_names(args, spec); !okay)
    return okay.error();
  if (auto okay = set_numbers(args, spec); !okay)
    return okay.error();
  if (auto okay = set_clocks(args, spec); !okay)
    return okay.error();
  if (auto okay = set_start(args, spec); !okay)
    return okay.error();
  if (auto okay = set_split(args, spec); !okay)
    return okay.error();
  if (auto okay = set_surroundings(args, *spec.mutable_exec()); !okay)
    return okay.error();
  return spec;
}

} // namespace coppice
