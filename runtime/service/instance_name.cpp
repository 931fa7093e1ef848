// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/instance_name.hpp"

#include "runtime/service/service_rules.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <string>

namespace coppice {

result<instance_name> parse_instance_name(std::string_view x) {
  auto slash = x.find('/');
  if (slash == x.npos)
    return instance_name{x, std::nullopt};
  auto digits = x.substr(slash + 1);
  auto number = parse_number<uint32_t>(digits);
  if (!number || *number >= max_service_instances)
    return error{ec::invalid_argument,
                 "the instance must be a number from 0 to "
                   + std::to_string(max_service_instances - 1) + ", not "
                   + in_quotes(digits)};
  return instance_name{x.substr(0, slash), number};
}

} // namespace coppice
