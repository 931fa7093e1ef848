// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// Internal to server and upstreams, since Boost takes long to compile.

#include "gateway/http/message.hpp"
#include "runtime/text/strings.hpp"

#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/http/error.hpp>

#include <algorithm>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>

namespace coppice::http {

/// Collects what Beast's parser finds in a message, in the types of the
/// gateway. Fields after a chunked body are dropped: all decisions are made
/// before they arrive.
template <bool IsRequest>
class message_parser : public boost::beast::http::basic_parser<IsRequest> {
public:
  /// Set for a request.
  std::string method;
  std::string target;
  /// 10 or 11.
  unsigned version = 11;
  /// Set for an answer.
  unsigned status = 0;
  /// Names are in lower case for a request, and as sent for an answer.
  header_list headers;
  /// Part of the body that has arrived and was not taken out.
  std::string body;
  /// Maximum size of *body*; beyond it, `put` returns `need_buffer`.
  size_t most = std::numeric_limits<size_t>::max();

private:
  using string_view = boost::beast::string_view;
  using error_code = boost::system::error_code;

  /// Enough for the headers of most messages, so that space is allocated once.
  static constexpr size_t usual_headers = 12;

  /// Up to this size, space for a body is allocated in advance.
  static constexpr uint64_t expected_bytes = uint64_t{64} * 1024;

  void on_request_impl(boost::beast::http::verb, string_view name,
                       string_view what, int number, error_code&) override {
    method.assign(name.data(), name.size());
    target.assign(what.data(), what.size());
    version = static_cast<unsigned>(number);
    headers.reserve(usual_headers);
  }

  void on_response_impl(int code, string_view, int number,
                        error_code&) override {
    status = static_cast<unsigned>(code);
    version = static_cast<unsigned>(number);
    headers.reserve(usual_headers);
  }

  void on_field_impl(boost::beast::http::field, string_view name,
                     string_view value, error_code&) override {
    if (this->is_header_done())
      return;
    std::string_view key{name.data(), name.size()};
    std::string_view text{value.data(), value.size()};
    if constexpr (IsRequest)
      headers.emplace_back(to_lower(key), text);
    else
      headers.emplace_back(key, text);
  }

  void on_header_impl(error_code&) override {
    // nop
  }

  void on_body_init_impl(const boost::optional<uint64_t>& length,
                         error_code&) override {
    if (length)
      body.reserve(static_cast<size_t>(std::min(*length, expected_bytes)));
  }

  size_t on_body_impl(string_view part, error_code& code) override {
    auto n = std::min(part.size(), most - body.size());
    if (n == 0)
      code = boost::beast::http::error::need_buffer;
    body.append(part.data(), n);
    return n;
  }

  void on_chunk_header_impl(uint64_t, string_view, error_code&) override {
    // nop
  }

  size_t on_chunk_body_impl(uint64_t, string_view part,
                            error_code& code) override {
    return on_body_impl(part, code);
  }

  void on_finish_impl(error_code&) override {
    // nop
  }
};

} // namespace coppice::http
