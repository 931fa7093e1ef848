// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/client/profile.hpp"

#include "runtime/json/proto_json.hpp"
#include "runtime/os/files.hpp"
#include "runtime/text/text_decoder.hpp"
#include "tls/credential.hpp"

namespace coppice {

namespace {

std::string profile_file(const std::filesystem::path& credential) {
  return credential.string() + ".json";
}

} // namespace

result<proto::ClientProfile>
load_profile(const std::filesystem::path& credential) {
  proto::ClientProfile out;
  auto file = profile_file(credential);
  if (std::error_code ignored;
      credential.empty() || !std::filesystem::exists(file, ignored))
    return out;
  auto text = read_file(file);
  if (!text)
    return text.error();
  if (auto read = from_json(decode_lines(text.value()), out); !read)
    return error{ec::invalid_argument, file + ": " + read.error().message};
  return out;
}

result<> save_profile(const std::filesystem::path& credential,
                      const proto::ClientProfile& x) {
  return tls::save_private_file(profile_file(credential), to_json(x) + '\n');
}

} // namespace coppice
