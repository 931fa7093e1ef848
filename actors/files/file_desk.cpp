// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/files/file_desk.hpp"

#include "actors/replies.hpp"
#include "files/object_reader.hpp"
#include "files/object_writer.hpp"
#include "files/s3/calls.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/os/own_thread.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// Each has a thread, and a message's worth of data.
constexpr size_t max_relays = 64;

proto::Reply reply_or_refusal(result<proto::Reply> x) {
  return x ? std::move(x.value()) : refusal(x.error());
}

bool has_chunk_data(const proto::FileObject& x) {
  return x.bucket() == 0 && is_object_id(x.id(), object_kind::chunk);
}

result<proto::Reply> relay_chunks(const file_access& how,
                                  const proto::StoreFilesCommand& x) {
  auto to = object_writer::open(how);
  auto done = to ? to.value().put({x.objects().begin(), x.objects().end()})
                 : to.error();
  if (!done)
    return done.error();
  proto::Reply out;
  out.mutable_store_files();
  return out;
}

} // namespace

void note_upload(node_troubles& to, const result<>& outcome) {
  if (outcome || s3::is_of_bucket(outcome.error()))
    to.set_of("bucket", outcome ? ""
                                : "its bucket takes no uploads: "
                                    + outcome.error().message);
}

caf::result<proto::Reply> file_desk_state::on_request(proto::Request& x) {
  return changes_files(x) ? change(x) : query(x);
}

void file_desk_state::on_relayed(relay_done& x) {
  if (auto open = relays.extract(x.number))
    open.mapped().deliver(std::move(x.reply));
}

caf::result<proto::Reply> file_desk_state::change(proto::Request& x) {
  auto format = store->read(
    [](const table_view& view, uint64_t) { return get_format(view); });
  if (!format)
    return refusal(format.error());
  // The cluster group has the format, or there would be no files.
  if (format.value() < files_format)
    return refusal(ec::not_leader, "the store of files is being created");
  if (x.has_store_files() && *options.awaits_mark)
    return refusal(ec::not_leader, "the store of files is being opened");
  auto command = command_for_files(std::move(x), options.policy);
  if (!command)
    return refusal(command.error());
  if (auto& y = command.value().store_files();
      y.has_bucket() && std::ranges::any_of(y.objects(), has_chunk_data)) {
    if (y.touch_size() > 0 || !std::ranges::all_of(y.objects(), has_chunk_data))
      return refusal(ec::invalid_argument, "chunks must be sent by themselves");
    return relay([y, to = options.troubles](auto& how) {
      auto out = relay_chunks(how, y);
      note_upload(*to, out ? result<>{ok()} : out.error());
      return out;
    });
  }
  auto promise = self->make_response_promise<proto::Reply>();
  // No deadline: the replicator is in this process, and the caller has one.
  self->request(replicator, caf::infinite, std::move(command.value()))
    .then(
      [this, promise](const proto::Outcome& said) mutable {
        promise.deliver(
          reply_or_refusal(reply_for_files(said, options.policy)));
      },
      [promise](const caf::error& why) mutable {
        promise.deliver(refusal(to_error(unknown_outcome(why))));
      });
  return promise;
}

caf::result<proto::Reply> file_desk_state::query(const proto::Request& x) {
  auto read = store->read([&](const table_view& view, uint64_t) {
    return reply_or_refusal(query_files(view, x));
  });
  if (!read)
    return refusal(read.error());
  if (x.has_read_files() && read.value().has_read_files()
      && options.policy.bucket)
    *read.value().mutable_read_files()->mutable_current()
      = *options.policy.bucket;
  auto is_outside = [](auto& y) { return y.bucket() != 0; };
  if (x.read_files().is_direct()
      || std::ranges::none_of(read.value().read_files().objects(), is_outside))
    return std::move(read.value());
  return relay([x, found = read.value()](auto& how) -> result<proto::Reply> {
    auto out = found;
    if (auto okay = relay_reads(how, x.read_files(), *out.mutable_read_files());
        !okay)
      return okay.error();
    return out;
  });
}

caf::result<proto::Reply> file_desk_state::relay(relay_work work) {
  if (relays.size() >= max_relays)
    return refusal(ec::overloaded, "too many transfers wait for S3; give the "
                                   "workers files.keys");
  if (!line)
    line.emplace(self->system(), front, file_access{{}, options.keys});
  auto number = ++last_relay;
  auto run = [number, work = std::move(work), how = line->access(),
              desk = self->address()] {
    send_if_alive(desk, relay_done{number, reply_or_refusal(work(how))});
  };
  if (!run_in_own_thread(run))
    return refusal(no_thread_for_files());
  return relays[number] = self->make_response_promise<proto::Reply>();
}

file_desk_impl::behavior_type
file_desk(observed_pointer<file_desk_impl, file_desk_state> self,
          file_options options, std::shared_ptr<const tables> store,
          state_replicator_actor replicator, api_actor front) {
  self->state.options = std::move(options);
  self->state.store = std::move(store);
  self->state.replicator = std::move(replicator);
  self->state.front = std::move(front);
  return {
    [self](proto::Request& x) { return self->state.on_request(x); },
    [self](relay_done& x) { self->state.on_relayed(x); },
  };
}

} // namespace coppice
