// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/commands/bench/measure_files.hpp"
#include "apps/commands/bench/measure_tasks.hpp"
#include "runtime/spec/spec_check.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

namespace {

constexpr int bench_measurements = 5;

exit_code bench_exit_code(const error& x) {
  switch (x.code) {
    case ec::unreachable:
      return exit_code::no_cluster;
    case ec::not_found:
    case ec::deadline_exceeded:
    case ec::system_failure:
      return exit_code::work_failed;
    default:
      return exit_code::refused;
  }
}

/// Runs the measurements in turn, and prints each result when it is known.
class bench_run {
public:
  bench_run(context& ctx, bench_options options, bool json)
    : ctx_(ctx),
      options_(std::move(options)),
      json_(json),
      session_(ctx, bench_measurements * options_.duration) {
    // nop
  }

  exit_code run(bool is_member) {
    std::vector<std::string> chunks;
    measure("batches", [&]() -> result<bench_figure> {
      if (is_member)
        return bench_figure{.skipped = "members may run only commands"};
      return measure_task_rate(session_, options_, "noop");
    });
    measure("commands",
            [&] { return measure_task_rate(session_, options_, "exec"); });
    measure("latency", [&] {
      return measure_latency(session_, options_, is_member ? "exec" : "noop");
    });
    measure("upload",
            [&] { return measure_upload(session_, options_, chunks); });
    measure("download",
            [&] { return measure_download(session_, options_, chunks); });
    return code_;
  }

private:
  using measurement = std::function<result<bench_figure>()>;

  void measure(const std::string& name, const measurement& f) {
    if (!ctx_.out || session_.is_interrupted())
      return;
    session_.begin_progress(name);
    auto x = run_watching_leaders(f);
    session_.clear_progress();
    if (!x) {
      session_.reconnect();
      if (code_ == exit_code::success)
        code_ = bench_exit_code(x.error());
    }
    auto figure = x ? x.value() : bench_figure{.failure = x.error().message};
    ctx_.out << (json_ ? render_figure_json : render_figure)(name, figure)
             << std::flush;
  }

  /// Runs *f*, and adds a warning if an election has distorted its figure.
  result<bench_figure> run_watching_leaders(const measurement& f) {
    auto okay = session_.check_continue();
    auto before = okay ? read_leaders() : okay.error();
    auto out = before ? f() : before.error();
    if (!out)
      return out;
    // The first upload creates a group, which is not a change of leader.
    if (auto after = read_leaders();
        !after || !std::ranges::includes(after.value(), before.value()))
      out.value().warnings.emplace_back(
        "a leader changed or was lost during this measurement");
    return out;
  }

  /// Returns the Raft term of each group that has a leader.
  result<std::map<std::string, uint64_t>> read_leaders() {
    proto::Request request;
    request.mutable_shards();
    auto reply = COPPICE_TRY(session_.ask(request));
    std::map<std::string, uint64_t> out;
    for (auto& x : reply.shards().shards())
      if (!x.leader().empty())
        out[x.group()] = x.term();
    return out;
  }

  context& ctx_;
  bench_options options_;
  bool json_;
  bench_session session_;
  /// The code of the first failure.
  exit_code code_ = exit_code::success;
};

exit_code run_bench(context& ctx, bench_options options, bool json) {
  proto::Request request;
  request.mutable_caller();
  auto reply = COPPICE_TRY(ctx.ask(request));
  auto& caller = reply.caller();
  if (caller.role() == proto::VIEWER) {
    ctx.complain("a benchmark submits tasks, which the role viewer may not do");
    return exit_code::refused;
  }
  auto is_member = caller.role() == proto::MEMBER;
  if (options.product.empty())
    options.product = is_member && !caller.products().empty()
                        ? caller.products(0)
                        : "coppice-bench";
  return bench_run{ctx, std::move(options), json}.run(is_member);
}

void declare_bench(boost::program_options::options_description& x) {
  x.add_options()(
    "duration", text_value("TIME"),
    "how long each measurement sends work, 10ms to 1m (default 3s)")(
    "product", text_value("NAME"),
    "product of the tasks and files (default: coppice-bench, or a member's "
    "first product)")("json", "print one JSON object per line");
}

result<action> prepare_bench(const arguments& args) {
  COPPICE_TRY(expect_words(args, 0, 0, ""));
  if (auto okay = check_product_name(args.text("product")); !okay)
    return usage_error(okay.error().message);
  auto duration = COPPICE_TRY(args.duration(
    "duration", std::chrono::milliseconds{10}, std::chrono::minutes{1}));
  const bench_options options{args.text("product"),
                              duration.value_or(std::chrono::seconds{3})};
  return action{[options, json = args.has("json")](context& ctx) {
    return run_bench(ctx, options, json);
  }};
}

} // namespace

const command bench_command_info{
  .name = "bench",
  .brief = "measure the throughput and latency of the cluster",
  .synopsis = "[options]",
  .text
  = "Measures empty tasks per second, real commands per second, the latency\n"
    "from submit to start, and file transfer rates, in under a minute. Names\n"
    "what limits a figure if that is evident. The tasks are ordinary ones and\n"
    "compete with other work; Ctrl-C cancels them. Unlike other commands,\n"
    "bench waits only 5s for a task or a lost connection, or for --patience\n"
    "if that is longer.\n"
    "\n"
    "Example: coppice bench\n",
  .declare = declare_bench,
  .prepare = prepare_bench,
};

} // namespace coppice
