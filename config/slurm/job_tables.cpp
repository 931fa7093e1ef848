// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/slurm/job_tables.hpp"

#include "config/slurm/listing.hpp"
#include "runtime/fill/placeholders.hpp"
#include "runtime/text/printable.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <cstdlib>

namespace coppice::slurm {

namespace {

// clang-format off
constexpr listing_field queue_fields[] = {
  {'i', "JobArrayID",    "JOBID",            "id"},
  {'A', "JobID",         "JOBID",            "rawid"},
  {'F', "ArrayJobID",    "ARRAY_JOB_ID",     "arrayjobid"},
  {'K', "ArrayTaskID",   "ARRAY_TASK_ID",    "arraytaskid"},
  {'j', "Name",          "NAME",             "name"},
  {'u', "UserName",      "USER",             "user"},
  {'U', "UserID",        "UID",              "uid"},
  {'P', "Partition",     "PARTITION",        "partition"},
  {'t', "StateCompact",  "ST",               "shortstate"},
  {'T', "State",         "STATE",            "state"},
  {'r', "Reason",        "REASON",           "reason"},
  {'R', "ReasonList",    "NODELIST(REASON)", "nodeorreason"},
  {'N', "NodeList",      "NODELIST",         "node"},
  {'Y', "SchedNodes",    "SCHEDNODES",       "schednodes"},
  {'B', "BatchHost",     "EXEC_HOST",        "host"},
  {'D', "NumNodes",      "NODES",            "nodes"},
  {'C', "NumCPUs",       "CPUS",             "cpus"},
  {'c', "MinCPUs",       "MIN_CPUS",         "cpuspertask"},
  {0,   "NumTasks",      "TASKS",            "tasks"},
  {'m', "MinMemory",     "MIN_MEMORY",       "minmemory"},
  {'b', "tres-per-node", "TRES_PER_NODE",    "gres"},
  {0,   "tres-alloc",    "TRES_ALLOC",       "tres"},
  {'M', "TimeUsed",      "TIME",             "timeused"},
  {'l', "TimeLimit",     "TIME_LIMIT",       "shortlimit"},
  {'L', "TimeLeft",      "TIME_LEFT",        "timeleft"},
  {'V', "SubmitTime",    "SUBMIT_TIME",      "submit"},
  {'S', "StartTime",     "START_TIME",       "starttime"},
  {'e', "EndTime",       "END_TIME",         "endtime"},
  {'E', "Dependency",    "DEPENDENCY",       "dependency"},
  {'p', "Priority",      "PRIORITY",         "priority"},
  {'Q', "PriorityLong",  "PRIORITY",         "priority"},
  {'k', "Comment",       "COMMENT",          "comment"},
  {'o', "Command",       "COMMAND",          "command"},
  {'Z', "WorkDir",       "WORK_DIR",         "workdir"},
  {'w', "WCKey",         "WCKEY",            "wckey"},
  {'a', "Account",       "ACCOUNT",          "null"},
  {'q', "QOS",           "QOS",              "null"},
  {'v', "Reservation",   "RESERVATION",      "null"},
  {0,   "StdOut",        "STDOUT",           "stdout"},
  {0,   "StdErr",        "STDERR",           "stderr"},
  {0,   "RestartCnt",    "RESTART_COUNT",    "restarts"},
};

struct accounting_field {
  std::string_view name;
  /// Key in `job_record::fields`; empty if Coppice does not record the value.
  std::string_view key;
  /// Default column width; negative for a left-aligned column.
  int width = 0;
};

constexpr accounting_field accounting_fields[] = {
  {"JobID",        "id",              -12},
  {"JobIDRaw",     "rawid",           -12},
  {"JobName",      "name",            10},
  {"Partition",    "partition",       10},
  {"Account",      "",                10},
  {"AllocCPUS",    "alloccpus",       10},
  {"AllocNodes",   "nodes",           10},
  {"AllocTRES",    "alloctres",       10},
  {"Cluster",      "cluster",         10},
  {"Comment",      "comment",         14},
  {"CPUTime",      "cputime",         10},
  {"CPUTimeRAW",   "cputimeraw",      10},
  {"Elapsed",      "elapsed",         10},
  {"ElapsedRaw",   "elapsedraw",      10},
  {"End",          "end",             19},
  {"ExitCode",     "exitcode",        8},
  {"MaxRSS",       "maxrss",          10},
  {"NCPUS",        "cpus",            10},
  {"NNodes",       "nodes",           8},
  {"NodeList",     "nodelist",        15},
  {"NTasks",       "steptasks",       8},
  {"QOS",          "",                10},
  {"Reason",       "reason",          22},
  {"ReqCPUS",      "cpus",            8},
  {"ReqMem",       "memory",          10},
  {"ReqNodes",     "nodes",           8},
  {"ReqTRES",      "tres",            10},
  {"Start",        "start",           19},
  {"State",        "accountingstate", 10},
  {"Submit",       "submit",          19},
  {"Timelimit",    "timelimit",       10},
  {"TimelimitRaw", "timelimitraw",    10},
  {"TotalCPU",     "totalcpu",        10},
  {"UID",          "uid",             6},
  {"User",         "user",            9},
  {"WCKey",        "wckey",           10},
  {"WorkDir",      "workdir",         20},
  {"AveRSS",       "",                10},
  {"AveCPU",       "",                10},
  {"MaxVMSize",    "",                10},
};
// clang-format on

constexpr std::string_view job_details[] = {
  "UserId={{user}}({{uid}})",
  "Priority={{priority}} Nice=0 Account=(null) QOS=(null)",
  "JobState={{state}} Reason={{reason}} Dependency={{dependency}}",
  ("Requeue={{requeue}} Restarts={{restarts}} BatchFlag=1 Reboot=0 "
   "ExitCode={{exitcode}}"),
  "RunTime={{elapsed}} TimeLimit={{timelimit}} TimeMin=N/A",
  "SubmitTime={{submit}}",
  "StartTime={{start}} EndTime={{endtime}} Deadline=N/A",
  "Partition={{partition}}",
  "NodeList={{node}}",
  "BatchHost={{host}}",
  ("NumNodes={{nodes}} NumCPUs={{cpus}} NumTasks={{tasks}} "
   "CPUs/Task={{cpuspertask}}"),
  "TRES={{tres}}",
  "Command={{command}}",
  "WorkDir={{workdir}}",
  "Comment={{comment}}",
  "StdErr={{stderr}}",
  "StdIn={{stdin}}",
  "StdOut={{stdout}}",
};

result<listing_layout> queue_layout(const parsed_options& options) {
  if (options.has("Format"))
    return parse_named_format(options.text("Format"), queue_fields);
  auto* usual
    = options.has("start")  ? "%.18i %.9P %.8j %.8u %.2t %.19S %.6D %20Y %R"
      : options.has("long") ? "%.18i %.9P %.8j %.8u %.8T %.10M %.9l %.6D %R"
                            : "%.18i %.9P %.8j %.8u %.2t %.10M %.6D %R";
  return parse_percent_format(options.text("format", usual), queue_fields);
}

/// Parses NAME or NAME%WIDTH. A prefix of the name is enough.
result<listing_column> accounting_column(const std::string& entry) {
  auto percent = entry.find('%');
  auto name = lower_case(entry.substr(0, percent));
  auto* field = std::ranges::find_if(accounting_fields, [&](auto& x) {
    return lower_case(x.name).starts_with(name);
  });
  if (field == std::end(accounting_fields))
    return error{ec::invalid_argument,
                 "Invalid field requested: " + in_quotes(entry)};
  auto width
    = percent == entry.npos
        ? field->width
        : std::clamp(std::strtol(entry.c_str() + percent + 1, nullptr, 10),
                     -10'000L, 10'000L);
  return listing_column{field->name, field->key,
                        static_cast<size_t>(std::abs(width)), width > 0, " "};
}

result<listing_layout> accounting_layout(const parsed_options& options) {
  auto names = options.list("format");
  if (names.empty())
    names = split_list(
      options.has("brief")
        ? "JobID,State,ExitCode"
        : "JobID,JobName,Partition,Account,AllocCPUS,State,ExitCode");
  listing_layout out;
  for (auto& name : names) {
    auto column = accounting_column(name);
    if (!column)
      return column.error();
    out.push_back(column.value());
    if (options.has("parsable") || options.has("parsable2")) {
      out.back().width = 0;
      out.back().suffix = options.has("parsable2") && &name == &names.back()
                            ? ""
                            : options.text("delimiter", "|");
    }
  }
  return out;
}

} // namespace

result<std::string> render_queue(const std::vector<job_record>& jobs,
                                 const parsed_options& options) {
  auto layout = queue_layout(options);
  std::vector<variables> rows;
  for (auto& job : jobs) {
    auto& row = rows.emplace_back(job.fields);
    row["null"] = "(null)";
    row.try_emplace("schednodes", "(null)");
    row["nodeorreason"] = job.started == 0 || row["reason"] != "None"
                            ? '(' + row["reason"] + ')'
                            : row["node"];
  }
  auto order = options.text("sort", options.has("start") ? "S,i" : "P,t,i");
  auto sorted = layout ? sort_rows(rows, order, queue_fields) : layout.error();
  if (!sorted)
    return sorted.error();
  auto out
    = options.has("noheader") ? "" : render_heading(layout.value()) + '\n';
  for (auto& row : rows)
    out += render_row(layout.value(), row) + '\n';
  return out;
}

result<std::string> render_accounting(const std::vector<job_record>& jobs,
                                      const parsed_options& options) {
  auto layout = accounting_layout(options);
  if (!layout)
    return layout.error();
  std::string out;
  if (!options.has("noheader")) {
    out = render_heading(layout.value()) + '\n';
    std::string rule;
    for (auto& x : layout.value())
      rule += std::string(x.width, '-') + ' ';
    out
      += options.has("parsable") || options.has("parsable2") ? "" : rule + '\n';
  }
  for (auto& job : jobs) {
    out += render_row(layout.value(), job.fields, "+") + '\n';
    if (job.started != 0 && !options.has("allocations"))
      out += render_row(layout.value(), batch_step_of(job).fields, "+") + '\n';
  }
  return out;
}

std::string render_job_details(const job_record& x, bool is_one_line) {
  auto find = [&](std::string_view name) -> std::optional<std::string_view> {
    auto i = x.fields.find(name);
    return i == x.fields.end() || i->second.empty() ? std::string_view{"(null)"}
                                                    : i->second;
  };
  auto line = [&](std::string_view text) {
    return printable(fill_in(text, find).value());
  };
  auto out = line(value_in(x.fields, "arraytaskid") == "N/A"
                    ? "JobId={{rawid}} JobName={{name}}"
                    : "JobId={{rawid}} ArrayJobId={{arrayjobid}} "
                      "ArrayTaskId={{arraytaskid}} JobName={{name}}");
  for (auto text : job_details)
    out += (is_one_line ? " " : "\n   ") + line(text);
  return out + (is_one_line ? "\n" : "\n\n");
}

} // namespace coppice::slurm
