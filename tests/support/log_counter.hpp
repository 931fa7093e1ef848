// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

namespace coppice::test {

/// While it lives, counts the log lines that contain some text.
class log_counter : public spdlog::sinks::base_sink<std::mutex> {
public:
  explicit log_counter(std::string text) : text_(std::move(text)) {
    // Not owned: it ends before the test does.
    std::shared_ptr<spdlog::sinks::sink> own{this, [](auto*) {}};
    before_ = spdlog::default_logger();
    spdlog::set_default_logger(
      std::make_shared<spdlog::logger>("counter", std::move(own)));
  }

  ~log_counter() override {
    spdlog::set_default_logger(before_);
  }

  int count() const {
    return count_;
  }

private:
  void sink_it_(const spdlog::details::log_msg& x) override {
    auto line = std::string_view{x.payload.data(), x.payload.size()};
    count_ += line.find(text_) != std::string_view::npos;
  }

  void flush_() override {}

  std::string text_;
  std::shared_ptr<spdlog::logger> before_;
  std::atomic<int> count_{0};
};

} // namespace coppice::test
