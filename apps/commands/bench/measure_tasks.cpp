// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/bench/measure_tasks.hpp"

#include "apps/commands/bench/capacity.hpp"
#include "apps/commands/bench/task_batches.hpp"
#include "runtime/text/duration.hpp"

#include <algorithm>
#include <thread>
#include <vector>

namespace coppice {

namespace {

// Each task stays in the history, and each command also leaves a log.
constexpr size_t max_bench_noops = 100'000;
constexpr size_t max_bench_commands = 2'000;
constexpr size_t max_latency_samples = 500;

/// Returns a task that any worker can run and that ends by itself, so that a
/// killed client leaves nothing to clean up.
proto::TaskSpec bench_spec(const bench_options& options,
                           const std::string& kind) {
  proto::TaskSpec out;
  out.set_product(options.product);
  out.set_kind(kind);
  if (kind == "exec") {
    out.mutable_exec()->add_argv("true");
    out.mutable_retry()->set_retry_on(proto::RETRY_ON_LOSS);
    *out.mutable_timeouts()->mutable_total()
      = to_proto(std::chrono::minutes{5});
  }
  return out;
}

/// One measurement with tasks.
class task_measurement {
public:
  using method = result<bench_figure> (task_measurement::*)();

  task_measurement(bench_session& session, const bench_options& options,
                   const std::string& kind)
    : session_(session),
      options_(options),
      kind_(kind),
      tasks_(session, bench_spec(options, kind)) {
    // nop
  }

  result<bench_figure> run(method measure) {
    COPPICE_TRY(read_capacity());
    // The first task creates the product, and shows that tasks run at all.
    auto first = run_one();
    auto out = first ? (this->*measure)() : first.error();
    if (!out)
      tasks_.cancel_rest();
    return out;
  }

  result<bench_figure> rate() {
    auto pacer = make_pacer();
    load_progress load;
    load_timing times;
    for (const bench_stopwatch watch;; load.elapsed = watch.elapsed()) {
      auto count = pacer.next_batch(load);
      if (count == 0 && load.done == load.sent)
        break;
      COPPICE_TRY(count > 0 ? tasks_.submit(count) : collect(load, times));
      load.sent += count;
      times.in_round_trips += session_.round_trip();
    }
    times.elapsed = load.elapsed;
    auto out = task_rate_figure(load.done, load.elapsed);
    out.limit = throughput_limit(capacity_, times);
    return out;
  }

  result<bench_figure> latency() {
    std::vector<latency_sample> samples;
    const bench_stopwatch watch;
    do {
      samples.push_back(COPPICE_TRY(run_one()));
      session_.show_progress(quantity_text(samples.size(), "task"));
    } while (samples.size() < max_latency_samples
             && watch.elapsed() < options_.duration);
    auto out = latency_figure(samples);
    if (capacity_.usable_slots() == 0)
      out.limit = contention_limit(capacity_);
    return out;
  }

private:
  /// Lists the nodes, after giving the workers time to connect.
  result<proto::Reply> await_workers() {
    for (const bench_stopwatch watch;;) {
      auto out = session_.ask_nodes();
      if (!out || !are_workers_connecting(out.value().nodes())
          || watch.elapsed() > session_.patience())
        return out;
      COPPICE_TRY(session_.check_continue());
      std::this_thread::sleep_for(std::chrono::milliseconds{100});
    }
  }

  result<> read_capacity() {
    auto nodes = COPPICE_TRY(await_workers());
    proto::Request request;
    request.mutable_products()->add_names(options_.product);
    auto products = COPPICE_TRY(session_.ask(request));
    proto::ProductLimits caps;
    for (auto& x : products.products().products())
      if (x.name() == options_.product)
        caps = x.limits();
    capacity_ = COPPICE_TRY(find_capacity(nodes.nodes(), caps, kind_));
    return ok();
  }

  load_pacer make_pacer() const {
    auto is_command = kind_ == "exec";
    auto slots = capacity_.usable_slots();
    return {.duration = options_.duration,
            .max_items = is_command ? max_bench_commands : max_bench_noops,
            .max_window = capacity_.max_unfinished(),
            .parallelism
            = is_command ? std::min(slots, capacity_.processors) : slots,
            .batches_per_window = 4};
  }

  /// Waits for the oldest batch, and counts its tasks.
  result<> collect(load_progress& load, load_timing& times) {
    auto ended = COPPICE_TRY(tasks_.await_oldest(false));
    for (auto& x : ended.items()) {
      ++load.done;
      times.queued_ms += x.task().began_ms() - x.task().submitted_ms();
      times.leased_ms += x.task().changed_ms() - x.task().began_ms();
    }
    session_.show_progress(quantity_text(load.done, "task"));
    return ok();
  }

  result<latency_sample> run_one() {
    using precise_ms = std::chrono::duration<double, std::milli>;
    const bench_stopwatch watch;
    const precise_ms sent = std::chrono::system_clock::now().time_since_epoch();
    COPPICE_TRY(tasks_.submit(1));
    auto ended = COPPICE_TRY(tasks_.await_oldest(true));
    latency_sample out{.sent_ms = sent.count(),
                       .ended_ms = precise_ms{sent + watch.elapsed()}.count()};
    for (auto& x : ended.items())
      for (auto& attempt : x.task().attempts())
        out.started_ms = static_cast<double>(attempt.started_ms());
    return out;
  }

  bench_session& session_;
  const bench_options& options_;
  std::string kind_;
  task_batches tasks_;
  bench_capacity capacity_;
};

} // namespace

result<bench_figure> measure_task_rate(bench_session& session,
                                       const bench_options& options,
                                       const std::string& kind) {
  return task_measurement{session, options, kind}.run(&task_measurement::rate);
}

result<bench_figure> measure_latency(bench_session& session,
                                     const bench_options& options,
                                     const std::string& kind) {
  return task_measurement{session, options, kind}.run(
    &task_measurement::latency);
}

} // namespace coppice
