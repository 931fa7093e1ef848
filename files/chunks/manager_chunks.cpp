// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/chunks/manager_chunks.hpp"

#include "runtime/files/file_object.hpp"

#include <algorithm>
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

void add_reads(std::vector<proto::Request>& requests, uint64_t member,
               const proto::FileObject& x, uint32_t offset, uint32_t size) {
  for (uint32_t at = 0; at < size; at += max_message_data) {
    auto& y = *requests.emplace_back().mutable_chunks();
    y.set_member(member);
    *y.mutable_read() = x;
    y.set_offset(offset + at);
    y.set_size(std::min(size - at, max_message_data));
  }
}

result<std::string> fetch_from_peer(const file_access& how, uint64_t member,
                                    const proto::FileObject& x, uint32_t offset,
                                    uint32_t size) {
  std::vector<proto::Request> requests;
  add_reads(requests, member, x, offset, size);
  auto replies = ask_all(how, std::move(requests));
  if (!replies)
    return replies.error();
  std::string out;
  for (auto& reply : replies.value())
    out += reply.chunks().data();
  // For a partial range, the reader verifies the assembled chunk.
  if (out.size() != size || (size == x.size() && !is_whole(x, out)))
    return error{ec::unreachable, "a chunk was damaged in transit"};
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
    auto data = fetch_from_peer(how, member, x, offset, size);
    if (data)
      return data;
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
  std::vector<proto::Request> requests;
  for (auto& x : xs)
    add_reads(requests, peers.front(), x, 0, x.size());
  auto replies = ask_all(how, std::move(requests));
  if (!replies)
    return {};
  std::vector<std::string> out;
  auto next = replies.value().begin();
  for (auto& x : xs) {
    auto& data = out.emplace_back();
    for (uint32_t at = 0; at < x.size(); at += max_message_data)
      data += (next++)->chunks().data();
    if (data.size() != x.size() || !is_whole(x, data))
      return {};
  }
  return out;
}

} // namespace coppice
