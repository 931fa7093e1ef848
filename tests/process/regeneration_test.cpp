// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Nodes are regenerated, and clients do not notice.

#include "tests/process/support/real_cluster.hpp"
#include "tests/support/http_socket.hpp"

#include <caf/test/unit_test.hpp>

#include <signal.h>

#include <algorithm>
#include <atomic>
#include <fstream>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <vector>

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

namespace {

bool contains(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

/// Counts to 30 and waits for the file `$gate`. Saves its state when it is
/// asked to.
constexpr auto counting
  = "n=0\n"
    "[ -n \"$COPPICE_CHECKPOINT\" ] && n=$(cat \"$COPPICE_CHECKPOINT\")\n"
    "while [ $n -lt 30 ] || [ ! -e \"$gate\" ]; do\n"
    "  n=$((n + (n < 30))); sleep 0.2\n"
    "  if [ -e \"$COPPICE_ATTEMPT_FOLDER/checkpoint-wanted\" ]; then\n"
    "    echo $n > \"$COPPICE_ATTEMPT_FOLDER/new\"\n"
    "    mv \"$COPPICE_ATTEMPT_FOLDER/new\" \"$COPPICE_ATTEMPT_FOLDER/state\"\n"
    "    echo checkpoint ../state >&$COPPICE_PROGRESS_FD\n"
    "  fi\n"
    "done\n"
    "echo result $n >&$COPPICE_PROGRESS_FD\n";

/// Adds to the counter of a service with one id after another until it is
/// stopped. Unanswered requests are repeated with the same id.
class adding_client {
public:
  /// @param name Prefix of its ids, unique among clients.
  explicit adding_client(uint16_t port, std::string name = "id")
    : name_(std::move(name)),
      thread_([this, port] { run(port); }) {}

  ~adding_client() {
    stop();
  }

  /// Stops, and returns how many ids were answered.
  uint64_t stop() {
    stopping_ = true;
    if (thread_.joinable())
      thread_.join();
    return done_;
  }

  uint64_t done() const {
    return done_;
  }

  /// Returns the number of errors and missing answers that the client saw.
  uint64_t failures() const {
    return failures_;
  }

private:
  void run(uint16_t port) {
    while (!stopping_) {
      auto id
        = "Idempotency-Key: " + name_ + '-' + std::to_string(done_) + "\r\n";
      while (!add(port, id))
        std::this_thread::sleep_for(10ms);
      ++done_;
      std::this_thread::sleep_for(10ms);
    }
  }

  bool add(uint16_t port, const std::string& id) {
    try {
      auto x = http_socket{port}.ask("POST", "/s/counter/add", {},
                                     "Content-Length: 0\r\n" + id);
      if (x.status == 200)
        return true;
      CAF_MESSAGE("answered with " << x.status << ": " << x.body);
    } catch (const std::exception& why) {
      CAF_MESSAGE("not answered: " << why.what());
    }
    ++failures_;
    return false;
  }

  std::string name_;
  std::atomic<bool> stopping_ = false;
  std::atomic<uint64_t> done_ = 0;
  std::atomic<uint64_t> failures_ = 0;
  std::thread thread_;
};

struct fixture {
  real_node& add(const std::string& name,
                 std::map<std::string, std::string> settings) {
    settings.emplace("keeper.backoff_min", "10ms");
    if (!nodes.empty())
      settings.emplace("worker.managers", nodes[0]->address());
    nodes.push_back(
      std::make_unique<real_node>(folder.path(), name, std::move(settings)));
    nodes.back()->start();
    c = connect(*nodes[0]);
    CAF_REQUIRE(eventually([&] { return look(name).state() == "healthy"; }));
    return *nodes.back();
  }

  command_result coppice(std::vector<std::string> args) const {
    args.insert(args.end(),
                {"--connect", nodes[0]->address(), patience_option});
    return run_coppice(args);
  }

  std::string begin(const std::string& script, bool ends_with_node = false) {
    auto spec = command("gate=" + gate.string() + "\n" + script);
    spec.mutable_exec()->set_ends_with_node(ends_with_node);
    auto id = submit(*c, {spec}).at(0);
    CAF_REQUIRE(
      eventually([&] { return get_task(*c, id).state() == proto::RUNNING; }));
    return id;
  }

  /// Returns a node from the list, without a name if it is unknown.
  proto::Node look(const std::string& name) const {
    return find_node(*c, name);
  }

  void apply(const std::string& section) {
    auto file = folder.path() / "service.conf";
    std::ofstream{file} << section;
    CAF_REQUIRE(eventually(
      [&] { return coppice({"service", "apply", file.string()}).code == 0; }));
  }

  void await_counter() const {
    CAF_REQUIRE(eventually([this] {
      return http_socket{port}.ask("GET", "/s/counter/").status == 200;
    }));
  }

  uint64_t count() const {
    auto x = http_socket{port}.ask("GET", "/s/counter/");
    CAF_REQUIRE_EQUAL(x.status, 200);
    return std::stoull(x.body);
  }

  std::vector<proto::RegenerationRow> history() const {
    proto::Request x;
    x.mutable_regenerations();
    auto reply = ask(*c, x).regenerations();
    return {reply.regenerations().begin(), reply.regenerations().end()};
  }

  /// Waits until the last regeneration has ended, and returns it.
  proto::RegenerationRow await_last() const {
    proto::RegenerationRow out;
    CAF_REQUIRE(eventually([&] {
      auto all = history();
      if (!all.empty())
        out = all.front();
      return !all.empty() && out.outcome() != proto::UNDER_WAY;
    }));
    return out;
  }

  /// Regenerates a node three times, and checks that its clients do not notice.
  void regenerate_unnoticed(const real_node& n) {
    std::list<adding_client> clients;
    for (auto* name : {"a", "b", "c", "d"})
      clients.emplace_back(port, name);
    for (auto i = 0; i < 3; ++i) {
      auto before = n.node_pid();
      auto said = coppice({"regenerate", "n1", "--wait"});
      CAF_MESSAGE(said.out << said.err);
      CAF_CHECK_EQUAL(said.code, 0);
      CAF_CHECK(n.node_pid() != before);
      for (auto& x : clients) {
        auto now = x.done();
        CAF_CHECK(eventually([&] { return x.done() > now; }));
      }
    }
    uint64_t done = 0;
    for (auto& x : clients) {
      done += x.stop();
      CAF_CHECK_EQUAL(x.failures(), 0u);
    }
    CAF_CHECK_EQUAL(count(), done);
  }

  temp_folder folder;
  std::filesystem::path gate = folder.path() / "gate";
  uint16_t port = free_port();
  std::string http = "127.0.0.1:" + std::to_string(port);
  std::vector<std::unique_ptr<real_node>> nodes;
  std::unique_ptr<client> c;
};

std::set<proto::RegenerationPhase> phases_of(const proto::RegenerationRow& x) {
  std::set<proto::RegenerationPhase> out;
  for (auto& step : x.steps())
    out.insert(step.phase());
  return out;
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(regeneration_tests, fixture)

CAF_TEST(a node alone grows again in its place with its task and service) {
  auto& n = add("n1", {{"node.roles", "manager,worker"}});
  add("g1", {{"node.roles", "gateway"}, {"http.listen", http}});
  apply("[service.counter]\nform = native\n");
  await_counter();
  auto id = begin(counting);
  adding_client client{port};
  auto before = n.node_pid();
  auto said = coppice({"regenerate", "n1", "--reason", "a test", "--wait"});
  CAF_MESSAGE(said.out << said.err);
  CAF_CHECK_EQUAL(said.code, 0);
  CAF_CHECK(contains(said.out, "regenerated after"));
  CAF_CHECK(n.node_pid() != before);
  auto rows = history();
  CAF_REQUIRE_EQUAL(rows.size(), 1u);
  CAF_CHECK_EQUAL(phases_of(rows[0]).size(), 7u);
  CAF_CHECK(rows[0].successor() > rows[0].incarnation());
  std::ofstream{gate}.flush();
  auto task = await_end(*c, id);
  CAF_CHECK_EQUAL(task.state(), proto::SUCCEEDED);
  for (auto& attempt : task.attempts())
    CAF_MESSAGE(attempt.ShortDebugString());
  CAF_CHECK_EQUAL(task.attempts_size(), 1);
  CAF_CHECK_EQUAL(task.result(), "30");
  auto now = client.done();
  CAF_CHECK(eventually([&] { return client.done() > now; }));
  auto done = client.stop();
  CAF_CHECK_EQUAL(client.failures(), 0u);
  CAF_CHECK_EQUAL(count(), done);
}

CAF_TEST(a node that is gateway and service in one keeps clients waiting only) {
  auto& n = add(
    "n1", {{"node.roles", "manager,worker,gateway"}, {"http.listen", http}});
  apply("[service.counter]\nform = native\n");
  await_counter();
  regenerate_unnoticed(n);
}

CAF_TEST(a gateway keeps clients waiting for what only its own node can have) {
  auto& n = add("n1", {{"node.roles", "manager,worker,gateway"},
                       {"worker.labels", "only=here"},
                       {"http.listen", http}});
  add("w2", {{"node.roles", "worker"}});
  apply("[service.counter]\nform = native\nlabels = only=here\n");
  await_counter();
  regenerate_unnoticed(n);
}

CAF_TEST(
  work that cannot stay moves to another node and the node gets work again) {
  add("m1", {{"node.roles", "manager"}});
  add("w1", {{"node.roles", "worker"}});
  auto id = begin(counting, true);
  add("w2", {{"node.roles", "worker"}});
  // Without another worker, the task would continue on w1.
  CAF_REQUIRE(eventually([&] { return takes_tasks(look("w2")); }));
  CAF_CHECK_EQUAL(coppice({"regenerate", "w1", "--wait"}).code, 0);
  std::ofstream{gate}.flush();
  auto task = await_end(*c, id);
  CAF_CHECK_EQUAL(task.state(), proto::SUCCEEDED);
  CAF_REQUIRE_EQUAL(task.attempts_size(), 2);
  CAF_MESSAGE(coppice({"task", id}).out);
  CAF_CHECK_EQUAL(task.attempts(1).node(), "w2");
  CAF_CHECK_EQUAL(coppice({"drain", "w2"}).code, 0);
  auto next = submit(*c, {command("true")}).at(0);
  auto second = await_end(*c, next);
  CAF_CHECK_EQUAL(second.attempts(0).node(), "w1");
}

CAF_TEST(a service is cut back alone) {
  auto& n = add("n1", {{"node.roles", "manager,worker"}});
  add("g1", {{"node.roles", "gateway"}, {"http.listen", http}});
  apply("[service.counter]\nform = native\n");
  await_counter();
  adding_client client{port};
  auto before = n.node_pid();
  auto said = coppice({"regenerate", "counter", "--wait"});
  CAF_MESSAGE(said.out << said.err);
  CAF_CHECK_EQUAL(said.code, 0);
  CAF_CHECK_EQUAL(coppice({"regenerate", "counter/0", "--wait"}).code, 0);
  CAF_CHECK(n.node_pid() == before);
  auto done = client.stop();
  CAF_CHECK_EQUAL(client.failures(), 0u);
  CAF_CHECK_EQUAL(count(), done);
  for (auto& x : history()) {
    CAF_CHECK_EQUAL(x.service(), "counter");
    CAF_CHECK(x.successor() > x.epoch());
  }
}

CAF_TEST(a gateway grows again and its clients wait a moment) {
  add("n1", {{"node.roles", "manager,worker"}});
  auto& g = add("g1", {{"node.roles", "gateway"}, {"http.listen", http}});
  apply("[service.counter]\nform = native\n");
  await_counter();
  adding_client client{port};
  auto before = g.node_pid();
  for (auto i = 0; i < 3; ++i) {
    // A gateway that stops holds no requests, and this one has just started.
    auto now = client.done();
    CAF_REQUIRE(eventually([&] { return client.done() > now + 10; }));
    auto said = coppice({"regenerate", "g1", "--wait"});
    CAF_MESSAGE(said.out << said.err);
    CAF_CHECK_EQUAL(said.code, 0);
  }
  CAF_CHECK(g.node_pid() != before);
  auto now = client.done();
  CAF_CHECK(eventually([&] { return client.done() > now; }));
  auto done = client.stop();
  CAF_CHECK_EQUAL(client.failures(), 0u);
  CAF_CHECK_EQUAL(count(), done);
}

CAF_TEST(a crash at any time of it is only a crash) {
  auto& n = add("n1", {{"node.roles", "manager,worker"}});
  add("g1", {{"node.roles", "gateway"}, {"http.listen", http}});
  apply("[service.counter]\nform = native\n");
  await_counter();
  adding_client client{port};
  for (auto pause : {0ms, 50ms, 100ms, 200ms, 300ms, 450ms, 600ms, 900ms}) {
    auto all = history().size();
    CAF_CHECK_EQUAL(coppice({"regenerate", "n1"}).code, 0);
    std::this_thread::sleep_for(pause);
    n.signal_node(SIGKILL);
    CAF_REQUIRE(eventually([&] { return history().size() == all + 1; }));
    auto x = await_last();
    CAF_MESSAGE("killed after " << pause.count() << " ms: " << x.why());
    CAF_CHECK_EQUAL(x.outcome(), proto::REGENERATED);
  }
  auto done = client.stop();
  CAF_CHECK_EQUAL(count(), done);
}

CAF_TEST(nonsense is refused with a sentence) {
  add("n1", {{"node.roles", "manager,worker"}});
  auto said = coppice({"regenerate", "nobody"});
  CAF_CHECK_EQUAL(said.code, 4);
  CAF_CHECK(contains(said.err, "there is no node and no service 'nobody'"));
  CAF_CHECK_EQUAL(coppice({"regenerate"}).code, 2);
  CAF_CHECK_EQUAL(
    coppice({"regenerate", "n1", "--reason", std::string(2'000, 'x')}).code, 2);
  CAF_CHECK_EQUAL(coppice({"regenerations"}).out, "");
}

CAF_TEST(managers hand over and never fall below a quorum) {
  // A short stall must not start an election that undoes the handover.
  real_cluster cluster{std::map<std::string, std::string>{
    {"keeper.backoff_min", "10ms"}, {"raft.election_timeout", "2s"}}};
  cluster.start();
  c = cluster.connect_to_all();
  for (auto* name : {"a", "b", "c"})
    CAF_REQUIRE(eventually([&] { return votes(*c, name); }));
  auto& leader = cluster.leader("cluster");
  auto other = cluster.other_than(leader).address();
  auto said
    = run_coppice({"regenerate", leader.name(), "--wait", "--connect", other});
  CAF_MESSAGE(said.out << said.err);
  CAF_CHECK_EQUAL(said.code, 0);
  CAF_CHECK(cluster.leader("cluster").name() != leader.name());
  auto& third = cluster.other_than(leader);
  third.kill_both();
  auto& well
    = cluster.nodes[0].get() == &third ? *cluster.nodes[1] : *cluster.nodes[0];
  CAF_CHECK(eventually([&] {
    auto x
      = run_coppice({"regenerate", leader.name(), "--connect", well.address()});
    return x.code != 0 && contains(x.err, "quorum");
  }));
}

CAF_TEST_FIXTURE_SCOPE_END()
