// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/render/json.hpp"

#include "apps/render/text.hpp"
#include "runtime/spec/spec_json.hpp"

namespace coppice {

result<proto::TaskSpec> parse_spec(std::string_view json) {
  proto::TaskSpec result;
  if (auto read = read_spec(json, result); !read) {
    auto& why = read.error().message;
    // An encoding error is not about the fields of a spec.
    if (why.starts_with("invalid UTF-8"))
      return read.error();
    return error{ec::invalid_argument,
                 "not a task spec in JSON: " + printable(why)};
  }
  return result;
}

} // namespace coppice
