// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/progress/progress_digest.hpp"

#include <utility>

namespace coppice {

progress_digest::progress_digest(const proto::ProgressState& x)
  : tree_(x.progress()),
    changed_ms_(x.progress().changed_ms()),
    named_(x.checkpoint()),
    checkpoint_named_ms_(x.named_ms()),
    result_{x.result(), x.result_lost()},
    has_had_line_error_(x.has_complained()) {
  if (!x.complaint().empty())
    line_error_ = x.complaint();
  if (x.has_output_bytes())
    output_bytes_ = x.output_bytes();
}

bool progress_digest::add(const line_cutter::line& line, int64_t now_ms,
                          std::optional<uint64_t> output_bytes) {
  if (line.truncated)
    return add_truncated(line.text);
  auto event = apply_progress_line(tree_, line.text);
  if (!event)
    return record_line_error(event.error().message);
  if (std::holds_alternative<progress_changed>(event.value())) {
    changed_ms_ = now_ms;
    return !std::exchange(changed_, true);
  }
  if (auto* named = std::get_if<checkpoint_named>(&event.value())) {
    output_bytes_ = output_bytes;
    return add_checkpoint(std::move(named->path), now_ms);
  }
  auto* given = std::get_if<result_given>(&event.value());
  if (!given)
    return false;
  result_ = std::move(*given);
  return !result_.lost.empty()
         && record_line_error("the result is lost: " + result_.lost);
}

std::optional<proto::Progress> progress_digest::take_progress() {
  if (!std::exchange(changed_, false))
    return std::nullopt;
  return progress();
}

std::vector<std::string> progress_digest::take_checkpoints() {
  return std::exchange(checkpoints_, {});
}

std::optional<std::string> progress_digest::take_complaint() {
  return std::exchange(line_error_, std::nullopt);
}

proto::CommandNews progress_digest::take_news() {
  proto::CommandNews out;
  if (auto x = take_progress())
    *out.mutable_progress() = std::move(*x);
  for (auto& path : take_checkpoints())
    out.add_checkpoints(std::move(path));
  if (output_bytes_ && !out.checkpoints().empty()) {
    out.set_output_bytes(*output_bytes_);
    out.set_output_ms(checkpoint_named_ms_);
  }
  out.set_complaint(take_complaint().value_or(""));
  return out;
}

proto::CommandNews progress_digest::take_summary() {
  changed_ = changed_ms_ != 0;
  // No fallback to older files: a newer checkpoint may have been saved.
  checkpoints_.assign(named_.empty() ? 0 : 1, named_);
  auto out = take_news();
  out.set_named_ms(checkpoint_named_ms_);
  return out;
}

proto::ProgressState progress_digest::state() const {
  proto::ProgressState out;
  *out.mutable_progress() = progress();
  out.set_checkpoint(named_);
  out.set_named_ms(checkpoint_named_ms_);
  if (output_bytes_)
    out.set_output_bytes(*output_bytes_);
  out.set_result(result_.text);
  out.set_result_lost(result_.lost);
  out.set_has_complained(has_had_line_error_);
  out.set_complaint(line_error_.value_or(""));
  return out;
}

bool progress_digest::add_checkpoint(std::string path, int64_t now_ms) {
  named_ = path;
  checkpoint_named_ms_ = now_ms;
  auto is_first = checkpoints_.empty();
  std::erase(checkpoints_, path);
  checkpoints_.insert(checkpoints_.begin(), std::move(path));
  if (checkpoints_.size() > max_checkpoints)
    checkpoints_.pop_back();
  return is_first;
}

bool progress_digest::add_truncated(const std::string& text) {
  progress_tree scratch;
  auto event = apply_progress_line(scratch, text);
  if (event && std::holds_alternative<result_given>(event.value()))
    result_ = {"", std::string{result_too_large}};
  return record_line_error("it is too long");
}

bool progress_digest::record_line_error(const std::string& why) {
  if (std::exchange(has_had_line_error_, true))
    return false;
  line_error_ = why;
  return true;
}

} // namespace coppice
