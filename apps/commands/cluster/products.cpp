// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/render/json.hpp"
#include "apps/render/render.hpp"
#include "apps/render/text.hpp"
#include "config/node/values.hpp"
#include "runtime/group_name.hpp"
#include "runtime/share/product_limits.hpp"
#include "runtime/share/shard_loads.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/spec/task_resources.hpp"
#include "runtime/text/duration.hpp"

#include <algorithm>
#include <array>
#include <string_view>

namespace po = boost::program_options;

namespace coppice {

namespace {

// -- products and shards ------------------------------------------------------

void declare_json(po::options_description& x) {
  x.add_options()("json", "print one JSON object per line");
}

exit_code show_products(context& ctx, bool json) {
  proto::Request request;
  request.mutable_products()->set_with_held(true);
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  if (json)
    for (auto& x : reply.products().products())
      ctx.out << to_json(x) << "\n";
  else
    ctx.out << render_products(reply.products());
  return exit_code::success;
}

result<action> prepare_products(const arguments& args) {
  COPPICE_TRY(expect_words(args, 0, 0, ""));
  return action{[json = args.has("json")](context& ctx) {
    return show_products(ctx, json);
  }};
}

/// Adds the products and their load. Without all leaders nobody could answer,
/// and the list of leaders is what the user needs.
void add_loads(context& ctx, proto::Reply& reply) {
  auto& shards = *reply.mutable_shards();
  if (!reply.incomplete().empty()
      || std::ranges::any_of(shards.shards(),
                             [](auto& x) { return x.leader().empty(); }))
    return;
  proto::Request for_products;
  for_products.mutable_products();
  proto::Request for_counts;
  for_counts.mutable_counts();
  if (auto products = ctx.ask(for_products))
    if (auto counts = ctx.ask(for_counts))
      add_shard_loads(products.value().products(), counts.value().counts(),
                      shards);
}

exit_code show_shards(context& ctx, bool json) {
  proto::Request request;
  request.mutable_shards();
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  add_loads(ctx, reply);
  if (json)
    for (auto& x : reply.shards().shards())
      ctx.out << to_json(x) << "\n";
  else
    ctx.out << render_shards(reply.shards());
  return exit_code::success;
}

result<action> prepare_shards(const arguments& args) {
  COPPICE_TRY(expect_words(args, 0, 0, ""));
  return action{
    [json = args.has("json")](context& ctx) { return show_shards(ctx, json); }};
}

// -- product bind -------------------------------------------------------------

/// Parses "2" or "shard-2".
result<uint32_t> parse_shard(std::string_view text) {
  auto number
    = shard_of_group(text.starts_with("shard-") ? std::string{text}
                                                : "shard-" + std::string{text});
  if (!number)
    return usage_error(quote(text)
                       + " is not a shard; 'coppice shards' lists them");
  return *number;
}

exit_code bind(context& ctx, const proto::BindRequest& x) {
  proto::Request request;
  *request.mutable_bind() = x;
  COPPICE_TRY(ctx.ask(std::move(request)));
  ctx.out << "new tasks of " << printable(x.product()) << " go to shard-"
          << x.shard() << "\n";
  return exit_code::success;
}

result<action> prepare_bind(const arguments& args) {
  COPPICE_TRY(expect_words(args, 3, 3, "action, product and shard"));
  if (args.words[0] != "bind")
    return usage_error(quote(args.words[0]) + " is not bind or set");
  auto shard = COPPICE_TRY(parse_shard(args.words[2]));
  proto::BindRequest x;
  x.set_product(args.words[1]);
  x.set_shard(shard);
  return action{[x](context& ctx) { return bind(ctx, x); }};
}

// -- product set --------------------------------------------------------------

struct limit_option {
  const char* flag;
  const char* brief;
  /// Minimum value of a count; absent if the option is a size in bytes.
  std::optional<uint64_t> min_count;
  void (*set)(proto::ProductLimits&, uint64_t);
  uint64_t min_bytes = min_task_ram_bytes;
  uint64_t max_count = max_share;
};

constexpr std::array<limit_option, 7> limit_options{{
  {"share",
   "relative weight of the product in fair-share scheduling (default 1)", 1,
   [](auto& x, auto n) { x.set_share(static_cast<uint32_t>(n)); }},
  {"max-slots", "maximum slots allocated to the product, or 'none'", 0,
   [](auto& x, auto n) { x.set_max_slots(static_cast<uint32_t>(n)); }},
  {"max-ram", "maximum memory allocated to the product, or 'none'",
   std::nullopt, [](auto& x, auto n) { x.set_max_ram_bytes(n); }},
  {"max-gpus", "maximum GPUs allocated to the product, or 'none'", 0,
   [](auto& x, auto n) { x.set_max_gpus(static_cast<uint32_t>(n)); }},
  {"max-waiting", "maximum number of unfinished tasks, or 'none'", 0,
   [](auto& x, auto n) { x.set_max_waiting(static_cast<uint32_t>(n)); }, 0,
   UINT32_MAX},
  {"max-files", "maximum size of the product's stored files, or 'none'",
   std::nullopt, [](auto& x, auto n) { x.set_max_file_bytes(n); }, 1'024},
  {"default-ram", "--ram of the commands that have none, or 'none'",
   std::nullopt, [](auto& x, auto n) { x.set_default_ram_bytes(n); }},
}};

struct time_option {
  const char* flag;
  const char* brief;
  void (proto::ProductLimits::*set)(int64_t);
};

constexpr std::array<time_option, 3> time_options{{
  {"default-timeout",
   "--timeout of the tasks that have no time limit, or 'none'",
   &proto::ProductLimits::set_default_timeout_ms},
  {"max-timeout", "refuse tasks whose attempts could run for longer, or 'none'",
   &proto::ProductLimits::set_max_timeout_ms},
  {"history",
   "how long to keep the product's successful tasks and their outputs, in "
   "place of history.keep, or 'none'",
   &proto::ProductLimits::set_history_ms},
}};

void declare_limits(po::options_description& x) {
  for (auto& y : limit_options)
    x.add_options()(y.flag, text_value(y.min_count ? "N" : "SIZE"), y.brief);
  for (auto& y : time_options)
    x.add_options()(y.flag, text_value("TIME"), y.brief);
}

result<> read_time(const time_option& x, const std::string& text,
                   proto::LimitsChange& out) {
  if (text == "none") {
    (out.mutable_reset()->*x.set)(0);
    return ok();
  }
  auto time = parse_duration(text, {min_history, max_history});
  if (!time)
    return usage_error(std::string{"--"} + x.flag + ": " + quote(text)
                       + " is neither 'none' nor a duration from 1s to 3650d, "
                         "such as 12h");
  (out.mutable_set()->*x.set)(time.value().count());
  return ok();
}

result<proto::LimitsChange> read_limits(const arguments& args) {
  proto::LimitsChange out;
  for (auto& x : time_options)
    if (args.has(x.flag))
      COPPICE_TRY(read_time(x, args.text(x.flag), out));
  for (auto& x : limit_options) {
    if (!args.has(x.flag))
      continue;
    auto text = args.text(x.flag);
    if (text == "none") {
      x.set(*out.mutable_reset(), 0);
      continue;
    }
    auto n = x.min_count ? parse_count(text, {*x.min_count, x.max_count})
                         : parse_size(text, {x.min_bytes, max_task_ram_bytes});
    if (!n)
      return usage_error(std::string{"--"} + x.flag + ": " + n.error().message);
    x.set(*out.mutable_set(), n.value());
  }
  return out;
}

exit_code set_limits(context& ctx, const proto::Request& request) {
  auto reply = COPPICE_TRY(ctx.ask(request));
  proto::LimitsChange all;
  *all.mutable_set() = reply.bind().product().limits();
  all.mutable_set()->set_share(share_of(all.set()));
  ctx.out << request.limits().product() << " has " << describe(all) << "\n";
  if (request.limits().change().set().has_history_ms())
    ctx.out
      << "this includes tasks that have already ended; each is still kept "
         "for at least dedupe.window ("
      << format_duration(
           std::chrono::milliseconds{reply.bind().dedupe_window_ms()})
      << "), and for its own --keep\n";
  return exit_code::success;
}

result<action> prepare_product(const arguments& args) {
  auto change = COPPICE_TRY(read_limits(args));
  auto sets = !args.words.empty() && args.words[0] == "set";
  if (sets != (change.ByteSizeLong() > 0))
    return usage_error("'set PRODUCT' must be used with --share, a cap such as "
                       "--max-slots, or another limit; see --help");
  if (!sets)
    return prepare_bind(args);
  COPPICE_TRY(expect_words(args, 2, 2, "the product"));
  COPPICE_TRY(check_product_name(args.words[1]));
  proto::Request request;
  request.mutable_limits()->set_product(args.words[1]);
  *request.mutable_limits()->mutable_change() = change;
  return action{[request](context& ctx) { return set_limits(ctx, request); }};
}

} // namespace

const command products_command_info{
  .name = "products",
  .brief = "list products with their shares and allocations",
  .synopsis = "[options]",
  .text
  = "A product is a named group of tasks, usually a team or project, with its\n"
    "own fair share of the cluster. It is created when its first task is\n"
    "submitted. NUMBER is the first number in the ids of its tasks. '3 of 8'\n"
    "means that 3 are allocated and the cap is 8.\n"
    "\n"
    "Example: coppice products\n",
  .declare = declare_json,
  .prepare = prepare_products,
};

const command product_command_info{
  .name = "product",
  .brief = "set the share, limits and history of a product, or its shard",
  .synopsis = "[options] set PRODUCT | bind PRODUCT SHARD",
  .text
  = "'set' changes only the limits that you specify, and does not stop\n"
    "running tasks. 'bind' stores the product's new tasks in another shard;\n"
    "existing tasks stay in their current shard, and new ones cannot depend "
    "on\n"
    "them. A shorter --history also removes tasks that have already ended.\n"
    "\n"
    "Example: coppice product set bank --share 2 --max-gpus 4\n"
    "         coppice product bind bank 2\n",
  .declare = declare_limits,
  .prepare = prepare_product,
};

const command shards_command_info{
  .name = "shards",
  .brief = "list the shards with their leaders, products and load",
  .synopsis = "[options]",
  .text
  = "Lists the replication groups, as the connected manager sees them. The\n"
    "group \"cluster\" stores the managers and products. Each shard stores\n"
    "the tasks of some of the products. ENDED counts the last 24 hours. If "
    "the\n"
    "load is uneven, the command suggests which products to move.\n"
    "\n"
    "Example: coppice shards\n",
  .declare = declare_json,
  .prepare = prepare_shards,
};

} // namespace coppice
