// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/os/unique_fd.hpp"
#include "tests/process/support/node_place.hpp"

#include <set>
#include <string>
#include <utility>
#include <vector>

namespace coppice::test {

/// Moves this process out of the machine's network, so that it can have
/// networks that nobody else sees. Call it while there is only one thread.
/// @returns why it cannot; empty on success.
std::string allow_networks();

/// Hosts in network namespaces of their own, with a router between them. This
/// process is one of them. The namespaces have no names, so the kernel removes
/// them with their last process and descriptor, however the test ends.
///
/// A cut works like a broken network: packets vanish without any notice.
class network {
public:
  /// @pre `allow_networks` has succeeded.
  network();

  network(const network&) = delete;

  network& operator=(const network&) = delete;

  /// Adds a host that all others can reach.
  node_place add();

  /// Returns the address of this process.
  std::string here() const {
    return hosts_.front();
  }

  /// Drops what *from* sends to *to*, until `heal`.
  void cut_one_way(const std::string& from, const std::string& to);

  /// Drops what two hosts send each other, until `heal`.
  void cut(const std::string& x, const std::string& y);

  /// Cuts *x* off from all other hosts but *spared*, until `heal`.
  void isolate(const std::string& x, const std::string& spared = {});

  /// Ends all cuts.
  void heal();

private:
  using link = std::pair<std::string, std::string>;

  /// Connects the namespace to the router, and gives it the next address.
  std::string join(int net_namespace, bool is_own);

  /// Adds or deletes the router's rules that drop packets.
  void change_rules(const std::string& verb, const std::set<link>& links);

  /// The first three numbers of all addresses.
  std::string prefix_;
  unique_fd router_;
  std::vector<unique_fd> namespaces_;
  std::vector<std::string> hosts_;
  std::set<link> cuts_;
};

} // namespace coppice::test
