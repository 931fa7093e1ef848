// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/flow/run_forecast.hpp"

#include "files/task_outputs.hpp"
#include "files/work_keys.hpp"
#include "planning/runs/job_digests.hpp"
#include "runtime/flow/job_maker.hpp"
#include "runtime/progress/result_text.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/task/result_list.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/utf8.hpp"
#include "storage/query/reuse_query.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <span>
#include <utility>

namespace coppice {

namespace {

/// How much is known about the outcome of a job; the first is the most.
enum class foresight { known, runs_first, may_be_skipped };

struct foreseen_piece {
  std::string name;
  /// Has an origin if the piece would be reused.
  proto::FindWorkReply::Item work;
};

/// What later jobs need to know about a job.
struct foreseen_job {
  foresight level = foresight::runs_first;
  /// Its id is its path, since it has no real one.
  job_end end{.state = proto::SUCCEEDED, .result_lost = "it has not run"};
  /// See `name_origin`.
  std::string work{};
  std::vector<foreseen_piece> pieces{};
};

/// What a job or nested run gets from the jobs before it.
struct foreseen_start {
  std::string path;
  foresight level = foresight::known;
  /// See `work_context`.
  std::string awaited{};
  /// The jobs in its `each`.
  std::vector<const foreseen_job*> sources{};
};

class run_forecaster {
public:
  explicit run_forecaster(const file_access& how) : how_(how) {
    // `gather_inputs` asks for the outputs of earlier jobs, one at a time.
    how_.ask = [this, ask = how.ask](std::vector<proto::Request> xs) {
      if (xs.size() != 1 || !xs[0].has_outputs())
        return ask(std::move(xs));
      std::vector<proto::Reply> out(1);
      *out[0].mutable_outputs() = outputs_[xs[0].outputs().id()];
      return out;
    };
  }

  run_forecaster(const run_forecaster&) = delete;

  run_forecaster& operator=(const run_forecaster&) = delete;

  result<std::vector<proto::JobForecast>> run(proto::TaskSpec spec,
                                              const std::string& owner) {
    query_.mutable_find_work()->set_product(spec.product());
    query_.mutable_find_work()->set_owner(owner);
    auto reply = COPPICE_TRY(send_one_request(how_, query_));
    owner_ = reply.find_work().owner();
    *spec.mutable_run_as() = reply.find_work().run_as();
    foreseen_job whole;
    COPPICE_TRY(add_run(std::move(spec), {}, whole));
    return std::move(rows_);
  }

private:
  result<> add_run(proto::TaskSpec spec, const foreseen_start& run,
                   foreseen_job& out) {
    const job_maker maker{std::move(spec), "new", max_filled_bytes};
    run_graph graph{COPPICE_TRY(maker.rules())};
    graph.begin({}, std::vector<job_record>(graph.size()));
    std::vector<foreseen_job> jobs(graph.size());
    const job_end_reader read
      = [&jobs](uint32_t place, bool) { return jobs[place].end; };
    for (auto next = graph.decide(1); !next.empty(); next = graph.decide(1)) {
      auto place = next[0].job;
      auto start = start_of(maker, graph.rule_of(place), place, jobs, run);
      auto& job = jobs[place];
      job.end.id = start.path;
      job.level = std::max(start.level, foresight::runs_first);
      if (next[0].skipped != proto::REASON_UNSPECIFIED)
        skip(start, job);
      else
        COPPICE_TRY(add_job(maker, place, read, start, job));
      graph.change(place, {job.end.state, proto::NOT_NEEDED, 1});
    }
    out.level = run.level;
    for (uint32_t i = 0; i < jobs.size(); ++i) {
      if (jobs[i].level != foresight::known)
        out.level = std::max(out.level, foresight::runs_first);
      out.work = extend_digest(out.work, jobs[i].work);
      auto& part = *outputs_[run.path].add_parts();
      part.set_name(maker.job(i).name());
      part.set_id(jobs[i].end.id);
    }
    outputs_[run.path].set_has_succeeded(true);
    if (auto text = maker.result_of_run(read))
      out.end = {proto::SUCCEEDED, std::move(text.value()), "", run.path};
    return ok();
  }

