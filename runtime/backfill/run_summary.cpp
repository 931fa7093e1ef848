// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/backfill/run_summary.hpp"

#include "runtime/stable_hash.hpp"

#include <algorithm>
#include <map>

namespace coppice {

namespace {

std::map<std::string, uint64_t> hashes_by_name(const flow_parameters& xs) {
  std::map<std::string, uint64_t> out;
  for (auto& [name, value] : xs)
    out.emplace(name, stable_hash(value));
  return out;
}

} // namespace

proto::RunSummary summarize_run(const proto::TaskSpec& spec,
                                proto::TaskState state) {
  proto::RunSummary out;
  out.set_state(state);
  auto& flow = spec.flow().flow().name();
  out.set_flow(flow.substr(flow.find('/') + 1));
  for (auto& [name, hash] : hashes_by_name(spec.flow().parameters())) {
    auto& x = *out.add_parameters();
    x.set_name(name);
    x.set_hash(hash);
  }
  return out;
}

std::string other_parameter(const proto::RunSummary& run,
                            const wanted_parameters& wanted) {
  auto& had = run.parameters();
  for (auto& x : hashes_by_name(wanted.values)) {
    auto found = std::find_if(had.begin(), had.end(),
                              [&x](auto& y) { return y.name() == x.first; });
    if (found == had.end() ? wanted.given.contains(x.first)
                           : found->hash() != x.second)
      return x.first;
  }
  return {};
}

} // namespace coppice
