// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/command_list.hpp"
#include "apps/cli/local_inputs.hpp"
#include "apps/render/json.hpp"
#include "apps/render/text.hpp"
#include "config/definitions/definition_changes.hpp"
#include "config/definitions/definition_file.hpp"
#include "config/definitions/definition_origins.hpp"
#include "config/definitions/job_tables.hpp"
#include "config/definitions/toml_limits.hpp"
#include "config/definitions/user_input.hpp"
#include "proto/client.pb.h"
#include "runtime/spec/option_fields.hpp"
#include "runtime/spec/retry_default.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/stable_hash.hpp"
#include "runtime/trigger/definition_review.hpp"
#include "runtime/trigger/trigger_circles.hpp"
#include "storage/tables/formats.hpp"

#include <boost/algorithm/string/case_conv.hpp>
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
  std::vector<std::string> warnings;
  bool is_strict = false;
  bool is_diff = false;
  bool prunes = true;
  bool is_prune_explicit = false;
  bool takes_over = false;
  bool prints_json = false;
  definition_origins origins;
  /// The file that defines each flow, and each trigger or calendar, by name.
  std::map<std::string, std::string> flow_files;
  std::map<std::string, std::string> other_files;
};

/// Returns the folder against which a definition's relative paths are resolved.
std::filesystem::path folder_of_file(const std::string& file) {
  auto base = std::filesystem::path{file}.parent_path();
  return base.empty() ? "." : base;
}

/// Calls *fun* for each task that uses files, passing the folder and product of
/// its definition. Stops when *fun* returns false.
template <class F>
bool for_each_with_files(apply_input& x, F fun) {
  auto visit
    = [&](proto::TaskSpec& task, const std::string& name, const auto& files) {
        auto slash = name.find('/');
        return fun(task, folder_of_file(files.at(name)),
                   slash == name.npos ? std::string{default_product}
                                      : name.substr(0, slash));
      };
  for (auto& flow : *x.all.mutable_put())
    for (auto& job : *flow.mutable_jobs())
      if (uses_files(job.task())
          && !visit(*job.mutable_task(), flow.name(), x.flow_files))
        return false;
  for (auto& trigger : *x.all.mutable_put_triggers())
    if (uses_files(trigger.task())
        && !visit(*trigger.mutable_task(), trigger.name(), x.other_files))
      return false;
  return true;
}

/// Calls *check* for each task that uses files, and prefixes the first error
/// with the task's full TOML key.
result<> check_tasks_with_files(const proto::DefinitionCommand& x,
                                const auto& check) {
  result<> out = ok();
  auto visit = [&](const std::string& section, const proto::TaskSpec& task) {
    if (!out || !uses_files(task))
      return;
    if (auto okay = check(task); !okay)
      out = usage_error(section + "." + with_option_keys(okay.error()).message);
  };
  for (auto& flow : x.put())
    for (auto& job : flow.jobs())
      visit("jobs." + job.name(), job.task());
  for (auto& trigger : x.put_triggers())
    visit("trigger." + trigger.name(), trigger.task());
  return out;
}

/// Scans the input files of all definitions, and adds their warnings to *x*.
/// @returns Why an input cannot be uploaded; empty if all can.
std::string scan_inputs(apply_input& x, local_inputs& inputs) {
  for (auto& file : x.files) {
    auto scan = [&](const proto::TaskSpec& task) {
      return inputs.scan(task, folder_of_file(file.name), x.warnings);
    };
    auto okay = file.check_with(
      [&](auto& change) { return check_tasks_with_files(change, scan); });
    if (!okay)
      return okay.error().message;
  }
  return {};
}

/// Refuses a `split` value that names an existing file, in the current folder
/// or next to the definition. `split` does not read files.
result<> check_split_files(const definition_file& x) {
  std::error_code ignored;
  for (auto& flow : x.change.put())
    for (auto& job : flow.jobs())
      for (auto& base : {std::filesystem::path{},
                         std::filesystem::path{x.name}.parent_path()})
        if (auto file = file_in_split(job);
            !file.empty() && is_regular_file(base / file, ignored))
          return x.locate(
            usage_error("jobs." + job.name() + '.' + split_from_file_error));
  return ok();
}

