// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/slurm/job_tables.hpp"

#include "config/slurm/job_values.hpp"
#include "config/slurm/listing.hpp"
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
  {'a', "Account",       "ACCOUNT",          "account"},
  {'q', "QOS",           "QOS",              "qos"},
  {'v', "Reservation",   "RESERVATION",      "null"},
  {0,   "StdOut",        "STDOUT",           "stdout"},
  {0,   "StdErr",        "STDERR",           "stderr"},
  {0,   "RestartCnt",    "RESTART_COUNT",    "restarts"},
  {0,   "StdIn",         "STDIN",            "stdin"},
  {0,   "Gres",          "TRES_PER_NODE",    "gres"},
  {0,   "exit_code",     "EXIT_CODE",        "waitstatus"},
  {0,   "EligibleTime",  "ELIGIBLE_TIME",    "eligible"},
  {0,   "Cluster",       "CLUSTER",          "cluster"},
  {0,   "cpus-per-task", "CPUS_PER_TASK",    "cpuspertask"},
  {0,   "Requeue",       "REQUEUE",          "requeue"},
  {0,   "StepID",        "STEPID",           "id"},
  {0,   "StepName",      "NAME",             "name"},
  {0,   "StepState",     "STATE",            "state"},
  {'d', "MinTmpDisk",    "MIN_TMP_DISK",     ""},
  {'f', "Feature",       "FEATURES",         ""},
  {'g', "GroupName",     "GROUP",            ""},
  {'G', "GroupID",       "GROUP",            ""},
  {'h', "OverSubscribe", "OVER_SUBSCRIBE",   ""},
  {'H', "Sockets",       "SOCKETS_PER_NODE", ""},
  {'I', "Cores",         "CORES_PER_SOCKET", ""},
  {'J', "Threads",       "THREADS_PER_CORE", ""},
  {'n', "ReqNodes",      "REQ_NODES",        ""},
  {'O', "Contiguous",    "CONTIGUOUS",       ""},
  {'s', "SelectJobInfo", "",                 ""},
  {'W', "Licenses",      "LICENSES",         ""},
  {'x', "ExcNodes",      "EXC_NODES",        ""},
  {'X', "CoreSpec",      "CORE_SPEC",        ""},
  {'y', "Nice",          "NICE",             ""},
  {'z', "SCT",           "S:C:T",            ""},
};

// clang-format on

constexpr auto empty_queue_fields
  = "AccrueTime admin_comment AllocNodes AllocSID AssocID BatchFlag "
    "BoardsPerNode BurstBuffer BurstBufferState ClusterFeature Container "
    "CPUFreq cpus-per-tres Deadline DelayBoot DerivedEC HetJobID HetJobIDSet "
    "HetJobOffset LastSchedEval MaxCPUs MaxNodes MCSLabel mem-per-tres MinTime "
    "Network Nodes NTPerBoard NTPerCore NTPerNode NTPerSocket Origin OriginRaw "
    "PendingTime PreemptTime Prefer Profile Reboot ReqSwitch ResizeTime "
    "ResvPort SiblingsActive SiblingsActiveRaw SiblingsViable "
    "SiblingsViableRaw SPerBoard system_comment tres-bind tres-freq "
    "tres-per-job tres-per-socket tres-per-step tres-per-task Wait4Switch";

constexpr const char* job_details[] = {
  "UserId={{user}}({{uid}})",
  "Priority={{priority}} Nice=0 Account={{account}} QOS={{qos}}",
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
    return parse_named_format(options.text("Format"), queue_fields,
                              empty_queue_fields);
  auto* usual
    = options.has("steps")   ? "%.15i %.8j %.9P %.8u %.9M %N"
      : options.has("start") ? "%.18i %.9P %.8j %.8u %.2t %.19S %.6D %20Y %R"
      : options.has("long")  ? "%.18i %.9P %.8j %.8u %.8T %.10M %.9l %.6D %R"
                             : "%.18i %.9P %.8j %.8u %.2t %.10M %.6D %R";
  auto out = parse_percent_format(options.text("format", usual), queue_fields);
  if (out && options.has("steps"))
    for (auto& x : out.value())
      x.heading = x.key == "id" ? "STEPID" : x.heading;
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
    for (auto* name : {"schednodes", "account", "qos"})
      if (row[name].empty())
        row[name] = "(null)";
    if (options.has("steps")) {
      row["id"] += ".batch";
      row["name"] = "batch";
      row["node"] = row["batchnode"];
    }
    row["nodeorreason"] = job.started == 0 || row["reason"] != "None"
                            ? '(' + row["reason"] + ')'
                            : row["node"];
  }
  auto order = options.text("sort", options.has("start") ? "S,i" : "P,t,i");
  COPPICE_TRY(layout ? sort_rows(rows, order, queue_fields) : layout.error());
  auto out
    = options.has("noheader") ? "" : render_heading(layout.value()) + '\n';
  for (auto& row : rows)
    out += render_row(layout.value(), with_time_format(row, options)) + '\n';
  return out;
}

std::string render_job_details(const job_record& x,
                               const parsed_options& options) {
  words lines{value_in(x.fields, "arraytaskid") == "N/A"
                ? "JobId={{rawid}} JobName={{name}}"
                : "JobId={{rawid}} ArrayJobId={{arrayjobid}} "
                  "ArrayTaskId={{arraytaskid}} JobName={{name}}"};
  lines.insert(lines.end(), std::begin(job_details), std::end(job_details));
  return render_details(lines, with_time_format(x.fields, options),
                        options.has("oneliner"));
}

variables with_time_format(variables row, const parsed_options& options) {
  if (auto format = options.text(time_format_option); !format.empty())
    for (auto* name :
         {"submit", "eligible", "start", "end", "starttime", "endtime"})
      if (auto time = parse_date(row[name], 0, false))
        row[name] = format_date(*time, format.c_str());
  return row;
}

} // namespace coppice::slurm
