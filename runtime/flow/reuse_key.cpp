// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/reuse_key.hpp"

#include "runtime/fill/placeholders.hpp"
#include "runtime/flow/flow_texts.hpp"
#include "runtime/spec/gang_spec.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace coppice {

namespace {

constexpr std::string_view key_version = "1";

void add_counted(const auto& texts, list_digest& out) {
  out.add(std::to_string(texts.size()));
  for (auto& x : texts)
    out.add(x);
}

/// Returns the jobs whose files or results reach the command of *x*.
std::set<std::string, std::less<>> jobs_taken_by(const proto::FlowJob& x) {
  constexpr std::string_view result_suffix = ".result";
  std::set<std::string, std::less<>> out;
  for (auto& input : x.task().exec().files().inputs())
    out.insert(input.job());
  visit_job_texts(x, [&](auto& key, auto& text, bool) {
    for (auto& part : cut_at_placeholders(text))
      if (part.is_name && part.text.ends_with(result_suffix)
          && !key.ends_with(".when"))
        out.emplace(
          part.text.substr(0, part.text.size() - result_suffix.size()));
  });
  return out;
}

std::string digest_command(const proto::TaskSpec& x, const std::string& owner,
                           const std::string& piece) {
  list_digest out;
  auto& who = x.run_as();
  auto& exec = x.exec();
  for (auto* text :
       {&owner, &who.owner(), &who.account(), &x.product(), &x.name(), &piece,
        &exec.script(), &exec.stdin(), &x.node()})
    out.add(*text);
  // With MPI, `cpus` is the number of processes on each node.
  auto processes = runs_mpi(exec) ? std::max(exec.resources().cpus(), 1u) : 0;
  for (auto number : {who.member(), exec.nodes(), processes,
                      uint32_t{exec.ends_with_first_rank()}})
    out.add(std::to_string(number));
  add_counted(exec.argv(), out);
  for (auto* xs :
       {&exec.files().outputs(), &exec.files().excludes(), &x.labels()})
    add_counted(std::set<std::string>{xs->begin(), xs->end()}, out);
  return out.finish();
}

} // namespace

void list_digest::add(std::string_view x) {
  hash_.update(std::to_string(x.size()) + ':');
  hash_.update(x);
}

std::string list_digest::finish() {
  return hash_.finish_bytes();
}

std::vector<uint32_t> awaited_jobs(const proto::Flow& flow, uint32_t place) {
  auto& job = flow.jobs(static_cast<int>(place));
  auto taken = jobs_taken_by(job);
  taken.insert_range(job.each());
  std::set<std::string_view> left;
  for (auto& name : job.after())
    if (!taken.contains(name))
      left.insert(name);
  std::vector<uint32_t> out;
  while (place > 0 && !left.empty()) {
    auto& x = flow.jobs(static_cast<int>(--place));
    if (left.erase(x.name()) > 0
        || (left.contains("*") && std::ranges::count(x.after(), "*") == 0
            && !taken.contains(x.name())))
      out.push_back(place);
  }
  // The order of the jobs in a file is not part of a key.
  std::ranges::sort(out, {}, [&](uint32_t i) -> const std::string& {
    return flow.jobs(static_cast<int>(i)).name();
  });
  return out;
}

bool uses_reuse(const proto::FlowRun& run, const proto::FlowJob& x) {
  if (x.flow().empty())
    return x.task().reuse();
  return std::ranges::any_of(run.flows(), [](auto& flow) {
    return std::ranges::any_of(flow.jobs(),
                               [](auto& job) { return job.task().reuse(); });
  });
}

bool has_attempts_in_key(const proto::FlowRun& run, const proto::FlowJob& x) {
  if (!uses_reuse(run, x))
    return false;
  auto is_taken
    = [taken = jobs_taken_by(x)](auto& name) { return taken.contains(name); };
  return !std::ranges::all_of(x.after(), is_taken)
         || !std::ranges::all_of(x.each(), is_taken);
}

std::string digest_files(const manifest& xs) {
  list_digest out;
  for (auto& x : xs) {
    auto is_program
      = x.kind() == proto::FileEntry::FILE && (x.mode() & 0100) != 0;
    out.add(x.path());
    out.add(is_program ? "x" : std::to_string(x.kind()));
    out.add(x.target());
    add_counted(x.chunks(), out);
  }
  return out.finish();
}

proto::ReuseKey make_reuse_key(const proto::TaskSpec& x,
                               const work_context& context,
                               const work_digests& digests) {
  proto::ReuseKey out;
  out.set_command(digest_command(x, context.owner, digests.piece));
  list_digest hash;
  std::map<std::string_view, std::string_view> variables;
  for (auto& [name, value] : x.exec().env())
    variables.emplace(name, value);
  for (auto [name, value] : variables) {
    hash.add(name);
    hash.add(value);
  }
  out.set_variables(hash.finish());
  auto& runs_in = x.exec().runs_in();
  hash.add(runs_in.has_setup() ? "setup " + runs_in.setup().tool()
                               : "image " + runs_in.image());
  hash.add(digests.environment);
  out.set_environment(hash.finish());
  hash.add(digests.inputs);
  hash.add(context.awaited);
  out.set_inputs(hash.finish());
  hash.add(key_version);
  for (auto* part :
       {&out.command(), &out.variables(), &out.environment(), &out.inputs()})
    hash.add(*part);
  out.set_id(hash.finish());
  return out;
}

} // namespace coppice
