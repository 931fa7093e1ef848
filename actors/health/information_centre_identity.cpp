// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the INFORMATION_CENTRE that keeps clusters of one name apart.

#include "actors/health/information_centre.hpp"
#include "actors/replies.hpp"
#include "runtime/os/log.hpp"
#include "runtime/text/utf8.hpp"
#include "storage/rows/task_tables.hpp"

#include <random>

namespace coppice {

namespace {

/// A refused node that has not asked again for this long has gone.
constexpr auto stranger_expiry = std::chrono::seconds{15};

constexpr size_t max_strangers = 10;

} // namespace

uint64_t information_centre_state::cluster_id() {
  if (identity.id != 0)
    return identity.id;
  auto read = store->read([&](const table_view& view, uint64_t) {
    identity = get_cluster_identity(view);
  });
  if (identity.id != 0 || !read || std::exchange(is_drawing_id, true))
    return identity.id;
  std::random_device source;
  proto::Command command;
  command.mutable_note()->set_cluster_id(uint64_t{source()} << 32 | source()
                                         | 1);
  // After a failure, the next call draws again.
  self->request(replicator, caf::infinite, std::move(command))
    .then([this](const proto::Outcome&) { is_drawing_id = false; },
          [this](const caf::error&) { is_drawing_id = false; });
  return 0;
}

bool information_centre_state::refuse_stranger(const proto::Registration& x,
                                               proto::RegistrationReply& out) {
  out.set_cluster_id(cluster_id());
  std::erase_if(strangers, [&](auto& y) {
    return now() - y.second.first > stranger_expiry;
  });
  auto was_known = strangers.erase(x.node()) > 0;
  if (x.cluster() != options.cluster || identity.accepts(x.cluster_id()))
    return false;
  auto text
    = "node " + x.node() + " belongs to another cluster of the same name";
  if (!x.kept_work().empty())
    text += ", and does not join, because it has "
            + clean_utf8(x.kept_work(), 200)
            + ". If the managers have started without their data, start them "
              "with it, or restore a backup. To give up that work, stop the "
              "node, and empty its data folder";
  if (!x.kept_work().empty() && strangers.size() < max_strangers) {
    strangers[x.node()] = {now(), text};
    if (!was_known)
      log::warn("{}: {}", name, text);
  }
  out.set_is_other_cluster(true);
  set_error(*out.mutable_error(), {ec::invalid_argument, text});
  return true;
}

void information_centre_state::add_strangers(proto::NodesReply& out) const {
  for (auto& [node, x] : strangers)
    if (now() - x.first <= stranger_expiry)
      out.add_notes('N' + x.second.substr(1) + '.');
}

} // namespace coppice
