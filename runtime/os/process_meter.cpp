// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/process_meter.hpp"

#include "runtime/os/launch_id.hpp"
#include "runtime/text/strings.hpp"

#include <dirent.h>
#include <linux/kcmp.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <initializer_list>
#include <memory>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>

namespace coppice {

namespace {

/// Finding out what processes share takes the system 10 ms per GiB. The pause
/// before the next time is this many times as long.
constexpr int pause = 100;

std::string proc(pid_t pid, const char* file) {
  return "/proc/" + std::to_string(pid) + '/' + file;
}

/// Fields of /proc/PID/stat after the name, which may contain any character.
struct process_stat {
  pid_t parent = 0;
  pid_t group = 0;
  pid_t session = 0;
  uint64_t flags = 0;
  uint64_t faults = 0;
  /// Its own, and those of the children that it has reaped.
  uint64_t cpu_ticks = 0;
  uint64_t threads = 0;
  uint64_t start = 0;
};

std::optional<process_stat> read_stat(pid_t pid) {
  std::ifstream in{proc(pid, "stat")};
  std::string text;
  if (!std::getline(in, text))
    return std::nullopt;
  auto name_end = text.rfind(')');
  if (name_end == std::string::npos)
    return std::nullopt;
  std::istringstream rest{text.substr(name_end + 1)};
  process_stat x;
  std::string skipped;
  // Fields 3 to 22 of proc(5).
  rest >> skipped >> x.parent >> x.group >> x.session >> skipped >> skipped
    >> x.flags >> x.faults;
  for (auto field = 11; field < 20; ++field) {
    int64_t value = 0;
    rest >> value;
    if (field >= 14 && field <= 17)
      x.cpu_ticks += static_cast<uint64_t>(value);
  }
  rest >> x.threads >> skipped >> x.start;
  return rest ? std::optional{x} : std::nullopt;
}

/// Returns whether a process is between vfork and exec: it then seems to have
/// all of its parent's memory.
bool borrows_memory(pid_t pid, const process_stat& x) {
  constexpr uint64_t before_exec = 0x40; // PF_FORKNOEXEC
  constexpr uint64_t few_faults = 64;
  if ((x.flags & before_exec) == 0)
    return false;
  auto order = syscall(SYS_kcmp, pid, x.parent, KCMP_VM, 0, 0);
  // Containers may forbid that call. A forked child soon copies pages.
  return order < 0 ? x.faults < few_faults : order == 0;
}

/// Returns the sum of the lines with one of *labels* in a file of proc(5), in
/// bytes; `nullopt` if there are none.
std::optional<uint64_t> sum_of(pid_t pid, const char* file,
                               std::initializer_list<std::string_view> labels) {
  std::ifstream in{proc(pid, file)};
  std::optional<uint64_t> out;
  for (std::string line; std::getline(in, line);) {
    std::istringstream words{line};
    std::string label;
    uint64_t kib = 0;
    if (words >> label
        && std::find(labels.begin(), labels.end(), label) != labels.end()
        && words >> kib)
      out = out.value_or(0) + kib * 1'024;
  }
  return out;
}

/// Calls *fun* for the names in a folder that are numbers.
template <class F>
void for_each_number(const std::string& folder, F fun) {
  std::unique_ptr<DIR, int (*)(DIR*)> dir{::opendir(folder.c_str()),
                                          &::closedir};
  while (dir)
    if (auto* entry = ::readdir(dir.get())) {
      if (auto number = leading_number<pid_t>(entry->d_name))
        fun(*number);
    } else {
      return;
    }
}

/// Returns how many files *pid* may have open; 0 if unknown.
uint64_t open_files_limit(pid_t pid) {
  std::ifstream in{proc(pid, "limits")};
  const std::string label = "Max open files";
  std::string line;
  while (std::getline(in, line))
    if (line.starts_with(label)) {
      std::istringstream rest{line.substr(label.size())};
      uint64_t soft = 0;
      return rest >> soft ? soft : 0;
    }
  return 0;
}

process_sizes sizes_of(pid_t pid, const process_stat& x) {
  process_sizes out;
  out.memory_bytes = memory_of(pid);
  out.threads = x.threads;
  for_each_number(proc(pid, "fd"), [&](pid_t) { ++out.open_files; });
  out.files_limit = open_files_limit(pid);
  return out;
}

/// Returns the fraction of its file limit that a process uses.
double part_of_files(const process_sizes& x) {
  return x.files_limit == 0 ? 0
                            : static_cast<double>(x.open_files)
                                / static_cast<double>(x.files_limit);
}

} // namespace

uint64_t memory_of(pid_t pid) {
  // Zombies have no such lines.
  return sum_of(pid, "status", {"RssAnon:", "RssShmem:", "VmSwap:"})
    .value_or(0);
}

uint64_t own_part_of_memory(pid_t pid) {
  auto part
    = sum_of(pid, "smaps_rollup", {"Pss_Anon:", "Pss_Shmem:", "SwapPss:"});
  // This process may not know it of another user's.
  return part ? *part : memory_of(pid);
}

/// Finds the commands of the processes that exist at one moment.
class group_meter::owner_search {
public:
  owner_search(const commands& groups,
               const std::map<process_key, uint64_t>& known)
    : groups_(groups),
      known_(known) {
    for_each_number("/proc", [&](pid_t pid) {
      if (auto x = read_stat(pid))
        all.emplace(pid, *x);
    });
    for (auto& [main, launch] : groups)
      if (auto x = all.find(main); x != all.end() && launch != 0) {
        launchers_.insert(x->second.parent);
        mains_[launch] = main;
      }
  }

