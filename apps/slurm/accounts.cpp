// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The commands sacctmgr and sshare. Coppice accepts any account and QOS, and
// registers none. Their lists are therefore empty, from which tools conclude
// that there is nothing to check.

#include "apps/slurm/session.hpp"
#include "runtime/text/strings.hpp"

namespace coppice::slurm {

namespace {

int list_no_accounts(const session& self, const parsed_options& options) {
  if (!options.has("noheader"))
    self.report(
      "Coppice accepts any account; 'coppice products' shows shares and caps");
  return 0;
}

} // namespace

const option_table& sacctmgr_options() {
  static const option_table out{"associations|s immediate|i noheader|n "
                                "parsable|p parsable2|P quiet|Q readonly|r",
                                "verbose|v", "json yaml"};
  return out;
}

command_result sacctmgr(session& self, const parsed_options& options) {
  auto verb = to_lower(options.arguments.empty() ? "" : options.arguments[0]);
  if (verb != "list" && verb != "show")
    return error{ec::invalid_argument,
                 "Coppice supports only 'list' and 'show'; use 'coppice "
                 "product set' for limits"};
  return list_no_accounts(self, options);
}

const option_table& sshare_options() {
  static const option_table out{"accounts|A= all|a format|o= long|l noheader|n "
                                "parsable|p parsable2|P users|u= Users|U",
                                "clusters|M= verbose|v", "json yaml"};
  return out;
}

command_result sshare(session& self, const parsed_options& options) {
  return list_no_accounts(self, options);
}

} // namespace coppice::slurm
