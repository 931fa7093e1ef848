// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/files/chunk_mender.hpp"

#include "runtime/files/file_object.hpp"

#include <caf/event_based_actor.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <utility>

namespace coppice {

namespace {

constexpr auto repair_timeout = std::chrono::seconds{30};

struct chunk_repair : std::enable_shared_from_this<chunk_repair> {
  /// Sends a request to the DIRECTORY, and calls *f* with the reply if there is
  /// one.
  void send_request(proto::Request x,
                    const std::function<void(proto::Reply&)>& f) {
    self->request(front, repair_timeout, std::move(x))
      .then([f, alive = shared_from_this()](proto::Reply& reply) { f(reply); },
            [](const caf::error&) { /* The replicator retries later. */ });
  }

  void begin() {
    proto::Request x;
    x.mutable_store_files()->mutable_damaged()->Assign(ids.begin(), ids.end());
    send_request(std::move(x), [this](proto::Reply& reply) {
      if (!reply.has_error())
        read_next();
    });
  }

  void read_next() {
    if (ids.empty())
      return;
    proto::Request x;
    x.mutable_read_files()->add_ranges()->set_id(ids.back());
    send_request(std::move(x),
                 [this](proto::Reply& reply) { store(reply.read_files()); });
  }

  void store(const proto::ReadFilesReply& found) {
    auto id = std::move(ids.back());
    ids.pop_back();
    if (found.objects().empty() || !is_intact(id, found.objects(0).data()))
      return read_next();
    proto::Request x;
    *x.mutable_store_files()->add_objects()
      = make_object(object_kind::chunk, found.objects(0).data());
    send_request(std::move(x), [this](proto::Reply&) { read_next(); });
  }

  caf::event_based_actor* self = nullptr;
  api_actor front;
  std::vector<std::string> ids;
};

} // namespace

void chunk_mender(caf::event_based_actor* self, const api_actor& front,
                  std::vector<std::string> ids) {
  auto work = std::make_shared<chunk_repair>();
  work->self = self;
  work->front = front;
  work->ids = std::move(ids);
  work->begin();
}

} // namespace coppice
