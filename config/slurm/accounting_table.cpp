// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/slurm/accounting_table.hpp"

#include "config/slurm/job_tables.hpp"
#include "config/slurm/listing.hpp"
#include "runtime/text/printable.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>

namespace coppice::slurm {

namespace {

struct accounting_field {
  std::string_view name;
  /// Key in `job_record::fields`.
  std::string_view key;
  /// Default column width; negative for a left-aligned column.
  int width = 0;
};

// clang-format off
constexpr accounting_field accounting_fields[] = {
  {"JobID",        "id",              -12},
  {"JobIDRaw",     "rawid",           -12},
  {"JobName",      "name",            10},
  {"Partition",    "partition",       10},
  {"Account",      "account",         10},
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
  {"QOS",          "qos",             10},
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
  {"Eligible",     "eligible",        19},
  {"Priority",     "priority",        10},
};
// clang-format on

/// The fields that Coppice does not measure. Their columns are empty.
constexpr auto empty_accounting_fields
  = "AveRSS AveCPU MaxVMSize AdminComment AssocID AveCPUFreq AveDiskRead "
    "AveDiskWrite AvePages AveVMSize BlockID Constraints ConsumedEnergy "
    "ConsumedEnergyRaw Container DBIndex DerivedExitCode Flags GID Group "
    "Layout MaxDiskRead MaxDiskReadNode MaxDiskReadTask MaxDiskWrite "
    "MaxDiskWriteNode MaxDiskWriteTask MaxPages MaxPagesNode MaxPagesTask "
    "MaxRSSNode MaxRSSTask MaxVMSizeNode MaxVMSizeTask McsLabel MinCPU "
    "MinCPUNode MinCPUTask QOSRAW ReqCPUFreq ReqCPUFreqGov ReqCPUFreqMax "
    "ReqCPUFreqMin Reservation ReservationId Reserved ResvCPU ResvCPURAW "
    "SubmitLine Suspended SystemComment SystemCPU TRESUsageInAve "
    "TRESUsageInMax TRESUsageInMaxNode TRESUsageInMaxTask TRESUsageInMin "
    "TRESUsageInMinNode TRESUsageInMinTask TRESUsageInTot TRESUsageOutAve "
    "TRESUsageOutMax TRESUsageOutMaxNode TRESUsageOutMaxTask TRESUsageOutMin "
    "TRESUsageOutMinNode TRESUsageOutMinTask TRESUsageOutTot UserCPU WCKeyID";

/// The fields of `sacct --long`.
constexpr auto long_fields
  = "JobID,JobIDRaw,JobName,Partition,MaxVMSize,MaxVMSizeNode,MaxVMSizeTask,"
    "AveVMSize,MaxRSS,MaxRSSNode,MaxRSSTask,AveRSS,MaxPages,MaxPagesNode,"
    "MaxPagesTask,AvePages,MinCPU,MinCPUNode,MinCPUTask,AveCPU,NTasks,"
    "AllocCPUS,Elapsed,State,ExitCode,AveCPUFreq,ReqCPUFreqMin,ReqCPUFreqMax,"
    "ReqCPUFreqGov,ReqMem,ConsumedEnergy,MaxDiskRead,MaxDiskReadNode,"
    "MaxDiskReadTask,AveDiskRead,MaxDiskWrite,MaxDiskWriteNode,"
    "MaxDiskWriteTask,AveDiskWrite,ReqTRES,AllocTRES,TRESUsageInAve,"
    "TRESUsageInMax,TRESUsageInMaxNode,TRESUsageInMaxTask,TRESUsageInMin,"
    "TRESUsageInMinNode,TRESUsageInMinTask,TRESUsageInTot,TRESUsageOutMax,"
    "TRESUsageOutMaxNode,TRESUsageOutMaxTask,TRESUsageOutAve,TRESUsageOutTot";

/// Returns all fields, with the measured ones first.
const std::vector<accounting_field>& all_accounting_fields() {
  static const auto empty = split_list(empty_accounting_fields, " ");
  static const auto out = [] {
    std::vector all(std::begin(accounting_fields), std::end(accounting_fields));
    for (auto& name : empty)
      all.push_back({name, "", std::max(static_cast<int>(name.size()), 10)});
    return all;
  }();
  return out;
}

/// Parses NAME or NAME%WIDTH. A prefix of the name is enough.
result<listing_column> accounting_column(const std::string& entry) {
  auto percent = entry.find('%');
  auto name = to_lower(entry.substr(0, percent));
  auto& fields = all_accounting_fields();
  auto field = std::ranges::find_if(
    fields, [&](auto& x) { return to_lower(x.name).starts_with(name); });
  if (field == fields.end())
    return error{ec::invalid_argument,
                 "Invalid field requested: " + in_quotes(entry)};
  auto width = percent == entry.npos
                 ? field->width
                 : std::clamp(leading_c_integer(entry.substr(percent + 1)),
                              -10'000L, 10'000L);
  return listing_column{std::string{field->name}, field->key,
                        static_cast<size_t>(std::abs(width)), width > 0, " "};
}

result<listing_layout> accounting_layout(const parsed_options& options) {
  auto names = options.list("format");
  if (names.empty())
    names = split_list(
      options.has("brief") ? "JobID,State,ExitCode"
      : options.has("long")
        ? long_fields
        : "JobID,JobName,Partition,Account,AllocCPUS,State,ExitCode");
  if (names.size() == 1 && to_lower(names[0]) == "all")
    names = accounting_field_names();
  listing_layout out;
  for (auto& name : names) {
    out.push_back(COPPICE_TRY(accounting_column(name)));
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

words accounting_field_names() {
  words out;
  for (auto& x : all_accounting_fields())
    out.emplace_back(x.name);
  std::ranges::sort(out, {}, [](auto& x) { return to_lower(x); });
  return out;
}

result<std::string> render_accounting(const std::vector<job_record>& jobs,
                                      const parsed_options& options) {
  auto layout = COPPICE_TRY(accounting_layout(options));
  std::string out;
  if (!options.has("noheader")) {
    out = render_heading(layout) + '\n';
    std::string rule;
    for (auto& x : layout)
      rule += std::string(x.width, '-') + ' ';
    out
      += options.has("parsable") || options.has("parsable2") ? "" : rule + '\n';
  }
  for (auto& job : jobs)
    out
      += render_row(layout, with_time_format(job.fields, options), "+") + '\n';
  return out;
}

} // namespace coppice::slurm
