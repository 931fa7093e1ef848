// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/file_transfer.hpp"
#include "apps/cli/local_definitions.hpp"
#include "apps/render/json.hpp"
#include "apps/render/text.hpp"
#include "config/definitions/definition_changes.hpp"
#include "config/definitions/definition_file.hpp"
#include "config/definitions/definition_origins.hpp"
#include "files/equal_inputs.hpp"
#include "proto/client.pb.h"
#include "runtime/refusal.hpp"
#include "runtime/spec/retry_default.hpp"
#include "runtime/stable_hash.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/trigger/trigger_circles.hpp"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <map>
#include <set>
#include <utility>

namespace po = boost::program_options;

namespace coppice {

namespace {

void declare_apply(po::options_description& x) {
  x.add_options()("check", "only check the files; needs no cluster")(
    "diff", "only show which jobs and keys would change; input files are "
            "uploaded for the comparison")(
    "no-prune", "keep the definitions that you applied from these files "
                "earlier, and that are missing from them")(
    "prune", "remove those definitions (the default)")(
    "strict", "treat warnings as errors: apply nothing if there is one")(
    "take-over", "also apply unchanged definitions, so that you become their "
                 "owner and they run with your rights")(
    "json", "print one JSON object for each definition");
}

/// The definitions read from all files, and the options of `coppice apply`.
struct apply_input {
  proto::DefinitionCommand all;
  std::vector<definition_file> files;
  local_definitions local;
  std::vector<std::string> warnings;
  bool is_strict = false;
  bool is_diff = false;
  bool prunes = true;
  bool takes_over = false;
  bool prints_json = false;
  definition_origins origins;
  /// The file that defines each flow, and each trigger or calendar, by name.
  std::map<std::string, std::string> flow_files;
  std::map<std::string, std::string> other_files;
};

/// Scans the input files of all definitions, and adds their warnings to *x*.
result<> scan_inputs(apply_input& x) {
  for (auto& file : x.files)
    COPPICE_TRY(x.local.scan(file, x.warnings));
  return ok();
}

std::string job_count_suffix(const proto::Flow& x) {
  return ", with " + std::to_string(x.jobs_size())
         + (x.jobs_size() == 1 ? " job" : " jobs");
}

std::string job_count_suffix(const proto::Trigger&) {
  return "";
}

std::string job_count_suffix(const proto::Calendar& x) {
  return ", with " + std::to_string(x.dates_size())
         + (x.dates_size() == 1 ? " day" : " days");
}

/// What becomes of each definition, as text and as JSON.
struct apply_summary {
  void add(const std::string& kind, const std::string& name, const char* change,
           const std::vector<std::string>& differences = {}) {
    proto::AppliedDefinition x;
    x.set_name(name);
    x.set_kind(to_lower(kind));
    x.set_change(change);
    x.mutable_differences()->Add(differences.begin(), differences.end());
    json += to_json(x) + '\n';
  }

