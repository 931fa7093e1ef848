// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/definitions/definition_origins.hpp"

#include "runtime/flow/flow_start.hpp"
#include "runtime/text/spelling.hpp"

namespace coppice {

void definition_origins::add(const std::string& file, uint64_t id,
                             const proto::DefinitionCommand& content) {
  if (id != 0)
    files_[id] = file;
  for (auto& x : content.put())
    present_[{proto::DefinitionOrigin::FLOW, x.name()}] = id;
  for (auto& x : content.put_calendars())
    present_[{proto::DefinitionOrigin::CALENDAR, x.name()}] = id;
  for (auto& x : content.put_triggers()) {
    present_[{proto::DefinitionOrigin::TRIGGER, x.name()}] = id;
    if (!x.source().empty()) {
      sources_.insert(x.source());
      products_.insert(product_of_flow(x.name()));
    }
  }
}

proto::FlowsRequest definition_origins::request() const {
  proto::FlowsRequest out;
  for (auto& [id, name] : files_)
    out.add_files(id);
  out.mutable_sources()->Assign(sources_.begin(), sources_.end());
  return out;
}

std::pair<std::vector<std::string>, std::vector<std::string>>
definition_origins::complete(const proto::FlowsReply& known, bool prunes,
                             proto::DefinitionCommand& change) const {
  std::vector<std::string> removed;
  std::vector<std::string> notes;
  std::map<key, uint64_t> recorded;
  for (auto& x : known.origins()) {
    auto file = files_.find(x.file());
    if (present_.contains({x.kind(), x.name()})) {
      recorded[{x.kind(), x.name()}] = x.file();
    } else if (file == files_.end()) {
      if (products_.contains(product_of_flow(x.name())))
        notes.push_back(x.name()
                        + " is no longer in its crontab, but still fires; "
                          "'coppice trigger remove' removes it");
    } else if (!prunes) {
      notes.push_back(x.name() + " is no longer in " + in_quotes(file->second)
                      + ", but stays defined");
    } else {
      *(x.kind() == proto::DefinitionOrigin::FLOW ? change.add_remove()
        : x.kind() == proto::DefinitionOrigin::TRIGGER
          ? change.add_remove_triggers()
          : change.add_remove_calendars()) = x.name();
      removed.push_back(x.name() + " is removed");
    }
  }
  if (change.ByteSizeLong() > 0 || recorded != present_)
    for (auto& [what, id] : present_) {
      auto& x = *change.add_origins();
      x.set_kind(what.first);
      x.set_name(what.second);
      x.set_file(id);
    }
  return {removed, notes};
}

} // namespace coppice
