// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/client/client.hpp"
#include "tests/process/support/node_place.hpp"

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace coppice::test {

/// Longer than any successful operation takes, even on a slow machine.
inline constexpr auto patience = std::chrono::seconds{60};

/// An option for commands that may have to wait for a start or an election.
inline constexpr auto patience_option = "--patience=30s";

/// Waits until *condition* holds. Returns false after *limit*. The delay
/// between checks is 5 ms or 2 % of the wait so far, so benchmarks can time the
/// wait. If *condition* calls `run_program`, the delay soon grows to half a
/// second.
bool holds_within(const std::function<bool()>& condition,
                  std::chrono::milliseconds limit);

/// Like `holds_within`, where a timeout is a failure: it prints the processes.
bool eventually(const std::function<bool()>& condition,
                std::chrono::milliseconds limit = patience);

/// A folder that is removed with the test.
class temp_folder {
public:
  temp_folder();
  ~temp_folder();
  temp_folder(const temp_folder&) = delete;
  temp_folder& operator=(const temp_folder&) = delete;

  const std::filesystem::path& path() const {
    return path_;
  }

private:
  std::filesystem::path path_;
};

/// Returns a free port on loopback.
uint16_t free_port();

/// Result of a command.
struct command_result {
  int code = -1;
  std::string out;
  std::string err;
};

/// Runs the real `coppice` and waits for it.
/// @param input Its standard input.
command_result run_coppice(const std::vector<std::string>& args,
                           const std::string& input = {});

/// Runs any program and waits for it.
command_result run_program(const std::vector<std::string>& argv,
                           const std::string& input = {});

/// A real node: keeper, launcher and node process, from a config file.
class real_node {
public:
  /// @param folder Parent of its data folder, config file and log.
  /// @param settings Options besides id, data folder and port.
  /// @param binary The program: `coppice`, or one with its own kinds.
  /// @param place The network that it is in.
  real_node(const std::filesystem::path& folder, std::string name,
            std::map<std::string, std::string> settings = {},
            std::string binary = COPPICE_BINARY, node_place place = {});

  /// Kills everything that is left of the node.
  ~real_node();

  real_node(const real_node&) = delete;
  real_node& operator=(const real_node&) = delete;

  /// Adds a line to its config file.
  void set(const std::string& key, const std::string& value);

  /// Adds a variable to the environment of the keeper and all processes below
  /// it, effective from the next start.
  void set_environment(const std::string& key, const std::string& value);

  /// Changes its program, effective from the next start.
  /// @param more Options on the command line.
  void become(std::string binary, std::vector<std::string> more = {});

  /// Makes the wall clock of the node wrong, effective from the next start.
  /// @param much Offset as for `faketime`, such as "+2h"; empty: none.
  void set_clock(const std::string& much);

  /// Starts the keeper.
  void start();

  /// Ends the keeper with SIGTERM.
  /// @returns its exit code, or -1 if it did not end.
  int stop();

  /// Waits until the keeper ends.
  /// @returns its exit code, or -1 if it does not end.
  int wait();

  /// Sends *signal* to the node process.
  /// @returns its process id; `nullopt` if there was none.
  std::optional<pid_t> signal_node(int signal);

  /// Kills keeper and node together, at once.
  void kill_both();

  /// Returns the process id of the node process, if there is one.
  std::optional<pid_t> node_pid() const;

  pid_t keeper_pid() const {
    return keeper_;
  }

  const std::string& name() const {
    return name_;
  }

  uint16_t port() const {
    return port_;
  }

  const std::string& host() const {
    return place_.host;
  }

  host_port listens_at() const {
    return {host(), port_};
  }

  std::string address() const {
    return to_string(listens_at());
  }

  const std::filesystem::path& data() const {
    return data_;
  }

  /// Returns what keeper and node have logged so far.
  std::string log() const;

private:
  std::filesystem::path folder_;
  std::filesystem::path data_;
  std::string name_;
  std::string binary_;
  std::vector<std::string> more_;
  node_place place_;
  std::vector<std::string> environment_;
  uint16_t port_;
  pid_t keeper_ = -1;
};

/// Returns a client of *node* that keeps trying while the node starts.
/// @param others Further managers of its cluster.
std::unique_ptr<client> connect(const real_node& node,
                                std::vector<host_port> others = {});

/// Sends a request, and fails the test if there is no answer.
proto::Reply ask(client& c, const proto::Request& x);

/// Submits *specs*, and repeats that until they are acknowledged.
/// @returns their ids.
std::vector<std::string> submit(client& c,
                                const std::vector<proto::TaskSpec>& specs);

/// Returns a task with all details.
proto::Task get_task(client& c, const std::string& id);

/// Waits until the task has ended, and returns it.
proto::Task await_end(client& c, const std::string& id);

/// Returns the node *name* from the INFORMATION_CENTRE's list; empty if it is
/// unknown.
proto::Node find_node(client& c, const std::string& name);

/// Returns whether *x* can be given tasks.
bool takes_tasks(const proto::Node& x);

/// Returns whether the task has ended.
bool has_ended(const proto::Task& x);

/// Returns the contents of a file; empty if it does not exist.
std::string read_file(const std::filesystem::path& file);

} // namespace coppice::test
