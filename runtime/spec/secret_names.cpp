// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/secret_names.hpp"

#include "runtime/text/name_rule.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>

namespace coppice {

bool is_secret_name(std::string_view x) {
  return is_name(x, 64, "_") && (x[0] == '_' || is_plain_letter(x[0]))
         && !x.starts_with("COPPICE_");
}

result<> check_secrets(
  const secret_list& xs,
  const google::protobuf::Map<std::string, std::string>& environment) {
  for (auto& x : xs) {
    // The error omits the value: the user may have written the secret itself.
    if (!is_secret_name(x))
      return error{
        ec::invalid_argument,
        "must be names of files in worker.secrets: up to 64 letters, "
        "digits and _, with no digit or COPPICE_ in front"};
    if (environment.count(x) > 0)
      return error{ec::invalid_argument,
                   "has " + in_quotes(x)
                     + ", which is in the environment, too"};
  }
  return ok();
}

} // namespace coppice
