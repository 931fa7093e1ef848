// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/flow/trigger_import.hpp"

#include "apps/client/client.hpp"
#include "apps/render/text.hpp"
#include "config/crontab/crontab.hpp"
#include "config/crontab/crontab_source.hpp"
#include "config/definitions/user_input.hpp"
#include "config/node/values.hpp"
#include "runtime/calendar/time_zones.hpp"
#include "runtime/text/name_rule.hpp"

#include <cstdlib>
#include <filesystem>
#include <utility>

namespace coppice {

namespace {

std::string variable(const char* name) {
  auto* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

/// Returns the time zone of this machine, which cron uses; empty if it has no
/// name.
std::string machine_zone() {
  auto name = variable("TZ");
  if (name.starts_with(':'))
    name.erase(0, 1);
  if (!name.empty() && time_zone::find(name))
    return name;
  std::error_code failed;
  auto link = std::filesystem::read_symlink("/etc/localtime", failed).string();
  const std::string folder = "zoneinfo/";
  auto at = link.find(folder);
  if (failed || at == std::string::npos)
    return "";
  name = link.substr(at + folder.size());
  return time_zone::find(name) ? name : "";
}

result<crontab_options> read_options(const arguments& args) {
  crontab_options out;
  if (args.has("product"))
    out.product = args.text("product");
  if (!is_name(out.product, 128))
    return usage_error("--product: " + quote(out.product)
                       + " is not a valid name");
  out.zone = args.has("zone") ? args.text("zone") : machine_zone();
  if (auto zone = time_zone::find(out.zone); !zone)
    return usage_error("--zone: " + zone.error().message);
  if (args.has("users")) {
    auto has_users = parse_bool(args.text("users"));
    if (!has_users)
      return usage_error("--users: " + has_users.error().message);
    out.has_users = has_users.value();
  }
  out.home = variable("HOME");
  out.source = args.has("source")
                 ? args.text("source")
                 : crontab_source(args.words[1], user_at_host());
  return out;
}

} // namespace

result<action> prepare_import(const arguments& args) {
  auto options = COPPICE_TRY(read_options(args));
  auto& file = args.words[1];
  auto text = COPPICE_TRY(read_user_input(file, max_crontab_bytes));
  std::error_code failed;
  options.file = file == "-" ? "(input)"
                             : std::filesystem::absolute(file, failed).string();
  auto made = import_crontab(text, options);
  if (!made)
    return usage_error(made.error().message);
  return action{[x = std::move(made.value())](context& ctx) {
    ctx.out << x.text;
    for (auto& warning : x.warnings)
      ctx.complain(warning);
    ctx.err << "coppice: " << x.triggers << " triggers, " << x.left_out
            << " lines left out: comments in the output explain why\n";
    return exit_code::success;
  }};
}

} // namespace coppice
