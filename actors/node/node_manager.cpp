// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/node/node_manager.hpp"

#include "actors/node/node_settings.hpp"
#include "config/node/data_folder.hpp"
#include "config/node/replica_records.hpp"
#include "storage/consensus/membership.hpp"

#include <memory>
#include <system_error>
#include <utility>

namespace coppice {

std::optional<error> manager_start::damage() const {
  for (auto& [name, x] : groups)
    if (x.damage)
      return x.damage;
  return std::nullopt;
}

result<manager_start> prepare_manager(const node_config& config,
                                      uint64_t incarnation, bool checks_all) {
  auto& dir = config.data.dir;
  COPPICE_TRY(set_replicas_aside(dir, incarnation));
  forget_lost_member(dir);
  auto member = COPPICE_TRY(member_number(dir, manager_tag(config.node.id)));
  manager_options options;
  options.member = member;
  options.dir = dir;
  options.storage = {config.storage.map_size_bytes, checks_all};
  options.groups = group_options_of(config, member, incarnation);
  auto opened = COPPICE_TRY(open_groups(dir, options.storage));
  try {
    options.checks = std::make_shared<scrubber>();
  } catch (const std::system_error& why) {
    return error{ec::system_failure, why.what()};
  }
  return manager_start{std::move(options), std::move(opened)};
}

} // namespace coppice
