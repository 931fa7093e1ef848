// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/s3/key_processes.hpp"

#include "runtime/os/other_programs.hpp"

#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/time_util.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace coppice::s3 {

namespace {

constexpr std::chrono::seconds key_process_timeout{30};

/// Keys that never expire may still be replaced.
constexpr int64_t max_key_age_ms = 15 * int64_t{60'000};

/// The output of the process is never quoted, because it may have secrets.
error key_process_error(const std::string& what) {
  return {ec::unreachable,
          "files.keys: its credential_process " + what
            + "; try that command as the user of the node",
          error_cause::bucket};
}

} // namespace

key_processes& key_processes::all() {
  static auto* out = new key_processes; // Threads may outlive `main`.
  return *out;
}

result<access_keys> key_processes::complete(access_keys x, int64_t now_ms) {
  if (x.process.empty())
    return x;
  const std::lock_guard guard{lock_};
  auto& known = by_command_[x.process];
  if (now_ms >= known.renew_ms) {
    if (auto fresh = run(x.process))
      known = std::move(fresh.value());
    else if (now_ms >= known.expires_ms)
      return fresh.error();
    known.renew_ms
      = now_ms + std::min((known.expires_ms - now_ms) / 2, max_key_age_ms);
  }
  x.id = known.keys.id;
  x.secret = known.keys.secret;
  x.token = known.keys.token;
  return x;
}

result<key_processes::printed_keys>
key_processes::run(const std::string& command) {
  namespace util = google::protobuf::util;
  auto text
    = output_of_program({"/bin/sh", "-c", command}, key_process_timeout);
  if (!text)
    return key_process_error("has failed, or took over 30 s");
  google::protobuf::Struct json;
  auto is_json = util::JsonStringToMessage(*text, &json).ok();
  auto& fields = *json.mutable_fields();
  printed_keys out{{fields["AccessKeyId"].string_value(),
                    fields["SecretAccessKey"].string_value(),
                    fields["SessionToken"].string_value()},
                   INT64_MAX};
  if (!is_json || fields["Version"].number_value() != 1 || out.keys.id.empty()
      || out.keys.secret.empty())
    return key_process_error(
      "must print JSON with Version 1, AccessKeyId and SecretAccessKey");
  if (auto& end = fields["Expiration"].string_value(); !end.empty()) {
    google::protobuf::Timestamp time;
    if (!util::TimeUtil::FromString(end, &time))
      return key_process_error("must print its Expiration as in RFC 3339");
    out.expires_ms = util::TimeUtil::TimestampToMilliseconds(time);
  }
  return out;
}

} // namespace coppice::s3
