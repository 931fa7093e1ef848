// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/process/support/real_cluster.hpp"
#include "tests/support/http_socket.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <chrono>
#include <sstream>

namespace coppice::test {

/// A node that starts on data from `tests/process/formats`.
struct stored_data {
  stored_data()
    : node(folder.path(), "single",
           {{"node.roles", "manager,worker,gateway"},
            {"http.listen", "127.0.0.1:" + std::to_string(port)}}) {
    // nop
  }

  /// Sets the node's clock, in seconds since 1970.
  void set_date(int64_t date) {
    using namespace std::chrono;
    auto now = duration_cast<seconds>(system_clock::now().time_since_epoch());
    auto ahead = date - now.count();
    clock_offset = (ahead < 0 ? "" : "+") + std::to_string(ahead);
    node.set_clock(clock_offset);
  }

  void start() {
    node.start();
    auto c = connect(node);
    CAF_REQUIRE(c->connect());
  }

  /// Creates the node's data folder from a compressed backup.
  void restore(const std::filesystem::path& archive) {
    auto backup = (folder.path() / "backup").string();
    run("zstd -qd " + archive.string() + " -o " + backup);
    auto config = (folder.path() / "single.conf").string();
    // A restore records the current date in the state, so it needs the node's
    // fake clock.
    auto done = run_program({"/usr/bin/faketime", "-m", "--exclude-monotonic",
                             "-f", clock_offset, COPPICE_BINARY, "restore",
                             backup, "--config", config});
    CAF_REQUIRE_EQUAL(done.err, "");
  }

  /// Replaces the node's data folder with that of an archive.
  void unpack(const std::filesystem::path& archive) {
    run("tar --zstd -xf " + archive.string() + " -C " + folder.path().string());
    std::filesystem::rename(folder.path() / "coppice", node.data());
  }

  static void run(const std::string& script) {
    auto done = run_program({"/bin/sh", "-c", script});
    CAF_MESSAGE(done.err);
    CAF_REQUIRE_EQUAL(done.code, 0);
  }

  command_result coppice(std::vector<std::string> words) {
    words.insert(std::ranges::find(words, "--"),
                 {"--connect", node.address(), patience_option});
    return run_coppice(words);
  }

  /// Sends an HTTP request with *token*. *what* is the method and path, and
  /// *more* has further headers.
  http_answer ask(const std::string& token, const std::string& what,
                  const std::string& more = {}) {
    http_socket c{port};
    c.send(what + " HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer "
           + token + "\r\n" + more + "\r\n");
    return c.read();
  }

  /// Compares the node's tasks with the *all* tasks in the file *known*: ended
  /// tasks by their fields, and the others only by id.
  void check_tasks(const std::filesystem::path& known, int all) {
    auto listing = coppice({"tasks", "--json", "--all"}).out;
    std::istringstream lines{read_file(known)};
    auto count = 0;
    for (std::string line; std::getline(lines, line); ++count) {
      auto has_ended = line.find("\"WAITING\"") == std::string::npos
                       && line.find("\"RUNNING\"") == std::string::npos;
      // Later versions may add fields.
      auto part = line.substr(0, has_ended ? line.rfind('}') : line.find(','));
      // `beganMs` is derived, and may differ by a millisecond.
      if (auto began = part.find("\"beganMs\""); began != std::string::npos)
        part.resize(part.find_first_of("0123456789", began) + 9);
      CAF_MESSAGE(part);
      CAF_CHECK(listing.find(part) != std::string::npos);
    }
    CAF_CHECK_EQUAL(count, all);
  }

  /// The folder with the stored data of each format version.
  const std::filesystem::path formats{COPPICE_FORMATS};
  temp_folder folder;
  uint16_t port = free_port();
  real_node node;
  std::string clock_offset = "+0";
};

} // namespace coppice::test