  std::string text;
  std::string json;
};

/// Existing definitions with the same names as those in a file.
struct known_definitions {
  std::map<std::string, proto::Flow> flows;
  std::map<std::string, proto::Trigger> triggers;
  std::map<std::string, proto::Calendar> calendars;
};

cli_result<known_definitions>
fetch_known_definitions(context& ctx, const proto::DefinitionCommand& x) {
  known_definitions out;
  if (x.put_size() > 0) {
    proto::Request request;
    for (auto& y : x.put())
      request.mutable_flows()->add_names(y.name());
    auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
    for (auto& y : reply.flows().flows())
      out.flows[y.definition().flow().name()] = y.definition().flow();
  }
  if (x.put_triggers_size() + x.put_calendars_size() == 0)
    return out;
  proto::Request request;
  request.mutable_triggers()->set_is_for_change(true);
  for (auto& y : x.put_triggers())
    request.mutable_triggers()->add_names(y.name());
  for (auto& y : x.put_calendars())
    request.mutable_triggers()->add_names(y.name());
  auto reply = COPPICE_TRY(ctx.ask(std::move(request)));
  for (auto& y : reply.triggers().triggers())
    if (y.definition().has_trigger())
      out.triggers[y.definition().trigger().name()] = y.definition().trigger();
  for (auto& y : reply.triggers().calendars())
    out.calendars[y.name()] = y;
  return out;
}

/// Makes inputs count as unchanged if only the times of their files differ.
void keep_known_inputs(context& ctx, const known_definitions& known,
                       proto::DefinitionCommand& all) {
  file_transfer transfer{ctx, ""};
  equal_inputs inputs{transfer.access()};
  for (auto& x : *all.mutable_put())
    if (auto old = known.flows.find(x.name()); old != known.flows.end())
      inputs.keep(old->second, x);
  for (auto& x : *all.mutable_put_triggers())
    if (auto old = known.triggers.find(x.name());
        old != known.triggers.end() && x.has_task())
      inputs.keep(old->second.task(), *x.mutable_task());
}

/// A member's file may have a calendar with the name of a global one, which
/// other triggers depend on.
result<> check_take_over(const apply_input& order,
                         const std::map<std::string, proto::Calendar>& known) {
  for (auto& x : order.all.put_calendars())
    if (auto old = known.find(x.name());
        order.takes_over && old != known.end()
        && !std::ranges::equal(old->second.dates(), x.dates()))
      return error{ec::conflict,
                   "the calendar " + printable(x.name())
                     + " exists with other dates; rename the one in the file, "
                       "or apply it without --take-over to replace them"};
  return ok();
}

/// Moves the definitions in *from* that differ from the known ones to *to*, and
/// describes each change.
/// @param takes_over Moves the others, too.
template <class T>
void take_changes(google::protobuf::RepeatedPtrField<T>& from,
                  const std::map<std::string, T>& known,
                  google::protobuf::RepeatedPtrField<T>& to, bool takes_over,
                  apply_summary& summary) {
  using google::protobuf::util::MessageDifferencer;
  for (auto& x : from) {
    auto old = known.find(x.name());
    auto is_new = old == known.end();
    auto same = !is_new && MessageDifferencer::Equals(old->second, x);
    summary.text
      += printable(x.name())
         + (same     ? std::string{takes_over ? " is yours" : " is unchanged"}
            : is_new ? " is new" + job_count_suffix(x)
                     : " is changed" + job_count_suffix(x))
         + "\n";
    auto differences = same || is_new ? std::vector<std::string>{}
                                      : describe_changes(old->second, x);
    for (auto& line : differences)
      summary.text += "  " + printable(line) + "\n";
    summary.add(T::descriptor()->name(), x.name(),
                same     ? "unchanged"
                : is_new ? "new"
                         : "changed",
                differences);
    if (!same || takes_over)
      to.Add(std::move(x));
  }
}

/// Prints warnings.
/// @returns Whether to continue: in strict mode, any warning stops the command.
bool warn_of(context& ctx, const std::vector<std::string>& warnings,
             bool is_strict) {
  for (auto& x : warnings)
    ctx.complain((is_strict ? "" : "warning: ") + x);
  return warnings.empty() || !is_strict;
}

/// Returns warnings for triggers that replace those of another crontab.
std::vector<std::string> find_other_sources(const proto::DefinitionCommand& x,
                                            const known_definitions& known) {
  std::vector<std::string> out;
  for (auto& trigger : x.put_triggers()) {
    auto old = known.triggers.find(trigger.name());
    if (old != known.triggers.end() && !old->second.source().empty()
        && !trigger.source().empty()
        && old->second.source() != trigger.source())
      out.push_back(
        trigger.name() + " from " + trigger.source()
        + " replaces the trigger from " + old->second.source()
        + "; to keep both, import each crontab with a different --product");
  }
  return out;
}

/// Returns `DefinitionOrigin::file`.
uint64_t id_of_file(const std::string& file) {
  std::error_code err;
  auto path = std::filesystem::absolute(file, err).lexically_normal();
  if (file == "-" || path == "/dev/stdin"
      || path.parent_path().filename() == "fd" || !is_regular_file(path, err))
    return 0;
  auto user = user_at_host();
  return stable_hash(user.substr(user.rfind('@') + 1) + ':' + path.string())
         | 1;
}

/// Adds the removal of the definitions that have left the files, or names them.
cli_result<> add_leftovers(context& ctx, const apply_input& order,
                           proto::ChangeFlowsRequest& out,
                           apply_summary& summary) {
  auto& change = *out.mutable_change();
  proto::Request request;
  proto::Reply reply;
  *request.mutable_flows() = order.origins.request();
  if (request.flows().ByteSizeLong() > 0)
    reply = COPPICE_TRY(ctx.ask(request));
  auto [removed, notes]
    = order.origins.complete(reply.flows(), order.prunes, change);
  if (!removed.empty())
    *out.mutable_pruned_files() = request.flows().files();
  for (auto& line : removed)
    summary.text += printable(line) + '\n';
  for (auto [kind, names] : {std::pair{"flow", &change.remove()},
                             {"trigger", &change.remove_triggers()},
                             {"calendar", &change.remove_calendars()}})
    for (auto& name : *names)
      summary.add(kind, name, "removed");
  for (auto& line : notes)
    ctx.complain("note: " + line);
  return ok();
}

/// Applying unchanged files succeeds even if the cluster refuses changes. Who
/// may not change a definition cannot prune it either, and needs no warning.
void warn_of_unrecorded_origins(context& ctx, const proto::Error& why) {
  // A missing role has no error code of its own.
  if (code_of(why) != ec::forbidden
      && !why.message().starts_with("this needs the role"))
    ctx.complain("warning: these definitions will stay if they leave their "
                 "files, which the cluster has not recorded: "
                 + why.message());
}

exit_code apply_all(context& ctx, apply_input order) {
  auto& all = order.all;
  if (auto okay = scan_inputs(order); !okay) {
    ctx.complain(okay.error().message);
    return exit_code::usage;
  }
  if (!warn_of(ctx, order.warnings, order.is_strict))
    return exit_code::usage;
  for (auto& x : *all.mutable_put())
    COPPICE_TRY(
      order.local.store(ctx, x, folder_of_file(order.flow_files.at(x.name()))));
  for (auto& x : *all.mutable_put_triggers())
    COPPICE_TRY(order.local.store(
      ctx, x, folder_of_file(order.other_files.at(x.name()))));
  auto known = COPPICE_TRY(fetch_known_definitions(ctx, all));
  keep_known_inputs(ctx, known, all);
  // Compares the definitions in the form in which the leader stores them.
  record_defaults(all);
  if (!warn_of(ctx, find_other_sources(all, known), order.is_strict))
    return exit_code::refused;
  proto::Request request;
  request.mutable_change_flows()->set_strict(order.is_strict);
  auto& change = *request.mutable_change_flows()->mutable_change();
  if (auto okay = check_take_over(order, known.calendars); !okay) {
    ctx.complain(okay.error().message);
    return exit_code::refused;
  }
  apply_summary summary;
  take_changes(*all.mutable_put(), known.flows, *change.mutable_put(),
               order.takes_over, summary);
  take_changes(*all.mutable_put_triggers(), known.triggers,
               *change.mutable_put_triggers(), order.takes_over, summary);
  take_changes(*all.mutable_put_calendars(), known.calendars,
               *change.mutable_put_calendars(), order.takes_over, summary);
  auto is_unchanged = change.ByteSizeLong() == 0;
  COPPICE_TRY(
    add_leftovers(ctx, order, *request.mutable_change_flows(), summary));
  proto::Reply reply;
  if (change.ByteSizeLong() > 0 && !order.is_diff) {
    auto removes = !request.change_flows().pruned_files().empty();
    auto answer = ctx.cluster().ask(std::move(request));
    if (removes && answer && code_of(answer.value().error()) == ec::conflict)
      answer.value().mutable_error()->mutable_message()->append(
        "; with --no-prune, the old definitions stay active beside the new");
    if (is_unchanged && !removes && answer && answer.value().has_error())
      warn_of_unrecorded_origins(ctx, answer.value().error());
    else
      reply = COPPICE_TRY(ctx.take_reply(std::move(answer)));
  }
  ctx.out << (order.prints_json ? summary.json : summary.text);
  if (order.is_diff)
    ctx.complain("nothing was applied");
  // Only the cluster can warn about conflicts with other definitions. Skip the
  // warnings that were already printed.
  for (auto& x : reply.change_flows().warnings())
    if (std::ranges::count(order.warnings, x) == 0)
      ctx.complain("warning: " + x);
  return exit_code::success;
}

/// Adds the names in a file, which must be unique across files.
template <class T>
result<> add_names(const google::protobuf::RepeatedPtrField<T>& xs,
                   const std::string& file,
                   std::map<std::string, std::string>& files) {
  for (auto& x : xs)
    if (auto [other, is_new] = files.emplace(x.name(), file); !is_new)
      return usage_error(quote(x.name()) + " is in " + quote(other->second)
                         + " and in " + quote(file));
  return ok();
}

/// Returns the flows that the definitions start but do not contain.
std::set<std::string> flows_elsewhere(const proto::DefinitionCommand& all) {
  std::set<std::string> out;
  for (auto& x : all.put())
    for (auto& job : x.jobs())
      out.insert(job.flow());
  for (auto& x : all.put_triggers())
    out.insert(x.flow());
  for (auto& x : all.put())
    out.erase(x.name());
  out.erase("");
  return out;
}

exit_code report_valid_definitions(context& ctx, apply_input order) {
  auto& all = order.all;
  // A missing input is only a warning: a build may create it before the apply.
  if (auto okay = scan_inputs(order); !okay)
    order.warnings.push_back(okay.error().message);
  if (!warn_of(ctx, order.warnings, order.is_strict))
    return exit_code::usage;
  for (auto& x : all.put())
    ctx.out << printable(x.name()) << " is right" << job_count_suffix(x)
            << "\n";
  for (auto& x : all.put_triggers())
    ctx.out << printable(x.name()) << " is right\n";
  for (auto& x : all.put_calendars())
    ctx.out << printable(x.name()) << " is right" << job_count_suffix(x)
            << "\n";
  for (auto& x : flows_elsewhere(all))
    ctx.out << "the cluster must have the flow " << printable(x)
            << ", which is not in these files\n";
  return exit_code::success;
}

result<action> prepare_apply(const arguments& args) {
  COPPICE_TRY(expect_words(args, 1, 1'000,
                           "the file (- is the standard"
                           " input)"));
  apply_input order;
  order.is_strict = args.has("strict");
  order.is_diff = args.has("diff");
  if (order.is_diff && args.has("check"))
    return usage_error(
      "--diff needs a cluster, so it does not work with --check");
  order.takes_over = args.has("take-over");
  if (order.takes_over && args.has("check"))
    return usage_error(
      "--take-over needs a cluster, so it does not work with --check");
  order.prints_json = args.has("json");
  if (order.prints_json && args.has("check"))
    return usage_error("--json needs a cluster; --diff --json changes nothing");
  order.prunes = !args.has("no-prune");
  if (args.has("prune") && !order.prunes)
    return usage_error("--prune does not work with --no-prune");
  auto& flows = order.flow_files;
  auto& others = order.other_files;
  for (auto& file : args.words) {
    auto found = COPPICE_TRY(parse_definitions(file));
    COPPICE_TRY(order.local.read(found));
    auto& change = found.change;
    for (auto& okay : {add_names(change.put(), file, flows),
                       add_names(change.put_triggers(), file, others),
                       add_names(change.put_calendars(), file, others)})
      if (!okay)
        return okay.error();
    auto id = id_of_file(file);
    if (id == 0 && args.has("prune"))
      return usage_error(
        "--prune works only with files, not with standard input or a pipe");
    order.origins.add(file, id, change);
    order.all.MergeFrom(change);
    std::ranges::move(found.warnings, std::back_inserter(order.warnings));
    order.files.push_back(std::move(found));
  }
  std::ranges::move(trigger_circles{order.all}.warnings(),
                    std::back_inserter(order.warnings));
  if (args.has("check"))
    return action{
      [order](context& ctx) { return report_valid_definitions(ctx, order); }};
  return action{[order](context& ctx) { return apply_all(ctx, order); }};
}

} // namespace

const command apply_command_info{
  .name = "apply",
  .brief = "define flows, triggers and calendars",
  .synopsis = "[options] FILE...",
  .text
  = "The files are in TOML: see docs/reference/flows.md and triggers.md. A\n"
    "definition replaces an older one of the same name, but runs in progress\n"
    "keep the definition that they started with. A definition that has left\n"
    "its file is removed. Either all files are applied, or none. Input files\n"
    "are uploaded with the definitions; their paths are relative to the\n"
    "folder of the TOML file.\n"
    "\n"
    "Example: coppice apply --check nightly.toml\n",
  .declare = declare_apply,
  .prepare = prepare_apply,
};

} // namespace coppice
