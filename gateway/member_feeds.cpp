// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/member_feeds.hpp"

#include <utility>

namespace coppice {

news_desk_actor::behavior_type
member_feeds(observed_pointer<news_desk_actor, member_feeds_state> self,
             news_desk_options options) {
  options.role = proto::MEMBER;
  // Each open dashboard of a member costs the managers a survey.
  options.pause *= 2;
  return {
    [self, options](const news_reader_ptr& x) {
      auto& feed = self->state.feeds[x->by];
      if (!feed) {
        auto own = options;
        own.by = x->by;
        feed = self->spawn<caf::linked>(news_desk, std::move(own));
      }
      self->send(feed, x);
    },
  };
}

} // namespace coppice
