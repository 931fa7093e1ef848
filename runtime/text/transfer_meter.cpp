// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/text/transfer_meter.hpp"

#include "runtime/text/duration.hpp"
#include "runtime/text/size_text.hpp"

#include <algorithm>
#include <cmath>

namespace coppice {

std::string transfer_meter::advance(uint64_t done, uint64_t all,
                                    time_point now) {
  using namespace std::chrono_literals;
  // The transfer has restarted.
  if (!samples_.empty() && done < samples_.back().second)
    samples_.clear();
  samples_.emplace_back(now, done);
  while (samples_.size() > 2 && now - samples_[1].first >= 20s)
    samples_.pop_front();
  auto out = render_bytes(done) + " of " + render_bytes(all);
  auto [since, before] = samples_.front();
  if (now - since < 1s || done == before)
    return out;
  auto rate = static_cast<double>(done - before)
              / std::chrono::duration<double>{now - since}.count();
  auto left = static_cast<double>(all - std::min(all, done)) / rate;
  const std::chrono::seconds rounded{std::llround(std::clamp(left, 1.0, 1e9))};
  return out + ", " + render_bytes(static_cast<uint64_t>(rate)) + "/s, "
         + format_duration(
           rounded < 10min ? rounded
                           : std::chrono::round<std::chrono::minutes>(rounded))
         + " left";
}

} // namespace coppice
