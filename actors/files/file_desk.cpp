// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/files/file_desk.hpp"

#include "actors/replies.hpp"
#include "files/changed_inputs.hpp"
#include "files/equal_inputs.hpp"
#include "files/object_reader.hpp"
#include "files/object_writer.hpp"
#include "files/s3/calls.hpp"
#include "files/stored_logs.hpp"
#include "planning/changes/change_plan.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/flow/nested_flows.hpp"
#include "runtime/os/own_thread.hpp"
#include "runtime/spec/task_files.hpp"
#include "storage/query/log_query.hpp"
#include "storage/rows/file_rows.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// Maximum number of concurrent relayed transfers. Each takes a thread, and the
/// memory for one message.
constexpr size_t max_relays = 64;

/// How long a refused upload asks for space; longer than a `history_pause`.
constexpr auto wanted_space_life = std::chrono::minutes{2};

proto::Reply reply_or_refusal(result<proto::Reply> x) {
  return x ? std::move(x.value()) : refusal(x.error());
}

bool has_chunk_data(const proto::FileObject& x) {
  return x.bucket() == 0 && is_object_id(x.id(), object_kind::chunk);
}

bool is_policy_query(const proto::StoreFilesRequest& x) {
  return x.ids().empty() && x.objects().empty() && x.damaged().empty();
}

/// Reads a chunk from this manager's disk, or else from another manager.
/// Returns no data for a chunk that is lost.
result<std::string>
read_anywhere(const file_access& how, manager_chunks& chunks,
              const proto::FileObject& x, uint32_t offset, uint32_t size) {
  auto own = chunks.folder.read(x, offset, size);
  if (own)
    return own;
  auto other = fetch_from_peers(how, chunks.snapshot(), x, offset, size);
  if (other || other.error().code != ec::not_found)
    return other;
  if (own.error().code != ec::not_found)
    return own;
  return std::string{};
}

/// Restarts the grace period of *trees*, so that they are not collected before
/// a task refers to them.
result<> touch_trees(const file_access& how,
                     const std::vector<std::string>& trees) {
  proto::Request request;
  request.mutable_store_files()->mutable_ids()->Assign(trees.begin(),
                                                       trees.end());
  auto reply = COPPICE_TRY(send_one_request(how, std::move(request)));
  auto& missing = reply.store_files().missing();
  return missing.empty() ? result<>{ok()} : object_is_gone(missing[0]);
}

void keep_inputs_of_run(const file_access& how, const proto::FlowRun& run,
                        proto::DefinitionRow& x) {
  auto& own = run.flow();
  auto* old
    = x.flow().name() == own.name() ? &own : finder_of(run)(x.flow().name());
  if (old && x.has_flow())
    keep_equal_inputs(how, *old, *x.mutable_flow());
  else if (x.trigger().has_task() && own.jobs_size() == 1)
    keep_equal_inputs(how, own.jobs(0).task(),
                      *x.mutable_trigger()->mutable_task());
}

/// @param chunks Has the parts of those objects that come without data.
result<proto::Reply> relay_chunks(file_access how, proto::StoreFilesCommand x,
                                  const manager_chunks_ptr& chunks,
                                  uint64_t upload) {
  for (auto& y : *x.mutable_objects())
    if (y.data().size() < y.size())
      *y.mutable_data() = COPPICE_TRY(chunks->folder.take_parts(y, upload));
  how.uploader = x.uploader();
  how.shared_folder = x.bucket().folder();
  auto to = COPPICE_TRY(object_writer::open(how));
  COPPICE_TRY(to.put({x.objects().begin(), x.objects().end()}));
  proto::Reply out;
  out.mutable_store_files();
  return out;
}

} // namespace

void report_upload_outcome(node_troubles& to, const result<>& outcome) {
  if (outcome || s3::is_bucket_error(outcome.error()))
    to.set_of("bucket", outcome ? ""
                                : "uploads to its S3 bucket fail: "
                                    + outcome.error().message);
}

file_policy file_options::current_policy() const {
  auto out = policy;
  if (chunks) {
    out.has_chunk_files = true;
    set_limits(out, limits,
               chunks->cluster.with(&chunk_cluster::smallest_disk));
  }
  return out;
}

file_desk_state::~file_desk_state() {
  if (has_warned)
    options.troubles->set_of(name, {});
}

caf::result<proto::Reply> file_desk_state::on_request(proto::Request& x) {
  if (x.has_check_change())
    return check_change(x.check_change());
  if (x.has_match_inputs())
    return match_inputs(x.match_inputs());
  if (x.has_log())
    return read_log(x.log());
  return changes_files(x) ? change(x) : query(x);
}

