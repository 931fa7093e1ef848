// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/news_desk.hpp"

#include <map>
#include <string>

namespace coppice {

/// The state of MEMBER_FEEDS.
struct member_feeds_state {
  static constexpr const char* name = "member_feeds";

  /// By `news_reader::by`. One without readers does nothing.
  std::map<std::string, news_desk_actor> feeds;
};

/// Gives each member a NEWS_DESK that asks the cluster in that member's name,
/// so the managers decide what the member sees.
/// @param self The actor itself.
news_desk_actor::behavior_type
member_feeds(observed_pointer<news_desk_actor, member_feeds_state> self,
             news_desk_options options);

} // namespace coppice
