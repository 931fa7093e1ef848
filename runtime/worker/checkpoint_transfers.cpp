// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/worker/checkpoint_transfers.hpp"

#include "runtime/invariant.hpp"
#include "runtime/refusal.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

// -- the checkpoint that the attempt resumes from -----------------------------

void checkpoint_transfers::resume_from(const proto::CheckpointHead& head) {
  if (head.chunks() > 0 || !head.tree().empty())
    head_ = head;
}

result<> checkpoint_transfers::begin_download() {
  if (!head_)
    return ok();
  if (head_->tree().empty())
    transfer_ = COPPICE_TRY(checkpoint_download::start(*head_));
  resumed_bytes_ = static_cast<int64_t>(head_->size());
  return ok();
}

std::optional<proto::LoadCheckpoint> checkpoint_transfers::take_load_request() {
  auto* download = std::get_if<checkpoint_download>(&transfer_);
  if (!download || std::exchange(is_in_flight_, true))
    return std::nullopt;
  proto::LoadCheckpoint out;
  assign_ref(*out.mutable_ref(), key_);
  *out.mutable_head() = download->head();
  out.set_chunk(download->next());
  return out;
}

result<> checkpoint_transfers::add_chunk(const proto::CheckpointChunk& chunk) {
  auto& download = std::get<checkpoint_download>(transfer_);
  is_in_flight_ = false;
  result<> outcome = ok();
  if (chunk.has_error())
    outcome = to_error(chunk.error());
  else
    outcome = download.add(chunk.data());
  if (outcome && !download.complete())
    return outcome;
  if (outcome)
    bytes_ = download.take();
  transfer_ = idle{};
  return outcome;
}

std::optional<std::string> checkpoint_transfers::take_bytes() {
  return std::exchange(bytes_, std::nullopt);
}

std::vector<proto::CheckpointHead> checkpoint_transfers::heads() const {
  std::vector<proto::CheckpointHead> out;
  if (head_ && resumed_bytes_ >= 0)
    out.push_back(*head_);
  if (head_ && head_->has_before())
    out.push_back(head_->before());
  return out;
}

// -- the checkpoints that it saves --------------------------------------------

void checkpoint_transfers::save(run_checkpoint x) {
  COPPICE_AUDIT(!is_downloading());
  last_save_failure_.clear();
  if (is_uploading())
    next_ = std::move(x);
  else
    begin_upload(std::move(x));
}

void checkpoint_transfers::begin_upload(run_checkpoint x) {
  is_replay_ = x.is_replay;
  info_ = std::move(x.info);
  if (x.tree)
    transfer_.emplace<checkpoint_upload>(key_, ++version_, std::move(*x.tree),
                                         std::move(x.progress));
  else
    transfer_.emplace<checkpoint_upload>(key_, ++version_, std::move(x.bytes),
                                         std::move(x.progress));
}

std::optional<proto::CheckpointCommand> checkpoint_transfers::take_chunk() {
  auto* upload = std::get_if<checkpoint_upload>(&transfer_);
  if (!upload || std::exchange(is_in_flight_, true))
    return std::nullopt;
  auto out = upload->chunk();
  out.set_attempt(key_.attempt);
  if (out.last() && info_)
    *out.mutable_info() = *info_;
  return out;
}

bool checkpoint_transfers::confirm_chunk() {
  is_in_flight_ = false;
  return std::get<checkpoint_upload>(transfer_).stored();
}

void checkpoint_transfers::end_upload() {
  transfer_ = idle{};
  is_in_flight_ = false;
  if (auto next = std::exchange(next_, std::nullopt))
    begin_upload(std::move(*next));
}

void checkpoint_transfers::cancel_uploads() {
  next_.reset();
  end_upload();
}

void checkpoint_transfers::continue_after(uint32_t version) {
  version_ = std::max(version_, version);
}

// -- both directions ----------------------------------------------------------

void checkpoint_transfers::renumber(const attempt_key& key) {
  key_ = key;
  restart();
}

void checkpoint_transfers::restart() {
  is_in_flight_ = false;
  if (auto* upload = std::get_if<checkpoint_upload>(&transfer_))
    upload->restart(++version_);
}

} // namespace coppice
