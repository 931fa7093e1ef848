// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/files/bucket_mark.hpp"

#include "runtime/text/strings.hpp"

#include <algorithm>
#include <string_view>

namespace coppice {

namespace {

constexpr std::string_view restored_suffix = "-restored";

bool owns_folder(const proto::FilesHead& head, uint32_t number) {
  return head.buckets(static_cast<int>(number - 1)).owner() == head.owner();
}

bool has_expired(std::string_view name, int64_t now_ms) {
  return leading_number<int64_t>(name).value_or(now_ms) < now_ms;
}

} // namespace

std::string mark_name(const proto::FilesHead& head, uint32_t number,
                      int64_t until_ms, uint64_t random) {
  auto out = std::to_string(until_ms) + '-' + std::to_string(random);
  return owns_folder(head, number) ? out : out.append(restored_suffix);
}

sorted_marks sort_marks(const std::vector<std::string>& names,
                        const proto::FilesHead& head, uint32_t number,
                        int64_t now_ms) {
  sorted_marks out;
  for (auto& name : names) {
    // Ignore the bucket number: two entries may be the same bucket at different
    // addresses.
    if (std::ranges::count(head.marks(), name, &proto::BucketMark::name) > 0)
      out.own.push_back(name);
    else if (owns_folder(head, number) ? !name.ends_with(restored_suffix)
                                       : !has_expired(name, now_ms))
      out.foreign.push_back(name);
  }
  return out;
}

} // namespace coppice
