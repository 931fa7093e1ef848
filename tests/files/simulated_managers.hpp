// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/chunks/chunk_gate.hpp"
#include "files/chunks/chunk_keeper.hpp"
#include "runtime/files/file_object.hpp"
#include "storage/consensus/membership.hpp"
#include "storage/query/file_query.hpp"
#include "tests/files/memory_cluster.hpp"

#include <map>
#include <memory>
#include <random>
#include <vector>

namespace coppice::test {

/// Simulates managers with the real chunk folders, chunk keepers and membership
/// rules. All managers share one set of tables in place of replicas.
class simulated_managers : public memory_cluster {
public:
  struct manager {
    std::filesystem::path dir;

    /// `chunks` and `keeper` are null while the manager is down.
    manager_chunks_ptr chunks{};
    std::unique_ptr<chunk_keeper> keeper{};
  };

  simulated_managers() {
    policy.has_chunk_files = true;
    for (uint32_t tag = 1; tag <= 3; ++tag)
      members.push_back({add_disk(tag), true});
    leader = members.front().id;
  }

  /// Starts a manager on an empty disk, and returns its member number.
  uint64_t add_disk(uint32_t tag) {
    auto id = uint64_t{tag} << 32 | ++disks_;
    managers[id].dir = top_.path() / std::to_string(disks_);
    std::filesystem::create_directory(managers[id].dir);
    start(id);
    return id;
  }

  void start(uint64_t id) {
    auto& x = managers.at(id);
    x.chunks = std::make_shared<manager_chunks>(x.dir, 0);
    x.keeper = std::make_unique<chunk_keeper>(x.chunks, [this](auto& request) {
      return files_group.read(
        [&](auto& view) { return list_objects(view, request); });
    });
  }

  void crash(uint64_t id) {
    managers.at(id) = {managers.at(id).dir};
    if (id == leader)
      leader = 0;
  }

  void lose_disk(uint64_t id) {
    crash(id);
    managers.erase(id);
  }

  /// Picks a random running voter as the leader if there is none.
  /// @returns Whether there is a leader with a majority.
  bool elect() {
    std::vector<uint64_t> up;
    for (auto id : voters_of(members))
      if (is_up(id))
        up.push_back(id);
    if (leader == 0 && !up.empty()) {
      leader = up[rng() % up.size()];
      gate_ = {};
    }
    return chunk_cluster{.voters = voters_of(members)}.is_majority(up);
  }

  /// Applies the next membership change, if the leader is allowed to make one.
  void review_members() {
    if (!elect())
      return;
    membership_facts group_membership{leader, members, {}, removed, 0, {}};
    for (auto& [id, x] : managers)
      if (x.chunks && id != leader)
        group_membership.connected.push_back(id);
    group_membership.match = [](uint64_t) { return uint64_t{0}; };
    if (has_chunk_gate)
      group_membership.has_data = [this](auto& after, uint64_t newcomer) {
        auto head
          = files_group.read([](auto& view) { return get_files_head(view); });
        return gate_.allows({voters_of(after), newcomer},
                            refresh_view_of(leader), head.last_chunk(), now());
      };
    if (std::ranges::count(removed, tag_of(leader)) > 0)
      leader = 0;
    else if (auto next = next_members(group_membership))
      members = std::move(*next);
  }

  /// Runs one round of the chunk keeper of manager *id*, if that is up.
  void run_keeper(uint64_t id) {
    if (!is_up(id))
      return;
    refresh_view_of(id);
    auto how = access();
    how.ask = [this](auto xs) {
      chunk_round_trips += xs.at(0).has_chunks() ? 1 : 0;
      return serve_each(xs, false);
    };
    managers.at(id).keeper->run_round(how, now());
  }

  /// Returns a worker's handle to the store. The hook `before` runs between the
  /// worker's requests.
  file_access worker_access() {
    auto out = access();
    out.ask = [this](auto xs) { return serve_each(xs, true); };
    return out;
  }

  bool is_up(uint64_t id) const {
    return managers.contains(id) && managers.at(id).chunks;
  }

  std::map<uint64_t, manager> managers;
  std::vector<member_record> members;
  /// Tags of the managers that are to be removed from the group.
  std::vector<uint32_t> removed;
  uint64_t leader = 0;
  /// Whether membership changes wait for the `chunk_gate`.
  bool has_chunk_gate = true;

  /// Chance in percent that a request to another manager is lost.
  uint32_t loss = 0;

