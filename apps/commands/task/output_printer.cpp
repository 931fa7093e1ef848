// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/task/output_printer.hpp"

#include "apps/commands/task/redirected_output.hpp"
#include "apps/render/render.hpp"
#include "apps/render/text.hpp"
#include "runtime/output/output_reader.hpp"

#include <thread>
#include <utility>

namespace coppice {

namespace {

class output_printer {
public:
  output_printer(context& ctx, output_notes notes)
    : ctx_(ctx),
      notes_(notes),
      file_(ctx.out, ctx.err),
      shares_terminal_(ctx.out_screen().is_terminal
                       && ctx.err_screen().is_terminal) {
    // nop
  }

  void print(const output_item& x) {
    switch (x.what) {
      case output_item::kind::data:
        file_.write(x.text);
        if (shares_terminal_)
          is_mid_line_ = !x.text.ends_with('\n');
        break;
      case output_item::kind::errors:
        ctx_.err << x.text << std::flush;
        is_mid_line_ = !x.text.ends_with('\n');
        break;
      case output_item::kind::restart:
        if (file_.holds_result() && !file_.take_back(x.kept_bytes))
          flaw_ = x.text
                  + ", so standard output has the output of more than one "
                    "attempt; earlier output can be replaced only in a regular "
                    "file that nothing else writes";
        break;
      case output_item::kind::overlap:
        if (file_.holds_result())
          flaw_ = x.text
                  + " has resumed from a checkpoint whose place in the output "
                    "is unknown, so standard output may have repeated lines";
        break;
      case output_item::kind::incomplete_end:
        if (file_.holds_result() && flaw_.empty())
          flaw_ = "a part of the output is missing";
        [[fallthrough]];
      case output_item::kind::end:
        file_.commit();
        break;
      case output_item::kind::gap:
        complain(x.missing_bytes == 0
                   ? x.text
                   : render_bytes(x.missing_bytes)
                       + " of the output are missing here: " + x.text);
        break;
      case output_item::kind::heading:
        if (notes_ != output_notes::none)
          note("-- " + x.text + " --");
        break;
      case output_item::kind::remark:
        if (notes_ == output_notes::all)
          note(x.text);
        break;
    }
  }

  void complain(const std::string& what) {
    end_line();
    ctx_.complain(what);
  }

  /// Reports why standard output is not that of an undisturbed run, if so.
  exit_code conclude() {
    if (flaw_.empty())
      return exit_code::success;
    complain(flaw_);
    return exit_code::refused;
  }

private:
  void note(const std::string& text) {
    end_line();
    ctx_.err << printable(text) << std::endl;
  }

  /// Ends a partial line of output, so that a note starts on a new line.
  void end_line() {
    if (std::exchange(is_mid_line_, false))
      ctx_.err << '\n';
  }

  context& ctx_;
  output_notes notes_;
  redirected_output file_;
  std::string flaw_;
  /// Whether both stdout and stderr are terminals.
  bool shares_terminal_;
  bool is_mid_line_ = false;
};

template <class Reader>
exit_code print_all(context& ctx, Reader reader, output_notes notes,
                    const std::function<void()>& before_print) {
  output_printer printer{ctx, notes};
  for (;;) {
    auto reply = ctx.cluster().ask(reader.next());
    if (!reply)
      return ctx.complain_of_silence(reply.error());
    if (before_print)
      before_print();
    auto step = reader.on_reply(reply.value());
    for (auto& x : step.items)
      printer.print(x);
    if (!ctx.out)
      return exit_code::usage;
    // The client has already retried temporary failures.
    if (step.failure) {
      printer.complain(step.failure->message);
      return exit_code::refused;
    }
    if (step.ends)
      return printer.conclude();
    std::this_thread::sleep_for(step.pause);
  }
}

} // namespace

exit_code print_output(context& ctx, output_order order, output_notes notes,
                       const std::function<void()>& before_print) {
  std::optional<client::long_wait> wait;
  if (order.follow != follow_mode::no)
    wait.emplace(ctx.cluster());
  return print_all(ctx, output_reader{std::move(order)}, notes, before_print);
}

exit_code print_output(context& ctx, service_log_order order) {
  std::optional<client::long_wait> wait;
  if (order.follows)
    wait.emplace(ctx.cluster());
  return print_all(ctx, service_reader{std::move(order)}, output_notes::all,
                   nullptr);
}

} // namespace coppice
