// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of a replica that completes the messages of its engine.

#include "storage/consensus/replica.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

void replica::enqueue_messages(std::vector<engine_message>&& xs) {
  for (auto& x : xs) {
    auto* entries = std::get_if<append_entries>(&x.message.body);
    // libraft mistakes a snapshot up to entry 1 for that entry, and so offers
    // nothing to a member that has none.
    if (entries && entries->previous.index < base_.position.index)
      x.message.body = install_snapshot{entries->term, base_.position,
                                        base_.configuration.index, 0};
    else if (entries && engine_.current_role() == role::leader)
      ship(x);
    if (auto* offer = std::get_if<install_snapshot>(&x.message.body))
      offer->first = first_index();
    if (x.entries == 0) {
      waiting_.push_back(std::move(x.message));
      continue;
    }
    // A message that cannot be built is dropped, and the error is recorded.
    if (auto filled = fill(std::move(x)); !filled)
      fault_ = filled.error();
  }
}

/// Fills entries into a message, or into several if they are too large for one.
result<> replica::fill(engine_message&& x) {
  auto& body = std::get<append_entries>(x.message.body);
  auto from = body.previous.index + 1;
  auto end = from + x.entries;
  while (from < end) {
    auto xs = read(from, end, options_.max_message_bytes);
    if (!xs)
      return xs.as_failure();
    auto part = peer_message{
      x.message.from, x.message.to,
      append_entries{
        body.term, body.previous, body.commit, {}, body.confirmed}};
    from += xs.value().size();
    body.previous = {from - 1, xs.value().back().term};
    std::get<append_entries>(part.body).entries = std::move(xs.value());
    waiting_.push_back(std::move(part));
  }
  return ok();
}

bool replica::is_slow(const shipment& x, uint64_t index) const {
  auto base = base_.position.index;
  size_t bytes = 0;
  for (auto i = std::max({index, x.after, base}); i < x.last; ++i)
    bytes += heads_[i - base].size;
  return bytes >= options_.slow_bytes;
}

void replica::ship(engine_message& x) {
  auto& body = std::get<append_entries>(x.message.body);
  auto confirmed = body.confirmed = engine_.match_index(x.message.to);
  auto after = body.previous.index;
  auto last = after + x.entries;
  auto& sent = shipments_[x.message.to];
  // While libraft probes, it repeats its entries with every heartbeat.
  if (x.entries > 0 && after >= sent.after && after < sent.last
      && is_slow(sent, after)) {
    body.previous = {sent.last, term_of(sent.last)};
    x.entries = static_cast<uint32_t>(last - std::min(last, sent.last));
  }
  if (x.entries > 0) {
    if (body.previous.index != sent.last || sent.last == 0)
      sent = {after, last, now_, now_};
    sent.last = last;
  }
  if (now_ < sent.passed + options_.heartbeat
      || confirmed < base_.position.index || !is_slow(sent, confirmed))
    return;
  sent.passed = now_;
  waiting_.push_back({x.message.from, x.message.to,
                      append_entries{body.term,
                                     {confirmed, term_of(confirmed)},
                                     body.commit,
                                     {},
                                     confirmed}});
}

void replica::note_rejection(const peer_message& x) {
  auto* reply = std::get_if<append_reply>(&x.body);
  if (!reply || reply->rejected == 0)
    return;
  // Until some of the shipment has arrived, the rejection may be the reply to
  // an older heartbeat.
  auto i = shipments_.find(x.from);
  if (i != shipments_.end()
      && (engine_.match_index(x.from) > i->second.after
          || now_ >= i->second.began + options_.election_timeout))
    shipments_.erase(i);
}

} // namespace coppice
