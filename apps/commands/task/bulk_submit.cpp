// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/task/bulk_submit.hpp"

#include "apps/cli/job_names.hpp"
#include "apps/render/json.hpp"
#include "runtime/json/json_cutter.hpp"
#include "runtime/refusal.hpp"
#include "runtime/spec/dependencies.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/text/user_text.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// Renders the lines that a message is about.
std::string line_range(size_t first, size_t last) {
  if (first == last)
    return "line " + std::to_string(first) + ": ";
  return "lines " + std::to_string(first) + " to " + std::to_string(last)
         + ": ";
}

/// Reads the rest of a line, or a part of a long one, since the writer may take
/// its time between lines.
/// @returns Whether there may be more.
bool next_piece(std::istream& input, std::string& piece) {
  constexpr std::streamsize longest = 1 << 16;
  piece.resize(longest);
  input.getline(piece.data(), longest);
  auto n = static_cast<size_t>(input.gcount());
  auto is_part = n == longest - 1 && input.fail() && !input.eof();
  if (is_part)
    input.clear();
  else if (n > 0 && !input.eof())
    piece[n - 1] = '\n';
  piece.resize(n);
  return input.good();
}

} // namespace

exit_code bulk_submit::run(std::istream& input) {
  if (auto up = ctx_.cluster().connect(); !up)
    return ctx_.complain_of_silence(up.error());
  std::string piece;
  auto more = next_piece(input, piece);
  // UTF-16 is converted as a whole; UTF-8 is submitted as it arrives.
  for (std::string rest; more && declares_utf16(piece); piece += rest)
    more = next_piece(input, rest);
  auto first = read_user_text(std::move(piece), "the input");
  if (!first) {
    ctx_.complain(first.error().message);
    return exit_code::usage;
  }
  piece = std::move(first.value());
  json_cutter cutter;
  std::vector<json_cutter::item> items;
  for (;; more = next_piece(input, piece)) {
    cutter.append(piece, items);
    if (!more)
      cutter.finish(items);
    for (auto& x : std::exchange(items, {}))
      if (unanswered_ == 0)
        add(x.line, x.text);
    // If the node is gone for good, the rest would fail as well.
    if (!more || unanswered_ > 0)
      break;
  }
  flush();
  print_summary();
  if (unanswered_ > 0)
    return exit_code::no_cluster;
  return refused_ > 0 ? exit_code::refused : exit_code::success;
}

void bulk_submit::add(size_t line, const std::string& text) {
  // The input may be several files, each with its own mark.
  auto spec = parse_spec(without_byte_order_mark(text));
  if (!spec) {
    ++refused_;
    ctx_.complain(line_range(line, line) + spec.error().message);
    return;
  }
  // A name may be that of a task on an earlier line, which must exist first.
  if (!check_dependencies(spec.value()))
    flush();
  if (resolve_dependencies(ctx_, spec.value()) != exit_code::success
      || inputs_.store(ctx_, spec.value(), ".", effective_product(spec.value()))
           != exit_code::success) {
    ++refused_;
    return;
  }
  if (spec.value().product().empty())
    spec.value().set_product(ctx_.connection().product);
  if (spec.value().idempotency_key().empty())
    spec.value().set_idempotency_key(make_idempotency_key());
  auto bytes = spec.value().SerializeAsString();
  if (next_.bytes + bytes.size() > batch_bytes)
    send();
  next_.bytes += bytes.size();
  next_.lines.push_back(line);
  next_.request.mutable_submit()->add_specs(std::move(bytes));
  if (next_.lines.size() >= batch_size)
    send();
}

void bulk_submit::send() {
  if (next_.lines.empty())
    return;
  while (sent_.size() >= window)
    receive();
  next_.call = ctx_.cluster().begin(std::move(next_.request));
  sent_.push_back(std::move(next_));
  next_ = batch{};
}

void bulk_submit::receive() {
  auto x = std::move(sent_.front());
  sent_.pop_front();
  auto lines = line_range(x.lines.front(), x.lines.back());
  // One wait is enough to know that nobody answers.
  if (unanswered_ > 0) {
    unanswered_ += x.lines.size();
    ctx_.complain(lines + "the cluster has not confirmed these tasks either");
    return;
  }
  auto reply = ctx_.cluster().finish(x.call);
  if (!reply) {
    unanswered_ += x.lines.size();
    ctx_.complain(lines + reply.error().message);
  } else if (reply.value().has_error()) {
    refused_ += x.lines.size();
    ctx_.complain(lines + reply.value().error().message());
  } else {
    accept(x, reply.value().submit());
  }
}

void bulk_submit::flush() {
  send();
  while (!sent_.empty())
    receive();
}

void bulk_submit::accept(const batch& x, const proto::SubmitReply& reply) {
  auto answered
    = std::min(x.lines.size(), static_cast<size_t>(reply.items_size()));
  unanswered_ += x.lines.size() - answered;
  for (size_t i = 0; i < answered; ++i) {
    auto& item = reply.items(static_cast<int>(i));
    if (item.has_error()) {
      i = refuse(x, i, reply) - 1;
      continue;
    }
    duplicates_ += item.duplicate() ? 1 : 0;
    ids_.push_back(item.id());
    if (output_ == submit_output::nothing)
      continue;
    ctx_.out << (output_ == submit_output::json ? to_json(item) : item.id())
             << "\n";
  }
  ctx_.out.flush();
}

size_t bulk_submit::refuse(const batch& x, size_t begin,
                           const proto::SubmitReply& reply) {
  auto& why = reply.items(static_cast<int>(begin)).error();
  auto end = begin + 1;
  auto goes_on = [&] {
    return end < static_cast<size_t>(reply.items_size()) && end < x.lines.size()
           && x.lines[end] == x.lines[end - 1] + 1
           && reply.items(static_cast<int>(end)).error().message()
                == why.message();
  };
  while (goes_on())
    ++end;
  auto is_known = code_of(why) != ec::deadline_exceeded;
  (is_known ? refused_ : unanswered_) += end - begin;
  ctx_.complain(line_range(x.lines[begin], x.lines[end - 1]) + why.message());
  return end;
}

void bulk_submit::print_summary() {
  if (output_ == submit_output::nothing && refused_ + unanswered_ == 0)
    return;
  ctx_.err << ids_.size() << (ids_.size() == 1 ? " task" : " tasks")
           << " accepted";
  if (duplicates_ > 0)
    ctx_.err << " (" << duplicates_ << " known already)";
  ctx_.err << ", " << refused_ << " refused";
  if (unanswered_ > 0)
    ctx_.err
      << ", " << unanswered_
      << " without an answer: submit the same lines again, those with an "
         "idempotencyKey are not run twice";
  ctx_.err << std::endl;
}

} // namespace coppice
