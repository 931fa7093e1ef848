// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/options.hpp"

#include "config/node/data_folder.hpp"
#include "config/node/fleet_config.hpp"
#include "config/node/node_credential.hpp"
#include "config/node/option_table.hpp"
#include "config/node/saved_managers.hpp"
#include "config/node/service_sections.hpp"
#include "config/node/values.hpp"
#include "runtime/spec/environment.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/user_text.hpp"
#include "runtime/text/utf8.hpp"

#include <boost/program_options.hpp>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <set>
#include <sstream>

namespace coppice {

namespace po = boost::program_options;

namespace {

// -- Boost's view of the options ----------------------------------------------

po::options_description describe_options() {
  po::options_description result{"Options of a node"};
  for (auto& x : option_table()) {
    // Text only: the table's own parsers know units and ranges.
    auto value = po::value<std::string>()->value_name(x.value_name);
    if (x.is_switch)
      value->implicit_value("yes");
    result.add_options()(x.key, value, x.text().c_str());
  }
  return result;
}

po::options_description describe_general() {
  po::options_description result{"General"};
  result.add_options()("config", po::value<std::string>()->value_name("FILE"),
                       "Reads options from this file.");
  result.add_options()("join", po::value<std::string>()->value_name("FILE"),
                       "Short for --node.join.");
  result.add_options()("check", "Checks the configuration, and exits.");
  result.add_options()(
    "reload",
    "Checks the configuration, and regenerates the running node to apply it.");
  result.add_options()("help", "Shows this help.");
  return result;
}

// -- messages -----------------------------------------------------------------

error refuse_at(const std::string& place, const std::string& why) {
  return {ec::invalid_argument, place + ": " + why};
}

std::string unknown_key(const std::string& key) {
  auto near = nearest_key(key);
  return "is not an option"
         + (near.empty() ? std::string{} : "; did you mean '" + near + "'?");
}

// -- reading ------------------------------------------------------------------

result<std::string> read_config(const std::filesystem::path& file) {
  constexpr size_t limit = 1 << 20;
  auto fail = [&](const std::string& why) {
    return error{ec::system_failure, file.string() + ": " + why};
  };
  std::error_code ignored;
  if (std::filesystem::is_directory(file, ignored))
    return fail("is a folder, not a config file");
  std::ifstream in{file, std::ios::binary};
  if (!in)
    return fail("cannot be opened: " + std::string{std::strerror(errno)});
  std::string text(limit + 1, '\0');
  in.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (in.bad())
    return fail("cannot be read: " + std::string{std::strerror(errno)});
  text.resize(static_cast<size_t>(in.gcount()));
  if (text.size() > limit)
    return fail("is larger than 1 MiB: not a config file");
  return read_user_text(std::move(text), file.string() + ":");
}

/// Keeps using data in a folder that is named exactly as the value was written,
/// with its quotes or `~`.
void find_former_data(node_config& config, const setting& x) {
  auto& former = x.written.empty() ? x.value : x.written;
  auto& dir = config.data.dir;
  if (dir == former || !is_data_folder(former) || is_data_folder(dir))
    return;
  config.doubts.push_back(
    x.origin + ": the data of this node is in " + in_quotes("./" + former)
    + ", which is the value taken literally; it stays there "
      "until you stop the node and move that folder to "
    + in_quotes(dir.string()));
  dir = former;
}

result<> apply(node_config& config, const setting& x) {
  auto* known = find_option(x.key);
  if (!known)
    return refuse_at(x.origin, unknown_key(x.key));
  // Only the name of a folder may be any bytes.
  if (x.key != "data.dir" && !is_valid_utf8(x.value))
    return refuse_at(x.origin, in_quotes(x.value) + " is not UTF-8");
  if (auto done = known->assign(config, x.value); !done)
    return refuse_at(x.origin, done.error().message);
  if (x.key == "data.dir")
    find_former_data(config, x);
  config.origins[x.key] = x.origin;
  return ok();
}

result<> apply_all(node_config& config, const std::vector<setting>& xs) {
  for (auto& x : xs)
    COPPICE_TRY(apply(config, x));
  return ok();
}

/// Separates the services from the options.
result<> apply_file(node_config& config, std::vector<setting> xs) {
  auto own = std::stable_partition(xs.begin(), xs.end(),
                                   [](auto& x) { return !is_of_service(x); });
  config.services = COPPICE_TRY(parse_services({own, xs.end()}, config.doubts));
  if (own != xs.end())
    config.origins["service"] = own->origin;
  xs.erase(own, xs.end());
  return apply_all(config, xs);
}

// -- contradictions -----------------------------------------------------------

struct named_duration {
  const char* key;
  node_config::ms value;
};

// Blames the option that the user set.
std::string blame(const node_config& x, const char* first, const char* second) {
  return x.where(x.origins.contains(first) ? first : second);
}

result<> check_fits_twice(const node_config& x, named_duration small,
                          named_duration large) {
  if (small.value * 2 <= large.value)
    return ok();
  return refuse_at(blame(x, small.key, large.key),
                   std::string{small.key} + " (" + format_duration(small.value)
                     + ") must be at most half of " + large.key + " ("
                     + format_duration(large.value) + ")");
}

result<> check_durations(const node_config& x) {
  COPPICE_TRY(
    check_fits_twice(x, {"raft.heartbeat", x.raft.heartbeat},
                     {"raft.election_timeout", x.raft.election_timeout}));
  COPPICE_TRY(check_fits_twice(x, {"keepalive.interval", x.keepalive.interval},
                               {"lease.duration", x.lease.duration}));
  COPPICE_TRY(check_fits_twice(x, {"net.heartbeat", x.net.heartbeat},
                               {"net.timeout", x.net.timeout}));
  if (x.keeper.backoff_min > x.keeper.backoff_max)
    return refuse_at(blame(x, "keeper.backoff_min", "keeper.backoff_max"),
                     "keeper.backoff_min ("
                       + format_duration(x.keeper.backoff_min)
                       + ") is more than keeper.backoff_max ("
                       + format_duration(x.keeper.backoff_max) + ")");
  return ok();
}

} // namespace

// -- help ---------------------------------------------------------------------

std::vector<option_info> option_list() {
  std::vector<option_info> result;
  for (auto& x : option_table())
    result.push_back({x.key, x.text(), x.fallback()});
  return result;
}

std::string option_help() {
  std::ostringstream out;
  out << describe_general() << '\n' << describe_options();
  return out.str();
}

// -- command line -------------------------------------------------------------

namespace {

result<node_arguments> sort_arguments(const po::parsed_options& parsed) {
  node_arguments result;
  std::set<std::string> seen;
  for (auto& x : parsed.options) {
    if (x.position_key >= 0 || x.string_key.empty())
      return refuse_at(in_quotes(x.value.empty() ? "" : x.value.front()),
                       "is not an option: write --key=value, or --config FILE");
    auto& key = x.string_key;
    if (x.unregistered)
      return refuse_at("--" + key, unknown_key(key));
    if (!seen.insert(key).second)
      return refuse_at("--" + key, "is given twice");
    if (key == "help")
      result.help = true;
    else if (key == "check")
      result.check = true;
    else if (key == "reload")
      result.reload = true;
    else if (key == "config")
      result.config_file = x.value.front();
    else if (key == "join")
      result.overrides.push_back({"node.join", x.value.front(), "--join"});
    else // A switch without a value is on.
      result.overrides.push_back(
        {key, x.value.empty() ? "yes" : x.value.front(), "--" + key});
  }
  return result;
}

} // namespace

result<node_arguments>
parse_node_arguments(const std::vector<std::string>& xs) {
  namespace style = po::command_line_style;
  po::options_description all;
  all.add(describe_general()).add(describe_options());
  try {
    // Without allow_guessing: an abbreviation that is unique today may become
    // ambiguous with the next option. Unknown ones are let through to get a
    // better message than Boost's.
    auto parsed = po::command_line_parser(xs)
                    .options(all)
                    .style(style::allow_long | style::long_allow_adjacent
                           | style::long_allow_next)
                    .allow_unregistered()
                    .run();
    return sort_arguments(parsed);
  } catch (const po::error_with_option_name& x) {
    return refuse_at(x.get_option_name(), "has no value");
  } catch (const po::error& x) {
    return error{ec::invalid_argument, x.what()};
  }
}

// -- load ---------------------------------------------------------------------

std::map<std::string, std::string> settings_of(const node_config& x) {
  std::map<std::string, std::string> out;
  for (auto& option : option_table())
    out.emplace(option.key, option.show(x));
  return out;
}

namespace {

constexpr size_t max_managers = 7;

result<> check_managers(const node_config& x) {
  auto& xs = x.cluster.managers;
  auto where = x.where("cluster.managers");
  if (xs.empty() || x.cluster.has_saved_managers)
    return ok();
  if (!x.node.roles.manager)
    return refuse_at(
      where,
      "is for managers only; a worker finds them through worker.managers");
  if (xs.size() > max_managers)
    return refuse_at(
      where, "names " + std::to_string(xs.size())
               + " managers; each of them stores everything, and more than "
               + std::to_string(max_managers) + " only slow the cluster down");
  auto is_self = [&](auto& y) { return y.node == x.node.id; };
  if (std::none_of(xs.begin(), xs.end(), is_self))
    return refuse_at(where, "does not name this node, " + in_quotes(x.node.id));
  return ok();
}

} // namespace

result<> validate(const node_config& x) {
  if (x.node.id.empty())
    return refuse_at(x.where("node.id"),
                     "is missing; every node needs its own name");
  if (x.data.dir.empty())
    return refuse_at(x.where("data.dir"),
                     "is missing; every node needs its own data folder");
  auto may_be_reached
    = x.node.insecure || has_credential(x) || !x.fleet().empty();
  if (!may_be_reached && !is_loopback(x.node.listen))
    return refuse_at(
      x.where("node.listen"),
      in_quotes(to_string(x.node.listen))
        + " can be reached from other machines, and the node port"
          " trusts whoever connects; turn TLS on with 'coppice tls create' or"
          " 'coppice tls join', or set node.insecure = yes if"
          " everyone on that network is trusted");
  if (!may_be_reached && !is_loopback(x.service_address()))
    return refuse_at(
      x.where("worker.service_listen"),
      in_quotes(to_string(x.service_address()))
        + " can be reached from other machines, and it trusts"
          " whoever connects; turn TLS on with 'coppice tls join', or"
          " set node.insecure = yes if everyone"
          " on that network is trusted");
  if (!x.http.key.empty() && x.http.certificate.empty())
    return refuse_at(x.where("http.key"), "needs http.certificate");
  if (!x.node.roles.manager && x.worker.managers.empty())
    return refuse_at(x.where("worker.managers"),
                     "is missing; a node without the role manager needs the"
                     " address of a manager");
  COPPICE_TRY(check_managers(x));
  if (!x.services.empty() && !x.node.roles.manager)
    return refuse_at(x.where("service"),
                     "only managers can define services; write it into their "
                     "config file, or use 'coppice service apply'");
  if (std::ranges::any_of(x.services, [](auto& y) {
        return y.has_files() || !files_of(y.runs_in()).empty();
      }))
    return refuse_at(
      x.where("service"),
      "a service with input or setup cannot be defined here; put it in a "
      "separate file, and use 'coppice service apply'");
  if (!x.http.webroot.empty() && !x.http.redirect)
    return refuse_at(x.where("http.webroot"), "needs http.redirect");
  // With a webroot, certbot can get the first certificate.
  if (x.http.redirect && x.http.webroot.empty() && x.http.certificate.empty()
      && !has_credential(x))
    return refuse_at(x.where("http.redirect"),
                     "needs http.certificate or http.webroot");
  if (x.worker.idle_exit + x.worker.lifetime > node_config::ms{0}
      && x.node.roles != node_roles{.manager = false})
    return refuse_at(blame(x, "worker.idle_exit", "worker.lifetime"),
                     "is for nodes that are only workers");
  return check_durations(x);
}

result<node_config> load_unchecked(const std::filesystem::path& file,
                                   const std::vector<setting>& overrides) {
  node_config config;
  if (!file.empty()) {
    // Report missing options as missing in the file.
    for (auto key : {"node.id", "data.dir", "worker.managers"})
      config.origins[key] = file.string() + ": " + key;
    auto text = COPPICE_TRY(read_config(file));
    auto settings = COPPICE_TRY(parse_settings(text, file.string()));
    config.doubts = doubts_about(settings);
    COPPICE_TRY(apply_file(config, settings));
  }
  COPPICE_TRY(apply_all(config, overrides));
  if (!config.node.join.empty()) {
    if (auto name = config.node.join.filename().string();
        name.starts_with("invite_") && name.size() > 100)
      return refuse_at(config.where("node.join"),
                       "needs the name of a file; save the invitation in one");
    auto text = COPPICE_TRY(read_config(config.node.join));
    COPPICE_TRY(apply_fleet(config, text));
  }
  return config;
}

result<node_config> load(const std::filesystem::path& file,
                         const std::vector<setting>& overrides) {
  auto config = load_unchecked(file, overrides);
  if (!config)
    return config;
  auto done = load_saved_managers(config.value());
  if (done)
    done = validate(config.value());
  return done ? std::move(config) : done.error();
}

} // namespace coppice
