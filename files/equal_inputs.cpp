// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/equal_inputs.hpp"

#include "files/object_reader.hpp"
#include "runtime/spec/task_files.hpp"

#include <algorithm>

namespace coppice {

void equal_inputs::keep(const proto::TaskSpec& old, proto::TaskSpec& x) {
  auto before = all_inputs_of(old.exec());
  for (auto* input : all_inputs_of(x.exec()))
    for (auto* other : before)
      if (other->path() == input->path()
          && are_equal(other->tree(), input->tree()))
        const_cast<proto::FileInput*>(input) // A part of *x*.
          ->set_tree(other->tree());
}

void equal_inputs::keep(const proto::Flow& old, proto::Flow& x) {
  std::map<std::string_view, const proto::FlowJob*> before;
  for (auto& job : old.jobs())
    before.emplace(job.name(), &job);
  for (auto& job : *x.mutable_jobs())
    if (auto found = before.find(job.name());
        found != before.end() && job.has_task())
      keep(found->second->task(), *job.mutable_task());
}

bool equal_inputs::are_equal(const std::string& old, const std::string& tree) {
  if (old == tree || old.empty() || tree.empty())
    return old == tree;
  auto [known, is_new] = compared_.try_emplace({old, tree}, false);
  if (!is_new)
    return known->second;
  auto is_same = [](const proto::FileEntry& a, const proto::FileEntry& b) {
    return a.path() == b.path() && a.kind() == b.kind() && a.mode() == b.mode()
           && a.target() == b.target()
           && std::ranges::equal(a.chunks(), b.chunks());
  };
  auto both = read_manifests(how_, {old, tree});
  known->second
    = both && std::ranges::equal(both.value()[0], both.value()[1], is_same);
  return known->second;
}

} // namespace coppice