  /// How often a keeper has waited for the chunks of another manager.
  size_t chunk_round_trips = 0;

  std::minstd_rand rng;

private:
  static error no_majority() {
    return {ec::not_leader, "no majority"};
  }

  chunk_gate::time_point now() const {
    return chunk_gate::time_point{}
           + std::chrono::milliseconds{files_group.now_ms};
  }

  /// Gives a manager the current voters and its peers' replication progress,
  /// and returns its updated view of the cluster.
  chunk_cluster refresh_view_of(uint64_t id) {
    std::map<uint64_t, uint64_t> peers;
    for (auto& [other, x] : managers)
      if (other != id && x.chunks)
        peers[other] = x.chunks->snapshot().chunks_to;
    return managers.at(id).chunks->cluster.with([&](chunk_cluster& x) {
      x.self = id;
      x.peers = peers;
      x.voters = voters_of(members);
      return x;
    });
  }

  std::vector<proto::Reply> serve_each(std::vector<proto::Request>& xs,
                                       bool runs_hook) {
    std::vector<proto::Reply> out;
    for (auto& x : xs) {
      if (runs_hook)
        std::ignore = before(x);
      auto outcome = serve(x, runs_hook);
      out.push_back(outcome ? outcome.value() : proto::Reply{});
      if (!outcome) {
        out.back().mutable_error()->set_code(
          static_cast<uint32_t>(outcome.error().code));
        out.back().mutable_error()->set_message(outcome.error().message);
      }
    }
    return out;
  }

  result<proto::Reply> serve(const proto::Request& x, bool runs_hook) {
    if (x.has_chunks())
      return read_chunk(x.chunks());
    if (!elect())
      return no_majority();
    if (x.has_read_files())
      return read_files(x);
    if (x.store_files().has_part()) {
      proto::ChunksRequest part;
      part.set_upload(x.store_files().upload());
      *part.add_parts() = x.store_files().part();
      auto done = replicate_chunks(part);
      return done ? result<proto::Reply>{proto::Reply{}} : done.error();
    }
    return x.has_store_files() ? store_objects(x, runs_hook) : answer(x);
  }

  result<proto::Reply> read_chunk(const proto::ChunksRequest& x) {
    auto data = managers.at(x.member())
                  .chunks->folder.read(x.read(), x.offset(), x.size());
    if (!data)
      return data.error();
    proto::Reply out;
    out.mutable_chunks()->set_data(data.value());
    return out;
  }

  result<proto::Reply> read_files(const proto::Request& x) {
    auto how = access();
    how.ask = [this](auto xs) { return serve_each(xs, false); };
    auto read = [&](auto& row, auto offset, auto size) {
      auto own = managers.at(leader).chunks->folder.read(row, offset, size);
      return own ? own
                 : fetch_from_peers(how, refresh_view_of(leader), row, offset,
                                    size);
    };
    auto out = answer(x);
    auto done = out ? relay_reads(how, x.read_files(),
                                  *out.value().mutable_read_files(), read)
                    : out.error();
    return done ? out : done.error();
  }

  result<proto::ChunksReply> replicate_chunks(proto::ChunksRequest x) {
    auto out = managers.at(leader).chunks->folder.write(x);
    if (!out)
      return out;
    *x.mutable_commit() = out.value().committed();
    for (auto [id, votes] : members)
      if (id == leader
          || (is_up(id) && rng() % 100 >= loss
              && managers.at(id).chunks->folder.write(x)))
        out.value().add_holders(id);
    if (!refresh_view_of(leader).is_majority(out.value().holders()))
      return no_majority();
    return out;
  }

  result<proto::Reply> store_objects(const proto::Request& x, bool runs_hook) {
    auto command = unwrap(command_for_files(x, policy));
    auto& store = *command.mutable_store_files();
    if (auto large = take_chunk_files(store, x.store_files().upload() | 1,
                                      files_group.now_ms)) {
      auto written = replicate_chunks(*large);
      if (!written)
        return written.error();
      add_chunk_files(written.value(), store);
      // Faults may occur between writing the chunk files and committing their
      // rows.
      if (runs_hook)
        std::ignore = before(x);
      if (!elect() || !refresh_view_of(leader).is_majority(store.holders()))
        return no_majority();
    }
    return reply_for_files(files_group.run(command), policy);
  }

  temp_folder top_;
  uint32_t disks_ = 0;
  chunk_gate gate_;
};

} // namespace coppice::test
