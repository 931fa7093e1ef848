// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/saved_managers.hpp"

#include "config/node/values.hpp"
#include "runtime/os/files.hpp"
#include "runtime/text/user_text.hpp"
#include "tls/credential.hpp"

#include <algorithm>

namespace coppice {

manager_list list_of_managers(
  const google::protobuf::RepeatedPtrField<proto::ManagerRow>& xs) {
  manager_list out;
  for (auto& x : xs)
    if (auto address = parse_host_port(x.address()); address && !x.removed())
      out.push_back({x.name(), address.value()});
  return out;
}

result<manager_list> read_managers(const std::filesystem::path& file) {
  auto bytes = COPPICE_TRY(read_file(file));
  auto text = COPPICE_TRY(read_user_text(std::move(bytes), file.string()));
  auto out = parse_managers(text.substr(0, text.find_first_of("\r\n")));
  if (!out || out.value().empty())
    return error{ec::invalid_argument,
                 file.string() + ": "
                   + (out ? "is empty" : out.error().message)};
  return out;
}

result<> save_managers(const std::filesystem::path& file,
                       const manager_list& xs) {
  if (auto known = read_managers(file); known && known.value() == xs)
    return ok();
  return tls::save_private_file(file, show_managers(xs) + '\n');
}

result<> load_saved_managers(node_config& x) {
  if (!x.cluster.has_saved_managers)
    return ok();
  auto saved = read_managers(x.managers_file());
  if (!saved)
    return error{ec::invalid_argument,
                 x.where("cluster.managers") + ": " + saved.error().message
                   + "; repeat 'coppice init' or 'coppice join', or list the "
                     "managers here"};
  auto& all = saved.value();
  if (x.node.roles.manager) {
    // It may have been removed, or not have been added yet.
    if (std::ranges::count(all, x.node.id, &node_config::manager_address::node)
        == 0) {
      auto own = x.node.advertise;
      all.push_back({x.node.id,
                     {own.host.empty() ? x.node.listen.host : own.host,
                      own.port == 0 ? x.node.listen.port : own.port}});
    }
    x.cluster.managers = std::move(all);
    return ok();
  }
  for (auto& manager : all)
    if (std::ranges::count(x.worker.managers, manager.address) == 0)
      x.worker.managers.push_back(manager.address);
  return ok();
}

} // namespace coppice
