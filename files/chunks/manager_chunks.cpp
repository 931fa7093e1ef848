// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/chunks/manager_chunks.hpp"

#include "runtime/files/file_object.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Returns the connected managers in the order in which to ask them for *x*.
std::vector<uint64_t> peers_for(const chunk_cluster& cluster,
                                const proto::FileObject& x) {
  std::vector<uint64_t> peers;
  for (auto [member, chunks_to] : cluster.peers)
    peers.push_back(member);
  // Spread the load over the peers, but first ask those that should have the
  // chunk.
  if (!peers.empty())
    std::rotate(peers.begin(),
                peers.begin()
                  + static_cast<ptrdiff_t>(x.number() % peers.size()),
                peers.end());
  std::stable_partition(peers.begin(), peers.end(), [&](auto member) {
    return cluster.chunks_of(member) >= x.number();
  });
  return peers;
}

struct chunk_range {
  const proto::FileObject& chunk;
  uint32_t offset;
  uint32_t size;
};

/// Returns the data of each of *ranges*. All requests are sent at once.
result<std::vector<std::string>>
fetch_from_peer(const file_access& how, uint64_t member,
                const std::vector<chunk_range>& ranges) {
  std::vector<proto::Request> requests;
  for (auto& [chunk, offset, size] : ranges)
    for (uint32_t at = 0; at < size; at += max_message_data) {
      auto& x = *requests.emplace_back().mutable_chunks();
      x.set_member(member);
      *x.mutable_read() = chunk;
      x.set_offset(offset + at);
      x.set_size(std::min(size - at, max_message_data));
    }
  auto replies = COPPICE_TRY(ask_all(how, std::move(requests)));
  std::vector<std::string> out;
  auto next = replies.begin();
  for (auto& [chunk, offset, size] : ranges) {
    auto& data = out.emplace_back();
    for (uint32_t at = 0; at < size; at += max_message_data)
      data += (next++)->chunks().data();
    // For a partial range, the reader verifies the assembled chunk.
    if (data.size() != size || (size == chunk.size() && !is_whole(chunk, data)))
      return error{ec::unreachable, "a chunk was damaged in transit"};
  }
  return out;
}

} // namespace

manager_chunks::manager_chunks(const std::filesystem::path& data_dir,
                               uint64_t reserve_bytes)
  : folder(data_dir / chunks_folder_name, reserve_bytes) {
  std::error_code err;
  auto disk = std::filesystem::space(data_dir, err);
  cluster.with([&](auto& x) { x.disk_bytes = err ? 0 : disk.capacity; });
}

result<std::string>
fetch_from_peers(const file_access& how, const chunk_cluster& cluster,
                 const proto::FileObject& x, uint32_t offset, uint32_t size) {
  auto peers = peers_for(cluster, x);
  std::vector lacking{cluster.self};
  error why{ec::unreachable,
            "no manager that stores this chunk of a file is connected"};
  for (auto member : peers) {
    auto data = fetch_from_peer(how, member, {{x, offset, size}});
    if (data)
      return std::move(data.value().front());
    if (data.error().code == ec::not_found)
      lacking.push_back(member);
    else
      why.message = data.error().message;
  }
  auto all_lack_it = lacking.size() == peers.size() + 1;
  return all_lack_it && cluster.is_majority(lacking) ? object_is_gone(x.id())
                                                     : why;
}

std::vector<std::string>
fetch_together(const file_access& how, const chunk_cluster& cluster,
               const std::vector<proto::FileObject>& xs) {
  auto peers = peers_for(cluster, xs.back());
  if (peers.empty())
    return {};
  std::vector<chunk_range> ranges;
  for (auto& x : xs)
    ranges.push_back({x, 0, x.size()});
  auto data = fetch_from_peer(how, peers.front(), ranges);
  return data ? std::move(data.value()) : std::vector<std::string>{};
}

} // namespace coppice