  /// Returns the main process of the command of *pid*; 0 if it has none.
  pid_t owner_of(pid_t pid) {
    // Entered first: processes come and go while /proc is read, so parents may
    // form a circle.
    auto [memo, is_new] = owners_.try_emplace(pid, 0);
    if (auto x = all.find(pid); is_new && x != all.end())
      memo->second = search(pid, x->second);
    return memo->second;
  }

  std::map<pid_t, process_stat> all;

  std::map<process_key, uint64_t> strays;

private:
  pid_t search(pid_t pid, const process_stat& x) {
    for (auto main : {x.group, x.session})
      if (groups_.contains(main))
        return main;
    process_key key{pid, x.start};
    auto known = known_.find(key);
    if (known == known_.end() && !launchers_.contains(x.parent)) {
      auto main = owner_of(x.parent);
      if (main != 0 && groups_.at(main) != 0)
        strays[key] = groups_.at(main);
      return main;
    }
    auto launch
      = known == known_.end() ? launch_id_of(pid).value_or(0) : known->second;
    auto main = mains_.find(launch);
    auto is_foreign = main != mains_.end() && known == known_.end()
                      && have_different_users(pid, main->second);
    strays[key] = is_foreign ? 0 : launch;
    return main == mains_.end() || is_foreign ? 0 : main->second;
  }

  const commands& groups_;
  const std::map<process_key, uint64_t>& known_;
  /// Parents of the main processes, who also inherit their orphans.
  std::set<pid_t> launchers_;
  std::map<uint64_t, pid_t> mains_;
  std::map<pid_t, pid_t> owners_;
};

std::optional<process_sizes> measure_process(pid_t pid) {
  auto x = read_stat(pid);
  return x ? std::optional{sizes_of(pid, *x)} : std::nullopt;
}

std::map<pid_t, process_sizes> group_meter::measure(const commands& groups) {
  std::map<pid_t, process_sizes> out;
  for (auto& [group, launch] : groups)
    out.try_emplace(group);
  if (groups.empty())
    return out;
  std::map<pid_t, std::map<pid_t, uint64_t>> memory;
  owner_search found{groups, strays_};
  for (auto& [pid, x] : found.all) {
    auto group = found.owner_of(pid);
    if (group == 0)
      continue;
    auto own = sizes_of(pid, x);
    auto& all = out[group];
    all.memory_bytes += own.memory_bytes;
    all.threads += own.threads;
    if (all.open_files == 0 || part_of_files(own) > part_of_files(all)) {
      all.open_files = own.open_files;
      all.files_limit = own.files_limit;
    }
    memory[group][pid] = own.memory_bytes;
  }
  strays_ = std::move(found.strays);
  count_shared_once(out, memory);
  return out;
}

std::map<pid_t, command_processes>
group_meter::processes(const commands& groups) {
  static const auto ticks_per_second
    = static_cast<uint64_t>(sysconf(_SC_CLK_TCK));
  std::map<pid_t, command_processes> out;
  owner_search found{groups, strays_};
  for (auto& [pid, x] : found.all)
    if (auto group = found.owner_of(pid);
        group != 0 && !borrows_memory(pid, x)) {
      out[group].pids.push_back(pid);
      out[group].cpu_ms += x.cpu_ticks * 1'000 / ticks_per_second;
    }
  strays_ = std::move(found.strays);
  return out;
}

void group_meter::count_shared_once(
  std::map<pid_t, process_sizes>& groups,
  const std::map<pid_t, std::map<pid_t, uint64_t>>& memory) {
  auto begin = clock::now();
  auto due = begin >= due_;
  std::map<pid_t, double> parts;
  for (auto& [group, processes] : memory) {
    auto& all = groups[group].memory_bytes;
    auto several = processes.size() > 1 && all > 0;
    auto known = parts_.find(group);
    if (known != parts_.end() && !(due && several)) {
      parts.insert(*known);
    } else if (several) {
      double once = 0;
      for (auto& [pid, plain] : processes)
        once += static_cast<double>(own_part_of_memory(pid));
      parts.emplace(group, once / static_cast<double>(all));
    }
    if (several)
      all = static_cast<uint64_t>(parts[group] * static_cast<double>(all));
  }
  parts_ = std::move(parts);
  if (due) {
    auto end = clock::now();
    due_ = end + pause * (end - begin);
  }
}

} // namespace coppice
