// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/task/watch.hpp"

#include "apps/cli/command_list.hpp"
#include "apps/cli/job_names.hpp"
#include "apps/cli/task_pages.hpp"
#include "apps/commands/task/wait_reasons.hpp"
#include "apps/commands/task/watch_board.hpp"
#include "apps/render/json.hpp"
#include "apps/render/live_frame.hpp"
#include "apps/render/text.hpp"
#include "runtime/request/request_rules.hpp"

#include <algorithm>
#include <set>
#include <thread>
#include <utility>

namespace coppice {

namespace {

using clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

/// Minimum pause between two updates: five per second are enough for a person.
constexpr auto shortest_pause = milliseconds{200};

/// An update of very many tasks takes long: the pause is this factor longer.
constexpr int pause_per_look = 4;

/// Maximum number of failures reported individually.
constexpr size_t most_failures = 10;

/// Draws frames on a terminal, or prints news elsewhere.
class viewer {
public:
  viewer(std::ostream& to, screen_probe look)
    : to_(to),
      look_(std::move(look)),
      is_terminal_(look_().is_terminal) {
    // nop
  }

  void news(const std::string& line) {
    if (!is_terminal_ && !line.empty())
      to_ << line << "\n";
  }

  /// Erases the frame, so that other text can take its place.
  void clear() {
    if (is_terminal_)
      to_ << frame_.redraw({}, look_().columns) << std::flush;
  }

  void draw(const watch_board& board, const std::string& note) {
    if (is_terminal_) {
      auto size = look_();
      to_ << frame_.redraw(board.frame(size, now_ms(), note), size.columns);
    }
    to_.flush();
  }

private:
  std::ostream& to_;
  screen_probe look_;
  bool is_terminal_;
  live_frame frame_;
};

/// One watch, from the first update to the end.
class watcher {
public:
  watcher(context& ctx, const std::vector<std::string>& ids, std::ostream& to,
          const screen_probe& look)
    : ctx_(ctx),
      board_(ids),
      view_(to, look) {
    ctx_.cluster().on_trouble([this](const error& x) { on_trouble(x); });
  }

  ~watcher() {
    ctx_.cluster().on_trouble(nullptr);
  }

  watcher(const watcher&) = delete;

  watcher& operator=(const watcher&) = delete;

  /// @param interval Longest time between two updates.
  exit_code run(milliseconds interval,
                const std::function<void()>& after_look) {
    for (auto wait = milliseconds{0};;) {
      auto begin = clock::now();
      if (auto code = look(wait); code != exit_code::success)
        return code;
      view_.draw(board_, {});
      auto left = board_.unfinished().size();
      if (left == 0)
        return judge();
      if (after_look)
        after_look();
      // A manager can wait only for the tasks of one request.
      if (left <= max_request_tasks) {
        wait = interval;
        continue;
      }
      auto took
        = std::chrono::duration_cast<milliseconds>(clock::now() - begin);
      std::this_thread::sleep_for(
        std::max(shortest_pause, took * pause_per_look));
    }
  }

  void remark(const std::string& text) {
    view_.clear();
    ctx_.complain(text);
  }

  /// Prints each task as JSON whenever there is news of it.
  void print_json() {
    prints_json_ = true;
  }

  const watch_board& board() const {
    return board_;
  }

private:
  /// Reports the failures once all tasks have ended.
  exit_code judge() {
    auto failures = board_.failures(most_failures, now_ms());
    for (auto& line : failures)
      ctx_.complain(line);
    return failures.empty() ? exit_code::success : exit_code::work_failed;
  }

  void on_trouble(const error& x) {
    if (!troubled_)
      view_.news("reconnecting: " + printable(x.message));
    troubled_ = true;
    view_.draw(board_, "reconnecting: " + x.message);
  }

  exit_code look(milliseconds wait) {
    auto ids = board_.unfinished();
    for (size_t i = 0; i < ids.size(); i += max_request_tasks) {
      auto end = std::min(ids.size(), i + max_request_tasks);
      if (auto code = look_at({ids.begin() + static_cast<ptrdiff_t>(i),
                               ids.begin() + static_cast<ptrdiff_t>(end)},
                              wait);
          code != exit_code::success)
        return code;
    }
    return exit_code::success;
  }

