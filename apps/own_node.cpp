// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/own_node.hpp"

#include "apps/commands/setup/node_site.hpp"
#include "apps/commands/setup/own_user.hpp"
#include "config/node/node_credential.hpp"
#include "runtime/os/own_thread.hpp"

#include <pthread.h>

#include <algorithm>
#include <csignal>
#include <iostream>

namespace coppice {

bool names_no_node(const node_arguments& x) {
  return x.config_file.empty()
         && std::ranges::none_of(x.overrides, [](const setting& y) {
              return y.key == "node.id" || y.key == "node.join"
                     || y.key == "data.dir" || y.key == "tls.dir";
            });
}

result<std::filesystem::path> prepare_own_node() {
  auto site = COPPICE_TRY(user_site());
  const node_outline single{default_node_name(), site.data};
  auto x
    = COPPICE_TRY(site.config ? *site.config : planned_config(site, single));
  auto is_single = x.node.roles.manager && !x.cluster.has_saved_managers
                   && x.cluster.managers.empty();
  auto done = site.config ? ok() : write_config(site, single);
  if (done && is_single)
    done = found_authority(x);
  return done ? result<std::filesystem::path>{site.config_file} : done.error();
}

result<std::function<void()>> prepare_welcome(const node_config& x) {
  if (!x.node.roles.manager || !has_credential(x) || x.node.listen.port == 0)
    return std::function<void()>{};
  auto admin = COPPICE_TRY(grant_own_user(x));
  return std::function<void()>{[how = admin] {
    // The new thread inherits this mask, so the node's signals never reach it.
    sigset_t all{};
    sigset_t before{};
    ::sigfillset(&all);
    ::pthread_sigmask(SIG_BLOCK, &all, &before);
    run_in_own_thread([how] {
      context ctx{how, std::cout, std::cerr};
      ctx.cluster().on_trouble(nullptr);
      welcome_own_user(ctx);
    });
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  }};
}

} // namespace coppice
