// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the DIRECTORY that reads and writes the chunk files of managers.

#include "actors/directory/directory.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/group_name.hpp"
#include "runtime/refusal.hpp"

namespace coppice {

namespace {

/// Each pending write holds up to 256 KiB in memory until it is on disk.
constexpr size_t max_open_chunk_writes = 384;

/// Timeout for chunk reads and for requests to other managers. Shorter than the
/// time in which the DIRECTORY must answer.
constexpr auto chunks_timeout = std::chrono::seconds{20};

/// Performs the read or write that *x* requests on the local chunk folder.
result<proto::ChunksReply> use_chunk_folder(chunk_folder& folder,
                                            const proto::ChunksRequest& x) {
  if (!x.has_read())
    return folder.write(x);
  auto data = COPPICE_TRY(
    folder.read(x.read(), x.offset(), std::min(x.size(), max_message_data)));
  proto::ChunksReply out;
  out.set_data(std::move(data));
  return out;
}

/// An actor that reads or writes chunk files in request order. Blocks on the
/// disk.
api_actor::behavior_type chunk_disk(const manager_chunks_ptr& chunks) {
  return {[chunks](const proto::Request& x) {
    auto done = use_chunk_folder(chunks->folder, x.chunks());
    if (!done)
      return refusal(done.error());
    proto::Reply out;
    out.mutable_chunks()->Swap(&done.value());
    return out;
  }};
}

/// Tracks a chunk write that is being replicated to the other managers.
struct chunk_replication {
  /// Replies once a majority has succeeded, or can no longer succeed.
  void reply_if_decided() {
    if (!answer)
      return;
    auto possible = pending;
    possible.insert(reply.chunks().holders().begin(),
                    reply.chunks().holders().end());
    if (cluster.is_majority(reply.chunks().holders()))
      std::exchange(answer, nullptr)(reply);
    else if (!cluster.is_majority(possible))
      std::exchange(answer, nullptr)(failure);
  }

  void record_reply(uint64_t member, const proto::Reply& peer_reply) {
    pending.erase(member);
    // Pass these errors on, because the sender can act on them.
    if (auto code = code_of(peer_reply.error());
        code == ec::not_found || code == ec::storage_failure)
      failure = peer_reply;
    if (!peer_reply.has_error())
      reply.mutable_chunks()->add_holders(member);
    reply_if_decided();
  }

  chunk_cluster cluster;

  proto::Reply reply;

  directory_state::reply_handler answer;

  /// The members that have not answered.
  std::set<uint64_t> pending{};

  proto::Reply failure = refusal(
    ec::overloaded, "a majority of the managers is not accepting files");
};

} // namespace

void directory_state::route_chunks(proto::Request& x, const reply_handler& f) {
  auto member = x.chunks().member();
  auto own
    = options.chunks ? options.chunks->cluster.with(&chunk_cluster::self) : 0;
  // A request with a group comes from another manager, and is not forwarded
  // again.
  if (own == 0 || (member != own && !x.group().empty())) {
    auto reply = refusal(ec::unreachable,
                         "node " + options.node
                           + " is not the manager that the request is for");
    return f(reply);
  }
  if (member == own)
    return ask_own_chunks(std::move(x), f);
  if (member != 0)
    return ask_peer_chunks(member, std::move(x), f);
  auto kept = std::make_shared<proto::Request>(x);
  ask_own_chunks(std::move(x), [this, kept, f](proto::Reply& reply) {
    if (reply.has_error())
      f(reply);
    else
      spread_chunks(std::move(*kept), std::move(reply), f);
  });
}

void directory_state::ask_own_chunks(proto::Request x, const reply_handler& f) {
  size_t writes = x.chunks().has_read() ? 0 : 1;
  if (open_chunk_writes + writes > max_open_chunk_writes) {
    auto reply = refusal(ec::overloaded, "too many files are waiting for the "
                                         "disk of manager "
                                           + options.node);
    return f(reply);
  }
  auto& disk = writes > 0 ? chunk_writer : chunk_reader;
  if (!disk)
    disk = self->spawn<caf::detached + caf::linked>(chunk_disk, options.chunks);
  open_chunk_writes += writes;
  auto settle = [this, writes, f](proto::Reply& reply) {
    open_chunk_writes -= writes;
    f(reply);
  };
  auto lost = when_lost(x, settle);
  // A write has no deadline, so that it counts in `open_chunk_writes` for as
  // long as it holds memory.
  self
    ->request(disk,
              writes > 0 ? caf::duration{caf::infinite}
                         : caf::duration{chunks_timeout},
              std::move(x))
    .then([settle](proto::Reply& reply) { settle(reply); }, lost);
}

void directory_state::ask_peer_chunks(uint64_t member, proto::Request x,
                                      const reply_handler& f) {
  auto files = leaders.find(files_group);
  if (files == leaders.end() || !files->second.peers.contains(member)) {
    auto reply = refusal(ec::unreachable, "a manager is not connected");
    return f(reply);
  }
  x.set_group(files_group);
  x.mutable_chunks()->set_member(member);
  auto& peer = files->second.peers.at(member);
  auto settle = open_question(chunks_folder_name, peer.address(), x, f);
  auto lost = when_lost(x, settle);
  self->request(peer, chunks_timeout, std::move(x))
    .then([settle](proto::Reply& reply) { settle(reply); }, lost);
}

void directory_state::spread_chunks(proto::Request x, proto::Reply own,
                                    const reply_handler& f) {
  // Send the checksums along, so that the other managers need not compute
  // SHA-256 again.
  *x.mutable_chunks()->mutable_commit() = own.chunks().committed();
  auto all = std::make_shared<chunk_replication>(
    chunk_replication{options.chunks->snapshot(), std::move(own), f});
  all->reply.mutable_chunks()->add_holders(all->cluster.self);
  auto receivers = chunk_backlog.send(all->cluster, x.chunks().parts().empty());
  all->pending.insert(receivers.begin(), receivers.end());
  for (auto member : receivers)
    ask_peer_chunks(member, x, [this, all, member](proto::Reply& peer_reply) {
      chunk_backlog.answered(member);
      all->record_reply(member, peer_reply);
    });
  all->reply_if_decided();
}

} // namespace coppice
