// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/slurm/session.hpp"

#include "apps/cli/complete_nodes.hpp"
#include "apps/commands/commands.hpp"
#include "runtime/text/printable.hpp"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <iostream>

namespace coppice::slurm {

namespace {

result<proto::Reply> checked_reply(result<proto::Reply> reply) {
  if (!reply)
    return error{ec::unreachable,
                 "Unable to contact the cluster: " + reply.error().message};
  if (reply.value().has_error())
    return error{ec::conflict, reply.value().error().message()};
  return reply;
}

} // namespace

result<context*> session::cluster() {
  if (!context_) {
    auto connection = default_connection();
    if (!connection)
      return error{ec::unreachable, connection.error().message};
    context_.emplace(connection.value(), std::cout, std::cerr);
  }
  return &*context_;
}

result<proto::Reply> session::ask(proto::Request request) {
  auto ctx = cluster();
  return checked_reply(ctx ? ctx.value()->cluster().ask(std::move(request))
                           : ctx.error());
}

result<proto::NodesReply> session::nodes() {
  proto::Request request;
  request.mutable_nodes();
  auto reply = COPPICE_TRY(ask(std::move(request)));
  auto& list = *reply.mutable_nodes();
  if (is_incomplete(reply)
      && std::ranges::none_of(list.nodes(), &proto::Node::worker))
    return complete_nodes(client_options{}.persistence);
  return std::move(list);
}

result<proto::NodesReply>
session::complete_nodes(std::chrono::milliseconds timeout) {
  auto* ctx = COPPICE_TRY(cluster());
  auto reply
    = COPPICE_TRY(checked_reply(ask_complete_nodes(ctx->cluster(), timeout)));
  return std::move(*reply.mutable_nodes());
}

void session::report(const std::string& text) const {
  std::cerr << name_ + ": " + printable(text) + '\n' << std::flush;
}

void session::warn(const std::string& text) const {
  if (!text.empty())
    report("warning: " + text);
}

variables own_environment() {
  variables out;
  for (auto** entry = environ; *entry != nullptr; ++entry)
    if (const std::string_view text = *entry; text.find('=') != text.npos)
      out.emplace(text.substr(0, text.find('=')),
                  text.substr(text.find('=') + 1));
  return out;
}

std::string own_user() {
  if (auto* name = std::getenv("SLURM_JOB_USER"); name && !job_folder().empty())
    return name;
  auto* entry = getpwuid(getuid());
  return entry ? entry->pw_name : std::to_string(getuid());
}

std::filesystem::path job_folder() {
  auto* folder = std::getenv("COPPICE_ATTEMPT_FOLDER");
  return folder && std::getenv("SLURM_JOB_ID")
           ? std::filesystem::path{folder} / "slurm"
           : "";
}

result<> create_links(const std::filesystem::path& folder, const words& names) {
  namespace fs = std::filesystem;
  std::error_code why;
  auto program = fs::read_symlink("/proc/self/exe", why);
  if (!why)
    fs::create_directories(folder, why);
  for (auto i = names.begin(); i != names.end() && !why; ++i)
    if (std::error_code missing;
        fs::read_symlink(folder / *i, missing) != program)
      fs::create_symlink(program, folder / *i, why);
  if (why)
    return error{ec::system_failure, "cannot create the links in "
                                       + folder.string() + ": "
                                       + why.message()};
  return ok();
}

} // namespace coppice::slurm
