// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/simulation/gang_rules.hpp"

#include "tests/simulation/trace.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <sstream>

namespace coppice::sim {

namespace {

bool is_same_attempt(const execution& x, const execution& y) {
  return x.task == y.task && x.attempt == y.attempt;
}

/// Returns 0 if the file does not exist.
ino_t inode_of(const std::filesystem::path& file) {
  struct stat out{};
  return ::stat(file.c_str(), &out) == 0 ? out.st_ino : 0;
}

/// Returns 0 if the file does not exist.
size_t size_of_file(const std::filesystem::path& file) {
  struct stat out{};
  return ::stat(file.c_str(), &out) == 0 ? static_cast<size_t>(out.st_size) : 0;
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
  require(x.rank == 0, 13, user.number, "the result is not from rank 0");
  require(gang.spec().exec().ends_with_first_rank()
            || have_all_ranks_succeeded(user, gang, x),
          13, user.number, "the gang has succeeded, but not all its ranks");
}

std::string shard_path(uint32_t rank) {
  return "shards/" + std::to_string(rank);
}

std::string describe_shards(const user_record& user, const execution& x) {
  std::string out;
  for (auto& y : user.executions)
    if (is_same_attempt(x, y) && y.shard_bytes > 0)
      out += fmt::format(" {} {}", y.rank, y.shard_bytes);
  return out;
}

void check_shards(const user_record& user, const execution& x,
                  const std::filesystem::path& folder,
                  const std::string& checkpoint) {
  std::istringstream in{checkpoint};
  uint32_t step = 0;
  uint32_t rank = 0;
  size_t bytes = 0;
  for (in >> step; in >> rank >> bytes;) {
    auto found = size_of_file(folder / shard_path(rank));
    require(found >= bytes, 27, user.number,
            fmt::format("process {} resumes from step {} with write {} of rank "
                        "{} instead of write {}",
                        x.number, step, found, rank, bytes));
    require(rank != x.rank || size_of_file(folder / "own") == found, 27,
            user.number,
            fmt::format("process {} has the file of another rank", x.number));
    cover("case: resumed with shards");
  }
}

std::map<std::string, size_t> outputs_of_ranks(const user_record& user,
                                               const proto::Task& gang,
                                               const execution& x) {
  auto& exec = gang.spec().exec();
  std::map<std::string, size_t> out{{"out", x.number + 1}};
  if (exec.ends_with_first_rank())
    return out;
  for (auto& y : user.executions) {
    if (!is_same_attempt(x, y))
      continue;
    if (y.shard_bytes > 0)
      out[shard_path(y.rank)] = y.shard_bytes;
    if (y.rank > 0 && !exec.mpi())
      out[fmt::format("out.rank{}", y.rank)] = y.number + 1;
  }
  return out;
}

} // namespace coppice::sim
