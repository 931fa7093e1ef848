// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/slurm/step_channel.hpp"

#include <tuple>

namespace coppice::slurm {

void step_channel::send(proto::StepFrame x) {
  x.set_number(++sent_);
  auto& bytes = unacknowledged_.emplace_back();
  // The kernel's limit for arguments and variables is far below that of a
  // frame.
  std::ignore = append_frame(bytes, x);
  unacknowledged_bytes_ += bytes.size();
  output_ += bytes;
}

void step_channel::reconnect() {
  reader_ = {};
  acknowledged_ = 0;
  output_.clear();
  for (auto& bytes : unacknowledged_)
    output_ += bytes;
}

std::string& step_channel::output() {
  auto handled = inbox_.empty() ? received_ : inbox_.front().number() - 1;
  if (output_.empty() && handled > acknowledged_) {
    proto::StepFrame x;
    x.set_acknowledged(acknowledged_ = handled);
    std::ignore = append_frame(output_, x);
  }
  return output_;
}

result<> step_channel::receive(std::string_view bytes) {
  reader_.append(bytes);
  for (;;) {
    auto frame = COPPICE_TRY(reader_.next());
    if (!frame)
      return ok();
    proto::StepFrame x;
    if (!x.ParseFromArray(frame->data(), static_cast<int>(frame->size()))
        || x.number() > received_ + 1 || x.acknowledged() > sent_)
      return error{
        ec::protocol_violation,
        "the other node has sent something else than a step's messages"};
    for (; sent_ - unacknowledged_.size() < x.acknowledged();
         unacknowledged_.pop_front())
      unacknowledged_bytes_ -= unacknowledged_.front().size();
    if (x.number() <= received_)
      continue;
    ++received_;
    if (x.kind_case() == proto::StepFrame::kSignal)
      signals_.push_back(x.signal());
    else
      inbox_.push_back(std::move(x));
  }
}

} // namespace coppice::slurm
