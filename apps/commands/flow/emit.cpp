// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/commands/task/watch.hpp"
#include "apps/render/json.hpp"
#include "apps/render/text.hpp"
#include "config/definitions/user_input.hpp"
#include "runtime/event/event_data.hpp"
#include "runtime/text/user_text.hpp"

namespace po = boost::program_options;

namespace coppice {

namespace {

void declare_emit(po::options_description& x) {
  x.add_options()(
    "data", text_value("JSON"),
    "details of the event, as a JSON object; - reads standard input")(
    "key", text_value("KEY"),
    "idempotency key: repeating the event has no further effect")(
    "json", "print the event's number, and whether a trigger waits for it");
}

exit_code emit(context& ctx, const proto::EmitRequest& what, bool json) {
  proto::Request request;
  auto& x = *request.mutable_emit();
  x = what;
  if (x.data() == "-") {
    // More than an event may have: UTF-16 shrinks when it is decoded.
    auto bytes = read_user_bytes("-", size_t{1} << 20);
    if (!bytes) {
      ctx.complain(bytes.error().message
                   + "; the data of an event is limited to 16 KiB");
      return exit_code::usage;
    }
    auto text = read_user_text(std::move(bytes.value()), "the standard input");
    if (!text) {
      ctx.complain(text.error().message);
      return exit_code::usage;
    }
    x.set_data(std::move(text.value()));
  }
  auto okay = x.data().empty() ? ok() : check_event_data(x.data());
  if (!okay) {
    ctx.complain(okay.error().message);
    return exit_code::usage;
  }
  if (x.idempotency_key().empty())
    x.set_idempotency_key(make_idempotency_key());
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  if (json)
    ctx.out << to_json(reply.emit()) << '\n';
  if (!reply.emit().awaited())
    ctx.err << "coppice: no trigger waits for " << printable(what.name())
            << ", or accepts it from you\n";
  return exit_code::success;
}

result<action> prepare_emit(const arguments& args) {
  COPPICE_TRY(expect_words(args, 1, 1, "the name of the event"));
  proto::EmitRequest x;
  x.set_name(args.words[0]);
  x.set_data(args.text("data"));
  x.set_idempotency_key(args.text("key"));
  if (auto okay = check_own_event(x.name()); !okay)
    return usage_error(okay.error().message);
  return action{
    [x, json = args.has("json")](context& ctx) { return emit(ctx, x, json); }};
}

} // namespace

const command emit_command_info{
  .name = "emit",
  .brief = "send an event to triggers",
  .synopsis = "[options] NAME",
  .text = "Starts the triggers that wait for this event; see\n"
          "docs/reference/triggers.md.\n"
          "\n"
          "Example: coppice emit order-paid --data '{\"order\": 17}'\n",
  .declare = declare_emit,
  .prepare = prepare_emit,
};

} // namespace coppice
