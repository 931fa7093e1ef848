// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests how the launcher keeps a command's logs and output files complete, and
// how it stops and pauses commands.

#include "apps/launcher/late_outputs.hpp"
#include "runtime/os/boot_time.hpp"
#include "runtime/os/files.hpp"
#include "tests/apps/launcher/launcher_fixture.hpp"

#include <filesystem>
#include <format>
#include <fstream>
#include <tuple>

using namespace coppice;

namespace {

std::string text_of(const std::string& file) {
  auto text = read_file(file);
  return text ? text.value() : "";
}

struct fixture : test::launcher_fixture {
  /// Runs a script. Background processes that outlive it get *writing_ms* to
  /// finish the output file "out".
  proto::CommandExited run_with_output(const std::string& script,
                                       uint64_t writing_ms) {
    auto x = shell(++last_id, "rm -f out; " + script);
    x.set_working_folder(folder.path());
    x.mutable_leftovers()->set_linger_ms(100);
    x.mutable_leftovers()->set_writing_ms(writing_ms);
    x.mutable_leftovers()->add_outputs("ou*");
    x.mutable_leftovers()->add_excludes("*.log");
    start(x);
    started();
    return exited();
  }

  /// Starts a shell and a child process that runs in a separate session.
  void start_parent_and_child() {
    auto x
      = shell(1, "setsid sh -c 'echo message $$ >&3; exec sleep 1000' & wait");
    x.set_note("kept");
    start(x);
    parent = started().pid();
    child = std::stoi(message());
  }

  /// Asks the launcher to pause command 1 for *ms*.
  void pause(uint64_t ms) {
    proto::LaunchRequest request;
    request.mutable_pause()->set_id(1);
    request.mutable_pause()->set_ms(ms);
    send_request(request);
  }

  /// Waits until parent and child are both paused (*wanted*) or both running.
  bool are_paused(bool wanted) const {
    auto is = [wanted](pid_t pid) {
      auto text = text_of("/proc/" + std::to_string(pid) + "/stat");
      return (text.find(") T ") != std::string::npos) == wanted;
    };
    return test::eventually([&] { return is(parent) && is(child); });
  }

