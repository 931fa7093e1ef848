// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/planning/pipelines/pipeline_model.hpp"

#include <cstdint>
#include <random>

namespace coppice::test {

/// Draws a pipeline, and edits it as a user would. Values come from small sets,
/// so an edit often restores an earlier version.
class pipeline_generator {
public:
  /// @param broken_chance How often the first version fails, in percent.
  explicit pipeline_generator(uint32_t seed, uint32_t broken_chance = 20)
    : random_(seed) {
    current_.names_pieces = percent(75);
    current_.tolerates_failures = percent(30);
    current_.reference = draw_value();
    auto reuse_chance = percent(50) ? 100u : percent(70) ? 60u : 0u;
    auto table = below(2);
    for (size_t i = 0, n = table + 2 + below(3); i < n; ++i)
      add_job(i == table, percent(reuse_chance));
    for (auto n = 1 + below(4); n > 0; --n)
      add_row();
    if (percent(broken_chance))
      break_row();
  }

  const pipeline& current() const {
    return current_;
  }

  /// Makes up to two changes, and usually repairs the broken rows first.
  void edit() {
    for (auto& row : current_.rows)
      if (row.group == broken_value && percent(70))
        row.group = row.reads = "a";
    for (auto n = below(3); n > 0; --n)
      percent(60) ? edit_sheet() : edit_flow();
  }

  size_t below(size_t n) {
    return random_() % n;
  }

  bool percent(uint32_t n) {
    return below(100) < n;
  }

  auto& any_of(auto& xs) {
    return xs[below(xs.size())];
  }

private:
  std::string draw_value() {
    return {"ab"[below(2)], '#', "12"[below(2)]};
  }

  /// Unlike `std::shuffle`, this is the same in all standard libraries.
  void shuffle(auto& xs) {
    for (auto i = xs.size(); i > 1; --i)
      std::swap(xs[i - 1], xs[below(i)]);
  }

  void add_job(bool has_table, bool reuses) {
    pipeline_job job;
    job.name = "job" + std::to_string(current_.jobs.size());
    job.version = draw_value();
    job.has_table = has_table;
    job.reuses = reuses;
    auto follows = percent(65);
    for (auto& other : current_.jobs) {
      auto is_each
        = follows && other.is_split() && (job.each.empty() || percent(60));
      if (!is_each && percent(follows && other.is_split() ? 70 : 35))
        continue;
      job.after.insert(other.name);
      if (is_each)
        job.each.insert(other.name);
      if (percent(85))
        job.takes.insert(other.name);
    }
    draw_inputs(job);
    current_.file_order.push_back(current_.jobs.size());
    current_.jobs.push_back(std::move(job));
  }

  void draw_inputs(pipeline_job& job) {
    job.takes_reference = percent(job.after.empty() ? 70 : 20);
    job.takes_reads = job.is_split() && percent(job.has_table ? 85 : 25);
    job.takes_group = job.is_split() && percent(40);
  }

  /// Some names look like the number of another piece.
  void add_row() {
    auto name = (percent(70) ? "s" : "") + std::to_string(below(5));
    if (std::ranges::contains(current_.rows, name, &sample_row::name))
      return;
    current_.rows.push_back({name, percent(90) ? draw_value() : "", "a", ""});
    std::swap(current_.rows.back(), any_of(current_.rows));
  }

  void break_row() {
    auto& row = any_of(current_.rows);
    row.group = broken_value;
    if (percent(50))
      row.reads = broken_value;
  }

  void edit_sheet() {
    auto& rows = current_.rows;
    auto& row = any_of(rows);
    if (auto pick = below(100); pick < 25)
      row.reads = draw_value();
    else if (pick < 35)
      row.group = draw_value().substr(0, 1);
    else if (pick < 45)
      row.note = draw_value();
    else if (pick < 60)
      add_row();
    else if (pick < 70 && rows.size() > 1)
      rows.erase(rows.begin() + (&row - rows.data()));
    else if (pick < 85)
      shuffle(rows);
    else
      break_row();
  }

  void edit_flow() {
    if (auto pick = below(100); pick < 30)
      current_.reference = draw_value();
    else if (pick < 65)
      any_of(current_.jobs).version = draw_value();
    else if (pick < 80)
      draw_inputs(any_of(current_.jobs));
    else
      shuffle(current_.file_order);
  }

  std::mt19937 random_;
  pipeline current_;
};

} // namespace coppice::test
