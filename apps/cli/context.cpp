// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command.hpp"
#include "apps/render/text.hpp"
#include "runtime/text/duration.hpp"

#include <chrono>

namespace coppice {

namespace {

using clock = std::chrono::steady_clock;

/// Reports, once, that a command is waiting and why.
class waiting_note {
public:
  explicit waiting_note(context& ctx) : ctx_(&ctx) {
    // nop
  }

  void operator()(const error& x) {
    auto now = clock::now();
    if (now - last_ > std::chrono::seconds{2})
      since_ = now; // A different problem.
    last_ = now;
    if (!said_ && now - since_ > std::chrono::seconds{5}) {
      said_ = true;
      ctx_->complain(x.message + "; trying again");
    }
  }

private:
  context* ctx_;
  clock::time_point since_;
  clock::time_point last_;
  bool said_ = false;
};

} // namespace

client& context::cluster() {
  if (!client_) {
    client_ = std::make_unique<client>(how_);
    client_->on_trouble(waiting_note{*this});
  }
  return *client_;
}

cli_result<proto::Reply> context::ask(proto::Request request) {
  return take_reply(cluster().ask(std::move(request)));
}

cli_result<proto::Reply> context::take_reply(result<proto::Reply> answer) {
  if (!answer)
    return complain_of_silence(answer.error());
  if (answer.value().has_error()) {
    complain(answer.value().error().message());
    return exit_code::refused;
  }
  return std::move(answer.value());
}

void context::note_age(const proto::Reply& reply) {
  if (!reply.has_age_ms())
    return;
  err << "coppice: ";
  if (reply.age_ms() == 0)
    err << "up to date with the leader";
  else if (reply.age_ms() < 0)
    err << "possibly outdated: this manager has not heard from a leader since "
           "it started";
  else
    err << "as of "
        << format_duration(std::chrono::milliseconds{reply.age_ms()})
        << " ago, when this manager was last known to be up to date";
  err << "; the progress of running tasks is not shown" << std::endl;
}

exit_code context::complain_of_silence(const error& why) {
  std::string hint;
  if (why.code == ec::unreachable)
    hint = std::string{"; is its node running? "}
           + (is_loopback(how_.address) ? "'coppice node' starts one. " : "")
           + "To use another one, set --connect or COPPICE_ADDRESS";
  complain(why.message + hint);
  return exit_code::no_cluster;
}

void context::complain(const std::string& what) {
  err << "coppice: " << printable(what) << std::endl;
}

} // namespace coppice