  exit_code look_at(const std::vector<std::string>& ids, milliseconds wait) {
    proto::Request request;
    request.mutable_get()->mutable_ids()->Add(ids.begin(), ids.end());
    request.mutable_get()->set_wait_ms(static_cast<uint32_t>(wait.count()));
    auto reply = COPPICE_TRY(ctx_.ask(std::move(request)));
    if (std::exchange(troubled_, false))
      view_.news("connected again");
    for (auto& item : reply.get().items()) {
      if (item.has_error()) {
        ctx_.complain(item.error().message());
        return exit_code::refused;
      }
      auto news = board_.update(item.task(), now_ms());
      view_.news(news);
      if (prints_json_ && !news.empty())
        ctx_.out << to_json(item.task()) << '\n' << std::flush;
    }
    return exit_code::success;
  }

  context& ctx_;
  watch_board board_;
  viewer view_;
  bool troubled_ = false;
  bool prints_json_ = false;

  const client::long_wait wait_{ctx_.cluster()};
};

exit_code watch_as_json(context& ctx, const std::vector<std::string>& ids) {
  std::ostream nowhere{nullptr};
  watcher x{ctx, ids, nowhere, [] { return screen{}; }};
  x.print_json();
  return x.run(shortest_pause, nullptr);
}

exit_code watch(context& ctx, std::vector<std::string> ids, bool json) {
  if (ids.empty()) {
    auto reply = COPPICE_TRY(find_tasks(ctx, unfinished_tasks(), SIZE_MAX));
    for (auto& x : reply.list().tasks())
      ids.push_back(x.id());
    if (ids.empty()) {
      (json ? ctx.err : ctx.out) << "there are no unfinished tasks\n";
      return exit_code::success;
    }
  }
  return json ? watch_as_json(ctx, ids)
              : watch_tasks(ctx, ids, ctx.out, ctx.out_screen);
}

void declare_watch(boost::program_options::options_description& x) {
  x.add_options()("json",
                  "print a task as one line of JSON whenever it changes");
}

result<action> prepare_watch(const arguments& args) {
  auto ids = COPPICE_TRY(task_ids(args, 0));
  return with_awaited_tasks(
    ids, [json = args.has("json")](context& ctx, auto& found) {
      return watch(ctx, found, json);
    });
}

} // namespace

cli_result<proto::SubmitReply::Item> start_task(context& ctx,
                                                proto::Request request) {
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  return take_accepted(ctx, reply.submit());
}

cli_result<proto::SubmitReply::Item>
take_accepted(context& ctx, const proto::SubmitReply& reply) {
  if (reply.items_size() != 1) {
    ctx.complain("the node's answer does not match the request");
    return exit_code::no_cluster;
  }
  auto& out = reply.items(0);
  if (!out.has_error())
    return out;
  ctx.complain(out.error().message());
  return exit_code::refused;
}

exit_code watch_tasks(context& ctx, const std::vector<std::string>& ids,
                      std::ostream& to, const screen_probe& look) {
  watcher x{ctx, ids, to, look};
  wait_reasons reasons{ids.empty() ? "" : ids.front()};
  auto code = x.run(shortest_pause, [&] {
    if (auto why = ids.size() == 1 ? reasons.news(ctx) : ""; !why.empty())
      x.remark(why);
  });
  for (auto& line : x.board().warnings(most_failures))
    ctx.complain(line);
  return code;
}

exit_code watch_quietly(context& ctx, const std::vector<std::string>& ids,
                        const std::function<void()>& after_look) {
  std::ostream nowhere{nullptr};
  watcher x{ctx, ids, nowhere, [] { return screen{}; }};
  return x.run(longest_get_wait, after_look);
}

const command watch_command_info{
  .name = "watch",
  .brief = "show the progress of tasks until all have ended",
  .synopsis = "[options] [ID...]",
  .text
  = "Without an ID, watches all unfinished tasks. On a terminal it draws\n"
    "progress bars; otherwise it prints one line per change. It reconnects if\n"
    "the node restarts, and exits with 1 if a task failed, timed out or was\n"
    "cancelled.\n"
    "\n"
    "Example: coppice watch 1.1.42\n",
  .declare = declare_watch,
  .prepare = prepare_watch,
};

} // namespace coppice
