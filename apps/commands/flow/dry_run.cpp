// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/flow/dry_run.hpp"

#include "apps/cli/file_transfer.hpp"
#include "apps/commands/flow/run_forecast.hpp"
#include "apps/render/json.hpp"
#include "apps/render/text.hpp"

#include <string>
#include <utility>
#include <vector>

namespace coppice {

namespace {

std::string render_forecast(const std::vector<proto::JobForecast>& jobs) {
  std::vector<std::vector<std::string>> rows;
  for (auto& x : jobs) {
    auto cell = [&x](uint32_t n) {
      return n == 0 ? "-" : x.is_uncounted() ? "?" : std::to_string(n);
    };
    rows.push_back(
      {x.job(), cell(x.reused()), cell(x.runs()), cell(x.depends())});
  }
  return render_table({"JOB", "REUSED", "RUN", "DEPENDS"}, rows);
}

} // namespace

exit_code dry_run(context& ctx, const start_options& x, bool json) {
  auto run = COPPICE_TRY(make_unsubmitted_run(ctx, x));
  file_transfer transfer{ctx, "", run.spec.product()};
  auto jobs = forecast_run(transfer.access(), std::move(run.spec), run.member);
  if (!jobs)
    return transfer.fail(jobs.error());
  if (!json)
    ctx.out << render_forecast(jobs.value());
  for (auto& job : jobs.value())
    if (json)
      ctx.out << to_json(job) << "\n";
    else if (!job.error().empty())
      ctx.complain("warning: " + job.job() + " would fail: " + job.error());
  return exit_code::success;
}

} // namespace coppice
