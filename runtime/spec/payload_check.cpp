// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/payload_check.hpp"

#include "runtime/flow/flow_start.hpp"
#include "runtime/spec/secret_names.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/spec/task_resources.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <initializer_list>
#include <iterator>

namespace coppice {

namespace {

using spec_t = proto::TaskSpec;

const char* payload_name(spec_t::PayloadCase x) {
  switch (x) {
    case spec_t::kExec:
      return "exec";
    case spec_t::kChecksum:
      return "checksum";
    case spec_t::kSleep:
      return "sleep";
    case spec_t::kText:
      return "text";
    case spec_t::kData:
      return "data";
    case spec_t::kFlow:
      return "flow";
    case spec_t::kRequest:
      return "request";
    case spec_t::PAYLOAD_NOT_SET:
      return "none";
  }
  return "unknown";
}

/// Checks text that is passed to the operating system, where a NUL ends it.
result<> check_system_text(const std::string& field, const std::string& x) {
  if (auto at = x.find('\0'); at != std::string::npos)
    return bad_field(field, "has a NUL byte at offset " + std::to_string(at)
                              + "; the operating system cannot take it");
  return check_text(field, x);
}

result<> check_absolute(const std::string& field, const std::string& x) {
  if (x.empty())
    return bad_field(field, "is missing; give an absolute path");
  if (x.front() != '/')
    return bad_field(field, "is not an absolute path; start it with '/', since "
                            "each node has its own current folder");
  return check_system_text(field, x);
}

result<> check_environment(const proto::ExecPayload& x) {
  for (auto& [name, value] : x.env()) {
    if (name.empty() || name.find('=') != std::string::npos)
      return bad_field("exec.env", "has a name that is empty or contains '='; "
                                   "give NAME and value separately");
    COPPICE_TRY(check_system_text("exec.env name", name));
    COPPICE_TRY(check_system_text("exec.env['" + name + "']", value));
  }
  return ok();
}

result<> check_memory(const proto::ExecLimits& x) {
  auto growth = x.memory_growth();
  if (growth == 0 && x.memory_max_bytes() == 0)
    return ok();
  if (!(growth >= 1 && growth <= 100))
    return bad_field("exec.limits.memory_growth",
                     "must be from 1 to 100: the factor by which the memory "
                     "limit grows for the next attempt");
  if (x.memory_bytes() == 0)
    return bad_field(
      x.memory_max_bytes() != 0 ? "exec.limits.memory_max_bytes"
                                : "exec.limits.memory_growth",
      "needs exec.limits.memory_bytes, the first value of the limit");
  if (x.memory_max_bytes() != 0 && x.memory_max_bytes() < x.memory_bytes())
    return bad_field("exec.limits.memory_max_bytes",
                     "is less than exec.limits.memory_bytes");
  return ok();
}

result<> check_exec(const proto::ExecPayload& x) {
  COPPICE_TRY(check_system_text("exec.script", x.script()));
  if (x.script().empty() && x.argv_size() == 0)
    return bad_field("exec.argv", "is empty; name the program to run and its "
                                  "arguments");
  if (x.script().empty() && x.argv(0).empty())
    return bad_field("exec.argv[0]", "is empty; name the program to run");
  for (auto i = 0; i < x.argv_size(); ++i) {
    auto field = "exec.argv[" + std::to_string(i) + "]";
    COPPICE_TRY(check_system_text(field, x.argv(i)));
  }
  COPPICE_TRY(check_system_text("exec.folder", x.folder()));
  COPPICE_TRY(check_memory(x.limits()));
  COPPICE_TRY(check_resources(x));
  COPPICE_TRY(check_files(x));
  if (auto checked = check_secrets(x.secrets(), x.env()); !checked)
    return bad_field("exec.secrets", checked.error().message);
  return check_environment(x);
}

result<> check_checksum(const proto::ChecksumPayload& x) {
  COPPICE_TRY(check_absolute("checksum.folder", x.folder()));
  COPPICE_TRY(check_absolute("checksum.output", x.output()));
  if (x.output().back() == '/')
    return bad_field("checksum.output", "is a folder; name the file that the "
                                        "list is written to");
  return ok();
}

result<> check_sleep(const proto::SleepPayload& x) {
  COPPICE_TRY(check_duration("sleep.duration", x.duration()));
  return check_system_text("sleep.journal", x.journal());
}

/// Checks that the payload is one of *allowed*.
result<> check_case(const spec_t& spec,
                    std::initializer_list<spec_t::PayloadCase> allowed) {
  std::string names;
  for (auto x : allowed) {
    if (x == spec.payload_case())
      return ok();
    names
      += (names.empty() ? "'" : " or '") + std::string{payload_name(x)} + "'";
  }
  auto field = spec.payload_case() == spec_t::PAYLOAD_NOT_SET
                 ? payload_name(*allowed.begin())
                 : payload_name(spec.payload_case());
  return bad_field(field,
                   spec.payload_case() == spec_t::PAYLOAD_NOT_SET
                     ? "is missing; the kind '" + spec.kind() + "' needs it"
                     : "does not fit the kind '" + spec.kind()
                         + "', which takes " + names);
}

} // namespace

error bad_field(std::string_view field, const std::string& what) {
  return {ec::invalid_argument, std::string{field} + " " + what};
}

result<> check_text(std::string_view field, std::string_view x) {
  if (is_valid_utf8(x))
    return ok();
  return bad_field(field, "is not valid UTF-8; convert it, or use a field of "
                          "bytes");
}

result<> check_duration(std::string_view field,
                        const google::protobuf::Duration& x) {
  constexpr auto max_nanos = 999'999'999;
  if (x.seconds() < 0 || (x.seconds() == 0 && x.nanos() < 0))
    return bad_field(field, "is negative; write 0 to switch it off");
  if (x.nanos() < 0 || x.nanos() > max_nanos)
    return bad_field(field, "is not a valid google.protobuf.Duration; nanos "
                            "must be from 0 to 999999999");
  auto longest
    = std::chrono::duration_cast<std::chrono::seconds>(max_stated_duration);
  if (x.seconds() > longest.count()
      || (x.seconds() == longest.count() && x.nanos() > 0))
    return bad_field(field, "is longer than 10 years; write 0 to switch it "
                            "off");
  return ok();
}

result<> check_request(const proto::RequestPayload& x) {
  constexpr std::string_view methods[]
    = {"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"};
  if (std::ranges::find(methods, x.method()) == std::end(methods))
    return bad_field("request.method",
                     "must be GET, HEAD, POST, PUT, PATCH or DELETE");
  auto is_blank = [](unsigned char c) { return c <= ' ' || c >= 0x7F; };
  if (!x.path().starts_with("/s/") || std::ranges::any_of(x.path(), is_blank))
    return bad_field("request.path",
                     "must be that of a service, /s/NAME/..., without spaces; "
                     "for other servers, run the command curl");
  return check_text("request.body", x.body());
}

result<> check_payload(const spec_t& spec) {
  constexpr auto none = spec_t::PAYLOAD_NOT_SET;
  const std::string_view kind = spec.kind();
  if (kind == "exec") {
    COPPICE_TRY(check_case(spec, {spec_t::kExec}));
    return check_exec(spec.exec());
  }
  if (kind == "checksum") {
    COPPICE_TRY(check_case(spec, {spec_t::kChecksum}));
    return check_checksum(spec.checksum());
  }
  if (kind == "sleep") {
    COPPICE_TRY(check_case(spec, {spec_t::kSleep, none}));
    return check_sleep(spec.sleep());
  }
  if (kind == "request" && spec.has_request())
    return check_request(spec.request());
  if (kind == flow_kind && spec.has_flow())
    return check_run(spec);
  COPPICE_TRY(check_case(spec, {spec_t::kText, spec_t::kData, none}));
  return check_text("text", spec.text());
}

} // namespace coppice
