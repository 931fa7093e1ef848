// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render.hpp"
#include "apps/render/text.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/utf8.hpp"

#include <spdlog/fmt/fmt.h>

namespace po = boost::program_options;

namespace coppice {

namespace {

void declare_usage(po::options_description& x) {
  auto add = x.add_options();
  add("since", text_value("TIME"),
      "how far back to report, in whole UTC days (default 30d)");
  add("by", text_value("WHAT"), "group by product (default), owner or day");
  add("product", text_value("NAME"), "only work of this product");
  add("owner", text_value("NAME"), "only work of this owner");
  add("json", "print one JSON object per line");
}

struct usage_query_options {
  proto::UsageRequest request;
  std::chrono::milliseconds since{0};
  /// Heading of the first column: PRODUCT, OWNER or DAY.
  std::string heading;
  bool json = false;
};

std::vector<std::string> usage_cells(const proto::UsageHours& x) {
  std::vector<std::string> out{x.name().empty() ? "-" : x.name()};
  for (auto hours :
       {x.slot_hours(), x.cpu_hours(), x.ram_gib_hours(),
        x.peak_ram_gib_hours(), x.gpu_hours(), x.lost_slot_hours()})
    out.push_back(fmt::format("{:.{}f}", hours,
                              hours == 0  ? 0
                              : hours < 1 ? 3
                                          : 1));
  return out;
}

exit_code show_usage(context& ctx, const usage_query_options& what) {
  proto::Request request;
  *request.mutable_usage() = what.request;
  request.mutable_usage()->set_since_ms(now_ms() - what.since.count());
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  auto& all = reply.usage();
  std::vector<std::vector<std::string>> rows;
  for (auto& x : what.heading == "DAY" ? all.days() : all.items())
    if (what.json)
      ctx.out << to_json(x) << "\n";
    else
      rows.push_back(usage_cells(x));
  if (!what.json)
    ctx.out << render_table({what.heading, "SLOT-H", "CPU-H", "RAM-GIB-H",
                             "PEAK-GIB-H", "GPU-H", "LOST-H"},
                            rows);
  return exit_code::success;
}

result<action> prepare_usage(const arguments& args) {
  COPPICE_TRY(expect_words(args, 0, 0, ""));
  auto since = COPPICE_TRY(args.duration("since", {}, max_stated_duration));
  auto by = args.has("by") ? args.text("by") : "product";
  if (by != "product" && by != "owner" && by != "day")
    return usage_error("--by: " + quote(by) + " is not product, owner or day");
  if (!is_valid_utf8(args.text("product"))
      || !is_valid_utf8(args.text("owner")))
    return usage_error("--product and --owner must be UTF-8");
  usage_query_options what{
    {}, since.value_or(std::chrono::days{30}), to_upper(by), args.has("json")};
  what.request.set_by_owner(by == "owner");
  what.request.set_product(args.text("product"));
  what.request.set_owner(args.text("owner"));
  return action{[what](context& ctx) { return show_usage(ctx, what); }};
}

} // namespace

const command usage_command_info{
  .name = "usage",
  .brief = "show allocated and used resources over time",
  .synopsis = "[options]",
  .text
  = "All columns are in resource-hours: allocated slots, CPU time used,\n"
    "allocated memory (GiB), peak memory (GiB), allocated GPUs, and slots\n"
    "spent on work that was lost.\n"
    "\n"
    "Example: coppice usage --since 7d --by owner\n",
  .declare = declare_usage,
  .prepare = prepare_usage,
};

} // namespace coppice
