// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/part_path.hpp"
#include "apps/render/json.hpp"
#include "apps/render/live_frame.hpp"
#include "apps/render/part_rates.hpp"
#include "apps/render/text.hpp"

#include <algorithm>
#include <sstream>
#include <thread>

namespace po = boost::program_options;

namespace coppice {

namespace {

constexpr auto top_pause = std::chrono::milliseconds{1'000};

/// Shorter than for `top`, because users wait for the list.
constexpr auto list_pause = std::chrono::milliseconds{250};

/// A part that does not answer in this time is listed all the same.
constexpr uint32_t patience_ms = 800;

struct top_order {
  part_path place;
  bool once = false;
  bool json = false;
  bool list = false;
};

cli_result<proto::TreePart> look(context& ctx, const top_order& x) {
  proto::Request request;
  request.mutable_tree()->set_node(x.place.node);
  request.mutable_tree()->set_patience_ms(patience_ms);
  request.mutable_tree()->set_watch(true);
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  auto* found = find_part(reply.tree().root(), x.place.parts);
  if (found == nullptr) {
    ctx.complain("there is no " + to_string(x.place)
                 + "; 'coppice tree' shows all parts");
    return exit_code::refused;
  }
  proto::TreePart out;
  auto has_only_work = std::ranges::none_of(
    found->parts(), [](auto& y) { return y.work().empty(); });
  if (found->parts().empty() || (has_only_work && !x.list))
    *out.add_parts() = *found;
  else
    out = *found;
  return out;
}

void print(context& ctx, const top_order& x,
           const std::vector<proto::PartRate>& rates, live_frame& frame) {
  if (x.json) {
    for (auto& rate : rates)
      ctx.out << to_json(rate) << "\n";
    return;
  }
  auto text = x.list ? render_parts(rates) : render_rates(rates);
  auto size = ctx.out_screen();
  if (x.once || !size.is_terminal) {
    ctx.out << text;
    return;
  }
  std::vector<std::string> lines;
  std::istringstream in{text};
  for (std::string line; std::getline(in, line);)
    if (lines.size() + 1 < size.rows)
      lines.push_back(clip(line, size.columns));
  ctx.out << frame.redraw(lines, size.columns);
}

exit_code show(context& ctx, const top_order& x) {
  live_frame frame;
  auto before = COPPICE_TRY(look(ctx, x));
  for (;;) {
    std::this_thread::sleep_for(x.list ? list_pause : top_pause);
    auto after = COPPICE_TRY(look(ctx, x));
    print(ctx, x, part_rates(before, after, !x.list), frame);
    ctx.out.flush();
    if (x.once || !ctx.out)
      return exit_code::success;
    before = std::move(after);
  }
}

void declare_top(po::options_description& x) {
  x.add_options()("once", "print once, and exit")(
    "list", "list only the direct children, in tree order, like 'ls'")(
    "json", "print one JSON object per part");
}

result<action> prepare_top(const arguments& args) {
  COPPICE_TRY(expect_words(args, 0, 1, "at most one NODE or PART"));
  top_order x;
  x.place = resolve(args.words.empty() ? "" : args.words.front());
  x.once = args.has("once");
  x.json = args.has("json");
  x.list = args.has("list");
  return action{[x](context& ctx) { return show(ctx, x); }};
}

} // namespace

const command top_command_info{
  .name = "top",
  .brief = "watch the busiest parts of a node",
  .synopsis = "[options] [NODE[/PART]]",
  .text
  = "Shows, for each part (actor): messages per second, the share of time\n"
    "spent handling them, the number of queued messages, the latest response\n"
    "time, and the current activity. Measuring adds a little load to the\n"
    "node. Press Ctrl-C to stop.\n"
    "\n"
    "Example: coppice top worker-1\n"
    "         coppice top --once --json\n",
  .declare = declare_top,
  .prepare = prepare_top,
};

} // namespace coppice
