// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/tables/formats.hpp"
#include "tests/process/support/real_cluster.hpp"
#include "tests/support/http_socket.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <memory>
#include <set>
#include <sstream>
#include <string>
#include <vector>

namespace coppice::test {

/// Managers that start on a sample from `tests/process/formats`. The first is
/// also a gateway.
struct stored_data {
  /// What a sample is opened from.
  enum class source : uint8_t { folder, backup };

  explicit stored_data(const std::vector<std::string>& names = {"single"})
    : cluster({{"worker.labels", "later=yes,gpu=yes"}}, names) {
    node.set("node.roles", "manager,worker,gateway");
    node.set("http.listen", "127.0.0.1:" + std::to_string(port));
    node.set("http.dashboard", "127.0.0.1:0");
  }

  // -- opening a sample -------------------------------------------------------

  /// Starts the managers on the sample *name*, and waits until all groups have
  /// the newest format.
  void open(const std::string& name, int64_t date, source from) {
    load(name, date, from);
    for (auto& x : cluster.nodes)
      x->set("cluster.upgrade_after", "0s");
    cluster.start();
    admin = cluster.connect_to_all();
    for (auto& group : groups())
      CAF_REQUIRE(
        eventually([&] { return state_of(group).format() == tables_format; }));
  }

  /// Creates the data folders of the managers from the sample *name*.
  /// @param date Shortly after the sample was stored, in seconds since 1970.
  ///             Much of its data is kept for a few days only.
  void load(const std::string& name, int64_t date, source from) {
    sample = formats / name;
    is_restored = from == source::backup;
    set_date(date);
    if (is_restored)
      restore(sample / "backup.coppice.zst");
    else
      unpack(sample / "data.tar.zst");
  }

  /// Sets the clocks of the managers, in seconds since 1970.
  void set_date(int64_t date) {
    using namespace std::chrono;
    auto now = duration_cast<seconds>(system_clock::now().time_since_epoch());
    auto ahead = date - now.count();
    clock_offset = (ahead < 0 ? "" : "+") + std::to_string(ahead);
    for (auto& x : cluster.nodes)
      x->set_clock(clock_offset);
  }

  /// Creates the first manager's data folder from a compressed backup.
  void restore(const std::filesystem::path& archive) {
    auto backup = (folder / "backup").string();
    run("zstd -qd " + archive.string() + " -o " + backup);
    auto config = (folder / (node.name() + ".conf")).string();
    // A restore records the current date in the state, so it needs the node's
    // fake clock.
    auto done = run_program({"/usr/bin/faketime", "-m", "--exclude-monotonic",
                             "-f", clock_offset, COPPICE_BINARY, "restore",
                             backup, "--config", config});
    CAF_REQUIRE_EQUAL(done.err, "");
  }

  /// Creates the data folders of the managers from an archive.
  void unpack(const std::filesystem::path& archive) {
    run("tar -I 'zstd --long=27' -xf " + archive.string() + " -C "
        + folder.string());
    if (cluster.nodes.size() == 1)
      std::filesystem::rename(folder / "coppice", node.data());
  }

  static void run(const std::string& script) {
    auto done = run_program({"/bin/sh", "-c", script});
    CAF_MESSAGE(done.err);
    CAF_REQUIRE_EQUAL(done.code, 0);
  }

  // -- asking the cluster -----------------------------------------------------

  proto::ManagersReply state_of(const std::string& group) {
    proto::Request request;
    request.mutable_managers()->set_of_group(group);
    return test::ask(*admin, request).managers();
  }

  /// Returns the names of all groups.
  std::vector<std::string> groups() {
    auto state = state_of("cluster");
    std::vector<std::string> out{"cluster"};
    out.insert(out.end(), state.groups().begin(), state.groups().end());
    return out;
  }

  command_result coppice(std::vector<std::string> words) {
    words.insert(std::ranges::find(words, "--"),
                 {"--connect", cluster.addresses(), patience_option});
    auto done = run_coppice(words);
    CAF_MESSAGE(done.out << done.err);
    return done;
  }

  bool succeeds(std::vector<std::string> words) {
    return coppice(std::move(words)).code == 0;
  }