  static foreseen_start
  start_of(const job_maker& maker, const run_graph::rule& rule, uint32_t place,
           const std::vector<foreseen_job>& jobs, const foreseen_start& run) {
    auto& name = maker.job(place).name();
    foreseen_start out{run.path.empty() ? name : run.path + '/' + name,
                       run.level, run.awaited};
    for (uint32_t i = 0; i < rule.leading; ++i)
      out.level = std::max(out.level, jobs[i].level);
    for (auto i : rule.after)
      if (!std::ranges::contains(rule.each, i)
          || jobs[i].level == foresight::may_be_skipped)
        out.level = std::max(out.level, jobs[i].level);
    for (auto i : rule.each)
      out.sources.push_back(&jobs[i]);
    for (auto i : awaited_jobs(maker.run().flow(), place))
      out.awaited = extend_digest(out.awaited, jobs[i].work);
    return out;
  }

  void skip(const foreseen_start& start, foreseen_job& out) {
    out = {start.level,
           {.state = proto::SKIPPED, .id = start.path},
           state_name(proto::SKIPPED)};
    rows_.emplace_back().set_job(start.path);
  }

  result<> add_job(const job_maker& maker, uint32_t place,
                   const job_end_reader& read, const foreseen_start& start,
                   foreseen_job& out) {
    auto& job = maker.job(place);
    size_t work = 0;
    auto made = maker.make(place, read, work);
    if (made && !made.value()) {
      skip(start, out);
      return ok();
    }
    if (made && made.value()->has_flow())
      return add_run(std::move(*made.value()), start, out);
    auto is_ready = start.level == foresight::known;
    auto okay = !made      ? result<>{made.error()}
                : is_ready ? gather_inputs(how_, *made.value())
                           : ok();
    if (!okay && may_pass(okay.error()))
      return okay;
    auto& row = rows_.emplace_back();
    row.set_job(start.path);
    auto has_pieces = [](auto* x) { return x->end.read_split != nullptr; };
    if (!okay && is_ready && std::ranges::all_of(start.sources, has_pieces))
      row.set_error(clean_utf8(okay.error().message, max_result));
    else if (!okay && !job.when().empty())
      out.level = foresight::may_be_skipped;
    auto awaits_items
      = !is_ready
        && std::ranges::any_of(job.task().exec().files().inputs(),
                               &proto::FileInput::is_split);
    row.set_is_uncounted(is_split(job) ? !okay || awaits_items
                                       : !job.flow().empty());
    uint32_t count = 1;
    if (is_split(job) && !row.is_uncounted()) {
      count = count_pieces(made.value()->split());
      out.end.read_split = [split = made.value()->split()] { return split; };
    }
    auto may_reuse = job.task().reuse() && !maker.run().fresh();
    if (may_reuse && okay && is_ready)
      return find_pieces(*made.value(), start, count, out);
    auto is_open = may_reuse || !job.flow().empty()
                   || out.level == foresight::may_be_skipped;
    if (is_open && row.error().empty())
      row.set_depends(count);
    else
      row.set_runs(count);
    return ok();
  }

