// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/render/render.hpp"

#include "apps/render/render_usage.hpp"
#include "apps/render/text.hpp"
#include "config/node/values.hpp"
#include "runtime/access/token_rules.hpp"
#include "runtime/group_name.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/share/holdings.hpp"
#include "runtime/share/product_limits.hpp"
#include "runtime/share/shard_loads.hpp"
#include "runtime/task/reason_text.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/size_text.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <cstdio>
#include <ctime>
#include <map>

namespace coppice {

namespace {

template <class... Ts>
std::string format(const char* pattern, Ts... xs) {
  std::array<char, 64> buffer{};
  std::snprintf(buffer.data(), buffer.size(), pattern, xs...);
  return buffer.data();
}

/// Treats NaN as 0.
double sane(double percent) {
  return percent > 0 ? std::min(percent, 100.0) : 0;
}

bool is_plain(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z')
         || (c >= '0' && c <= '9')
         || std::string_view{"%+,-./:=@_"}.find(c) != std::string_view::npos;
}

std::string message_cell(const proto::Task& x, unix_ms now) {
  if (auto reason = reason_note(x, now); !reason.empty())
    return clip(printable(reason), 120);
  return clip(printable(x.progress().message()),
              x.unapproved().empty() ? 40 : 120);
}

void add_load_cells(const proto::Shard& x, std::vector<std::string>& out) {
  constexpr auto max_names = 3;
  uint64_t running = 0;
  uint64_t waiting = 0;
  uint64_t ended = 0;
  std::string names;
  for (auto n = 0; auto& y : x.products()) {
    running += y.running();
    waiting += y.waiting();
    ended += y.ended();
    if (++n <= max_names)
      names += (n > 1 ? ", " : "") + printable(y.product());
  }
  if (auto more = x.products_size() - max_names; more > 0)
    names += " and " + std::to_string(more) + " more";
  for (auto n : {running, waiting, ended})
    out.push_back(shard_of_group(x.group()) ? std::to_string(n) : "-");
  out.push_back(names.empty() ? "-" : names);
}

std::string describe_moves(const std::vector<product_move>& xs) {
  if (xs.empty())
    return {};
  std::string out = "\nThe load is uneven. These commands would spread it:\n";
  for (auto& x : xs)
    out += "  coppice product bind " + shell_quoted({x.product}) + " "
           + std::to_string(x.shard) + "\n";
  return out
         + "Existing tasks stay where they are, and new tasks cannot depend on "
           "them.\nSlurm's commands give the new tasks job ids of 18 digits, "
           "which "
           "some tools cannot read.\n";
}

} // namespace

unix_ms now_ms() {
  return wall_clock_ms();
}

result<proto::TaskState> parse_state(std::string_view text) {
  std::string names;
  for (int i = proto::WAITING; i <= proto::SKIPPED; ++i) {
    auto state = static_cast<proto::TaskState>(i);
    std::string name = state_name(state);
    std::replace(name.begin(), name.end(), ' ', '-');
    if (name == text)
      return state;
    names += (names.empty() ? "" : ", ") + name;
  }
  return error{ec::invalid_argument,
               quote(text) + " is not a state; use one of " + names};
}

std::string render_age(unix_ms then, unix_ms now) {
  // Clocks do not agree well enough for tenths of a second.
  return then == 0             ? "-"
         : now - then < 1000   ? "0s"
         : now - then < 10'000 ? std::to_string((now - then) / 1000) + "s"
                               : render_duration(now - then);
}

std::string render_time(unix_ms then) {
  auto seconds = static_cast<time_t>(then / 1000);
  tm parts{};
  std::array<char, 32> buffer{};
  if (gmtime_r(&seconds, &parts) == nullptr)
    return "-";
  std::strftime(buffer.data(), buffer.size(), "%Y-%m-%d %H:%M:%S UTC", &parts);
  return buffer.data();
}

std::string short_percent(double percent) {
  return format("%d%%", static_cast<int>(std::floor(sane(percent))));
}

std::string render_percent(double percent) {
  return format("%4s", short_percent(percent).c_str());
}

std::string render_bar(double percent, size_t width) {
  if (width < 3)
    return {};
  auto inner = width - 2;
  auto full = static_cast<size_t>(
    std::floor(sane(percent) / 100 * static_cast<double>(inner)));
  full = std::min(full, inner);
  return "[" + std::string(full, '#') + std::string(inner - full, '.') + "]";
}

double percent_of(const proto::Task& x) {
  return x.state() == proto::SUCCEEDED ? 100 : sane(x.progress().percent());
}

std::string render_standing(const proto::Task& x, unix_ms now) {
  std::string result = x.queued()     ? "queued"
                       : x.has_wait() ? state_name(proto::WAITING)
                                      : state_name(x.state());
  if (!has_ended(x.state()) && !x.node().empty())
    result
      += (x.state() == proto::LEASED ? " to " : " on ") + printable(x.node());
  if (x.state() == proto::WAITING && x.due_ms() > now)
    result += (x.attempt() == 0 ? ", begins in " : ", next attempt in ")
              + render_duration(x.due_ms() - now);
  if (x.paused() && !x.has_approval())
    result += ", paused";
  if (auto why = hindrance_of(x); !why.empty() && why != "paused")
    result += ", " + why;
  // For a live attempt, the reason is that of the previous one.
  auto live = x.state() == proto::LEASED || x.state() == proto::RUNNING;
  if (auto why = reason_text(x); !live && !why.empty() && x.cause().empty())
    result += " (" + why + ")";
  return result;
}

std::string render_piece_counts(const proto::Task& x) {
  auto& all = x.pieces();
  if (!has_ended(x.state()) || all.reused() + all.skipped() == 0)
    return {};
  auto count = [](uint32_t n, const char* what) {
    return n == 0 ? "" : ", " + std::to_string(n) + what;
  };
  return std::to_string(all.succeeded() - all.reused()) + " ran"
         + count(all.reused(), " reused") + count(all.failed(), " failed")
         + count(all.skipped(), " skipped");
}

std::string
render_parameters(const google::protobuf::Map<std::string, std::string>& xs,
                  const char* separator) {
  // The order of a protobuf map is undefined.
  const std::map<std::string, std::string> sorted{xs.begin(), xs.end()};
  return join(sorted, separator, [](auto& x) {
    return printable(x.first) + '=' + shell_quoted({x.second});
  });
}

std::string render_tasks(const std::vector<proto::Task>& xs, unix_ms now) {
  std::vector<std::vector<std::string>> rows;
  for (auto& x : xs)
    rows.push_back(
      {x.id(), x.product(), x.kind(), shown_state(x),
       std::to_string(x.attempt()), render_percent(percent_of(x)),
       render_age(x.submitted_ms(), now), x.node(), message_cell(x, now),
       clip(
         printable(x.name().empty() || x.has_piece() ? x.command() : x.name()),
         40)});
  std::vector<std::string> heading{"ID",      "PRODUCT", "KIND", "STATE",
                                   "ATTEMPT", "DONE",    "AGE",  "NODE",
                                   "MESSAGE", "WORK"};
  // A column that no task has a value for is left out.
  auto add_column = [&](const char* name, auto cell) {
    if (std::ranges::all_of(xs, [&](auto& x) { return cell(x).empty(); }))
      return;
    heading.emplace_back(name);
    for (size_t i = 0; i < xs.size(); ++i)
      rows[i].push_back(clip(printable(cell(xs[i])), 40));
  };
  if (std::ranges::adjacent_find(xs, std::not_equal_to{}, &proto::Task::owner)
      != xs.end())
    add_column("OWNER", [](auto& x) { return x.owner(); });
  add_column("CPU", [](auto& x) {
    return x.has_usage() ? render_cpus(x.usage().cpus()) : "";
  });
  add_column("MEMORY", [](auto& x) {
    return x.has_usage() ? render_bytes(x.usage().memory_bytes()) : "";
  });
  add_column("GPU", [](auto& x) {
    return x.usage().has_gpu() ? std::to_string(x.usage().gpu().percent()) + '%'
                               : "";
  });
  add_column("PARAMETERS",
             [](auto& x) { return render_parameters(x.parameters()); });
  add_column("PIECE", [](auto& x) { return x.piece_name(); });
  add_column("ITEM", [](auto& x) { return x.item(); });
  add_column("RESULT", [](auto& x) { return x.has_piece() ? x.result() : ""; });
  return render_table(heading, rows);
}

namespace {

/// Renders what a product holds, and its cap: "3", "3 of 8".
std::string held_text(const proto::Product& x, resource what) {
  auto text = [what](uint64_t n) {
    return what == resource::ram && n > 0 ? describe_amount(what, n)
           : what == resource::gpus       ? render_gpus(n)
                                          : std::to_string(n);
  };
  auto most = cap_of(x.limits(), what);
  return text(from_room(x.held())[what]) + (most ? " of " + text(*most) : "");
}

const char* role_name(const proto::Manager& x) {
  switch (x.role()) {
    case proto::Manager::LEADER:
      return "leader";
    case proto::Manager::VOTER:
      return x.removed() ? "leaving" : "voter";
    case proto::Manager::LEARNER:
      return "learner";
    case proto::Manager::NONE:
      return x.removed() ? "removed" : "no member";
    default:
      return "unknown";
  }
}

} // namespace

std::string render_managers(const proto::ManagersReply& x) {
  uint64_t last = 0;
  for (auto& y : x.managers())
    if (y.role() == proto::Manager::LEADER)
      last = y.match_index();
  std::vector<std::vector<std::string>> rows;
  std::string notes;
  for (auto& y : x.managers()) {
    // Followers do not know how far the others have come.
    auto known = y.match_index() != 0 && last != 0;
    auto lag = known ? last - std::min(last, y.match_index()) : 0;
    rows.push_back({y.name().empty() ? "-" : y.name(), role_name(y),
                    y.connected() ? "connected" : "gone",
                    known ? std::to_string(y.match_index()) : "-",
                    known ? std::to_string(lag) : "-",
                    y.address().empty() ? "-" : y.address()});
    if (y.copies_files())
      notes += printable(y.name()) + " is still copying the stored files\n";
  }
  return render_table({"MANAGER", "ROLE", "STATE", "INDEX", "LAG", "ADDRESS"},
                      rows)
         + "format " + std::to_string(x.format()) + ", term "
         + std::to_string(x.term()) + ", committed up to "
         + std::to_string(x.commit_index()) + ", as " + printable(x.node())
         + " knows\n" + notes;
}

std::string render_products(const proto::ProductsReply& x) {
  std::vector<std::string> heading{"NUMBER", "PRODUCT", "SHARD", "BEFORE",
                                   "SHARE",  "SLOTS",   "RAM",   "GPUS"};
  std::vector<std::vector<std::string>> rows;
  for (auto& y : x.products()) {
    auto n = y.shards_size();
    std::string former;
    for (auto i = 0; i + 1 < n; ++i)
      former += (i > 0 ? "," : "") + std::to_string(y.shards(i));
    rows.push_back({std::to_string(y.number()), y.name(),
                    n > 0 ? std::to_string(y.shards(n - 1)) : "-",
                    former.empty() ? "-" : former,
                    std::to_string(share_of(y.limits()))});
    for (auto what : all_resources)
      rows.back().push_back(held_text(y, what));
  }
  // A limit that no product has is left out.
  auto add_column = [&](const char* name, auto cell) {
    if (std::ranges::all_of(x.products(),
                            [&](auto& y) { return cell(y.limits()) == "-"; }))
      return;
    heading.emplace_back(name);
    for (auto row = rows.begin(); auto& y : x.products())
      (row++)->push_back(cell(y.limits()));
  };
  auto time = [](int64_t ms) {
    return ms > 0 ? format_duration(std::chrono::milliseconds{ms}) : "-";
  };
  add_column("MAX-WAITING", [](auto& y) {
    return y.has_max_waiting() ? std::to_string(y.max_waiting()) : "-";
  });
  add_column("HISTORY", [&](auto& y) { return time(y.history_ms()); });
  add_column("DEFAULT-TIMEOUT",
             [&](auto& y) { return time(y.default_timeout_ms()); });
  add_column("MAX-TIMEOUT", [&](auto& y) { return time(y.max_timeout_ms()); });
  add_column("DEFAULT-RAM", [](auto& y) {
    return y.has_default_ram_bytes() ? render_bytes(y.default_ram_bytes())
                                     : "-";
  });
  return render_table(heading, rows);
}

std::string render_shards(const proto::ShardsReply& x) {
  std::vector<std::string> heading{"GROUP", "LEADER", "TERM", "ADDRESS"};
  auto has_loads = std::ranges::any_of(
    x.shards(), [](auto& y) { return !y.products().empty(); });
  if (has_loads)
    heading.insert(heading.end(), {"RUNNING", "WAITING", "ENDED", "PRODUCTS"});
  std::vector<std::vector<std::string>> rows;
  for (auto& y : x.shards()) {
    rows.push_back({y.group(), y.leader().empty() ? "-" : y.leader(),
                    std::to_string(y.term()),
                    y.address().empty() ? "-" : y.address()});
    if (has_loads)
      add_load_cells(y, rows.back());
  }
  return render_table(heading, rows) + describe_moves(suggest_moves(x));
}

std::string render_tokens(const proto::TokensReply& x, unix_ms now) {
  std::vector<std::vector<std::string>> rows;
  for (auto& y : x.tokens()) {
    auto end = y.expires_ms() == 0     ? std::string{"never"}
               : y.expires_ms() <= now ? std::string{"expired"}
                                       : render_time(y.expires_ms());
    rows.push_back({printable(y.name()), std::string{role_name(y.role())},
                    render_time(y.created_ms()), end});
  }
  return render_table({"NAME", "ROLE", "CREATED", "EXPIRES"}, rows);
}

std::string render_error(const proto::TaskError& x) {
  if (x.code().empty())
    return printable(x.message());
  if (x.message().empty())
    return printable(x.code());
  return printable(x.code()) + ": " + printable(x.message());
}

std::string shell_quoted(const std::vector<std::string>& words) {
  std::string result;
  for (auto& word : words) {
    if (!result.empty())
      result += ' ';
    if (!word.empty() && std::all_of(word.begin(), word.end(), is_plain)) {
      result += word;
      continue;
    }
    result += '\'';
    for (auto c : word)
      result += c == '\'' ? std::string{"'\\''"} : std::string(1, c);
    result += '\'';
  }
  return printable(result);
}

} // namespace coppice
