// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/file_transfer.hpp"

#include "actors/replies.hpp"
#include "apps/render/text.hpp"
#include "runtime/link/request_window.hpp"

#include <deque>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Sends the requests with up to `window.size()` in flight, and returns their
/// replies in order. The first error is also the reply to all later requests.
/// @param is_unanswered Set if that error means that no manager answered.
std::vector<proto::Reply>
send_pipelined(client& cluster, request_window& window,
               std::vector<proto::Request> xs, bool& is_unanswered) {
  std::vector<proto::Reply> out;
  using std::chrono::steady_clock;
  std::deque<std::pair<client::call_ptr, steady_clock::time_point>> in_flight;
  for (auto next = xs.begin(); out.size() < xs.size(); in_flight.pop_front()) {
    for (; next != xs.end() && in_flight.size() < window.size(); ++next)
      in_flight.emplace_back(cluster.begin(std::move(*next)),
                             steady_clock::now());
    auto reply = cluster.finish(in_flight.front().first);
    window.answered(steady_clock::now() - in_flight.front().second,
                    in_flight.size());
    is_unanswered = !reply;
    out.push_back(reply ? std::move(reply.value()) : refusal(reply.error()));
    if (out.back().has_error())
      out.resize(xs.size(), proto::Reply{out.back()});
  }
  return out;
}

} // namespace

file_transfer::file_transfer(context& ctx, std::string what,
                             std::string_view product)
  : ctx_(ctx),
    label_(std::move(what)),
    show_at_(std::chrono::steady_clock::now() + std::chrono::seconds{1}) {
  access_.ask = [this, window = request_window{}](auto xs) mutable {
    return send_pipelined(ctx_.cluster(), window, std::move(xs),
                          is_unanswered_);
  };
  access_.uploader.set_product(std::string{product});
  access_.on_progress = std::bind_front(&file_transfer::show_progress, this);
}

file_transfer::~file_transfer() {
  clear_line();
}

exit_code file_transfer::fail(const error& why) {
  clear_line();
  if (is_unanswered_)
    return ctx_.complain_of_silence(why);
  ctx_.complain(why.message);
  return why.code == ec::invalid_argument || why.code == ec::conflict
           ? exit_code::usage
           : exit_code::refused;
}

void file_transfer::show_progress(uint64_t done, uint64_t all) {
  auto now = std::chrono::steady_clock::now();
  auto progress = meter_.advance(done, all, now);
  if (label_.empty() || now < show_at_)
    return;
  auto screen = ctx_.err_screen();
  show_at_ = now + std::chrono::milliseconds{screen.is_terminal ? 200 : 5'000};
  auto line = printable(label_) + ": " + progress;
  clear_line();
  has_open_line_ = screen.is_terminal;
  ctx_.err << (has_open_line_ ? clip(line, screen.columns - 1) : line + '\n')
           << std::flush;
}

void file_transfer::clear_line() {
  if (std::exchange(has_open_line_, false))
    ctx_.err << "\r\x1b[K" << std::flush;
}

} // namespace coppice
