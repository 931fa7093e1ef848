// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/slurm/resource_limits.hpp"

#include "config/slurm/job_values.hpp"
#include "config/slurm/job_variables.hpp"

#include <sys/resource.h>
#include <sys/stat.h>

namespace coppice::slurm {

namespace {

constexpr std::pair<std::string_view, int> limit_names[]
  = {{"AS", RLIMIT_AS},         {"CORE", RLIMIT_CORE},
     {"CPU", RLIMIT_CPU},       {"DATA", RLIMIT_DATA},
     {"FSIZE", RLIMIT_FSIZE},   {"MEMLOCK", RLIMIT_MEMLOCK},
     {"NOFILE", RLIMIT_NOFILE}, {"NPROC", RLIMIT_NPROC},
     {"RSS", RLIMIT_RSS},       {"STACK", RLIMIT_STACK}};

} // namespace

variables own_limits() {
  variables out;
  for (auto [name, resource] : limit_names)
    if (rlimit x{}; getrlimit(resource, &x) == 0)
      out.emplace(name, std::to_string(x.rlim_cur));
  return out;
}

void export_own_limits(variables& job) {
  words limits;
  for (auto& [name, value] : own_limits())
    limits.push_back(name + '=' + value);
  job[limits_variable] = join_list(limits);
  auto mask = umask(0);
  umask(mask);
  job[umask_variable] = std::to_string(mask);
}

void set_own_limits(const variables& job) {
  umask(static_cast<mode_t>(
    parse_number(value_in(job, umask_variable)).value_or(022)));
  variables wanted;
  for (auto& entry : split_list(value_in(job, limits_variable)))
    wanted[entry.substr(0, entry.find('='))]
      = entry.substr(entry.find('=') + 1);
  for (auto [name, resource] : limit_names) {
    auto soft = parse_number(value_in(wanted, name), RLIM_INFINITY);
    if (rlimit x{}; soft && getrlimit(resource, &x) == 0) {
      x.rlim_cur = std::min<rlim_t>(*soft, x.rlim_max);
      setrlimit(resource, &x);
    }
  }
}

} // namespace coppice::slurm
