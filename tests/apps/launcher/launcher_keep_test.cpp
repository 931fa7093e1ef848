// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Commands that outlive their node.

#include "tests/apps/launcher/launcher_fixture.hpp"

#include <filesystem>
#include <fstream>

using namespace coppice;

namespace {

struct fixture : test::launcher_fixture {
  /// Starts a command with a note, which makes the command outlive its node.
  pid_t start_kept(uint64_t id, const std::string& script) {
    auto x = shell(id, script);
    x.set_note("note " + std::to_string(id));
    x.set_working_folder(folder.path());
    start(x);
    return started().pid();
  }

  void disconnect_node() {
    socket.reset();
    reader = {};
    CAF_REQUIRE(test::eventually([this] {
      auto x = receive_keeper_opcode(keeper_line.get());
      return x && x->word == keeper_opcode::keeps;
    }));
  }

  /// Connects a new node process, and returns the commands that it can adopt.
  proto::KeptCommands next_node() {
    auto theirs = open_pair(socket, SOCK_STREAM);
    CAF_REQUIRE(send_keeper_opcode(keeper_line.get(), keeper_opcode::next_node,
                                   theirs.get()));
    proto::LaunchRequest x;
    x.mutable_list();
    send_request(x);
    return next().kept();
  }

  void adopt(uint64_t id) {
    proto::LaunchRequest x;
    x.mutable_adopt()->set_id(id);
    send_request(x);
  }

  void forget(uint64_t id) {
    proto::LaunchRequest x;
    x.mutable_forget()->add_ids(id);
    send_request(x);
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(launcher_keep_tests, fixture)

CAF_TEST(only a command with a note outlives its node) {
  auto kept = start_kept(1, "exec sleep 1000");
  start(shell(7, "exec sleep 1000"));
  auto other = started().pid();
  disconnect_node();
  CAF_CHECK(test::is_alive(kept) && !test::is_alive(other));
  auto list = next_node();
  CAF_REQUIRE(list.items_size() == 1);
  CAF_CHECK(list.items(0).note() == "note 1" && list.last_id() == 7);
  adopt(1);
  CAF_CHECK(started().pid() == kept);
  stop(1, 60'000);
  CAF_CHECK(exited().signal() == SIGTERM);
}

CAF_TEST(each node is told all until one says that the end is durable) {
  auto pid = start_kept(1, "until test -e go; do sleep 0.01; done; exec >&3;"
                           " echo progress 80; echo checkpoint state;"
                           " echo result 42; exit 3");
  disconnect_node();
  std::ofstream{path("go")} << "now";
  CAF_REQUIRE(test::eventually(
    [&] { return !std::filesystem::exists("/proc/" + std::to_string(pid)); }));
  for (auto node = 0; node < 2; ++node) {
    next_node();
    adopt(1);
    started();
    auto news = next().news();
    CAF_CHECK(news.progress().percent() == 80 && news.checkpoints_size() == 1);
    auto end = exited();
    CAF_CHECK(end.code() == 3 && end.result() == "42");
    disconnect_node();
  }
  next_node();
  forget(1);
  socket.reset();
  CAF_CHECK_EQUAL(launcher->wait(), 0);
}

CAF_TEST(the next node learns why a command was told to stop) {
  start_kept(1, "exec sleep 1000");
  proto::LaunchRequest x;
  x.mutable_stop()->set_id(1);
  x.mutable_stop()->set_reason(proto::NODE_DRAINED);
  send_request(x);
  disconnect_node();
  CAF_CHECK(next_node().items(0).stop() == proto::NODE_DRAINED);
}

CAF_TEST(the next node learns when a command was warned) {
  start_kept(1, "exec sleep 1000");
  proto::LaunchRequest x;
  x.mutable_signal()->set_id(1);
  x.mutable_signal()->set_signal(SIGCONT);
  x.mutable_signal()->set_warned_after_ms(700);
  send_request(x);
  disconnect_node();
  next_node();
  adopt(1);
  CAF_CHECK(started().warned_after_ms() == 700);
}

CAF_TEST(a command that is forgotten is killed) {
  auto pid = start_kept(1, "exec sleep 1000");
  disconnect_node();
  next_node();
  forget(1);
  CAF_CHECK(test::eventually([&] { return !test::is_alive(pid); }));
}

CAF_TEST(kept commands die with the keeper) {
  auto pid = start_kept(1, "exec sleep 1000");
  disconnect_node();
  keeper_line.reset();
  CAF_CHECK_EQUAL(launcher->wait(), 0);
  CAF_CHECK(!test::is_alive(pid));
}

CAF_TEST_FIXTURE_SCOPE_END()