  uint64_t last_id = 0;
  pid_t parent = 0;
  pid_t child = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(launcher_work_tests, fixture)

CAF_TEST(opening the output again erases nothing) {
  run(
    shell(1, "echo 1; echo 2 >/dev/stderr; echo 3 | tee /dev/stdout; echo 4"));
  CAF_CHECK(text_of(path("log")) == "1\n2\n3\n3\n4\n");
}

CAF_TEST(all output is in the log when the end is told) {
  for (uint64_t id = 1; id <= 20; ++id) {
    run(shell(id, "head -c 300000 /dev/zero"));
    CAF_CHECK(std::filesystem::file_size(path("log")) == id * 300'000);
  }
}

CAF_TEST(a log that cannot be written fails no command) {
  auto x = shell(1, "head -c 300000 /dev/zero");
  x.set_log_file("/dev/full");
  CAF_CHECK(run(x) == 0);
}

CAF_TEST(leftovers may finish an output that is open or missing) {
  for (auto* script : {"exec 7>out; (sleep 0.5; echo 1 >&7) &",
                       "(sleep 0.5; echo 1 >out) &"}) {
    CAF_CHECK(run_with_output(script, 60'000).left_behind().empty());
    CAF_CHECK(text_of(path("out")) == "1\n");
  }
}

CAF_TEST(
  a recent change after the exit shows a writer and so does a late start) {
  using namespace std::chrono_literals;
  proto::CommandRecord x;
  x.set_folder(folder.path());
  x.mutable_leftovers()->add_outputs("ou*");
  x.mutable_leftovers()->set_linger_ms(3'600'000);
  auto is_busy = [&](const std::vector<pid_t>& leftovers) {
    output_probe probe;
    auto found = output_probe::finding::pending;
    CAF_REQUIRE(test::eventually([&] {
      found = probe.check(x, leftovers);
      return found != output_probe::finding::pending;
    }));
    return found == output_probe::finding::busy;
  };
  start_parent_and_child();
  std::ofstream{path("out")} << "row";
  x.set_exited_ns((read_boot_time() - 1min).count());
  x.mutable_leftovers()->add_excludes("*");
  CAF_CHECK(!is_busy({}) && is_busy({child}));
  x.mutable_leftovers()->clear_excludes();
  CAF_CHECK(is_busy({}));
  x.set_exited_ns((read_boot_time() + 2s).count());
  CAF_CHECK(!is_busy({}) && !is_busy({getpid()}));
  x.set_exited_ns(0);
  x.mutable_leftovers()->set_linger_ms(0);
  CAF_CHECK(!is_busy({}));
}

CAF_TEST(other leftovers get no more time) {
  for (auto* script :
       {"echo >out; sleep 1000 <out &", "sleep 1000 >out & exit 1",
        "echo >out; while sleep 0.01; do echo; done >out.log &",
        "(sleep 0.2; echo >out) & sleep 1000 &"}) {
    auto end = run_with_output(script, 3'600'000);
    CAF_CHECK(!end.left_behind().empty() && !end.has_stopped_writers());
  }
}

CAF_TEST(writers are stopped in the end and reported) {
  for (auto* script : {"sleep 1000 >out &", "sleep 1000 &"}) {
    auto end = run_with_output(script, 400);
    CAF_CHECK(end.left_behind_size() == 1 && end.has_stopped_writers());
  }
}

CAF_TEST(MPI processes get the stop signal in place of their launcher) {
  std::ofstream{path("rank")} << "trap 'echo result saved >&3; exit' TERM\n"
                                 "echo message ready >&3\n"
                                 "while :; do sleep 0.01; done\n";
  for (auto [launcher, child, result] :
       {std::tuple{"mpirun", "OMPI_COMM_WORLD_RANK=0 setsid sh rank", "saved"},
        {"hydra_pmi_proxy", "PMI_RANK=1 setsid sh rank", "saved"},
        // The daemon of a node without processes keeps the job alive, too.
        {"prted",
         "(echo message ready >&3; until [ -e stopped ]; do sleep 0.01; done)",
         ""},
        // This one is still starting.
        {"mpiexec", "(echo message ready >&3; exec sleep 1000)", "launcher"}}) {
    std::filesystem::remove(path("stopped"));
    std::filesystem::create_symlink("/bin/sh", path(launcher));
    auto x = shell(
      ++last_id,
      std::format("trap 'echo >stopped; exit' TERM; ./{} -c \""
                  "trap 'echo result launcher >&3' TERM; {} & wait\" & wait",
                  launcher, child));
    x.set_working_folder(folder.path());
    start(x);
    started();
    message();
    stop(last_id, 60'000);
    auto end = exited();
    CAF_CHECK_EQUAL(end.result(), result);
    CAF_CHECK(!end.was_killed() && std::filesystem::exists(path("stopped")));
  }
}

CAF_TEST(an MPI daemon is spared while its children come and go) {
  std::filesystem::create_symlink("/bin/sh", path("prted"));
  // Each subshell has the daemon's name for its short life.
  std::ofstream{path("daemon")} << "trap 'echo result signalled >&3' TERM\n"
                                   "for i in 1 2 3 4; do\n"
                                   "  until [ -e stopped ]; do (:); done &\n"
                                   "done\n"
                                   "echo message ready >&3; wait\n";
  for (uint64_t id = 1; id <= 50; ++id) {
    std::filesystem::remove(path("stopped"));
    auto x
      = shell(id, "trap 'echo >stopped; exit' TERM; ./prted daemon & wait");
    x.set_working_folder(folder.path());
    start(x);
    started();
    message();
    stop(id, 60'000);
    CAF_CHECK_EQUAL(exited().result(), "");
  }
}

CAF_TEST(a stop uses the signal of the command and shows in its end) {
  proto::LaunchRequest request;
  request.mutable_stop()->set_reason(proto::NODE_DRAINED);
  for (auto obeys : {true, false}) {
    auto x = shell(++last_id, std::string{"trap '"} + (obeys ? "exit 0" : "")
                                + "' USR1; echo message ready >&3;"
                                  " while :; do sleep 0.01; done");
    x.set_stop_signal(SIGUSR1);
    start(x);
    started();
    message();
    request.mutable_stop()->set_id(last_id);
    request.mutable_stop()->set_grace_ms(obeys ? 60'000 : 50);
    send_request(request);
    auto end = exited();
    CAF_CHECK(!end.is_unstopped() && end.was_killed() != obeys);
    CAF_CHECK(end.signal() == (obeys ? 0 : SIGKILL));
  }
  CAF_CHECK(run_with_output("true", 0).is_unstopped());
}

CAF_TEST(a pause ends on request and by itself and with the node) {
  start_parent_and_child();
  for (uint64_t ms : {0, 100}) {
    pause(60'000);
    CAF_CHECK(are_paused(true));
    pause(ms);
    CAF_CHECK(are_paused(false));
  }
  pause(60'000);
  CAF_CHECK(are_paused(true));
  socket.reset();
  CAF_CHECK(are_paused(false) && test::is_alive(parent));
}

CAF_TEST(a pause during a fork leaves no child stopped) {
  // So much memory makes each fork longer than a pause.
  start(shell(1, "exec python3 -c '\n"
                 "import os, signal\n"
                 "memory = bytes([1]) * 200_000_000\n"
                 "signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])\n"
                 "for i in range(41):\n"
                 "  os.write(3, b\"message %d\\n\" % i)\n"
                 "  while not signal.sigtimedwait([signal.SIGUSR1], 0):\n"
                 "    os.waitpid(os.fork() or os._exit(0), 0)'"));
  parent = started().pid();
  for (auto i = 0; i < 40; ++i) {
    auto text = message();
    CAF_REQUIRE(text == std::to_string(i));
    pause(60'000);
    pause(0);
    kill(parent, SIGUSR1);
  }
}

CAF_TEST(a shell with job control does not notice pauses) {
  auto x = shell(1, "exec bash -c 'set -m; sh -c \"echo message \\$\\$ >&3; "
                    "exec sleep 1000\"; exit 1'");
  x.set_note("kept");
  start(x);
  parent = started().pid();
  child = std::stoi(message());
  for (auto i = 0; i < 30; ++i) {
    pause(60'000);
    CAF_REQUIRE(are_paused(true));
    pause(0);
    CAF_REQUIRE(are_paused(false));
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
