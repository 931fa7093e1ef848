// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/handlers.hpp"
#include "gateway/api/stream.hpp"
#include "gateway/http/problem.hpp"
#include "runtime/output/output_reader.hpp"
#include "runtime/output/service_reader.hpp"
#include "runtime/refusal.hpp"
#include "runtime/service/service_rules.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace coppice::api {

namespace {

using namespace std::chrono_literals;

/// Pause after a question that the cluster has not answered.
constexpr auto output_pause = 250ms;

/// How many questions in a row may fail: enough for a node to restart.
constexpr int most_output_failures = 40;

/// How much of a range one question fetches.
constexpr uint32_t part_bytes = 256 * 1024;

/// The header `Range`.
struct byte_range {
  uint64_t from = 0;
  uint64_t until = UINT64_MAX;
  /// Instead of those: its size, at the end of the output.
  std::optional<uint64_t> last{};
};

http::response output_head(unsigned status, uint32_t attempt) {
  http::response out{
    status,
    "text/plain; charset=utf-8",
    {{"Cache-Control", "no-store"}, {"X-Content-Type-Options", "nosniff"}},
    {}};
  // Only the output of an attempt has ranges.
  if (attempt != 0) {
    out.headers.emplace_back("Accept-Ranges", "bytes");
    out.headers.emplace_back("Coppice-Attempt", std::to_string(attempt));
  }
  return out;
}

/// Ends an answer so that it does not look complete.
stream::step cut_off() {
  return {std::nullopt, {}, true, 0ms, true};
}

/// Output as text, with notes in brackets where there is more to say.
template <class Reader>
class log_stream : public stream {
public:
  template <class Order>
  log_stream(Order order, bool follows)
    : follows_(follows),
      reader_(std::move(order)) {
    // nop
  }

  proto::Request next() override {
    if (!is_incomplete_)
      return reader_.next();
    proto::Request nothing;
    nothing.mutable_get();
    return nothing;
  }

  step on_reply(const proto::Reply& x) override {
    // A step of its own, because a cut drops the part that is on its way.
    if (is_incomplete_)
      return cut_off();
    auto said = reader_.on_reply(x);
    step out;
    for (auto& item : said.items)
      add(item, out.part);
    if (said.failure && !began_ && out.part.empty())
      return {problem_of(said), {}, true};
    failures_ = said.failure ? failures_ + 1 : 0;
    if (said.failure && (said.ends || failures_ >= most_output_failures)) {
      add_note(said.failure->message, out.part);
      is_incomplete_ = true;
    } else {
      out.ends = said.ends;
      out.pause = said.failure ? output_pause : said.pause;
    }
    auto may_begin = out.ends || !out.part.empty() || reader_.has_waited();
    if (may_begin && !std::exchange(began_, true)) {
      out.head = output_head(200, attempt());
      out.head->endless = follows_;
    }
    return out;
  }

private:
  uint32_t attempt() const {
    if constexpr (requires { reader_.attempt(); })
      return reader_.attempt();
    return 0;
  }

  static http::response problem_of(const output_step& x) {
    return x.is_removed ? http::problem(410, "not_found", x.failure->message)
                        : http::problem(*x.failure);
  }

  void add(const output_item& x, std::string& out) {
    if (x.what == output_item::kind::data) {
      out += x.text;
      is_in_line_ = !x.text.ends_with('\n');
    } else if (x.missing_bytes > 0) {
      add_note(std::to_string(x.missing_bytes)
                 + " bytes of the output are left out here: " + x.text,
               out);
    } else if (x.what != output_item::kind::remark) {
      add_note(x.text, out);
    }
  }

  void add_note(const std::string& text, std::string& out) {
    if (std::exchange(is_in_line_, false))
      out += '\n';
    out += "[coppice: " + text + "]\n";
  }

  bool follows_;
  Reader reader_;
  int failures_ = 0;
  bool began_ = false;
  bool is_in_line_ = false;
  /// The note that says why has been sent; the cut follows.
  bool is_incomplete_ = false;
};

/// A range of the output of one attempt. Where there is no such output, as for
/// a distributed job, the answer is that to a request without a range.
class range_stream : public stream {
public:
  range_stream(const output_order& order, byte_range range)
    : id_(order.name),
      attempt_(order.attempt),
      range_(range),
      whole_(order, false) {
    // nop
  }

  proto::Request next() override {
    if (is_whole_)
      return whole_.next();
    proto::Request x;
    auto& log = *x.mutable_log();
    log.set_id(id_);
    log.set_attempt(attempt_);
    log.set_offset(range_.from);
    log.set_limit(static_cast<uint32_t>(
      std::min<uint64_t>(range_.until - range_.from, part_bytes)));
    return x;
  }

