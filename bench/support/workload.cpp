// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "bench/support/workload.hpp"

#include "runtime/os/unique_fd.hpp"
#include "storage/lmdb/lmdb_env.hpp"
#include "tests/process/support/real_node.hpp"

#include <poll.h>
#include <sys/inotify.h>
#include <sys/statfs.h>

#include <algorithm>
#include <cstdlib>
#include <deque>
#include <fstream>
#include <stdexcept>
#include <thread>

namespace coppice::bench {

using namespace coppice::test;

namespace {

constexpr size_t max_asked = 1'000;

bool is_tmpfs(const std::filesystem::path& dir) {
  constexpr long tmpfs_magic = 0x01021994;
  struct statfs info{};
  return ::statfs(dir.c_str(), &info) == 0 && info.f_type == tmpfs_magic;
}

proto::Request make_batch(const load& x, const std::string& product, int n) {
  proto::Request request;
  proto::TaskSpec spec;
  spec.set_kind("noop");
  spec.set_product(product);
  for (auto& label : x.labels)
    spec.add_labels(label);
  spec.set_text(std::string(60, 'x')); // About 100 bytes with key and kind.
  for (auto i = 0; i < n; ++i) {
    spec.set_idempotency_key(make_idempotency_key());
    request.mutable_submit()->add_specs(spec.SerializeAsString());
  }
  return request;
}

/// Submits in a closed loop.
class submitter {
public:
  submitter(client& c, const load& x) : client_(c), load_(x) {
    // nop
  }

  void run() {
    for (auto sent = 0; sent < load_.tasks; sent += load_.batch) {
      if (open_.size() == load_.outstanding)
        finish_one();
      auto& product = load_.products[turn_++ % load_.products.size()];
      auto n = std::min(load_.batch, load_.tasks - sent);
      auto now = clock_type::now();
      open_.push_back({client_.begin(make_batch(load_, product, n)), now});
    }
    while (!open_.empty())
      finish_one();
  }

  std::vector<double> submit_ms;

  /// The last id of each submit; as many as one request may contain.
  std::deque<std::string> last;

private:
  struct flight {
    client::call_ptr call;
    clock_type::time_point begun;
  };

  void finish_one() {
    auto x = std::move(open_.front());
    open_.pop_front();
    auto reply = client_.finish(x.call);
    if (!reply || reply.value().has_error())
      throw std::runtime_error{"a submit failed"};
    submit_ms.push_back(seconds_since(x.begun) * 1e3);
    for (auto& item : reply.value().submit().items()) {
      if (item.has_error())
        throw std::runtime_error{"a submit failed: " + item.error().message()};
    }
    last.push_back(reply.value().submit().items().rbegin()->id());
    if (last.size() > max_asked)
      last.pop_front();
  }

  client& client_;
  const load& load_;
  std::deque<flight> open_;
  size_t turn_ = 0;
};

} // namespace

// -- figures ------------------------------------------------------------------

double seconds_since(clock_type::time_point x) {
  return std::chrono::duration<double>(clock_type::now() - x).count();
}

double median(std::vector<double> xs) {
  return percentile(std::move(xs), 0.5);
}

// -- the disk -----------------------------------------------------------------

void use_disk(const std::filesystem::path& where) {
  if (is_tmpfs(where))
    throw std::runtime_error{where.string() + " is no real disk"};
  ::setenv("TMPDIR", where.c_str(), 1);
}

double lmdb_commits(const std::filesystem::path& dir,
                    std::chrono::milliseconds span) {
  auto env = lmdb_env::open(dir, {});
  if (!env)
    throw std::runtime_error{env.error().message};
  auto table = env.value().open_table("t", 0);
  if (!table)
    throw std::runtime_error{table.error().message};
  auto n = 0;
  auto begin = clock_type::now();
  while (clock_type::now() - begin < span) {
    auto done = env.value().write([&](lmdb_txn& txn) {
      return txn.put(table.value(), "key" + std::to_string(n % 1000),
                     std::string(100, 'x'));
    });
    if (!done)
      throw std::runtime_error{done.error().message};
    ++n;
  }
  return n / seconds_since(begin);
}

// -- tasks --------------------------------------------------------------------

void await_success(client& c, const std::vector<std::string>& ids) {
  // Asking for all of them again and again would slow the manager down.
  if (ids.size() > 1)
    await_success(c, {ids.back()});
  proto::Request request;
  for (auto& id : ids)
    request.mutable_get()->add_ids(id);
  auto is_done = [&] {
    auto reply = ask(c, request);
    for (auto& item : reply.get().items())
      if (item.task().state() != proto::SUCCEEDED)
        return false;
    return true;
  };
  // Callers time this wait, so the delay must not grow as in `eventually`.
  for (auto deadline = clock_type::now() + patience; !is_done();) {
    if (clock_type::now() > deadline)
      throw std::runtime_error{"the tasks do not end"};
    std::this_thread::sleep_for(std::chrono::milliseconds{5});
  }
}

throughput submit_all(client& c, const load& x) {
  submitter s{c, x};
  auto begin = clock_type::now();
  s.run();
  return {x.tasks / seconds_since(begin),
          std::move(s.submit_ms),
          {s.last.begin(), s.last.end()}};
}

throughput run_all(client& c, const load& x) {
  auto begin = clock_type::now();
  auto out = submit_all(c, x);
  await_success(c, out.last);
  out.tasks_per_second = x.tasks / seconds_since(begin);
  return out;
}

void hold(client& c, bool on) {
  proto::Request x;
  if (on)
    x.mutable_drain()->set_node("worker");
  else
    x.mutable_release()->set_node("worker");
  test::ask(c, x);
}

uint64_t count_succeeded(client& c, const std::string& product) {
  proto::Request request;
  request.mutable_list()->set_product(product);
  request.mutable_list()->add_states(proto::SUCCEEDED);
  request.mutable_list()->set_limit(1'000);
  uint64_t n = 0;
  do {
    auto reply = ask(c, request);
    n += static_cast<uint64_t>(reply.list().tasks_size());
    request.mutable_list()->set_after(reply.list().next());
  } while (!request.list().after().empty());
  return n;
}

double ms_until_written(const std::filesystem::path& file,
                        const std::function<void()>& cause) {
  std::this_thread::sleep_for(std::chrono::milliseconds{5});
  std::ofstream{file, std::ios::app}.close();
  unique_fd watch{::inotify_init1(IN_CLOEXEC)};
  if (::inotify_add_watch(watch.get(), file.c_str(), IN_MODIFY) < 0)
    throw std::runtime_error{"cannot watch " + file.string()};
  pollfd news{watch.get(), POLLIN, 0};
  auto begin = clock_type::now();
  cause();
  if (::poll(&news, 1, 60'000) != 1)
    throw std::runtime_error{"a task does not start"};
  return seconds_since(begin) * 1e3;
}

double start_latency(client& c, const std::string& product,
                     const std::filesystem::path& journal) {
  proto::TaskSpec spec;
  spec.set_kind("sleep");
  spec.set_product(product);
  spec.mutable_sleep()->set_journal(journal.string());
  spec.set_idempotency_key(make_idempotency_key());
  proto::Request request;
  request.mutable_submit()->add_specs(spec.SerializeAsString());
  client::call_ptr call;
  auto result = ms_until_written(journal, [&] { call = c.begin(request); });
  auto reply = c.finish(call);
  if (!reply)
    throw std::runtime_error{"a submit failed"};
  await_end(c, reply.value().submit().items(0).id());
  return result;
}

} // namespace coppice::bench
