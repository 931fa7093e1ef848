// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/simulation/gang_rules.hpp"

#include "tests/simulation/trace.hpp"

#include <sys/stat.h>

#include <algorithm>

namespace coppice::sim {

namespace {

bool is_same_attempt(const execution& x, const execution& y) {
  return x.task == y.task && x.attempt == y.attempt;
}

/// Returns 0 if the file does not exist.
ino_t inode_of(const std::filesystem::path& file) {
  struct stat out {};
  return ::stat(file.c_str(), &out) == 0 ? out.st_ino : 0;
}

} // namespace

void check_rank_start(const ledger& book, const user_record& user, execution& x,
                      const std::filesystem::path& input) {
  for (auto& folder : book.worker_folders)
    for (auto& file : std::filesystem::recursive_directory_iterator{folder})
      if (file.path().filename() == input.filename())
        x.inputs_at_start.insert(inode_of(file));
  for (auto& y : user.executions) {
    if (&y == &x || !is_same_attempt(x, y))
      continue;
    require(x.rank != y.rank && x.node != y.node, 13, user.number,
            "two processes of an attempt have the same rank or node");
    require(x.version == y.version && x.first_step == y.first_step, 13,
            user.number, "the ranks differ in their version or checkpoint");
    if (x.first_step > 0)
      cover("case: resumed gang");
    if (inode_of(input) == 0)
      continue;
    require(y.inputs_at_start.contains(inode_of(input)), 13, user.number,
            "a rank has started before another one had its input");
    cover("case: gang with an input");
  }
}

bool have_all_ranks_succeeded(const user_record& user, const proto::Task& task,
                              const execution& x) {
  return std::ranges::count_if(
           user.executions,
           [&](auto& y) { return is_same_attempt(x, y) && y.has_succeeded; })
         >= std::max(task.gang().nodes(), 1u);
}

void check_gang_result(const user_record& user, const proto::Task& gang,
                       const execution& x) {
  require(x.rank == 0 && x.attempt == gang.attempt(), 13, user.number,
          "the result is not from rank 0 of the last attempt");
  require(gang.spec().exec().ends_with_first_rank()
            || have_all_ranks_succeeded(user, gang, x),
          13, user.number, "the gang has succeeded, but not all its ranks");
}

} // namespace coppice::sim
