// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/task_options.hpp"

#include "config/node/quoting.hpp"
#include "config/node/values.hpp"
#include "runtime/spec/environment.hpp"
#include "runtime/spec/kind_table.hpp"
#include "runtime/spec/label_rules.hpp"
#include "runtime/spec/stop_signal.hpp"
#include "runtime/spec/task_resources.hpp"
#include "runtime/task/attach_rules.hpp"
#include "runtime/text/duration.hpp"

#include <algorithm>
#include <cstdlib>
#include <sstream>

namespace coppice {

namespace {

using spec = proto::TaskSpec;

using option_value = const std::string&;

/// Passes a parsed value to *set*, or returns the parse error.
template <class T, class Set>
result<> set_parsed(const result<T>& value, Set set) {
  if (!value)
    return value.error();
  set(value.value());
  return ok();
}

result<> set_text(std::string* to, option_value text) {
  *to = text;
  return ok();
}

result<> set_duration_value(google::protobuf::Duration* to, option_value text) {
  return set_parsed(parse_duration(text, {{}, max_stated_duration}),
                    [&](auto x) { *to = to_proto(x); });
}

result<uint32_t> parse_up_to_1000(option_value text) {
  auto count = parse_count(text, {1, 1'000});
  if (!count)
    return count.error();
  return static_cast<uint32_t>(count.value());
}

result<double> parse_growth_factor(option_value text) {
  char* end = nullptr;
  auto growth = std::strtod(text.c_str(), &end);
  if (*end != '\0' || !(growth >= 1 && growth <= 100))
    return refuse_value(text, "is not a number from 1 to 100");
  return growth;
}

/// Parses a size such as 512M, 1.5G or "64 MB"; "none" is 0.
result<uint64_t> parse_ram(option_value text) {
  if (text == "none")
    return uint64_t{0};
  auto bytes = parse_size(text, {min_task_ram_bytes, max_task_ram_bytes});
  if (!bytes)
    return refuse_value(text, "is not a size from 8M to 1024T with its unit, "
                              "such as 512M or 1.5G");
  return bytes;
}

result<> add_variable(spec& to, option_value text) {
  auto equals = text.find('=');
  if (equals == 0 || equals == std::string::npos)
    return refuse_value(text, "is not KEY=VALUE");
  (*to.mutable_exec()->mutable_env())[text.substr(0, equals)]
    = text.substr(equals + 1);
  return ok();
}

/// Adds codes that are separated by commas.
result<> add_final_errors(spec& to, option_value text) {
  std::istringstream in{text + ","};
  for (std::string part; std::getline(in, part, ',');) {
    std::string code{trim(part)};
    if (code.empty())
      return refuse_value(text, "is missing an error code, such as exit_2");
    to.mutable_retry()->add_final_errors(
      parse_count(code, {1, 255}) ? "exit_" + code : code);
  }
  return ok();
}

/// Adds names that are separated by commas.
result<> add_excluded_nodes(spec& to, option_value text) {
  std::istringstream in{text + ","};
  for (std::string part; std::getline(in, part, ',');) {
    auto name = parse_name(trim(part));
    if (!name)
      return name.error();
    to.add_exclude_nodes(name.value());
  }
  return ok();
}

result<> set_retry_on(spec& to, option_value text) {
  if (text != "failure" && text != "loss" && text != "never")
    return refuse_value(text, "is not failure, loss or never");
  to.mutable_retry()->set_retry_on(text == "loss"    ? proto::RETRY_ON_LOSS
                                   : text == "never" ? proto::RETRY_NEVER
                                                     : proto::RETRY_ON_FAILURE);
  return ok();
}

/// Adds exit codes that are separated by commas.
result<> add_continue_codes(spec& to, option_value text) {
  std::istringstream in{text + ","};
  for (std::string part; std::getline(in, part, ',');) {
    auto number = trim(part);
    auto code = parse_count(
      std::string{number.substr(number.starts_with("exit_") ? 5 : 0)},
      {1, 255});
    if (!code)
      return refuse_value(text, "is not an exit code from 1 to 255");
    to.mutable_exec()->add_continue_on(static_cast<uint32_t>(code.value()));
  }
  return ok();
}

proto::ExecLimits& limits_in(spec& x) {
  return *x.mutable_exec()->mutable_limits();
}

proto::TaskResources& resources_in(spec& x) {
  return *x.mutable_exec()->mutable_resources();
}

proto::TaskFiles& files_in(spec& x) {
  return *x.mutable_exec()->mutable_files();
}

std::vector<task_option> placement_options() {
  using enum task_option::shape;
  return {
    {"priority", "N",
     "-9 to 9; higher runs first within the product (default 0)",
     [](spec& to, option_value x) {
       return set_parsed(parse_priority(x),
                         [&](auto n) { to.set_priority(n); });
     }},
    {"label", "RULE", "required label of the node, e.g. gpu=yes or zone!=a",
     [](spec& to, option_value x) { return set_text(to.add_labels(), x); },
     list},
    {"node", "NAME",
     "run only on this node; the task waits while the node is unavailable",
     [](spec& to, option_value x) {
       return set_parsed(parse_name(x), [&](auto& name) { to.set_node(name); });
     }},
    {"exclude_node", "NAME", "do not run on this node", add_excluded_nodes,
     list},
    {"weight", "N",
     "number of slots that the task occupies on its node, 1 to 1000 (default "
     "1)",
     [](spec& to, option_value x) {
       return set_parsed(parse_up_to_1000(x),
                         [&](auto n) { to.set_weight(n); });
     }},
    {"pool", "NAME:N",
     "start only while fewer than N tasks of the product run in this pool, "
     "e.g. db:5",
     [](spec& to, option_value x) { return set_text(to.add_pools(), x); },
     list},
  };
}

std::vector<task_option> retry_options() {
  using enum task_option::shape;
  return {
    {"attempts", "N",
     "maximum number of attempts, 1 to 1000 (default 3, but a command that "
     "fails runs once)",
     [](spec& to, option_value x) {
       return set_parsed(parse_up_to_1000(x),
                         [&](auto n) { to.mutable_retry()->set_attempts(n); });
     }},
    {"backoff", "TIME",
     "delay before the second attempt (default 1s); doubles for each further "
     "attempt, with jitter",
     [](spec& to, option_value x) {
       return set_duration_value(to.mutable_retry()->mutable_backoff(), x);
     }},
    {"max_backoff", "TIME",
     "maximum delay between attempts (default 1m, or the backoff if that is "
     "longer)",
     [](spec& to, option_value x) {
       return set_duration_value(to.mutable_retry()->mutable_max_backoff(), x);
     }},
    {"final_errors", "CODE",
     "do not retry after this error, e.g. exit_2, signal_9 or stalled; 2 means "
     "exit_2",
     add_final_errors, list},
    {"retry_on", "WHEN",
     "when to retry: failure: also if the command fails; loss: only if the "
     "node is lost; never: do not start twice, even after a drain",
     set_retry_on},
    {"timeout", "TIME",
     "total time limit for all attempts, counted from the first start; 0s "
     "means no limit",
     [](spec& to, option_value x) {
       return set_duration_value(to.mutable_timeouts()->mutable_total(), x);
     }},
    {"stall_timeout", "TIME",
     "stop an attempt after this long without progress; 0s means no limit",
     [](spec& to, option_value x) {
       return set_duration_value(to.mutable_timeouts()->mutable_stall(), x);
     }},
    {"keep", "TIME",
     "keep the task and its outputs this long after the task ends, if that is "
     "longer than history.keep, e.g. 90d",
     [](spec& to, option_value x) {
       return set_duration_value(to.mutable_keep(), x);
     }},
    {"no_answer", "TIME",
     "count an attempt as lost once its node has been unreachable this long "
     "(at least lease.duration), however much work that loses",
     [](spec& to, option_value x) {
       return set_duration_value(to.mutable_timeouts()->mutable_no_answer(), x);
     }},
  };
}

std::vector<task_option> environment_options() {
  using enum task_option::shape;
  static constexpr auto in
    = [](spec& x) { return x.mutable_exec()->mutable_runs_in(); };
  return {
    {"setup", "FILE",
     "run the command in an environment that each worker builds once from this "
     "conda environment file, requirements file, uv.lock or script",
     [](spec& to, option_value x) {
       return set_text(in(to)->mutable_setup()->mutable_path(), x);
     },
     single, true},
    {"setup_input", "PATH",
     "file or folder that the --setup build needs, such as a folder of wheels",
     [](spec& to, option_value x) {
       return set_text(in(to)->add_inputs()->mutable_path(), x);
     },
     list, true},
    {"image", "NAME",
     "run the command in this container image: a name in a registry, such as "
     "python:3.12, or a .sif or .tar file",
     [](spec& to, option_value x) { return set_image(*in(to), x); }, single,
     true},
    {"image_login", "SECRET",
     "secret that contains USER:PASSWORD for the registry of --image",
     [](spec& to, option_value x) {
       return set_text(in(to)->mutable_login(), x);
     },
     single, true},
  };
}

std::vector<task_option> command_options() {
  std::vector<task_option> out{
    {"cpus", "N",
     "number of processors for the command; the task occupies N slots, and "
     "gets OMP_NUM_THREADS=N",
     [](spec& to, option_value x) {
       return set_parsed(parse_up_to_1000(x),
                         [&](auto n) { resources_in(to).set_cpus(n); });
     }},
    {"ram", "SIZE",
     "memory for all processes of the command, e.g. 512M or 8G; the task waits "
     "until that much is free, and fails if it uses more",
     [](spec& to, option_value x) {
       return set_parsed(parse_ram(x),
                         [&](auto n) { resources_in(to).set_ram_bytes(n); });
     }},
    {"ram_max", "SIZE",
     "if an attempt exceeds --ram, give the next attempt twice as much memory, "
     "up to this size",
     [](spec& to, option_value x) {
       return set_parsed(
         parse_ram(x), [&](auto n) { resources_in(to).set_ram_max_bytes(n); });
     }},
    {"gpus", "N",
     "number of GPUs reserved for the task; they are listed in "
     "CUDA_VISIBLE_DEVICES",
     [](spec& to, option_value x) {
       return set_parsed(parse_count(x, {0, 1'000}), [&](auto n) {
         resources_in(to).set_gpus(static_cast<uint32_t>(n));
       });
     }},
    {"nodes", "N",
     "run the command on N nodes at once, which start, fail and resume "
     "together; resources apply to each node",
     [](spec& to, option_value x) {
       return set_parsed(parse_up_to_1000(x),
                         [&](auto n) { to.mutable_exec()->set_nodes(n); });
     }},
    {"input", "PATH",
     "copy this file or folder into the command's working folder",
     [](spec& to, option_value x) {
       return set_text(files_in(to).add_inputs()->mutable_path(), x);
     },
     task_option::shape::list},
    {"readonly_input", "PATH",
     "like --input, but read-only, for a large data set: all tasks on a worker "
     "share one copy",
     [](spec& to, option_value x) {
       auto& input = *files_in(to).add_inputs();
       input.set_is_readonly(true);
       return set_text(input.mutable_path(), x);
     },
     task_option::shape::list},
    {"output", "PATH",
     "store this file or folder as an output; the command must write it",
     [](spec& to, option_value x) {
       return set_text(files_in(to).add_outputs(), x);
     },
     task_option::shape::list},
    {"exclude", "PATTERN",
     "exclude matching files from inputs and outputs, e.g. '*.log'",
     [](spec& to, option_value x) {
       return set_text(files_in(to).add_excludes(), x);
     },
     task_option::shape::list},
    {"exclude_from", "FILE",
     "exclude from inputs the patterns listed in this file, in .gitignore "
     "syntax",
     [](spec& to, option_value x) {
       return set_text(files_in(to).add_exclude_from(), x);
     },
     task_option::shape::list},
    {"gitignore", "", "exclude from inputs whatever git ignores",
     [](spec& to, option_value x) {
       return set_parsed(parse_bool(x),
                         [&](auto y) { files_in(to).set_gitignore(y); });
     },
     task_option::shape::flag},
    {"resume", "PATH",
     "save this file or folder as a checkpoint, and restore it for the next "
     "attempt",
     [](spec& to, option_value x) {
       return set_text(files_in(to).add_resume(), x);
     },
     task_option::shape::list},
    {"resume_every", "TIME",
     "time between saves of the --resume files (default 10m, or more for large "
     "files); 0s: save only when the command is stopped",
     [](spec& to, option_value x) {
       return set_duration_value(files_in(to).mutable_resume_every(), x);
     }},
    {"continue_on", "CODE",
     "exit code with which the command asks to be restarted; the restart does "
     "not count against --attempts if the command saved a new checkpoint",
     add_continue_codes, task_option::shape::list},
    {"attempt_timeout", "TIME",
     "time limit for one attempt; if the attempt saved a new checkpoint, the "
     "next attempt resumes from it",
     [](spec& to, option_value x) {
       return set_duration_value(to.mutable_timeouts()->mutable_attempt(), x);
     }},
    {"warn_signal", "NAME",
     "signal sent to the command's main process before --attempt-timeout "
     "expires, e.g. USR1",
     [](spec& to, option_value x) {
       return set_parsed(parse_signal(x), [&](int) {
         to.mutable_timeouts()->set_warn_signal(x);
       });
     }},
    {"warn_before", "TIME",
     "how long before the time limit --warn-signal is sent (default 1m)",
     [](spec& to, option_value x) {
       return set_duration_value(to.mutable_timeouts()->mutable_warn_before(),
                                 x);
     }},
    {"stop_signal", "NAME",
     "signal sent to stop the command, e.g. INT or USR1 (default TERM)",
     [](spec& to, option_value x) {
       return set_parsed(parse_stop_signal(x), [&](auto& name) {
         to.mutable_exec()->set_stop_signal(name);
       });
     }},
    {"stop_timeout", "TIME",
     "time between the stop signal and SIGKILL (default: task.term_grace)",
     [](spec& to, option_value x) {
       using namespace std::chrono_literals;
       return set_parsed(parse_duration(x, {1ms, 24h}), [&](auto span) {
         *to.mutable_timeouts()->mutable_stop() = to_proto(span);
       });
     }},
    {"preemptible", "",
     "allow the task to be stopped and requeued for a task with a higher "
     "priority, or for a product below its fair share",
     [](spec& to, option_value x) {
       return set_parsed(
         parse_bool(x), [&](auto y) { to.mutable_exec()->set_preemptible(y); });
     },
     task_option::shape::flag},
    {"env", "KEY=VALUE", "set an environment variable", add_variable,
     task_option::shape::table},
    {"secret", "NAME",
     "set the environment variable NAME to the contents of the file NAME in "
     "the node's worker.secrets folder",
     [](spec& to, option_value x) {
       return set_text(to.mutable_exec()->add_secrets(), x);
     },
     task_option::shape::list},
    {"folder", "DIR",
     "working folder on the node (default: a new one for each attempt)",
     [](spec& to, option_value x) {
       return set_text(to.mutable_exec()->mutable_folder(), x);
     }},
    {"stdin", "FILE",
     "standard input of the command: on the command line, a file name (- is "
     "your own standard input); in a definition file, the text itself",
     [](spec& to, option_value x) {
       return set_text(to.mutable_exec()->mutable_stdin(), x);
     }},
    {"memory", "SIZE",
     "address space limit for each process, e.g. 4G; most programs map far "
     "more than they use, so you probably want --ram",
     [](spec& to, option_value x) {
       return set_parsed(parse_size(x, {1, max_task_ram_bytes}),
                         [&](auto n) { limits_in(to).set_memory_bytes(n); });
     }},
    {"memory_growth", "X",
     "if an attempt runs out of memory, multiply --memory by X for the next "
     "attempt",
     [](spec& to, option_value x) {
       return set_parsed(parse_growth_factor(x),
                         [&](auto n) { limits_in(to).set_memory_growth(n); });
     }},
    {"memory_max", "SIZE",
     "upper limit for --memory-growth; without that option, --memory doubles "
     "each time",
     [](spec& to, option_value x) {
       return set_parsed(parse_size(x, {1, max_task_ram_bytes}), [&](auto n) {
         limits_in(to).set_memory_max_bytes(n);
       });
     }},
  };
  for (auto& x : out)
    x.is_for_commands = true;
  return out;
}

bool labels_contradict(const std::string& x, const std::string& y) {
  auto a = parse_label_rule(x);
  auto b = parse_label_rule(y);
  if (!a || !b || a.value().key != b.value().key)
    return false;
  return a.value().value == b.value().value
           ? a.value().wanted != b.value().wanted
           : a.value().wanted && b.value().wanted;
}

bool pools_contradict(const std::string& x, const std::string& y) {
  return x.substr(0, x.rfind(':')) == y.substr(0, y.rfind(':'));
}

void drop_contradicted(int defaults,
                       google::protobuf::RepeatedPtrField<std::string>& xs,
                       bool (*contradict)(const std::string&,
                                          const std::string&)) {
  // Skip the quadratic search for a list this long; the task is refused later.
  constexpr auto too_many = 100;
  if (xs.size() > too_many)
    return;
  for (auto i = defaults - 1; i >= 0; --i)
    if (std::any_of(xs.begin() + defaults, xs.end(),
                    [&](auto& own) { return contradict(xs.Get(i), own); })) {
      xs.erase(xs.begin() + i);
      --defaults;
    }
}

} // namespace

std::string task_option::flag() const {
  std::string out = key;
  std::ranges::replace(out, '_', '-');
  return out;
}

const std::vector<task_option>& task_option_table() {
  static const auto all = [] {
    std::vector<task_option> out;
    for (auto& some : {placement_options(), retry_options(), command_options(),
                       environment_options()})
      out.insert(out.end(), some.begin(), some.end());
    return out;
  }();
  return all;
}

void drop_overridden_defaults(const proto::TaskSpec& defaults,
                              proto::TaskSpec& x) {
  drop_contradicted(defaults.labels_size(), *x.mutable_labels(),
                    labels_contradict);
  drop_contradicted(defaults.pools_size(), *x.mutable_pools(),
                    pools_contradict);
}

result<int32_t> parse_priority(std::string_view text) {
  auto is_negative = text.starts_with('-');
  auto found = parse_count(text.substr(is_negative ? 1 : 0), {0, 9});
  if (!found)
    return refuse_value(text, "is not a whole number from -9 to 9");
  auto n = static_cast<int32_t>(found.value());
  return is_negative ? -n : n;
}

} // namespace coppice
