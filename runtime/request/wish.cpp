// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/request/wish.hpp"

#include "runtime/flow/flow_start.hpp"
#include "runtime/share/product_limits.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/utf8.hpp"

#include <chrono>
#include <set>

namespace coppice {

namespace {

/// Just below the limit for the text of an event.
constexpr size_t longest_wish = 900;

std::string of_drain(const proto::DrainRequest& x) {
  auto time = std::chrono::milliseconds{x.deadline_ms()};
  return "drain node " + x.node()
         + (time.count() > 0 ? " within " + format_duration(time) : "");
}

std::string of_managers(const proto::ManagerRequest& x) {
  if (x.has_add())
    return "add manager " + x.add().name() + " at " + x.add().address();
  if (x.has_remove())
    return "remove manager " + x.remove();
  return "make manager " + x.transfer() + " the leader of "
         + (x.of_group().empty() ? "cluster" : x.of_group());
}

std::string of_token(const proto::TokenCommand& x) {
  return x.has_created() ? "create token " + x.created().name()
                         : "revoke token " + x.revoked();
}

std::string of_sign_in(const proto::SignInRequest& x) {
  return x.has_open()         ? "sign in to the dashboard"
         : x.has_close()      ? "sign out of the dashboard"
         : x.is_for_browser() ? "create a token for the dashboard"
                              : "create a token for Python";
}

std::string of_invitation(const proto::Identity& x) {
  return "invite " + to_lower(proto::Identity::Kind_Name(x.kind())) + ' '
         + x.name()
         + (x.kind() == proto::Identity::CLIENT
              ? " as " + to_lower(proto::TokenRole_Name(x.role()))
              : "");
}

std::string of_trust(const proto::TrustRequest& x) {
  return x.has_revoke()    ? "revoke the credentials of " + x.revoke()
         : x.has_replace() ? "replace the CA"
                           : "end the trust in the former CA";
}

std::string of_service(const proto::ServiceRequest& x) {
  switch (x.action_case()) {
    case proto::ServiceRequest::kApply:
      return "apply service " + x.apply().name();
    case proto::ServiceRequest::kRemove:
      return "remove service " + x.remove();
    case proto::ServiceRequest::kStop:
      return "stop service " + x.stop();
    case proto::ServiceRequest::kPin:
      return {};
    case proto::ServiceRequest::kKill:
      return "kill service " + x.kill();
    case proto::ServiceRequest::kStart:
      return "start service " + x.start();
    case proto::ServiceRequest::kRestart:
      return "restart service " + x.restart();
    default:
      return "move service " + x.move();
  }
}

template <class Names>
void add_names(std::string& out, const char* what, const Names& names) {
  for (auto& x : names)
    out += (out.empty() ? "" : ", ") + std::string{what} + x;
}

template <class Items>
void add_items(std::string& out, const char* what, const Items& items) {
  for (auto& x : items)
    out += (out.empty() ? "" : ", ") + std::string{what} + x.name();
}

std::string of_definitions(const proto::DefinitionCommand& x) {
  std::string put;
  add_items(put, "flow ", x.put());
  add_items(put, "trigger ", x.put_triggers());
  add_items(put, "calendar ", x.put_calendars());
  std::string gone;
  add_names(gone, "flow ", x.remove());
  add_names(gone, "trigger ", x.remove_triggers());
  add_names(gone, "calendar ", x.remove_calendars());
  std::string paused;
  add_names(paused, "trigger ", x.pause());
  std::string resumed;
  add_names(resumed, "trigger ", x.resume());
  std::string discarded;
  add_names(discarded, "trigger ", x.discard());
  std::string out;
  auto add = [&](const std::string& names, const char* what) {
    if (!names.empty())
      out += (out.empty() ? "" : "; ") + std::string{what} + names;
  };
  add(put, "define ");
  add(gone, "remove ");
  add(paused, "pause ");
  add(resumed, "resume ");
  add(discarded, "discard the backlog of ");
  return out;
}

std::string kind_name(const proto::Request& x) {
  auto* which = proto::Request::descriptor()->FindFieldByNumber(x.kind_case());
  return which ? which->name() : "nothing";
}

std::string of_part(const proto::PartRequest& x) {
  std::string part;
  for (auto& name : x.path())
    part += (part.empty() ? "part " : "/") + name;
  auto of_node = (part.empty() ? "node " : part + " of node ") + x.node();
  switch (x.action_case()) {
    case proto::PartRequest::kRestart:
      return "restart " + of_node;
    case proto::PartRequest::kKill:
      return "kill " + of_node;
    case proto::PartRequest::kSend:
      return "send request '" + kind_name(x.send()) + "' to " + of_node;
    case proto::PartRequest::kLogLevel:
      return "set the log level of " + of_node + " to " + x.log_level().level();
    default:
      return {};
  }
}

std::string wish(const proto::Request& x) {
  switch (x.kind_case()) {
    case proto::Request::kDrain:
      return of_drain(x.drain());
    case proto::Request::kRelease:
      return "release node " + x.release().node();
    case proto::Request::kForgetNode:
      return "forget node " + x.forget_node().node();
    case proto::Request::kStopNode:
      return "stop node " + x.stop_node().node();
    case proto::Request::kManager:
      return of_managers(x.manager());
    case proto::Request::kBind:
      return "store new tasks of product " + x.bind().product() + " in shard "
             + std::to_string(x.bind().shard());
    case proto::Request::kLimits:
      return "give product " + x.limits().product() + ' '
             + describe(x.limits().change());
    case proto::Request::kPerson:
      return "change the products or the account of " + x.person().name();
    case proto::Request::kInvited:
      return of_invitation(x.invited().holder());
    case proto::Request::kSignIn:
      return of_sign_in(x.sign_in());
    case proto::Request::kToken:
      return of_token(x.token().change());
    case proto::Request::kTrust:
      return of_trust(x.trust());
    case proto::Request::kService:
      return of_service(x.service());
    case proto::Request::kRegenerate:
      return "regenerate " + x.regenerate().target();
    case proto::Request::kChangeFlows:
      return of_definitions(x.change_flows().change());
    case proto::Request::kPart:
      return of_part(x.part());
    default:
      return {};
  }
}

} // namespace

std::string wish_of(const proto::Request& x) {
  return std::string{utf8_prefix(wish(x), longest_wish)};
}

std::string service_in(const proto::ServiceRequest& x) {
  switch (x.action_case()) {
    case proto::ServiceRequest::kApply:
      return x.apply().name();
    case proto::ServiceRequest::kMove:
      return x.move().substr(0, x.move().find('/'));
    case proto::ServiceRequest::kPin:
      return x.pin().service();
    case proto::ServiceRequest::kKill:
      return x.kill().substr(0, x.kill().find('/'));
    case proto::ServiceRequest::kStop:
      return x.stop();
    case proto::ServiceRequest::kStart:
      return x.start();
    case proto::ServiceRequest::kRestart:
      return x.restart();
    default:
      return x.remove();
  }
}

std::string only_product_in(const proto::DefinitionCommand& x) {
  std::set<std::string> all;
  for (auto& flow : x.put())
    all.insert(product_of_flow(flow.name()));
  for (auto& trigger : x.put_triggers())
    all.insert(product_of_flow(trigger.name()));
  for (auto* names : {&x.remove(), &x.remove_triggers(), &x.pause(),
                      &x.resume(), &x.discard()})
    for (auto& name : *names)
      all.insert(product_of_flow(name));
  return all.size() == 1 ? *all.begin() : "";
}

} // namespace coppice
