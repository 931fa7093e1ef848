// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/replies.hpp"

#include "runtime/text/utf8.hpp"

#include <caf/error.hpp>
#include <caf/sec.hpp>

#include <utility>

namespace coppice {

namespace {

std::string say_silence(const caf::error& why) {
  return why == caf::sec::request_timeout
           ? "the replicated log did not answer in time"
           : "the replicated log is restarting";
}

} // namespace

void set_error(proto::Error& out, const error& x) {
  out.set_code(static_cast<uint32_t>(x.code));
  // It may contain a path, which need not be valid UTF-8.
  out.set_message(to_valid_utf8(x.message));
}

error to_error(const proto::Error& x) {
  return {static_cast<ec>(x.code()), x.message()};
}

proto::Reply refusal(const error& x) {
  proto::Reply result;
  set_error(*result.mutable_error(), x);
  return result;
}

proto::Reply refusal(ec code, std::string message) {
  return refusal(error{code, std::move(message)});
}

proto::Error unknown_outcome(const caf::error& why) {
  proto::Error result;
  set_error(result, {ec::deadline_exceeded,
                     "whether this took effect is unknown: " + say_silence(why)
                       + "; try again with the same idempotency key"});
  return result;
}

proto::Error lost_read(const caf::error& why) {
  proto::Error result;
  set_error(result, {ec::not_leader, say_silence(why) + "; try again"});
  return result;
}

std::string other_cluster(const std::string& own, const std::string& node,
                          const std::string& named) {
  return "this is cluster '" + own + "', and node " + node
         + " belongs to cluster '" + named
         + "': see cluster.name in their config files";
}

proto::TaskRef to_ref(const task_id& x) {
  proto::TaskRef result;
  result.set_product(x.product);
  result.set_binding(x.binding);
  result.set_sequence(x.sequence);
  return result;
}

task_id from_ref(const proto::TaskRef& x) {
  return {x.product(), x.binding(), x.sequence()};
}

} // namespace coppice
