// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/handlers.hpp"
#include "gateway/api/stream.hpp"
#include "gateway/http/problem.hpp"
#include "runtime/service/service_rules.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <utility>

namespace coppice::api {

namespace {

/// Pause between two looks at a service whose output is followed.
constexpr auto service_output_pause = std::chrono::milliseconds{500};

/// How many reads in a row may fail: enough for an instance to get a new node.
constexpr int most_failed_reads = 120;

/// Returns the node that has an instance, or had it last; empty if none had.
std::string node_of_instance(const proto::ServiceRow& row, uint32_t instance) {
  for (auto& x : row.places())
    if (x.instance() == instance)
      return x.node().empty() ? x.last_node() : x.node();
  return {};
}

/// The output of one instance. Each round finds its node, and reads what is new
/// there. After a move it reads the rest on the former node first.
class service_output : public stream {
public:
  service_output(proto::ServiceLogRequest what, bool follows)
    : what_(std::move(what)),
      follows_(follows) {
    // nop
  }

  proto::Request next() override {
    proto::Request x;
    if (phase_ == phase::finding)
      x.mutable_services();
    else
      *x.mutable_service_log() = reads_.at(node_);
    return x;
  }

  step on_reply(const proto::Reply& x) override {
    if (x.has_error())
      return on_refusal(x.error());
    return phase_ == phase::finding ? on_services(x.services())
                                    : on_output(x.service_log());
  }

private:
  enum class phase { finding, reading, reading_former };

  step on_services(const proto::ServicesReply& x) {
    auto row = std::ranges::find_if(x.services(), [&](auto& y) {
      return y.spec().name() == what_.service();
    });
    if (row == x.services().end())
      return end_with(
        {ec::not_found, "there is no service '" + what_.service() + "'"});
    if (row->spec().form() == proto::NATIVE_SERVICE)
      return end_with(
        {ec::conflict, "a native service writes to the log of its node"});
    auto n = instances_of(row->spec());
    if (what_.node().empty() && what_.instance() >= n)
      return end_with({ec::not_found, "service " + what_.service()
                                        + " has no instance above "
                                        + std::to_string(n - 1)});
    owner_ = what_.node().empty() ? node_of_instance(*row, what_.instance())
                                  : what_.node();
    if (owner_.empty())
      return end_round(begin());
    if (node_.empty() || node_ == owner_)
      read_owner();
    else
      phase_ = phase::reading_former;
    return {};
  }

  step on_output(const proto::ServiceLogReply& x) {
    failures_ = 0;
    auto out = begin();
    auto& read = reads_.at(node_);
    read.clear_tail();
    read.clear_marks();
    for (auto& part : x.parts()) {
      auto& mark = *read.add_marks();
      mark.set_file(part.file());
      mark.set_offset(part.next());
      if (part.left_out() > 0)
        out.part += remark(std::to_string(part.left_out())
                           + " bytes of the output are left out here");
      out.part += part.data();
    }
    if (x.has_more())
      return out;
    return phase_ == phase::reading_former ? move_on(std::move(out))
                                           : end_round(std::move(out));
  }

  step on_refusal(const proto::Error& x) {
    if (!began_)
      return {refused(x), {}, true};
    if (phase_ == phase::reading_former)
      return move_on({});
    if (follows_ && ++failures_ < most_failed_reads)
      return end_round({});
    step out;
    out.ends = out.cut = true;
    return out;
  }

  void read_owner() {
    phase_ = phase::reading;
    node_ = owner_;
    reads_.try_emplace(node_, what_).first->second.set_node(node_);
  }

  step move_on(step out) {
    read_owner();
    out.part += remark("the instance has moved to node " + node_);
    return out;
  }

  step end_round(step out) {
    phase_ = phase::finding;
    out.ends = !follows_;
    out.pause = service_output_pause;
    return out;
  }

  step end_with(const error& why) const {
    if (began_)
      return {std::nullopt, remark(why.message), true};
    return {http::problem(why), {}, true};
  }

  step begin() {
    step out;
    if (std::exchange(began_, true))
      return out;
    out.head = http::response{
      200,
      "text/plain; charset=utf-8",
      {{"Cache-Control", "no-store"}, {"X-Content-Type-Options", "nosniff"}},
      {}};
    out.head->endless = follows_;
    return out;
  }

  static std::string remark(const std::string& text) {
    return "\n[coppice: " + text + "]\n";
  }

  proto::ServiceLogRequest what_;
  bool follows_;
  phase phase_ = phase::finding;
  /// The node that is read, and the one that has the instance.
  std::string node_;
  std::string owner_;
  /// The next request to each node: the instance may come back to one.
  std::map<std::string, proto::ServiceLogRequest> reads_;
  bool began_ = false;
  int failures_ = 0;
};

} // namespace

result<stream_ptr> open_service_output(const call& x) {
  auto instance = number(x, "instance", max_service_instances - 1);
  if (!instance)
    return instance.error();
  auto tail = number(x, "tail", 1'000'000'000);
  if (!tail)
    return tail.error();
  auto follow = flag(x, "follow");
  if (!follow)
    return follow.error();
  proto::ServiceLogRequest what;
  what.set_service(x.path.at("name"));
  what.set_node(std::string{x.parameter("node").value_or("")});
  what.set_instance(instance.value());
  if (x.parameter("tail"))
    what.set_tail(tail.value());
  return with_life_signs(
    x, std::make_unique<service_output>(std::move(what), follow.value()));
}

} // namespace coppice::api
