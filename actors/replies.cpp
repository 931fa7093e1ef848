// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/replies.hpp"

#include <caf/error.hpp>
#include <caf/sec.hpp>

namespace coppice {

namespace {

std::string say_silence(const caf::error& why) {
  return why == caf::sec::request_timeout
           ? "the replicated log did not answer in time"
           : "the replicated log is restarting";
}

} // namespace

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
