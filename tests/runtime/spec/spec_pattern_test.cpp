// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/spec_pattern.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

namespace {

proto::TaskSpec spec_with(const std::string& key, const std::string& text) {
  proto::TaskSpec x;
  x.set_kind("noop");
  x.set_idempotency_key(key);
  x.set_weight(2);
  x.set_text(text);
  x.set_name("name");
  return x;
}

/// Returns the key of a match, or "none".
std::string match(const proto::TaskSpec& model, const std::string& encoded) {
  const spec_pattern pattern{model, model.SerializeAsString()};
  return std::string{pattern.match(encoded).value_or("none")};
}

} // namespace

CAF_TEST(the key and the text may differ in value and length) {
  for (size_t size : {0, 1, 127, 128, 20'000, 3'000'000})
    CAF_CHECK_EQUAL(
      match(spec_with("a", "b"),
            spec_with("other", std::string(size, 'x')).SerializeAsString()),
      "other");
}

CAF_TEST(no other byte may differ or be missing) {
  auto model = spec_with("K", "T");
  auto bytes = model.SerializeAsString();
  for (size_t i = 0; i < bytes.size(); ++i) {
    auto changed = bytes;
    ++changed[i];
    CAF_CHECK_EQUAL(match(model, changed) != "none",
                    bytes[i] == 'K' || bytes[i] == 'T');
    changed[i] = '\xFF';
    CAF_CHECK_EQUAL(match(model, changed), "none");
    CAF_CHECK_EQUAL(match(model, bytes.substr(0, i)), "none");
  }
  CAF_CHECK_EQUAL(match(model, bytes + "\x18\x02"), "none");
}

CAF_TEST(a key beyond the limit does not match) {
  auto model = spec_with("a", "b");
  const std::string key(256, 'k');
  CAF_CHECK_EQUAL(match(model, spec_with(key, "").SerializeAsString()), key);
  CAF_CHECK_EQUAL(match(model, spec_with(key + 'k', "").SerializeAsString()),
                  "none");
}

CAF_TEST(commands and distributed jobs match nothing) {
  auto job = spec_with("a", "{{piece}}");
  job.mutable_split()->set_count(2);
  auto command = spec_with("a", "");
  command.mutable_exec()->add_argv("true");
  for (auto& x : {job, command})
    CAF_CHECK_EQUAL(match(x, x.SerializeAsString()), "none");
  CAF_CHECK(!spec_pattern{}.match(""));
}