  step on_reply(const proto::Reply& x) override {
    if (is_whole_)
      return whole_.on_reply(x);
    if (began_)
      return x.has_error() ? on_refusal(x.error()) : go_on(x.log());
    auto last = std::exchange(range_.last, std::nullopt);
    is_whole_
      = x.has_error() || x.log().missing() || (last && *last >= x.log().size());
    if (is_whole_)
      return {};
    // Stays with this attempt, even if there is a later one.
    attempt_ = x.log().attempt();
    if (!last)
      return begin(x.log());
    range_.from = x.log().size() - *last;
    return {};
  }

private:
  step begin(const proto::LogReply& x) {
    auto size = x.data().size();
    if (size == 0) {
      auto refused = http::problem(
        416, "range_not_satisfiable",
        x.complete() ? "the output ends before this range"
                     : "the output has not reached this range yet");
      refused.headers.emplace_back("Content-Range",
                                   "bytes */" + std::to_string(x.size()));
      return {std::move(refused), {}, true, 0ms};
    }
    began_ = true;
    range_.from = x.next();
    range_.until = std::max(x.next(), std::min(range_.until, x.size()));
    auto result = output_head(206, attempt_);
    result.headers.emplace_back("Content-Range",
                                "bytes " + std::to_string(x.next() - size) + '-'
                                  + std::to_string(range_.until - 1) + "/*");
    if (range_.from < range_.until)
      return {std::move(result), x.data()};
    result.body = x.data();
    return {std::move(result), {}, true, 0ms};
  }

  step go_on(const proto::LogReply& x) {
    // A range cannot leave out what was not kept.
    if (x.data().empty() || x.next() - x.data().size() != range_.from)
      return cut_off();
    failures_ = 0;
    auto part = x.data().substr(0, range_.until - range_.from);
    range_.from += part.size();
    return {std::nullopt, std::move(part), range_.from == range_.until};
  }

  step on_refusal(const proto::Error& x) {
    auto code = code_of(x);
    auto passes = code == ec::not_leader || code == ec::unreachable
                  || code == ec::deadline_exceeded || code == ec::overloaded;
    if (passes && ++failures_ < most_output_failures)
      return {std::nullopt, {}, false, output_pause};
    return cut_off();
  }

  std::string id_;
  uint32_t attempt_;
  /// What is left to send.
  byte_range range_;
  log_stream<output_reader> whole_;
  bool is_whole_ = false;
  bool began_ = false;
  int failures_ = 0;
};

/// Reads "bytes=FIRST-", "bytes=FIRST-LAST" and "bytes=-COUNT". For other
/// ranges the whole output is sent, as HTTP demands.
std::optional<byte_range> read_range(std::string_view text) {
  constexpr std::string_view unit = "bytes=";
  if (!text.starts_with(unit))
    return std::nullopt;
  text.remove_prefix(unit.size());
  auto dash = text.find('-');
  if (dash == std::string_view::npos)
    return std::nullopt;
  auto first = parse_number<uint64_t>(text.substr(0, dash));
  auto tail = text.substr(dash + 1);
  auto last = tail.empty() ? UINT64_MAX - 1 : parse_number<uint64_t>(tail);
  if (!last || *last == UINT64_MAX)
    return std::nullopt;
  if (dash == 0 && !tail.empty())
    return byte_range{.last = last};
  if (first && *first <= *last)
    return byte_range{*first, *last + 1};
  return std::nullopt;
}

result<output_order> read_output_order(const call& x, std::string name) {
  output_order out{.name = std::move(name),
                   .node = std::string{x.parameter("node").value_or("")}};
  out.attempt = COPPICE_TRY(number(x, "attempt", 1'000'000'000));
  auto tail = COPPICE_TRY(number(x, "tail", 1'000'000'000));
  if (x.parameter("tail"))
    out.tail = tail;
  auto follow = COPPICE_TRY(flag(x, "follow"));
  if (follow)
    out.follow = follow_mode::attempt;
  return out;
}

stream_ptr open_whole_output(const call& x, output_order order) {
  auto follows = order.follow != follow_mode::no;
  return with_life_signs(
    x, std::make_unique<log_stream<output_reader>>(std::move(order), follows));
}

} // namespace

result<stream_ptr> open_logs(const call& x) {
  auto id = COPPICE_TRY(task(x));
  auto what = COPPICE_TRY(read_output_order(x, id));
  auto range = read_range(http::find_header(x.headers, "range"));
  if (range && what.follow == follow_mode::no && !what.tail
      && what.node.empty())
    return stream_ptr{std::make_unique<range_stream>(what, *range)};
  return open_whole_output(x, std::move(what));
}

result<stream_ptr> open_trigger_logs(const call& x) {
  auto name = x.path.at("product") + '/' + x.path.at("name");
  COPPICE_TRY(check_output_name(name));
  auto order = COPPICE_TRY(read_output_order(x, std::move(name)));
  return open_whole_output(x, std::move(order));
}

result<stream_ptr> open_service_output(const call& x) {
  auto instance = COPPICE_TRY(number(x, "instance", max_service_instances - 1));
  auto asked = COPPICE_TRY(read_output_order(x, x.path.at("name")));
  service_log_order order{{}, asked.follow != follow_mode::no};
  order.what.set_service(asked.name);
  order.what.set_node(asked.node);
  order.what.set_instance(instance);
  if (asked.tail)
    order.what.set_tail(static_cast<uint32_t>(*asked.tail));
  return with_life_signs(
    x, std::make_unique<log_stream<service_reader>>(order, order.follows));
}

} // namespace coppice::api