  /// Returns whether a command prints *text*.
  bool prints(std::vector<std::string> words, const std::string& text) {
    return coppice(std::move(words)).out.find(text) != std::string::npos;
  }

  /// Repeats a command until it prints *text*.
  bool prints_soon(const std::vector<std::string>& words,
                   const std::string& text) {
    return eventually([&] { return prints(words, text); });
  }

  /// Waits until a task has the result *text*.
  bool has_result(const std::string& id, const std::string& text) {
    return prints_soon({"task", id, "--json"}, R"("result":")" + text + '"');
  }

  /// Fetches the outputs of a task, and returns the one at *path*.
  std::string output_of(const std::string& id,
                        const std::filesystem::path& path) {
    const temp_folder to;
    CAF_CHECK(succeeds({"get", id, "--to", to.path()}));
    return read_file(to.path() / path);
  }

  ptrdiff_t firings_of(const std::string& trigger) {
    return std::ranges::count(
      coppice({"trigger", "history", trigger, "--json"}).out, '\n');
  }

  /// Sends an HTTP request with *token*. *what* is the method and path, and
  /// *more* has further headers.
  http_answer ask(const std::string& token, const std::string& what,
                  const std::string& more = {}) const {
    http_socket c{port};
    c.send(what + " HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer "
           + token + "\r\n" + more + "\r\n");
    return c.read();
  }

  // -- checks -----------------------------------------------------------------

  /// Checks that the first answer of each group's leader has *format*.
  void check_served_format(uint32_t format) {
    admin = cluster.connect_to_all();
    for (auto& group : groups())
      CAF_CHECK_EQUAL(state_of(group).format(), format);
  }

  /// Compares the cluster's tasks with the *all* tasks in the sample's list:
  /// ended tasks by their fields, and the others only by id.
  /// @param after_backup Tasks of the list that its backup does not have.
  void check_tasks(int all, const std::set<std::string>& after_backup = {}) {
    auto listing = coppice({"tasks", "--json", "--all"}).out;
    std::istringstream lines{read_file(sample / "tasks.json")};
    auto count = 0;
    for (std::string line; std::getline(lines, line); ++count) {
      auto has_ended = line.find("\"WAITING\"") == std::string::npos
                       && line.find("\"RUNNING\"") == std::string::npos;
      // Later versions may add fields.
      auto part = line.substr(0, has_ended ? line.rfind('}') : line.find(','));
      // `beganMs` is derived, and may differ by a millisecond.
      if (auto began = part.find("\"beganMs\""); began != std::string::npos)
        part.resize(part.find_first_of("0123456789", began) + 9);
      auto is_absent
        = is_restored && std::ranges::any_of(after_backup, [&](auto& id) {
            return line.starts_with(R"({"id":")" + id + '"');
          });
      CAF_MESSAGE(part);
      CAF_CHECK((listing.find(part) == std::string::npos) == is_absent);
    }
    CAF_CHECK_EQUAL(count, all);
  }

  /// Checks that the native service `visits` has counted the requests v1 to
  /// v*count*, and does not count the last one again.
  void check_counter(int count) {
    auto token = coppice({"token", "create", "new", "--role", "operator"}).out;
    token.pop_back();
    auto body = std::to_string(count) + '\n';
    CAF_CHECK(
      eventually([&] { return ask(token, "GET /s/visits").body == body; }));
    auto again = ask(token, "POST /s/visits/add",
                     "Idempotency-Key: v" + std::to_string(count)
                       + "\r\nContent-Length: 0\r\n");
    CAF_CHECK_EQUAL(again.body, body);
    CAF_CHECK(ask(token, "GET /s/visits").body == body);
  }

  const std::filesystem::path formats{COPPICE_FORMATS};
  real_cluster cluster;
  const std::filesystem::path folder = cluster.folder.path();
  real_node& node = *cluster.nodes.front();
  uint16_t port = free_port();
  std::string clock_offset = "+0";

  /// The folder of the sample that is open.
  std::filesystem::path sample;
  bool is_restored = false;
  std::unique_ptr<client> admin;
};

} // namespace coppice::test
