// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Runs the work of coppice_work on an empty Redis, with a stream and a consumer
// group. All commands are pipelined, and one XACK covers up to 1,000 entries.
//
//   redis_work COUNT --port N --work batches|start [--records yes]
//
// With records, it also keeps what a stream lacks: an idempotency key for each
// task, checked in one script per batch, and a hash with its outcome.

#include "bench/support/options.hpp"
#include "bench/support/workload.hpp"

#include <hiredis/hiredis.h>

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <future>
#include <memory>
#include <span>
#include <stdexcept>

using namespace coppice;
using namespace coppice::bench;

namespace {

using words = std::vector<std::string>;

constexpr auto submit_script = R"(
  local ids = {}
  for i = 2, #KEYS do
    local id = redis.call('GET', KEYS[i])
    if not id then
      id = redis.call('XADD', KEYS[1], '*', 'spec', ARGV[i - 1])
      redis.call('SET', KEYS[i], id)
    end
    ids[i - 1] = id
  end
  return ids)";

class pipeline {
public:
  using reply = std::unique_ptr<redisReply, decltype(&freeReplyObject)>;

  explicit pipeline(int port)
    : link_(redisConnect("127.0.0.1", port), redisFree) {
    if (!link_ || link_->err != 0)
      throw std::runtime_error{"cannot connect"};
    check(redisSetTimeout(link_.get(), {60, 0}));
  }

  void add(const words& command) {
    std::vector<const char*> argv(command.size());
    std::ranges::transform(command, argv.begin(), &std::string::c_str);
    check(redisAppendCommandArgv(link_.get(), static_cast<int>(argv.size()),
                                 argv.data(), nullptr));
    ++open_;
  }

  /// Sends all, and reads until only *left* commands are unanswered.
  /// @returns The last answer.
  reply settle(size_t left = 0) {
    for (auto done = 0; done == 0;)
      check(redisBufferWrite(link_.get(), &done));
    reply last{nullptr, freeReplyObject};
    for (; open_ > left; --open_) {
      void* next = nullptr;
      check(redisGetReply(link_.get(), &next));
      last.reset(static_cast<redisReply*>(next));
      if (last->type == REDIS_REPLY_ERROR)
        throw std::runtime_error{last->str};
    }
    return last;
  }

private:
  void check(int status) const {
    if (status != REDIS_OK)
      throw std::runtime_error{link_->errstr};
  }

  std::unique_ptr<redisContext, decltype(&redisFree)> link_;
  size_t open_ = 0;
};

struct order {
  int count = 0;
  int port = 0;
  bool has_records = false;
};

void consume(const order& x, const std::function<void()>& task) {
  pipeline redis{x.port};
  for (auto left = x.count; left > 0;) {
    redis.add({"XREADGROUP", "GROUP", "workers", "worker", "COUNT", "1000",
               "BLOCK", "0", "STREAMS", "tasks", ">"});
    auto answer = redis.settle();
    auto* entries = answer->element[0]->element[1];
    words ack{"XACK", "tasks", "workers"};
    for (auto* entry : std::span{entries->element, entries->elements}) {
      task();
      auto& id = ack.emplace_back(entry->element[0]->str);
      if (x.has_records)
        redis.add({"HSET", id, "state", "succeeded", "node", "worker"});
      --left;
    }
    redis.add(ack);
  }
  redis.settle();
}

/// Returns the number of commands that it has added.
size_t add_tasks(pipeline& redis, const order& x, int n) {
  static const std::string text(60, 'x');
  words script{"EVAL", submit_script, std::to_string(n + 1), "tasks"};
  for (auto i = 0; i < n; ++i)
    if (x.has_records)
      script.push_back(make_idempotency_key());
    else
      redis.add({"XADD", "tasks", "*", "spec", make_idempotency_key() + text});
  if (!x.has_records)
    return static_cast<size_t>(n);
  script.insert(script.end(), static_cast<size_t>(n), text);
  redis.add(script);
  return 1;
}

double batches(pipeline& redis, const order& x) {
  load work;
  auto begin = clock_type::now();
  auto worker = std::async(std::launch::async, consume, x, [] {});
  for (auto left = x.count; left > 0; left -= work.batch)
    redis.settle(add_tasks(redis, x, std::min(left, work.batch))
                 * (work.outstanding - 1));
  redis.settle();
  worker.get();
  return x.count / seconds_since(begin);
}

double start(pipeline& redis, const order& x) {
  auto worker = std::async(std::launch::async, consume, x, [] {
    std::ofstream{"journal", std::ios::app} << "start\n";
  });
  std::vector<double> ms(static_cast<size_t>(x.count));
  for (auto& sample : ms) {
    sample = ms_until_written("journal",
                              [&] { redis.settle(add_tasks(redis, x, 1)); });
    redis.settle();
  }
  worker.get();
  return median(ms);
}

} // namespace

int main(int argc, char** argv) {
  try {
    auto xs = read_options(
      argc, argv,
      {{"count", "1"}, {"port", ""}, {"work", "batches"}, {"records", "no"}});
    order x{std::stoi(xs["count"]), std::stoi(xs["port"]),
            xs["records"] == "yes"};
    std::map<std::string, decltype(&start)> kinds{{"batches", batches},
                                                  {"start", start}};
    pipeline redis{x.port};
    redis.add({"XGROUP", "CREATE", "tasks", "workers", "$", "MKSTREAM"});
    redis.settle();
    std::printf("%f\n", kinds.at(xs["work"])(redis, x));
    return 0;
  } catch (const std::exception& x) {
    std::fprintf(stderr, "redis_work: %s\n", x.what());
    return 1;
  }
}
