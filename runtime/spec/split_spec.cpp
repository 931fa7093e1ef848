// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/split_spec.hpp"

#include "runtime/files/file_object.hpp"
#include "runtime/fill/item_fields.hpp"
#include "runtime/fill/payload_texts.hpp"
#include "runtime/fill/placeholders.hpp"
#include "runtime/fill/text_filler.hpp"
#include "runtime/spec/payload_check.hpp"
#include "runtime/spec/piece_turns.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <optional>
#include <utility>

namespace coppice {

namespace {

constexpr auto piece_variable = "COPPICE_PIECE";

constexpr auto unstartable_mark = "--coppice-bad-input";

struct allowance {
  double number = 0;
  bool is_share = false;
};

/// Parses "3" or "0.1%".
std::optional<allowance> parse_allowance(const std::string& text) {
  if (text.empty())
    return allowance{};
  allowance out;
  std::string_view rest = text.c_str();
  out.number = take_c_double(rest);
  rest = trim_front(rest, " ");
  out.is_share = rest == "%";
  auto is_digit = text.front() >= '0' && text.front() <= '9';
  auto most = out.is_share ? 100.0 : double{max_pieces};
  auto is_whole = std::floor(out.number) == out.number;
  if (!is_digit || !(rest.empty() || out.is_share) || out.number > most
      || !(is_whole || out.is_share))
    return std::nullopt;
  return out;
}

/// Checks the placeholders, and that no item alone exceeds the limit of a task.
result<> check_texts(proto::TaskSpec spec, size_t max_payload) {
  auto& items = spec.split().items();
  size_t longest = 0;
  for (auto& item : items)
    longest = std::max(longest, item.size());
  size_t added = 0;
  auto find = [&](std::string_view name) -> std::optional<std::string_view> {
    if ((name == "item" || name.starts_with(item_field_prefix))
        && (spec.split().count() == 0
            || !spec.split().stored_items().empty())) {
      added += longest;
      return "";
    }
    if (name == "piece" || name == "pieces" || name == "brace")
      return "";
    return std::nullopt;
  };
  result<> checked = ok();
  for_each_text(spec, [&](const char* field, std::string& text) {
    auto filled = fill_in(with_plain_names(field, text), find);
    if (filled || !checked)
      return;
    auto& name = filled.error().message;
    checked = bad_field(
      field, "has " + in_quotes("{{" + name + "}}")
               + (is_piece_value(name)
                    ? ", but split has no items"
                    : ", which is not known; use piece, pieces or item")
               + ". For two literal braces, write {{{{");
  });
  if (checked && added > max_payload)
    return bad_field("split.items", "would make the task of a piece larger than"
                                    " task.max_payload");
  return checked;
}

bool is_item_field(const text_part& x) {
  return x.is_name && x.text.starts_with(item_field_prefix);
}

/// Makes a request that reaches no service, and carries the reason why not.
void make_unsendable(proto::RequestPayload& x, const error& why) {
  x.clear_method();
  x.set_path("/s/");
  x.set_body(why.message);
}

/// Makes a command that fails on any worker, and carries the reason.
void make_unstartable(proto::ExecPayload& x, const error& why) {
  x.clear_script();
  x.clear_argv();
  x.add_argv("false");
  x.add_argv(unstartable_mark);
  x.add_argv(why.message);
}

/// @param item Null if the job has no items.
void fill_piece(proto::TaskSpec& x, uint32_t number, const proto::Split& split,
                const std::string* item) {
  auto piece = std::to_string(number);
  auto pieces = std::to_string(count_pieces(split));
  std::optional<item_fields> fields;
  auto find = [&](std::string_view name) -> std::string {
    if (name == "piece" || name == "pieces")
      return name == "piece" ? piece : pieces;
    if (!item || name == "item")
      return item ? *item : "";
    auto found = (fields ? *fields : fields.emplace(*item)).find(name);
    return found ? found.value() : ""; // See `check_item_fields`.
  };
  // Only a request or the script of a shell can fail: other texts are plain,
  // and their size is checked.
  text_filler with{find, max_filled_bytes};
  auto okay = with.fill_payload(x, text_filler::pass::piece);
  if (!okay && x.has_exec())
    make_unstartable(*x.mutable_exec(), okay.error());
  else if (!okay)
    make_unsendable(*x.mutable_request(), okay.error());
  if (!x.has_exec())
    return;
  // A piece always gets what identifies it: its number, or its item unless that
  // is a row which gives it a name.
  auto& env = *x.mutable_exec()->mutable_env();
  if (!item || gets_variable(x, piece_variable))
    env[piece_variable] = std::move(piece);
  if (gets_variable(x, "COPPICE_PIECES"))
    env["COPPICE_PIECES"] = std::move(pieces);
  auto is_named_row = split.piece_name().contains(item_field_prefix);
  if (item && (!is_named_row || gets_variable(x, item_variable)))
    env[item_variable] = *item;
}

/// Checks what all pieces have in common.
result<> check_sample_piece(proto::TaskSpec job) {
  if (!job.split().stored_items().empty())
    job.mutable_split()->Clear();
  if (count_pieces(job.split()) == 0)
    for_each_text(job, [](const char*, std::string& text) {
      std::string plain;
      for (auto& part : cut_at_placeholders(text))
        plain += is_item_field(part) ? "{{item}}" : part.source;
      text = plain;
    });
  // An empty list has no sample. This one fits as a program and as a path.
  if (count_pieces(job.split()) == 0)
    job.mutable_split()->add_items(has_files(job.exec()) ? "item" : "/item");
  if (!job.has_request())
    return check_payload(split_spec{std::move(job)}.piece(0));
  // An item that does not fit fails only its own piece, even the first.
  text_filler sample{[](auto) { return std::string{"0"}; }, max_filled_bytes};
  COPPICE_TRY(sample.fill_payload(job, text_filler::pass::piece));
  return check_payload(job);
}

} // namespace

uint32_t count_pieces(const proto::Split& x) {
  return x.items_size() > 0 ? static_cast<uint32_t>(x.items_size()) : x.count();
}

uint32_t count_may_fail(const proto::Split& x) {
  auto may = parse_allowance(x.max_failed()).value_or(allowance{});
  // 29% of 100 must be 29, despite binary fractions.
  auto share = may.number / 100 * count_pieces(x) + 1e-6;
  return static_cast<uint32_t>(may.is_share ? share : may.number);
}

split_spec::split_spec(proto::TaskSpec job) {
  split_.Swap(job.mutable_split());
  job.clear_split();
  job.clear_idempotency_key();
  job.clear_not_before();
  job.clear_delay();
  job.clear_after();
  job.clear_after_any();
  job.clear_after_failure();
  job.clear_paused();
  if (job.exec().files().has_piece())
    job.mutable_exec()->mutable_files()->clear_piece();
  common_.Swap(&job);
}

const std::string& split_spec::item(uint32_t number) const {
  static const std::string none;
  return number < static_cast<uint32_t>(split_.items_size())
           ? split_.items(static_cast<int>(number))
           : none;
}

proto::TaskSpec split_spec::piece(uint32_t number) const {
  auto out = common_;
  if (out.reuse()
      || std::ranges::any_of(out.exec().files().inputs(),
                             &proto::FileInput::is_row))
    out.mutable_exec()->mutable_files()->set_piece(number);
  if (split_.stored_items().empty()) {
    fill_piece(out, number, split_,
               split_.items_size() > 0 ? &item(number) : nullptr);
  } else {
    *out.mutable_split() = split_;
    if (!out.reuse())
      (*out.mutable_exec()->mutable_env())[piece_variable]
        = std::to_string(number);
  }
  return out;
}

uint32_t piece_number(const proto::TaskSpec& x) {
  if (x.exec().files().has_piece())
    return x.exec().files().piece();
  auto found = x.exec().env().find(piece_variable);
  return found == x.exec().env().end()
           ? 0
           : leading_number<uint32_t>(found->second).value_or(0);
}

std::set<std::string> item_fields_in(proto::TaskSpec x) {
  std::set<std::string> out;
  for_each_text(x, [&](const char* field, std::string& text) {
    auto plain = with_plain_names(field, text);
    for (auto& part : cut_at_placeholders(plain))
      if (is_item_field(part))
        out.emplace(part.text);
  });
  return out;
}

std::set<std::string> item_fields_in(const proto::FlowJob& x) {
  auto out = item_fields_in(x.task());
  out.erase("item.result");
  out.erase("item.state");
  return out;
}

result<> check_item_fields(const std::set<std::string>& names,
                           const proto::Split& x) {
  for (auto i = 0; i < x.items_size() && !names.empty(); ++i) {
    const item_fields fields{x.items(i)};
    for (auto& name : names)
      if (auto found = fields.find(name); !found)
        return bad_field("split.items[" + std::to_string(i) + "]",
                         found.error().message);
  }
  return ok();
}

result<> give_item(proto::TaskSpec& x, const std::string& item) {
  const item_fields fields{item};
  for (auto& name : item_fields_in(x))
    if (auto found = fields.find(name); !found)
      return error{ec::invalid_argument, "the item " + found.error().message};
  fill_piece(x, piece_number(x), x.split(), &item);
  x.clear_split();
  return check_startable(x.exec());
}

result<> check_items(const proto::Split& x) {
  for (auto i = 0; i < x.items_size(); ++i) {
    auto field = "split.items[" + std::to_string(i) + "]";
    if (x.items(i).size() > max_item_bytes)
      return bad_field(field, "is longer than 16 KiB; put large data into a"
                              " file and name it");
    if (x.items(i).find('\0') != std::string::npos)
      return bad_field(field, "has a NUL byte; an item must be text");
    COPPICE_TRY(check_text(field, x.items(i)));
  }
  return ok();
}

result<> check_sendable(const proto::RequestPayload& x) {
  if (x.method().empty() && !x.body().empty())
    return error{ec::invalid_argument, x.body()};
  return check_request(x);
}

result<> check_startable(const proto::ExecPayload& x) {
  if (x.argv_size() == 3 && x.argv(1) == unstartable_mark)
    return error{ec::invalid_argument, x.argv(2)};
  return ok();
}

result<> check_split(const proto::TaskSpec& spec, size_t max_payload) {
  if (!spec.has_split())
    return check_payload(spec);
  auto& split = spec.split();
  if (split.count() > 0 && split.items_size() > 0)
    return bad_field("split.count", "and split.items cannot both be given");
  if (!split.stored_items().empty()
      && !(is_object_id(split.stored_items(), object_kind::tree)
           && spec.has_exec() && split.items().empty()))
    return bad_field("split.stored_items",
                     "must name a stored list for a command, without items");
  if (split.count() > max_pieces)
    return bad_field("split.count", "is " + std::to_string(split.count())
                                      + "; at most 10000000 are allowed");
  if (!parse_allowance(split.max_failed()))
    return bad_field("split.max_failed",
                     "is " + in_quotes(split.max_failed())
                       + "; write how many pieces may fail, e.g. 3, or which"
                         " share, e.g. 0.1%");
  COPPICE_TRY(check_items(split));
  COPPICE_TRY(check_texts(spec, max_payload));
  COPPICE_TRY(check_item_fields(item_fields_in(spec), split));
  return check_sample_piece(spec);
}

} // namespace coppice
