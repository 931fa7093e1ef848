// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/runs/run_ends.hpp"

#include "runtime/event/event_data.hpp"
#include "runtime/share/owner.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/utf8.hpp"

#include <cstddef>
#include <string_view>

namespace coppice {

namespace {

constexpr size_t max_end_note_bytes = 1'000;

constexpr std::string_view result_lost_code = "result_lost";

constexpr std::string_view result_lost_prefix = "(result lost) ";

bool has_lost_result(const proto::RunEnd& x) {
  return x.error().code() == result_lost_code;
}

std::string render_end(const proto::RunEnd& x, std::string_view prefix,
                       const std::string& of) {
  auto is_lost = has_lost_result(x);
  auto out = make_event_data({{"name", std::string{prefix} + of},
                              {"run", x.id()},
                              {"key", x.key()},
                              {"state", std::string{state_name(x.state())}},
                              {"result", x.result()},
                              {"error", is_lost ? "" : x.error().message()}});
  auto add = [&out](const char* name, const std::string& text) {
    out.back() = ',';
    out += make_event_data({{name, text}}).substr(1);
  };
  if (is_lost)
    add("result_lost", x.error().message());
  if (has_failed(x.state())) {
    add("of", x.product().empty()
                ? of
                : "task " + x.id()
                    + (x.name().empty() ? "" : " (" + x.name() + ')') + " of "
                    + of);
    add("cause", x.cause().text());
    add("logs", x.cause().path());
  } else if (x.state() == proto::CANCELLED) {
    add("cause", x.cause().text());
  }
  if (x.is_alert())
    add("alert", "true");
  if (!x.product().empty()) {
    add("task", x.id());
    add("task_name", x.name());
    add("owner", std::string{bare_owner(x.owner())});
  }
  return out;
}

} // namespace

void mark_result_lost(proto::RunEnd& x, const std::string& why) {
  x.clear_result();
  x.mutable_error()->set_code(std::string{result_lost_code});
  x.mutable_error()->set_message(why);
}

std::string data_of_end(const proto::RunEnd& x, const std::string& of,
                        std::string_view prefix) {
  if (auto out = render_end(x, prefix, of); out.size() <= max_event_data)
    return out;
  auto shorter = x;
  if (!x.result().empty())
    mark_result_lost(shorter, "it does not fit into the 16 KiB of an event");
  // Escapes make a text up to six times as long.
  auto& error = *shorter.mutable_error();
  error.set_message(clean_utf8(error.message(), max_end_note_bytes));
  return render_end(shorter, prefix, of);
}

std::string note_of_end(const proto::RunEnd& x) {
  auto out = x.error().code().empty() ? x.result() : x.error().message();
  if (has_failed(x.state()) && !x.cause().text().empty())
    out = x.cause().text();
  else if (has_lost_result(x))
    out.insert(0, result_lost_prefix);
  else if (x.result().size() > max_end_note_bytes)
    out.insert(0, std::string{result_lost_prefix}
                    + "a node passes on at most 1000 bytes; it begins: ");
  return clean_utf8(out, max_end_note_bytes);
}

void set_result_from_note(proto::RunEnd& x, const std::string& note) {
  if (note.starts_with(result_lost_prefix))
    mark_result_lost(x, note.substr(result_lost_prefix.size()));
  else
    x.set_result(note);
}

} // namespace coppice
