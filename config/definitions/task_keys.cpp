// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/definitions/task_keys.hpp"

#include "config/node/quoting.hpp"
#include "config/node/values.hpp"
#include "runtime/spec/payload_check.hpp"
#include "runtime/spelling.hpp"

#include <charconv>
#include <cmath>
#include <string>
#include <utility>

namespace coppice {

namespace {

using key_reader = toml_reader::key_reader;

using std::chrono::milliseconds;

/// More than any machine has.
constexpr uint64_t most_memory = uint64_t{1024} << 40;

key_reader command(toml_reader& in, proto::TaskSpec& to) {
  return in.parsed<std::vector<std::string>>(
    [](auto& x) { return parse_words(x); },
    [&to](auto words) {
      to.set_kind("exec");
      for (auto& word : words)
        to.mutable_exec()->add_argv(word);
    });
}

/// Reads a request, such as "POST /s/NAME/path".
key_reader request(toml_reader& in, proto::TaskSpec& to) {
  return [&in, &to](auto& key, auto& x) {
    in.text([&](auto& written) {
      auto blank = written.find(' ');
      if (blank == std::string::npos)
        return in.refuse(
          key, x,
          in_quotes(written)
            + " is not a method and a path, such as POST /s/cache/warm");
      if (to.kind() == "exec")
        return in.refuse(
          key, x, "cannot be used together with 'command'; remove one of them");
      to.set_kind("request");
      auto& out = *to.mutable_request();
      out.set_method(written.substr(0, blank));
      out.set_path(written.substr(blank + 1));
      if (auto okay = check_request(out); !okay)
        in.refuse(key, x, okay.error().message);
    })(key, x);
  };
}

key_reader memory(toml_reader& in, std::function<void(uint64_t)> set) {
  return in.parsed<uint64_t>(
    [](auto& x) {
      return parse_size(x, {1, most_memory});
    },
    std::move(set));
}

key_reader memory_growth(toml_reader& in, proto::TaskSpec& to) {
  return [&in, &to](auto& key, auto& x) {
    auto growth = 0.0;
    if (x.what == toml_value::kind::number)
      std::from_chars(x.text.data(), x.text.data() + x.text.size(), growth);
    if (std::isnan(growth) || growth < 1 || growth > 100)
      return in.refuse(key, x, "must be a number from 1 to 100");
    to.mutable_exec()->mutable_limits()->set_memory_growth(growth);
  };
}

} // namespace

key_reader priority_key(toml_reader& in, std::function<void(int32_t)> set) {
  return [&in, set = std::move(set)](auto& key, auto& x) {
    in.text([&](auto& written) {
      auto is_negative = written.starts_with('-');
      auto found = parse_count(written.substr(is_negative ? 1 : 0), {0, 9});
      if (!found)
        return in.refuse(key, x, in_quotes(written) + " is not from -9 to 9");
      auto n = static_cast<int32_t>(found.value());
      set(is_negative ? -n : n);
    })(key, x);
  };
}

toml_reader::key_readers task_options(toml_reader& in, proto::TaskSpec& to) {
  constexpr milliseconds zero{0};
  return {
    {"label", in.texts([&](auto x) { to.add_labels(x); })},
    {"weight", in.count(1, 1'000, [&](auto x) { to.set_weight(x); })},
    {"priority", priority_key(in, [&](auto x) { to.set_priority(x); })},
    {"pool", in.texts([&](auto x) { to.add_pools(x); })},
    {"attempts",
     in.count(1, 1'000, [&](auto x) { to.mutable_retry()->set_attempts(x); })},
    {"backoff",
     in.duration(zero, [&] { return to.mutable_retry()->mutable_backoff(); })},
    {"timeout",
     in.duration(zero, [&] { return to.mutable_timeouts()->mutable_total(); })},
    {"stall_timeout",
     in.duration(zero, [&] { return to.mutable_timeouts()->mutable_stall(); })},
  };
}

toml_reader::key_readers task_work(toml_reader& in, proto::TaskSpec& to) {
  return {
    {"command", command(in, to)},
    {"request", request(in, to)},
    {"body", in.text([&](auto x) { to.mutable_request()->set_body(x); })},
    {"env",
     [&](auto& key, auto& x) {
       in.texts_by_name (*to.mutable_exec()->mutable_env())(key, x);
     }},
    {"folder", in.text([&](auto x) { to.mutable_exec()->set_folder(x); })},
    {"memory", memory(in,
                      [&](auto x) {
                        to.mutable_exec()->mutable_limits()->set_memory_bytes(
                          x);
                      })},
    {"memory_growth", memory_growth(in, to)},
    {"memory_max",
     memory(in,
            [&](auto x) {
              to.mutable_exec()->mutable_limits()->set_memory_max_bytes(x);
            })},
    {"kind", in.text([&](auto x) { to.set_kind(x); })},
    {"text", in.text([&](auto x) { to.set_text(x); })},
  };
}

bool has_work(const proto::TaskSpec& x) {
  return x.payload_case() != proto::TaskSpec::PAYLOAD_NOT_SET
         || !x.kind().empty();
}

} // namespace coppice
