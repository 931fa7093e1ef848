// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the DIRECTORY that forwards requests about files.

#include "actors/directory/directory.hpp"
#include "files/object_reader.hpp"
#include "planning/file_requests.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/group_name.hpp"
#include "runtime/service/service_settings.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/spec/task_files.hpp"
#include "storage/rows/file_rows.hpp"
#include "storage/rows/task_tables.hpp"

#include <caf/event_based_actor.hpp>

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// How long to wait for the local replica before reading from the leader
/// instead.
constexpr auto local_read_timeout = std::chrono::seconds{2};

/// Serves one read from the local replica; the reply is empty if the replica
/// does not have the data. Objects are identified by their hashes, so a replica
/// that is behind cannot return wrong data.
caf::behavior replica_reader(caf::event_based_actor* self,
                             const std::weak_ptr<const tables>& from,
                             const manager_chunks_ptr& chunks) {
  return {[self, from, chunks](const proto::Request& x) {
    self->quit();
    proto::Reply out;
    auto query = [&](const table_view& view, uint64_t) {
      if (auto found = query_files(view, x))
        out = std::move(found.value());
    };
    auto store = from.lock();
    if (!store || !store->read(query))
      return proto::Reply{};
    auto& xs = out.read_files().objects();
    auto is_here = [](auto& y) { return y.bucket() == 0 && !y.damaged(); };
    auto read_chunk = [&](auto& row, auto offset, auto size) {
      return chunks ? chunks->folder.read(row, offset, size) : std::string{};
    };
    if (xs.empty() || !std::ranges::all_of(xs, is_here)
        || !relay_reads({}, x.read_files(), *out.mutable_read_files(),
                        read_chunk)
        || xs[0].data().empty())
      return proto::Reply{};
    return out;
  }};
}

} // namespace

void directory_state::read_files(const proto::Request& x,
                                 const reply_handler& f) {
  auto own = leads.find(files_group);
  if ((!links && !options.chunks) || own == leads.end() || !own->second.store
      || !options.disk->is_fit(self->clock().now()))
    return ask(files_group, x, f);
  auto reader = self->spawn(replica_reader, std::weak_ptr{own->second.store},
                            options.chunks);
  self->request(caf::actor_cast<api_actor>(reader), local_read_timeout, x)
    .then(
      [this, x, f](proto::Reply& reply) {
        reply.has_read_files() ? f(reply) : ask(files_group, x, f);
      },
      [this, x, f](const caf::error&) { ask(files_group, x, f); });
}

bool directory_state::has_files_group() const {
  auto out = false;
  read_cluster(
    [&](const table_view& view) { out = get_files_group(view).has_value(); });
  return out;
}

void directory_state::ask_files(proto::Request& x, const reply_handler& f) {
  if (!options.keeps_files) {
    auto reply
      = refusal(ec::invalid_argument,
                "a task that a node starts locally cannot use stored files");
    return f(reply);
  }
  // A query for the size of a file store that does not exist yet gets an empty
  // reply.
  if (x.has_read_files() && x.read_files().ranges().empty() && shard_count() > 0
      && !has_files_group()) {
    proto::Reply reply;
    reply.mutable_read_files();
    return f(reply);
  }
  if (x.read_files().ranges_size() > 0)
    return read_files(x, f);
  if (leads.contains(files_group) || !x.has_store_files()
      || !options.is_manager)
    return ask(files_group, std::move(x), f);
  proto::Request found;
  found.mutable_found_files();
  ask(cluster_group, std::move(found), [f](proto::Reply& reply) {
    if (!reply.has_error())
      reply = refusal(ec::not_leader, "the store of files is being created");
    f(reply);
  });
}

void directory_state::keep_trees(const std::vector<std::string>& trees,
                                 const reply_handler& f,
                                 const std::function<void()>& then) {
  if (trees.empty())
    return then();
  proto::Request touch;
  touch.mutable_store_files()->mutable_ids()->Assign(trees.begin(),
                                                     trees.end());
  store_then(touch, f, then);
}

void directory_state::store_then(proto::Request& x, const reply_handler& f,
                                 const std::function<void()>& then) {
  ask_files(x, [f, then](proto::Reply& reply) {
    if (reply.store_files().missing_size() > 0)
      reply = refusal(object_is_gone(reply.store_files().missing(0)));
    reply.has_error() ? f(reply) : then();
  });
}

void directory_state::attach_files(const proto::Request& x,
                                   const reply_handler& f) {
  auto bare = x;
  proto::Request store;
  auto& objects = *store.mutable_store_files()->mutable_objects();
  objects.Swap(bare.mutable_attach_files()->mutable_objects());
  auto attach = [this, bare, f] {
    auto copy = bare;
    route_ids(copy, f);
  };
  auto& tree = x.attach_files().tree().id();
  if (!x.attach_files().image().empty())
    return attach();
  if (objects.empty() || objects.rbegin()->id() != tree) {
    objects.Clear();
    store.mutable_store_files()->add_ids(tree);
  }
  auto& who = *store.mutable_store_files()->mutable_uploader();
  who = x.attach_files().uploader();
  who.set_is_checkpoint(x.attach_files().is_checkpoint());
  store_then(store, f, attach);
}

void directory_state::change_definitions(const proto::Request& x,
                                         const reply_handler& f) {
  auto with_files_of = [&](const auto& what) {
    if (auto okay = check_stored(what); !okay) {
      auto reply = refusal(okay.error());
      return f(reply);
    }
    keep_trees(trees_of(what), f, [this, x, f] { ask(cluster_group, x, f); });
  };
  if (x.has_service())
    with_files_of(task_options_of(x.service().apply()));
  else
    with_files_of(x.change_flows().change());
}

void directory_state::hold_files() {
  auto now = self->clock().now();
  if (now < files_held_at + std::chrono::seconds{1} || !has_files_group())
    return;
  files_held_at = now;
  proto::Request hold;
  hold.mutable_sweep_files()->mutable_change()->set_backup(true);
  // Without a leader nothing is swept, and the next request repeats this.
  ask(files_group, std::move(hold), [](proto::Reply&) {});
}

void directory_state::add_file_cap(proto::Uploader& x) const {
  x.clear_max_bytes();
  if (!check_product_name(x.product()))
    return;
  read_cluster([&](const table_view& view) {
    auto number = find_product(view, x.product());
    auto row = number ? get_product(view, *number) : std::nullopt;
    if (row && row->limits().has_max_file_bytes())
      x.set_max_bytes(row->limits().max_file_bytes());
  });
}

} // namespace coppice
