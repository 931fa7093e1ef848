// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/flow_values.hpp"

#include "runtime/fill/date_form.hpp"
#include "runtime/fill/item_fields.hpp"
#include "runtime/fill/placeholders.hpp"
#include "runtime/flow/flow_texts.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <boost/dynamic_bitset.hpp>

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Values that every run has.
constexpr std::array<std::string_view, 4> of_run{"date", "time", "run",
                                                 "event"};

bool contains(const auto& xs, std::string_view x) {
  return std::find(xs.begin(), xs.end(), x) != xs.end();
}

std::string mistaken_date(std::string_view inside) {
  return in_quotes("{{" + std::string{inside} + "}}")
         + " is not a date form; write it like {{date - 1d:%Y%m%d}}, with y, "
           "mo, w, d or h, or write {{{{ for literal braces";
}

/// Set of those jobs whose values are used.
using job_set = boost::dynamic_bitset<>;

class value_check {
public:
  value_check(const proto::Flow& flow, const flow_plan& plan)
    : flow_(flow),
      plan_(plan) {
    for (uint32_t i = 0; i < plan.jobs.size(); ++i)
      places_.emplace(flow.jobs(plan.jobs[i].place).name(), i);
  }

  result<> run() {
    for (uint32_t i = 0; i < plan_.jobs.size(); ++i)
      visit_texts(i, [this](auto&, auto& text, bool) { note_uses(text); });
    note_uses(flow_.result());
    leading_.resize(bits_.size());
    for (auto [job, bit] : bits_)
      leading_[bit] = job < plan_.jobs.back().leading;
    for (uint32_t i = 0; i < plan_.jobs.size() && okay_; ++i) {
      ended_ = ended_before(i);
      visit_texts(i, std::bind_front(&value_check::check, this));
    }
    // A run has ended when all of its jobs have.
    ended_.set();
    check("result", flow_.result(), false);
    return okay_;
  }

private:
  /// Gives a bit to each job whose values *text* uses.
  void note_uses(std::string_view text) {
    std::ignore = fill_in(text, [this](std::string_view name) {
      if (auto job = find_job(name))
        bits_.try_emplace(*job, bits_.size());
      return std::string_view{};
    });
  }

  void visit_texts(uint32_t at, const flow_text_visitor& visit) const {
    visit_job_texts(flow_.jobs(plan_.jobs[at].place), visit);
  }

  /// Returns the jobs that must have ended when the one at *at* begins.
  const job_set& ended_before(uint32_t at) {
    auto& job = plan_.jobs[at];
    auto rule = flow_.jobs(job.place).run_if();
    auto begins_early
      = rule == proto::ANY_SUCCEEDED || rule == proto::ANY_FAILED;
    job_set common(bits_.size());
    auto all = job.leading > 0 ? leading_ : common;
    // The first of the leading jobs waits for nothing.
    if (!job.after.empty() && job.leading == 0)
      common.set();
    auto& each = flow_.jobs(job.place).each();
    auto at_start = all;
    for (auto before : job.after) {
      // The pieces of a job with `each` begin while those jobs run.
      auto& name = flow_.jobs(plan_.jobs[before].place).name();
      auto is_followed = contains(each, name);
      at_start |= is_followed ? at_start_[before] : before_[before];
      all |= before_[before];
      if (auto bit = bits_.find(before); bit != bits_.end()) {
        all.set(bit->second);
        if (!is_followed)
          at_start.set(bit->second);
      }
      common &= before_[before];
    }
    before_.push_back(std::move(all));
    at_start_.push_back(begins_early ? std::move(common) : std::move(at_start));
    return at_start_.back();
  }

  void check(const std::string& key, const std::string& text, bool has_pieces) {
    if (!okay_)
      return;
    auto find = [&](std::string_view name) -> std::optional<std::string_view> {
      return has_value(name, has_pieces) ? std::optional{std::string_view{}}
                                         : std::nullopt;
    };
    if (auto filled = fill_in(text, find); !filled)
      okay_ = error{ec::invalid_argument,
                    key + ": " + complaint(filled.error().message)};
  }

  bool has_value(std::string_view name, bool has_pieces) const {
    if (flow_.parameters().contains(std::string{name}) || contains(of_run, name)
        || parse_date_form(name))
      return true;
    if (auto job = find_job(name))
      return ended_.test(bits_.at(*job));
    return name.starts_with("event.") || (has_pieces && is_piece_value(name));
  }

  /// Returns the job that *name* is a value of.
  std::optional<uint32_t> find_job(std::string_view name) const {
    auto dot = name.find('.');
    auto what = dot == std::string_view::npos ? "" : name.substr(dot + 1);
    auto found = places_.find(name.substr(0, dot));
    if (found == places_.end() || (what != "result" && what != "state"))
      return std::nullopt;
    return found->second;
  }

  std::string complaint(const std::string& name) const {
    auto braces = in_quotes("{{" + name + "}}");
    if (find_job(name))
      return braces
             + " may have no value yet: this job can start before that one has "
               "ended";
    if (is_mistaken_date_form(name))
      return mistaken_date(name);
    std::vector<std::string> names{of_run.begin(), of_run.end()};
    for (auto& [parameter, value] : flow_.parameters())
      names.push_back(parameter);
    for (auto& [job, at] : places_)
      names.push_back(std::string{job} + ".result");
    auto meant = nearest(name, names);
    return braces + " has no value"
           + (meant.empty() ? "; name a parameter, or JOB.result"
                            : "; did you mean " + in_quotes(meant) + "?");
  }

  const proto::Flow& flow_;

  const flow_plan& plan_;

  std::map<std::string_view, uint32_t> places_;

  /// Positions in a `job_set`, by index in the plan.
  std::map<uint32_t, size_t> bits_;

  /// Jobs that "*" stands for.
  job_set leading_;

  /// Jobs that each job of the plan waits for, directly or not.
  std::vector<job_set> before_;

  /// Those of them that must have ended when it begins.
  std::vector<job_set> at_start_;

  /// Jobs that must have ended when the value is needed.
  job_set ended_;

  result<> okay_ = ok();
};

} // namespace

result<> check_values(const proto::Flow& x, const flow_plan& plan) {
  return value_check{x, plan}.run();
}

result<> check_new_text(const std::string& key, std::string_view text) {
  auto parts = cut_at_placeholders(text);
  for (size_t i = 0; i + 1 < parts.size(); ++i) {
    auto rest = parts[i + 1].source;
    auto end = rest.find("}}");
    auto inside = trim(rest.substr(0, end), space_or_tab);
    if (parts[i].source == "{{" && end != rest.npos
        && is_mistaken_date_form(inside))
      return error{ec::invalid_argument, key + ": " + mistaken_date(inside)};
  }
  return ok();
}

result<> check_new_values(const proto::Flow& x) {
  result<> okay = ok();
  auto check = [&](const std::string& key, const std::string& text, bool) {
    if (okay)
      okay = check_new_text(key, text);
  };
  visit_flow_texts(x, check);
  for (auto& job : x.jobs()) {
    auto key = "jobs." + job.name() + ".command";
    // What is no placeholder has been split at its blanks.
    std::string command;
    for (auto& word : job.task().exec().argv())
      command += word + ' ';
    check(key, command, false);
  }
  return okay;
}

} // namespace coppice
