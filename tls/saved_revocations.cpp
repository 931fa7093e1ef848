// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tls/saved_revocations.hpp"

#include "runtime/access/revocations.hpp"
#include "runtime/os/files.hpp"
#include "tls/credential.hpp"

#include <string_view>

namespace coppice::tls {

namespace {

constexpr std::string_view revocations_file_name = "revoked";

} // namespace

result<proto::TrustRow> load_revocations(const std::filesystem::path& dir) {
  auto file = dir / revocations_file_name;
  proto::TrustRow x;
  if (std::error_code ignored; !std::filesystem::exists(file, ignored))
    return x;
  auto bytes = COPPICE_TRY(read_file(file));
  if (!x.ParseFromString(bytes))
    return error{ec::corrupt_store,
                 file.string()
                   + " is damaged; remove it, and the managers send it again"};
  return x;
}

result<proto::TrustRow> save_revocations(const std::filesystem::path& dir,
                                         const proto::TrustRow& x,
                                         int64_t now_ms) {
  auto all = load_revocations(dir);
  if (!all)
    return all;
  auto before = all.value().SerializeAsString();
  merge_revocations(all.value(), x, now_ms);
  auto after = all.value().SerializeAsString();
  COPPICE_TRY(after == before
                ? ok()
                : save_private_file(dir / revocations_file_name, after));
  return all;
}

} // namespace coppice::tls
