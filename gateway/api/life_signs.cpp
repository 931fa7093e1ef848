// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/stream.hpp"
#include "gateway/http/gzip_writer.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace coppice::api {

namespace {

/// Maximum time between keep-alives. nginx closes a silent response after 60 s.
constexpr std::chrono::seconds max_text_silence{30};

/// Recognises only a plain "gzip", without a q-value. Missing one is harmless,
/// since an unencoded response is still correct.
bool asks_for_gzip(const call& x) {
  for (auto rest = http::find_header(x.headers, "accept-encoding");
       !rest.empty();) {
    auto item = rest.substr(0, rest.find(','));
    rest.remove_prefix(std::min(item.size() + 1, rest.size()));
    item.remove_prefix(std::min(item.find_first_not_of(' '), item.size()));
    if (equals_ignoring_case(item, "gzip"))
      return true;
  }
  return false;
}

/// Sends keep-alives on an idle endless text stream: an empty block with gzip,
/// otherwise a line of text.
class keep_alive_stream : public stream {
public:
  keep_alive_stream(stream_ptr text, bool uses_gzip)
    : text_(std::move(text)),
      uses_gzip_(uses_gzip) {
    // nop
  }

  proto::Request next() override {
    auto x = text_->next();
    silence_ += std::chrono::milliseconds{x.get().wait_ms()
                                          + x.node_tasks().get().wait_ms()};
    return x;
  }

  step on_reply(const proto::Reply& x) override {
    auto out = text_->on_reply(x);
    if (out.head)
      is_endless_ = out.head->endless;
    if (!is_endless_ || out.cut)
      return out;
    silence_ += out.pause;
    auto is_due = !out.part.empty() || silence_ >= max_text_silence;
    if (is_due)
      silence_ = {};
    if (uses_gzip_)
      compress_step(out, is_due);
    else if (is_due)
      add_keep_alive_text(out);
    return out;
  }

private:
  void compress_step(step& out, bool is_due) {
    if (out.head)
      out.head->headers.emplace_back("Content-Encoding", "gzip");
    if (is_due || out.head)
      out.part = gzip_.write(out.part);
    if (out.ends)
      out.part += gzip_.finish();
  }

  void add_keep_alive_text(step& out) {
    if (out.part.empty() && !out.ends)
      out.part
        = std::string{is_mid_line_ ? "\n" : ""} + "[coppice: no new output]\n";
    is_mid_line_ = !out.part.ends_with('\n');
  }

  stream_ptr text_;
  bool uses_gzip_;
  http::gzip_writer gzip_;
  /// Sum of the waits since the last part.
  std::chrono::milliseconds silence_{0};
  bool is_endless_ = false;
  bool is_mid_line_ = false;
};

} // namespace

stream_ptr with_life_signs(const call& x, stream_ptr text) {
  auto uses_gzip = asks_for_gzip(x);
  // An unconfigured nginx uses HTTP/1.0 and has a read timeout, so such clients
  // get keep-alives even without gzip.
  if (!uses_gzip && !x.is_http_1_0)
    return text;
  return std::make_unique<keep_alive_stream>(std::move(text), uses_gzip);
}

} // namespace coppice::api