caf::result<proto::Reply>
file_desk_state::check_change(const proto::ChangeRequest& x) {
  auto found = store->read([&](const table_view& view, uint64_t) {
    return find_input_change(view, x);
  });
  if (!found || !found.value())
    return refusal(found ? found.value().error() : found.error());
  return relay([trees = trees_of(x.change().values()),
                inputs = std::move(found.value().value())](
                 auto& how) -> result<proto::Reply> {
    auto okay = touch_trees(how, trees);
    for (auto& head : inputs.checkpoints)
      if (okay)
        okay = check_new_inputs(how, head, {inputs.before, inputs.after});
    return okay ? result<proto::Reply>{proto::Reply{}} : okay.error();
  });
}

caf::result<proto::Reply>
file_desk_state::match_inputs(const proto::RetryLatestRequest& x) {
  auto found = store->read([&](const table_view& view, uint64_t) {
    auto id = parse_task_id(x.id());
    return id ? spec_reader{}.read(view, id.value()) : std::nullopt;
  });
  if (!found)
    return refusal(found.error());
  return relay([x, run = found.value().value_or(proto::TaskSpec{}).flow()](
                 auto& how) -> result<proto::Reply> {
    proto::Reply out;
    for (auto& definition : x.definitions()) {
      auto& row = *out.mutable_flows()->add_flows()->mutable_definition();
      row = definition;
      keep_inputs_of_run(how, run, row);
    }
    return out;
  });
}

caf::result<proto::Reply>
file_desk_state::read_log(const proto::LogRequest& x) {
  auto found = store->read([&](const table_view& view, uint64_t) {
    auto id = parse_task_id(x.id());
    return id ? find_stored_log(view, {id.value(), x.attempt()}) : std::nullopt;
  });
  if (!found || !found.value())
    return refusal(ec::not_found, "the output is not in the store of files");
  return relay([x, stored = *found.value()](auto& how) -> result<proto::Reply> {
    auto part = COPPICE_TRY(read_stored_log(how, stored, x));
    proto::Reply out;
    out.mutable_log()->Swap(&part);
    return out;
  });
}

void file_desk_state::on_relayed(relay_done& x) {
  if (auto open = relays.extract(x.number))
    open.mapped().deliver(std::move(x.reply));
}

caf::result<proto::Reply> file_desk_state::change(proto::Request& x) {
  if (*options.awaits_mark && !is_policy_query(x.store_files()))
    return refusal(ec::not_leader, "the store of files is being opened");
  auto policy = options.current_policy();
  if (x.store_files().has_part())
    return write_part(*x.mutable_store_files(), policy);
  note_wanted_space(x.store_files());
  auto upload = x.store_files().upload();
  auto command = command_for_files(std::move(x), policy);
  if (!command)
    return refusal(command.error());
  if (std::ranges::any_of(command.value().store_files().objects(),
                          has_chunk_data))
    return store_objects(std::move(command.value()), upload, policy);
  auto promise = self->make_response_promise<proto::Reply>();
  propose(std::move(command.value()), policy, promise);
  return promise;
}

caf::result<proto::Reply>
file_desk_state::write_part(proto::StoreFilesRequest& x,
                            const file_policy& policy) {
  if (!policy.has_chunk_files)
    return refusal(store_has_changed());
  if (x.part().data().size() > max_message_data || x.upload() == 0)
    return refusal(ec::invalid_argument, "a part of a chunk is invalid");
  proto::ChunksRequest request;
  request.set_upload(x.upload());
  request.add_parts()->Swap(x.mutable_part());
  // A chunk for a bucket is only put together here.
  if (policy.bucket)
    request.set_member(options.chunks->cluster.with(&chunk_cluster::self));
  auto promise = self->make_response_promise<proto::Reply>();
  ask_managers(std::move(request), promise, [promise](auto&) mutable {
    proto::Reply out;
    out.mutable_store_files();
    promise.deliver(std::move(out));
  });
  return promise;
}

caf::result<proto::Reply>
file_desk_state::store_objects(proto::Command x, uint64_t upload,
                               const file_policy& policy) {
  auto& y = *x.mutable_store_files();
  if (y.has_bucket()) {
    if (y.touch_size() > 0 || !std::ranges::all_of(y.objects(), has_chunk_data))
      return refusal(
        ec::invalid_argument,
        "a request that uploads chunks to a bucket must contain nothing else");
    return relay(
      [y, upload, chunks = options.chunks, to = options.troubles](auto& how) {
        auto out = relay_chunks(how, y, chunks, upload);
        report_upload_outcome(*to, out ? result<>{ok()} : out.error());
        return out;
      });
  }
  if (auto okay
      = options.chunks ? options.chunks->folder.check_free_disk_space(0) : ok();
      !okay)
    return refusal(okay.error());
  auto promise = self->make_response_promise<proto::Reply>();
  auto files
    = policy.has_chunk_files
        ? take_chunk_files(y, upload != 0 ? upload : upload_id_generator() | 1,
                           store->clock().at(self->clock().now()))
        : std::nullopt;
  if (!files)
    propose(std::move(x), policy, promise);
  else
    ask_managers(std::move(*files), promise,
                 [this, x, policy, promise](auto& written) mutable {
                   add_chunk_files(written, *x.mutable_store_files());
                   propose(std::move(x), policy, promise);
                 });
  return promise;
}

