// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/files/store_requests.hpp"

#include "runtime/batch.hpp"
#include "runtime/files/file_object.hpp"

#include <utility>

namespace coppice {

std::vector<proto::Request>
touch_requests(const std::vector<std::string>& ids) {
  std::vector<proto::Request> requests(1);
  requests.back().mutable_store_files();
  for (auto& id : ids) {
    if (static_cast<size_t>(requests.back().store_files().ids_size())
        == max_message_objects)
      requests.emplace_back();
    requests.back().mutable_store_files()->add_ids(id);
  }
  return requests;
}

std::vector<proto::Request> store_requests(std::vector<proto::FileObject> xs,
                                           bool is_relayed) {
  // A manager that relays them must upload all of a request in time.
  batch_room room{{is_relayed ? 64 : max_message_objects, max_message_data}};
  std::vector<proto::Request> requests;
  for (auto& x : xs) {
    if (room.begins_batch(is_relayed ? x.size() : x.data().size()))
      requests.emplace_back();
    *requests.back().mutable_store_files()->add_objects() = std::move(x);
  }
  return requests;
}

std::vector<proto::Request>
part_requests(const std::vector<proto::FileObject>& xs) {
  std::vector<proto::Request> requests;
  for (auto& x : xs)
    for (uint32_t at = 0; at < x.size(); at += max_message_data) {
      auto& part
        = *requests.emplace_back().mutable_store_files()->mutable_part();
      part.set_id(x.id());
      part.set_offset(at);
      part.set_data(x.data().substr(at, max_message_data));
    }
  return requests;
}

} // namespace coppice