  /// Looks up the keys of a job with `reuse`, and fills in the last row.
  result<> find_pieces(const proto::TaskSpec& spec, const foreseen_start& start,
                       uint32_t count, foreseen_job& out) {
    work_keys keys{spec, {owner_, start.awaited}};
    out.pieces.resize(count);
    std::vector<proto::PieceTurn> turns;
    for (uint32_t i = 0; i < count; ++i) {
      if (auto turn = draft_turn(spec, start, i))
        turns.push_back(std::move(*turn));
      if (turns.empty()
          || (i + 1 < count && std::ssize(turns) < max_keys_to_find))
        continue;
      if (spec.has_split())
        COPPICE_TRY(keys.fill(how_, turns));
      else
        *turns[0].mutable_work()->mutable_key()
          = COPPICE_TRY(keys.key_of_job(how_));
      COPPICE_TRY(look_up(turns, out));
      turns.clear();
    }
    auto& row = rows_.back();
    row.set_depends(count - row.reused() - row.runs());
    if (row.reused() == count)
      finish_reused(spec.has_split(), out);
    return ok();
  }

  /// Returns nothing if a piece that this one follows has yet to run.
  static std::optional<proto::PieceTurn> draft_turn(const proto::TaskSpec& spec,
                                                    const foreseen_start& start,
                                                    uint32_t piece) {
    proto::PieceTurn out;
    out.set_piece(piece);
    for (auto* job : start.sources) {
      if (piece >= job->pieces.size() || !job->pieces[piece].work.has_origin())
        return std::nullopt;
      auto& [name, work] = job->pieces[piece];
      auto index = out.work().sources_size();
      if (index == 0)
        out.set_name(name);
      auto& source = *out.mutable_work()->add_sources();
      source.set_job(spec.split().each(index));
      source.set_tree(work.outputs().id());
      *source.mutable_origin() = work.origin();
    }
    return out;
  }

  result<> look_up(std::span<const proto::PieceTurn> turns, foreseen_job& out) {
    auto request = query_;
    for (auto& turn : turns)
      request.mutable_find_work()->add_keys(turn.work().key().id());
    auto reply = COPPICE_TRY(send_one_request(how_, std::move(request)));
    auto& items = reply.find_work().items();
    if (std::cmp_not_equal(items.size(), turns.size()))
      return error{ec::protocol_violation, "the cluster has left out keys"};
    auto& row = rows_.back();
    for (auto item = items.begin(); auto& turn : turns) {
      if (item->has_origin())
        row.set_reused(row.reused() + 1);
      else
        row.set_runs(row.runs() + 1);
      out.pieces[turn.piece()] = {turn.name(), *item++};
      if (row.error().empty())
        row.set_error(turn.error().message());
    }
    return ok();
  }

  /// Records the outputs and the result of a job that is reused as a whole.
  void finish_reused(bool has_pieces, foreseen_job& job) {
    job.level = foresight::known;
    job.end.result_lost.clear();
    auto& outputs = outputs_[job.end.id];
    outputs.set_has_succeeded(true);
    outputs.set_has_pieces(has_pieces);
    if (!has_pieces) {
      auto& work = job.pieces[0].work;
      *outputs.mutable_tree() = work.outputs();
      job.end.result = work.result();
      job.work = name_origin(work.origin());
      return;
    }
    result_list results{max_result};
    for (auto& [name, work] : job.pieces) {
      auto number = std::to_string(outputs.parts_size());
      auto& part = *outputs.add_parts();
      part.set_name(name.empty() ? number : name);
      *part.mutable_tree() = work.outputs();
      results.add(work.result());
      job.work = extend_digest(job.work, name_origin(work.origin()));
    }
    job.end.result = results.text();
    if (results.is_lost())
      job.end.result_lost = results_too_large;
  }

  /// Takes the outputs of jobs from `outputs_`.
  file_access how_;

  /// A `FindWorkRequest` without keys.
  proto::Request query_;

  std::string owner_;

  /// The outputs that the jobs would have, by their paths.
  std::map<std::string, proto::OutputsReply> outputs_;

  std::vector<proto::JobForecast> rows_;
};

} // namespace

result<std::vector<proto::JobForecast>> forecast_run(const file_access& how,
                                                     proto::TaskSpec run,
                                                     const std::string& owner) {
  return run_forecaster{how}.run(std::move(run), owner);
}

} // namespace coppice
