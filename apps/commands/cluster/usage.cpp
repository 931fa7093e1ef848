// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render.hpp"
#include "apps/render/text.hpp"
#include "runtime/share/usage_query.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/printable.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/utf8.hpp"

#include <spdlog/fmt/fmt.h>

#include <cctype>
#include <ranges>

namespace po = boost::program_options;

namespace coppice {

namespace {

void declare_usage(po::options_description& x) {
  auto add = x.add_options();
  add("since", text_value("DAY"),
      "first day (UTC): a date, or a duration such as 7d (default 30d)");
  add("until", text_value("DAY"), "last day (default: today)");
  add("month", text_value("MONTH"), "only this month: YYYY-MM, this or last");
  add("by", texts_value("KEYS"),
      "group by product (default), owner, day or month; separate several with "
      "commas");
  add("product", text_value("NAME"), "only work of this product");
  add("owner", text_value("NAME"), "only work of this owner");
  add("csv", "print CSV for a spreadsheet");
  add("json", "print one JSON object per line");
}

struct usage_query_options {
  proto::UsageRequest request;
  std::vector<std::string> keys;
  bool json = false;
  bool csv = false;
};

/// Quotes a cell. Spreadsheets would read a formula, a number or a date in some
/// names, unless they begin with an apostrophe.
std::string csv_text(const std::string& text) {
  std::string out
    = text.empty() || std::isalpha(static_cast<unsigned char>(text[0])) != 0
          || static_cast<unsigned char>(text[0]) > 127
        ? "\""
        : "\"'";
  for (auto c : printable(text))
    out.append(c == '"' ? 2 : 1, c);
  return out + '"';
}

std::vector<std::string> usage_cells(const proto::UsageHours& x,
                                     const usage_query_options& what) {
  std::vector<std::string> out{x.keys().begin(), x.keys().end()};
  if (out.empty())
    out = {x.name()};
  for (auto [key, cell] : std::views::zip(what.keys, out))
    if (what.csv && (key == "product" || key == "owner"))
      cell = csv_text(cell);
    else if (cell.empty())
      cell = "-";
  for (auto hours :
       {x.slot_hours(), x.cpu_hours(), x.ram_gib_hours(),
        x.peak_ram_gib_hours(), x.gpu_hours(), x.lost_slot_hours()})
    out.push_back(fmt::format("{:.{}f}", hours,
                              what.csv     ? 4
                              : hours == 0 ? 0
                              : hours < 1  ? 3
                                           : 1));
  return out;
}

exit_code show_usage(context& ctx, const usage_query_options& what) {
  proto::Request request;
  *request.mutable_usage() = what.request;
  auto is_by_day = what.keys == std::vector<std::string>{"day"};
  if (is_by_day)
    request.mutable_usage()->clear_by(); // Each reply has the days.
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  std::vector<std::string> heading;
  for (auto& key : what.keys)
    heading.push_back(to_upper(key));
  heading.insert(heading.end(), {"SLOT-H", "CPU-H", "RAM-GIB-H", "PEAK-GIB-H",
                                 "GPU-H", "LOST-H"});
  if (what.csv)
    ctx.out << join(heading, ",") << "\n";
  std::vector<std::vector<std::string>> rows;
  for (auto& x : is_by_day ? reply.usage().days() : reply.usage().items())
    if (what.json)
      ctx.out << to_json(x) << "\n";
    else if (what.csv)
      ctx.out << join(usage_cells(x, what), ",") << "\n";
    else
      rows.push_back(usage_cells(x, what));
  if (!what.json && !what.csv)
    ctx.out << render_table(heading, rows);
  return exit_code::success;
}

result<action> prepare_usage(const arguments& args) {
  COPPICE_TRY(expect_words(args, 0, 0, ""));
  auto given = [&](const char* name) {
    return args.has(name) ? std::optional{args.text(name)} : std::nullopt;
  };
  usage_query query{given("since"), given("until"), given("month")};
  if (args.has("by"))
    query.by = join(args.texts("by"), ",");
  auto request = to_request(query, now_ms());
  if (!request)
    return usage_error("--" + request.error().message);
  if (!is_valid_utf8(args.text("product"))
      || !is_valid_utf8(args.text("owner")))
    return usage_error("--product and --owner must be UTF-8");
  if (args.has("json") && args.has("csv"))
    return usage_error("--json and --csv contradict each other");
  usage_query_options what{request.value(), parse_usage_keys(query.by).value(),
                           args.has("json"), args.has("csv")};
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
    "Example: coppice usage --since 7d --by owner\n"
    "         coppice usage --month last --by product,owner --csv\n",
  .declare = declare_usage,
  .prepare = prepare_usage,
};

} // namespace coppice
