// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/shown/shown_reply.hpp"

#include "runtime/shown/cluster_words.hpp"
#include "runtime/shown/task_words.hpp"
#include "runtime/shown/trigger_words.hpp"

namespace coppice {

proto::Reply with_shown(proto::Reply x, int64_t now_ms) {
  auto add_last_run = [](auto& item) {
    if (item.has_last())
      *item.mutable_last_shown() = show_last_run(item.last());
  };
  switch (x.kind_case()) {
    case proto::Reply::kList:
      for (auto& task : *x.mutable_list()->mutable_tasks())
        add_shown(task, now_ms);
      break;
    case proto::Reply::kGet:
      for (auto& item : *x.mutable_get()->mutable_items())
        if (item.has_task())
          add_shown(*item.mutable_task(), now_ms);
      break;
    case proto::Reply::kNodes:
      add_shown(*x.mutable_nodes(), now_ms);
      break;
    case proto::Reply::kServices:
      for (auto& row : *x.mutable_services()->mutable_services())
        *row.mutable_shown() = show_service(row);
      break;
    case proto::Reply::kEvents:
      for (auto& event : *x.mutable_events()->mutable_events())
        event.mutable_shown()->set_note(event_text(event));
      break;
    case proto::Reply::kFlows:
      for (auto& item : *x.mutable_flows()->mutable_flows())
        add_last_run(item);
      break;
    case proto::Reply::kTriggers:
      for (auto& item : *x.mutable_triggers()->mutable_triggers()) {
        *item.mutable_shown() = show_trigger(item, now_ms);
        add_last_run(item);
      }
      break;
    case proto::Reply::kFirings:
      for (auto& item : *x.mutable_firings()->mutable_firings())
        *item.mutable_shown() = show_firing(item, now_ms);
      break;
    default:
      break;
  }
  return x;
}

} // namespace coppice
