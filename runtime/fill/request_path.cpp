// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/fill/request_path.hpp"

#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <string>

namespace coppice {

namespace {

bool is_dot_segment(std::string_view x) {
  auto text = '/' + percent_decode(x).text + '/';
  std::ranges::replace(text, '\\', '/');
  return text == "/./" || text.find("/../") != std::string::npos;
}

} // namespace

result<> check_dot_segments(std::string_view target,
                            const std::vector<size_t>& values) {
  auto path = target.substr(0, target.find_first_of("?#"));
  for (size_t begin = 0; begin < path.size();) {
    auto end = std::min(path.find('/', begin), path.size());
    auto segment = path.substr(begin, end - begin);
    auto value = std::ranges::lower_bound(values, begin);
    if (value != values.end() && *value <= end && is_dot_segment(segment))
      return error{ec::invalid_argument,
                   "a value puts " + in_quotes(segment)
                     + " into the path of the request, which would lead to "
                       "another path; pass it in the query or the body"};
    begin = end + 1;
  }
  return ok();
}

} // namespace coppice
