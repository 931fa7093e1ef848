// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_access.hpp"
#include "files/file_scan.hpp"
#include "files/object_reader.hpp"
#include "files/tree_placer.hpp"
#include "files/tree_writer.hpp"
#include "planning/file_requests.hpp"
#include "runtime/group_name.hpp"
#include "storage/rows/file_rows.hpp"
#include "tests/storage/machine.hpp"

#include <filesystem>
#include <fstream>
#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace coppice::test {

inline void write_text(const std::filesystem::path& file,
                       const std::string& text) {
  std::filesystem::create_directories(file.parent_path());
  std::ofstream{file, std::ios::binary} << text;
}

/// An in-memory cluster with one shard: the state machine of each consensus
/// group, and the leaders' handling of file requests.
class memory_cluster {
public:
  memory_cluster() {
    proto::Command first;
    first.mutable_shard()->add_founders(1);
    cluster.run(first);
    shard.enrol("n1", 1);
    policy.grace = std::chrono::seconds{10};
  }

  /// Returns a node's access to the files of this in-memory cluster.
  file_access access() {
    file_access out;
    out.is_node = true;
    out.ask = [this](std::vector<proto::Request> xs) {
      std::vector<proto::Reply> replies;
      for (auto& x : xs) {
        auto allowed = before(x);
        auto outcome = allowed ? answer(std::move(x)) : allowed.error();
        auto& reply
          = replies.emplace_back(outcome ? outcome.value() : proto::Reply{});
        if (!outcome) {
          reply.mutable_error()->set_code(
            static_cast<uint32_t>(outcome.error().code));
          reply.mutable_error()->set_message(outcome.error().message);
        }
      }
      return replies;
    };
    return out;
  }

  /// Handles a file request as the leader of the responsible group would.
  result<proto::Reply> answer(proto::Request x) {
    if (proto::Request first; x.attach_files().objects_size() > 0) {
      first.mutable_store_files()->mutable_objects()->Swap(
        x.mutable_attach_files()->mutable_objects());
      if (auto stored = answer(first); !stored)
        return stored;
    }
    auto& group = x.file_marks().group() == cluster_group ? cluster
                  : x.has_file_marks() || x.has_outputs()
                      || x.has_attach_files() || x.has_remove_outputs()
                    ? shard
                    : files_group;
    if (result<proto::Reply> out = proto::Reply{}; !changes_files(x)) {
      group.read([&](auto& view) { out = query_files(view, x); });
      return out;
    }
    auto command = command_for_files(std::move(x), policy);
    return command ? reply_for_files(group.run(command.value()), policy)
                   : command.error();
  }

  /// Advances the clocks of all groups by *ms*.
  void pass(int64_t ms) {
    for (auto* x : {&cluster, &shard, &files_group})
      x->now_ms += ms;
  }

  result<stored_files> store(const std::filesystem::path& folder) {
    return store_files(access(), unwrap(scan_files({{folder, ""}}, {})).files);
  }

  result<> fetch(const std::string& tree, const std::filesystem::path& folder,
                 const file_access& how) {
    auto all = read_manifests(how, {tree});
    auto to = all ? target_folder::open(folder, {}) : all.error();
    return to ? place_files(how, all.value().front(), to.value()) : to.error();
  }

  uint64_t stored_bytes() const {
    return files_group.read(
      [](auto& view) { return get_files_head(view).own_bytes(); });
  }

  machine cluster;
  machine shard;
  machine files_group;
  file_policy policy;
  /// A hook that runs before each request. An error from it becomes the reply.
  std::function<result<>(const proto::Request&)> before
    = [](auto&) -> result<> { return ok(); };
};

} // namespace coppice::test
