// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/spec_check.hpp"

#include "runtime/spec/capabilities.hpp"
#include "runtime/spec/class_labels.hpp"
#include "runtime/spec/label_rules.hpp"
#include "runtime/spec/option_tables.hpp"
#include "runtime/spec/payload_check.hpp"
#include "runtime/spec/private_queue.hpp"
#include "runtime/spec/script.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/message_text.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/utf8.hpp"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/util/time_util.h>
#include <google/protobuf/wire_format_lite.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>

namespace coppice {

namespace {

constexpr size_t max_product = 128;
constexpr size_t max_kind = 64;
constexpr int max_labels = 16;
constexpr size_t max_task_name = 128;
constexpr uint32_t max_attempts = 1'000;

result<> check_product(const proto::TaskSpec& spec) {
  return check_product_name(spec.product());
}

result<> check_kind_name(std::string_view field, const std::string& name) {
  if (name.empty())
    return bad_field(field, "is missing; name what is to be run, e.g. 'exec'");
  if (!is_name(name, max_kind))
    return bad_field(field, "is " + in_quotes(name)
                              + ", which is not a name; use 1 to 64 letters, "
                                "digits and any of ._-");
  return ok();
}

result<> check_labels(const proto::TaskSpec& spec) {
  if (spec.labels_size() > max_labels)
    return bad_field("labels", "has " + std::to_string(spec.labels_size())
                                 + " rules; at most 16 are allowed");
  for (auto i = 0; i < spec.labels_size(); ++i)
    if (auto rule = parse_label_rule(spec.labels(i)); !rule)
      return bad_field("labels[" + std::to_string(i) + "]",
                       "is " + in_quotes(spec.labels(i))
                         + ", which is not a rule; " + rule.error().message);
  return ok();
}

/// Checks that the class of the task can be stored. Names the field that takes
/// more of the space.
result<> check_class_size(const proto::TaskSpec& spec) {
  if (spec.labels().empty() && spec.exec().secrets().empty()
      && spec.exclude_nodes().empty())
    return ok();
  auto size = packed_size(label_rules_of(spec));
  if (size <= max_packed_label_bytes)
    return ok();
  auto labels = packed_size({spec.labels().begin(), spec.labels().end()});
  return bad_field(2 * labels > size ? "labels"
                   : spec.exclude_nodes_size() > spec.exec().secrets_size()
                     ? "exclude_nodes"
                     : "exec.secrets",
                   "is too long: label rules, node and names of secrets take "
                     + std::to_string(size) + " bytes together; at most "
                     + std::to_string(max_packed_label_bytes)
                     + " are allowed, so use fewer or shorter ones");
}

result<> check_task_name(const proto::TaskSpec& spec) {
  if (spec.name().size() > max_task_name)
    return bad_field("name", "has " + std::to_string(spec.name().size())
                               + " bytes; at most 128 are allowed");
  return check_text("name", spec.name());
}

result<> check_key(const proto::TaskSpec& spec) {
  auto& key = spec.idempotency_key();
  if (key.size() > max_idempotency_key_bytes)
    return bad_field("idempotency_key",
                     "has " + std::to_string(key.size())
                       + " bytes; at most 256 are allowed, so hash what is "
                         "longer");
  return check_text("idempotency_key", key);
}

result<> check_options(const proto::TaskSpec& spec) {
  for (auto& field : option_fields())
    if (field.check != nullptr)
      COPPICE_TRY(field.check(spec));
  return ok();
}

// -- parts that specs and kinds share -----------------------------------------

result<> check_timeouts(const std::string& field, const proto::Timeouts& x) {
  COPPICE_TRY(check_duration(field + ".total", x.total()));
  COPPICE_TRY(check_duration(field + ".no_answer", x.no_answer()));
  return check_duration(field + ".stall", x.stall());
}

result<> check_retry(const std::string& field, const proto::RetryPolicy& x) {
  if (x.attempts() > max_attempts)
    return bad_field(field + ".attempts",
                     "is " + std::to_string(x.attempts())
                       + "; it must be from 1 to 1000, or 0 for the default "
                         "of the kind");
  COPPICE_TRY(check_duration(field + ".backoff", x.backoff()));
  COPPICE_TRY(check_duration(field + ".max_backoff", x.max_backoff()));
  for (auto i = 0; i < x.final_errors_size(); ++i) {
    auto path = field + ".final_errors[" + std::to_string(i) + "]";
    if (x.final_errors(i).empty())
      return bad_field(path, "is empty; name an error code, e.g. 'exit_2'");
    COPPICE_TRY(check_text(path, x.final_errors(i)));
  }
  return ok();
}

result<> check_start(const proto::TaskSpec& x) {
  using google::protobuf::util::TimeUtil;
  if (x.has_not_before() && x.has_delay())
    return bad_field("delay", "and not_before cannot both be given");
  if (x.not_before().seconds() < 0
      || x.not_before().seconds() > TimeUtil::kTimestampMaxSeconds)
    return bad_field("not_before", "is not a date from 1970 to 9999");
  return check_duration("delay", x.delay());
}

/// Refuses a pause above its own maximum: nobody would notice the mistake.
result<> check_pauses(const std::string& field, const proto::RetryPolicy& given,
                      const retry_rule& x) {
  if (x.backoff <= x.max_backoff)
    return ok();
  if (given.has_max_backoff() && !given.has_backoff())
    return bad_field(field + ".max_backoff",
                     "is " + format_duration(x.max_backoff)
                       + ", shorter than the default "
                       + format_duration(x.backoff) + " of " + field
                       + ".backoff; lower that, or raise this");
  return bad_field(field + ".backoff",
                   "is " + format_duration(x.backoff) + ", longer than the "
                     + format_duration(x.max_backoff) + " of " + field
                     + ".max_backoff; raise that, or lower this");
}

/// Returns a text of an encoded spec, or `nullopt` if it is not a spec.
std::optional<std::string> peek_text(std::string_view encoded, int field) {
  using google::protobuf::internal::WireFormatLite;
  google::protobuf::io::CodedInputStream in{
    reinterpret_cast<const uint8_t*>(encoded.data()),
    static_cast<int>(encoded.size())};
  std::string text;
  // If there are several, the last one counts.
  while (auto tag = in.ReadTag()) {
    auto found = WireFormatLite::GetTagFieldNumber(tag) == field;
    if (found ? !WireFormatLite::ReadString(&in, &text)
              : !WireFormatLite::SkipField(&in, tag))
      break;
  }
  return in.ConsumedEntireMessage() ? std::optional{text} : std::nullopt;
}

/// Returns an encoded message with only the fields that have the number
/// *field*.
std::string keep_field(std::string_view encoded, int field) {
  using google::protobuf::internal::WireFormatLite;
  google::protobuf::io::CodedInputStream in{
    reinterpret_cast<const uint8_t*>(encoded.data()),
    static_cast<int>(encoded.size())};
  std::string out;
  size_t begin = 0;
  for (uint32_t tag = 0;
       (tag = in.ReadTag()) != 0 && WireFormatLite::SkipField(&in, tag);) {
    auto end = static_cast<size_t>(in.CurrentPosition());
    if (WireFormatLite::GetTagFieldNumber(tag) == field)
      out += encoded.substr(begin, end - begin);
    begin = end;
  }
  return out;
}

/// Reads a bool field of an encoded message.
bool peek_flag(std::string_view encoded, int field) {
  using google::protobuf::internal::WireFormatLite;
  google::protobuf::io::CodedInputStream in{
    reinterpret_cast<const uint8_t*>(encoded.data()),
    static_cast<int>(encoded.size())};
  uint32_t value = 0;
  while (auto tag = in.ReadTag())
    if (WireFormatLite::GetTagFieldNumber(tag) == field
          ? !in.ReadVarint32(&value)
          : !WireFormatLite::SkipField(&in, tag))
      break;
  return value != 0;
}

error unknown_kind(const std::string& name, const kind_table& kinds) {
  auto known = join(kinds.names(), ", ");
  return bad_field("kind", "is '" + name
                             + "', which no worker has registered; "
                               "known kinds: "
                             + known
                             + ". A kind becomes known when a worker that can "
                               "run it connects");
}

} // namespace

bool needs_run_as(std::string_view encoded) {
  using google::protobuf::internal::WireFormatLite;
  google::protobuf::io::CodedInputStream in{
    reinterpret_cast<const uint8_t*>(encoded.data()),
    static_cast<int>(encoded.size())};
  while (auto tag = in.ReadTag())
    if (WireFormatLite::GetTagFieldNumber(tag)
          == proto::TaskSpec::kRunAsFieldNumber
        || WireFormatLite::GetTagFieldNumber(tag)
             == proto::TaskSpec::kQueueFieldNumber
        || !WireFormatLite::SkipField(&in, tag))
      return true;
  return false;
}

std::string peek_name(std::string_view encoded) {
  return peek_text(encoded, proto::TaskSpec::kNameFieldNumber).value_or("");
}

proto::FlowRun peek_run_time(std::string_view encoded) {
  auto run = peek_text(encoded, proto::TaskSpec::kFlowFieldNumber).value_or("");
  proto::FlowRun out;
  out.set_zone(peek_text(run, proto::FlowRun::kZoneFieldNumber).value_or(""));
  out.mutable_scheduled()->ParseFromString(
    peek_text(run, proto::FlowRun::kScheduledFieldNumber).value_or(""));
  out.set_is_from_file(peek_flag(run, proto::FlowRun::kIsFromFileFieldNumber));
  return out;
}

proto::FlowRun peek_parameters(std::string_view encoded) {
  auto run = peek_text(encoded, proto::TaskSpec::kFlowFieldNumber).value_or("");
  proto::FlowRun out;
  out.ParseFromString(keep_field(run, proto::FlowRun::kParametersFieldNumber));
  out.mutable_flow()->ParseFromString(
    keep_field(peek_text(run, proto::FlowRun::kFlowFieldNumber).value_or(""),
               proto::Flow::kParametersFieldNumber));
  return out;
}

result<std::string> peek_product(std::string_view encoded) {
  auto product = peek_text(encoded, proto::TaskSpec::kProductFieldNumber);
  if (!product)
    return error{ec::invalid_argument,
                 "the spec is not a valid coppice.proto.TaskSpec (garbled "
                 "bytes)"};
  COPPICE_TRY(check_product_name(*product));
  if (product->empty())
    product = default_product;
  return *product;
}

std::string peek_command(std::string_view encoded) {
  using google::protobuf::internal::WireFormatLite;
  constexpr size_t enough = 80;
  google::protobuf::io::CodedInputStream in{
    reinterpret_cast<const uint8_t*>(encoded.data()),
    static_cast<int>(encoded.size())};
  std::string words;
  // The payload follows all small fields, and its words come first in it.
  int wanted = proto::TaskSpec::kExecFieldNumber;
  while (auto tag = in.ReadTag()) {
    if (WireFormatLite::GetTagFieldNumber(tag) != wanted) {
      if (wanted != proto::TaskSpec::kExecFieldNumber
          || !WireFormatLite::SkipField(&in, tag))
        break;
      continue;
    }
    std::string word;
    if (wanted == proto::TaskSpec::kExecFieldNumber) {
      uint32_t ignored = 0;
      if (!in.ReadVarint32(&ignored))
        break;
      wanted = proto::ExecPayload::kArgvFieldNumber;
    } else if (!WireFormatLite::ReadString(&in, &word)) {
      break;
    } else {
      words += (words.empty() ? "" : " ") + word;
    }
    if (words.size() > enough)
      break;
  }
  if (proto::TaskSpec all; words.empty()
                           && wanted != proto::TaskSpec::kExecFieldNumber
                           && parse_message(all, encoded))
    words = first_line_of_script(all.exec().script());
  return clean_utf8(words, enough);
}

std::optional<proto::TaskSpec> peek_rules(std::string_view encoded) {
  using google::protobuf::internal::WireFormatLite;
  google::protobuf::io::CodedInputStream in{
    reinterpret_cast<const uint8_t*>(encoded.data()),
    static_cast<int>(encoded.size())};
  std::string rules;
  for (auto begin = 0; auto tag = in.ReadTag(); begin = in.CurrentPosition()) {
    if (!WireFormatLite::SkipField(&in, tag))
      break;
    auto field = WireFormatLite::GetTagFieldNumber(tag);
    if (field == proto::TaskSpec::kKindFieldNumber
        || field == proto::TaskSpec::kTimeoutsFieldNumber
        || field == proto::TaskSpec::kRetryFieldNumber)
      rules
        += encoded.substr(static_cast<size_t>(begin),
                          static_cast<size_t>(in.CurrentPosition() - begin));
  }
  std::optional<proto::TaskSpec> out{std::in_place};
  if (!in.ConsumedEntireMessage() || !parse_message(*out, rules))
    return std::nullopt;
  return out;
}

result<> check_product_name(std::string_view product) {
  if (product.empty() || is_name(product, max_product))
    return ok();
  return bad_field("product", "is " + in_quotes(product)
                                + ", which is not a name; use 1 to 128 "
                                  "letters, digits and any of ._-, or leave it "
                                  "out for 'default'");
}

bool starts_later(const proto::TaskSpec& spec) {
  return spec.has_not_before() || spec.has_delay();
}

std::vector<std::string> label_rules_of(const proto::TaskSpec& spec) {
  // No worker runs it, so it needs none that can switch to its owner's account.
  if (!spec.queue().empty())
    return {
      label_of_queue({spec.run_as().owner(), spec.product(), spec.queue()})};
  std::vector<std::string> out{spec.labels().begin(), spec.labels().end()};
  if (!spec.node().empty())
    out.push_back(std::string{node_label_prefix} + spec.node());
  for (auto& node : spec.exclude_nodes())
    out.push_back(std::string{other_node_prefix} + node);
  std::ranges::move(capabilities_needed_by(spec), std::back_inserter(out));
  return out;
}

bool may_grow(const proto::TaskSpec& spec) {
  return spec.exec().limits().memory_growth() > 1;
}

std::string_view effective_product(const proto::TaskSpec& spec) {
  return spec.product().empty() ? default_product
                                : std::string_view{spec.product()};
}

result<> check_kind(const proto::KindInfo& x) {
  COPPICE_TRY(check_kind_name("name", x.name()));
  if (x.timeouts().has_attempt() || !x.timeouts().warn_signal().empty()
      || x.retry().retry_on() != proto::RETRY_ON_FAILURE)
    return bad_field("timeouts.attempt",
                     "and retry.retry_on are for tasks, not for kinds");
  COPPICE_TRY(check_timeouts("timeouts", x.timeouts()));
  COPPICE_TRY(check_retry("retry", x.retry()));
  return check_pauses("retry", x.retry(), effective_retry({}, x));
}

result<std::string> check_own_kind(const proto::KindInfo& x) {
  auto checked = check_kind(x);
  if (checked)
    return std::string{};
  auto text = "the task kind " + in_quotes(x.name())
              + " of this program: " + checked.error().message;
  if (!check_kind_name("name", x.name()))
    return error{ec::invalid_argument, text};
  return text;
}

result<> check_spec(const proto::TaskSpec& spec, size_t encoded_size,
                    size_t max_payload, const kind_table& kinds) {
  if (encoded_size > max_payload)
    return bad_field("spec",
                     "has " + std::to_string(encoded_size) + " bytes; at most "
                       + std::to_string(max_payload)
                       + " are allowed (task.max_payload in the config of the "
                         "managers); put large data into a file and name it");
  for (auto* check :
       {check_product, check_labels, check_key, check_task_name, check_options})
    COPPICE_TRY(check(spec));
  COPPICE_TRY(check_kind_name("kind", spec.kind()));
  auto* kind = kinds.find(spec);
  if (!kind)
    return unknown_kind(spec.kind(), kinds);
  if (spec.has_timeouts())
    COPPICE_TRY(check_timeouts("timeouts", spec.timeouts()));
  COPPICE_TRY(check_start(spec));
  if (spec.has_retry())
    COPPICE_TRY(check_retry("retry", spec.retry()));
  COPPICE_TRY(
    check_pauses("retry", spec.retry(), effective_retry(spec, *kind)));
  COPPICE_TRY(check_split(spec, max_payload));
  return check_class_size(spec);
}

} // namespace coppice
