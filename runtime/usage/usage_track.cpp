// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/usage/usage_track.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

namespace coppice {

namespace {

constexpr int64_t first_step_ms = 2'000;

/// The load is averaged over at least this time.
constexpr int64_t load_window_ms = 3'000;

/// A command that uses fewer processors is idle.
constexpr double idle_cpus = 0.01;

void raise_peaks(const proto::UsageSeries::Step& x,
                 proto::UsageSeries::Step& out) {
  out.set_memory_bytes(std::max(out.memory_bytes(), x.memory_bytes()));
  out.set_gpu_percent(std::max(out.gpu_percent(), x.gpu_percent()));
  out.set_gpu_memory_bytes(
    std::max(out.gpu_memory_bytes(), x.gpu_memory_bytes()));
}

bool is_valid_series(const proto::UsageSeries& x) {
  return x.step_ms() >= first_step_ms && x.step_ms() < int64_t{1} << 40
         && x.steps_size() <= usage_track::max_steps
         && x.end_ms() >= x.begin_ms()
         && x.end_ms() - x.begin_ms() <= x.step_ms() * x.steps_size();
}

bool differs_visibly(const proto::LiveUsage& x, const proto::LiveUsage& y) {
  auto differs = [](uint64_t a, uint64_t b) {
    return std::max(a, b) - std::min(a, b) > a / 50;
  };
  return std::abs(x.cpus() - y.cpus()) >= idle_cpus
         || x.cpu_ms() >= y.cpu_ms() + 1'000
         || differs(x.memory_bytes(), y.memory_bytes())
         || x.gpu().percent() != y.gpu().percent()
         || differs(x.gpu().memory_bytes(), y.gpu().memory_bytes())
         || x.output_ms() != y.output_ms()
         || x.active_ms() >= y.active_ms() + 60'000;
}

} // namespace

void usage_track::start(int64_t at_ms, proto::UsageSeries saved) {
  if (saved.begin_ms() == at_ms && is_valid_series(saved)) {
    series_ = std::move(saved);
  } else {
    series_.set_begin_ms(at_ms);
    series_.set_end_ms(at_ms);
    series_.set_step_ms(first_step_ms);
    made_progress(at_ms);
  }
  window_ = {series_.end_ms(), series_.last().cpu_ms()};
}

void usage_track::add(const usage_sample& x) {
  // The clock of the machine may have been set back.
  if (series_.step_ms() == 0 || x.at_ms <= series_.end_ms())
    return;
  // The sum falls when a process ends that has no parent in the command.
  auto cpu_ms = x.cpu_ms - std::min(x.cpu_ms, series_.living_cpu_ms());
  series_.set_living_cpu_ms(x.cpu_ms);
  extend(x, cpu_ms);
  auto& last = *series_.mutable_last();
  last.set_cpu_ms(last.cpu_ms() + cpu_ms);
  last.set_memory_bytes(x.memory_bytes);
  last.clear_gpu();
  if (x.gpu)
    *last.mutable_gpu() = *x.gpu;
  if (x.at_ms - window_.at_ms < load_window_ms)
    return;
  auto cpus = static_cast<double>(last.cpu_ms() - window_.cpu_ms)
              / static_cast<double>(x.at_ms - window_.at_ms);
  last.set_cpus(std::round(cpus * 100) / 100);
  if (cpus >= idle_cpus || last.gpu().percent() > 0)
    last.set_active_ms(x.at_ms);
  window_ = {x.at_ms, last.cpu_ms()};
  has_new_window_ = true;
}

void usage_track::wrote_output(int64_t at_ms) {
  series_.mutable_last()->set_output_ms(at_ms);
  made_progress(at_ms);
}

void usage_track::made_progress(int64_t at_ms) {
  series_.mutable_last()->set_active_ms(
    std::max(at_ms, series_.last().active_ms()));
}

std::optional<proto::LiveUsage> usage_track::take_news() {
  if (!std::exchange(has_new_window_, false)
      || (reported_ && !differs_visibly(series_.last(), *reported_)))
    return std::nullopt;
  return reported_ = series_.last();
}

void usage_track::extend(const usage_sample& x, uint64_t cpu_ms) {
  auto from = series_.end_ms() - series_.begin_ms();
  auto to = x.at_ms - series_.begin_ms();
  while (to > series_.step_ms() * max_steps)
    merge_steps();
  proto::UsageSeries::Step peaks;
  peaks.set_memory_bytes(x.memory_bytes);
  if (x.gpu) {
    peaks.set_gpu_percent(x.gpu->percent());
    peaks.set_gpu_memory_bytes(x.gpu->memory_bytes());
  }
  while (from < to) {
    auto index = static_cast<int>(from / series_.step_ms());
    auto end = std::min(to, (index + 1) * series_.step_ms());
    auto part = end == to
                  ? cpu_ms
                  : static_cast<uint64_t>(static_cast<double>(cpu_ms)
                                          * static_cast<double>(end - from)
                                          / static_cast<double>(to - from));
    auto& step = index < series_.steps_size() ? *series_.mutable_steps(index)
                                              : *series_.add_steps();
    step.set_cpu_ms(step.cpu_ms() + part);
    raise_peaks(peaks, step);
    cpu_ms -= part;
    from = end;
  }
  series_.set_end_ms(x.at_ms);
}

void usage_track::merge_steps() {
  google::protobuf::RepeatedPtrField<proto::UsageSeries::Step> merged;
  for (auto i = 0; i < series_.steps_size(); ++i) {
    auto& out = i % 2 == 0 ? *merged.Add() : *merged.rbegin();
    out.set_cpu_ms(out.cpu_ms() + series_.steps(i).cpu_ms());
    raise_peaks(series_.steps(i), out);
  }
  series_.mutable_steps()->Swap(&merged);
  series_.set_step_ms(2 * series_.step_ms());
}

double cpus_in_step(const proto::UsageSeries& x, int step) {
  auto length
    = std::min(x.step_ms(), x.end_ms() - x.begin_ms() - step * x.step_ms());
  return length > 0 ? static_cast<double>(x.steps(step).cpu_ms())
                        / static_cast<double>(length)
                    : 0;
}

} // namespace coppice