void file_desk_state::ask_managers(
  proto::ChunksRequest x, reply_promise promise,
  const std::function<void(const proto::ChunksReply&)>& f) {
  proto::Request request;
  request.mutable_chunks()->Swap(&x);
  // No deadline: the DIRECTORY is in this process, and applies its own
  // timeouts.
  self->request(front, caf::infinite, std::move(request))
    .then(
      [f, promise](proto::Reply& reply) mutable {
        if (reply.has_error())
          promise.deliver(std::move(reply));
        else
          f(reply.chunks());
      },
      [promise](const caf::error& why) mutable {
        promise.deliver(refusal(to_error(lost_read(why))));
      });
}

void file_desk_state::propose(proto::Command x, const file_policy& policy,
                              reply_promise promise) {
  auto is_checkpoint = x.store_files().uploader().is_checkpoint();
  auto is_for_wanted = x.store_files().uploader().product() == wanted.name();
  auto is_for_store = x.has_store_files() || x.has_sweep_files();
  // No deadline: the replicator is in this process, and the caller has one.
  self->request(replicator, caf::infinite, std::move(x))
    .then(
      [this, policy, promise, is_checkpoint, is_for_wanted,
       is_for_store](const proto::Outcome& said) mutable {
        if (is_for_wanted
            && said.files().stored().free_bytes() >= wanted.bytes())
          wanted_until = {};
        if (is_for_store)
          update_usage_warning();
        promise.deliver(
          reply_or_refusal(reply_for_files(said, policy, is_checkpoint)));
      },
      [promise](const caf::error& why) mutable {
        promise.deliver(refusal(to_error(unknown_outcome(why))));
      });
}

void file_desk_state::note_wanted_space(const proto::StoreFilesRequest& x) {
  auto now = self->clock().now();
  if (x.wanted_bytes() > 0
      && (now >= wanted_until || x.wanted_bytes() >= wanted.bytes())) {
    wanted.set_name(x.uploader().product());
    wanted.set_bytes(x.wanted_bytes());
    wanted_until = now + wanted_space_life;
  }
}

void file_desk_state::update_usage_warning() {
  auto text = store->read([this](const table_view& view, uint64_t) {
    return warn_of_full_store(get_files_head(view).own_bytes(),
                              options.current_policy());
  });
  if (!text || (text.value().empty() && !has_warned))
    return;
  has_warned = !text.value().empty();
  options.troubles->set_of(name, std::move(text.value()));
}

caf::result<proto::Reply> file_desk_state::query(const proto::Request& x) {
  auto read = store->read([&](const table_view& view, uint64_t) {
    return reply_or_refusal(query_files(view, x));
  });
  if (!read)
    return refusal(read.error());
  if (!read.value().has_read_files())
    return std::move(read.value());
  auto& found = *read.value().mutable_read_files();
  if (options.policy.bucket)
    *found.mutable_current() = *options.policy.bucket;
  else if (x.read_files().ranges().empty())
    found.mutable_head()->set_max_own_bytes(
      options.current_policy().max_own_bytes);
  if (x.read_files().ranges().empty() && self->clock().now() < wanted_until)
    *found.mutable_head()->mutable_wanted() = wanted;
  if (!needs_relay(x.read_files(), found))
    return std::move(read.value());
  return relay([x, rows = read.value(),
                chunks = options.chunks](auto& how) -> result<proto::Reply> {
    auto out = rows;
    COPPICE_TRY(relay_reads(how, x.read_files(), *out.mutable_read_files(),
                            [&](auto& row, auto offset, auto size) {
                              return chunks ? read_anywhere(how, *chunks, row,
                                                            offset, size)
                                            : std::string{};
                            }));
    return out;
  });
}

caf::result<proto::Reply> file_desk_state::relay(relay_work work) {
  if (relays.size() >= max_relays)
    return refusal(ec::overloaded,
                   "too many file transfers are waiting for this manager; with "
                   "S3, set files.keys on the workers");
  if (!line)
    line.emplace(self->system(), front, file_access{{}, options.keys});
  auto number = ++last_relay_number;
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
  self->state.update_usage_warning();
  return {
    [self](proto::Request& x) { return self->state.on_request(x); },
    [self](relay_done& x) { self->state.on_relayed(x); },
  };
}

} // namespace coppice