result<definition_file> read_definitions(const std::string& file) {
  auto text = read_user_input(file, max_toml_bytes);
  if (!text)
    return text.error();
  auto parsed
    = parse_definition_file(text.value(), file == "-" ? "(input)" : file);
  if (!parsed && text.value().find("[service.") != std::string::npos)
    return usage_error(quote(file)
                       + " defines services: use 'coppice service apply'");
  if (!parsed)
    return parsed.error();
  if (auto okay = load_tables(parsed.value(), folder_of_file(file)); !okay)
    return okay.error();
  for (auto& okay : {parsed.value().check(), check_split_files(parsed.value())})
    if (!okay)
      return okay.error();
  return parsed;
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
    x.set_kind(boost::algorithm::to_lower_copy(kind));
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

bool fetch_known_definitions(context& ctx, const proto::DefinitionCommand& x,
                             known_definitions& out, exit_code& code) {
  proto::Reply reply;
  if (x.put_size() > 0) {
    proto::Request request;
    for (auto& y : x.put())
      request.mutable_flows()->add_names(y.name());
    if (!ctx.ask(std::move(request), reply, code))
      return false;
    for (auto& y : reply.flows().flows())
      out.flows[y.definition().flow().name()] = y.definition().flow();
  }
  if (x.put_triggers_size() + x.put_calendars_size() == 0)
    return true;
  proto::Request request;
  request.mutable_triggers()->set_is_for_change(true);
  for (auto& y : x.put_triggers())
    request.mutable_triggers()->add_names(y.name());
  for (auto& y : x.put_calendars())
    request.mutable_triggers()->add_names(y.name());
  if (!ctx.ask(std::move(request), reply, code))
    return false;
  for (auto& y : reply.triggers().triggers())
    if (y.definition().has_trigger())
      out.triggers[y.definition().trigger().name()] = y.definition().trigger();
  for (auto& y : reply.triggers().calendars())
    out.calendars[y.name()] = y;
  return true;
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
exit_code add_leftovers(context& ctx, const apply_input& order,
                        proto::ChangeFlowsRequest& out,
                        apply_summary& summary) {
  auto code = exit_code::success;
  auto format = ctx.find_format(safe_defaults_format, code);
  if (format < lasting_changes_format)
    return code;
  auto& change = *out.mutable_change();
  proto::Request request;
  proto::Reply reply;
  *request.mutable_flows() = order.origins.request();
  if (request.flows().ByteSizeLong() > 0 && !ctx.ask(request, reply, code))
    return code;
  // For 0.13. Its leader would remove a trigger that has a backlog.
  auto prunes = order.prunes
                && (order.is_prune_explicit || format >= safe_defaults_format);
  auto [removed, notes] = order.origins.complete(reply.flows(), prunes, change);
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
  return code;
}

/// Applying unchanged files succeeds even if the cluster refuses changes. Who
/// may not change a definition cannot prune it either, and needs no warning.
void warn_of_unrecorded_origins(context& ctx, const proto::Error& why) {
  // A missing role has no error code of its own.
  if (why.code() != static_cast<uint32_t>(ec::forbidden)
      && !why.message().starts_with("this needs the role"))
    ctx.complain("warning: these definitions will stay if they leave their "
                 "files, which the cluster has not recorded: "
                 + why.message());
}

exit_code apply_all(context& ctx, apply_input order) {
  auto& all = order.all;
  local_inputs inputs;
  if (auto fault = scan_inputs(order, inputs); !fault.empty()) {
    ctx.complain(fault);
    return exit_code::usage;
  }
  if (!warn_of(ctx, order.warnings, order.is_strict))
    return exit_code::usage;
  known_definitions known;
  auto code = exit_code::success;
  if (!for_each_with_files(
        order, [&](auto& task, const auto& base, const auto& product) {
          code = inputs.store(ctx, task, base, product);
          return code == exit_code::success;
        }))
    return code;
  if (!ctx.expect_format(format_needed_by(all), code))
    return code;
  auto format = ctx.find_format(safe_defaults_format, code);
  if (!format || !fetch_known_definitions(ctx, all, known, code))
    return code;
  // Compares the definitions in the form in which the leader stores them.
  if (*format >= safe_defaults_format)
    record_retry_default(all);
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
  if (code
      = add_leftovers(ctx, order, *request.mutable_change_flows(), summary);
      code != exit_code::success)
    return code;
  proto::Reply reply;
  if (change.ByteSizeLong() > 0 && !order.is_diff) {
    auto removes = !request.change_flows().pruned_files().empty();
    auto answer = ctx.cluster().ask(std::move(request));
    if (removes && answer
        && answer.value().error().code() == static_cast<uint32_t>(ec::conflict))
      answer.value().mutable_error()->mutable_message()->append(
        "; with --no-prune, the old definitions stay active beside the new");
    if (is_unchanged && !removes && answer && answer.value().has_error())
      warn_of_unrecorded_origins(ctx, answer.value().error());
    else if (!ctx.take_reply(std::move(answer), reply, code))
      return code;
  }
  ctx.out << (order.prints_json ? summary.json : summary.text);
  if (order.is_diff)
    ctx.complain("nothing was applied");
  // Only the cluster can warn about conflicts with other definitions. Skip the
  // warnings that were already printed.
  for (auto& x : reply.change_flows().warnings())
    if (std::ranges::count(order.warnings, x) == 0)
      ctx.complain("warning: " + x);
  return code;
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
  local_inputs inputs;
  if (auto fault = scan_inputs(order, inputs); !fault.empty())
    order.warnings.push_back(fault);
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
  if (auto okay = expect_words(args, 1, 1'000,
                               "the file (- is the standard"
                               " input)");
      !okay)
    return okay.error();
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
  order.is_prune_explicit = args.has("prune");
  if (order.is_prune_explicit && !order.prunes)
    return usage_error("--prune does not work with --no-prune");
  auto& flows = order.flow_files;
  auto& others = order.other_files;
  for (auto& file : args.words) {
    auto found = read_definitions(file);
    if (!found)
      return found.error();
    auto& change = found.value().change;
    for (auto& okay : {add_names(change.put(), file, flows),
                       add_names(change.put_triggers(), file, others),
                       add_names(change.put_calendars(), file, others)})
      if (!okay)
        return okay.error();
    auto id = id_of_file(file);
    if (id == 0 && order.is_prune_explicit)
      return usage_error(
        "--prune works only with files, not with standard input or a pipe");
    order.origins.add(file, id, change);
    order.all.MergeFrom(change);
    std::ranges::move(found.value().warnings,
                      std::back_inserter(order.warnings));
    order.files.push_back(std::move(found.value()));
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
