// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/request_sender.hpp"

#include "gateway/forward/forwarder.hpp"
#include "gateway/http/blocked_signals.hpp"
#include "gateway/request_forwarder.hpp"
#include "runtime/fill/request_body.hpp"
#include "runtime/spec/kind_table.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/text/utf8.hpp"

#include <caf/actor_system.hpp>
#include <caf/send.hpp>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include <chrono>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>

namespace coppice {

namespace {

/// Interval between checks whether the attempt must stop.
constexpr auto stop_interval = std::chrono::milliseconds{100};

/// Maximum size of the result of an attempt.
constexpr size_t max_result_bytes = size_t{16} << 10;

constexpr size_t longest_complaint = 1'000;

/// Waits for an answer in place of a client.
class awaited_answer : public http::exchange {
public:
  ~awaited_answer() override {
    if (!std::exchange(answered_, true))
      answer_.set_value({500, {}, {}, "the answer was incomplete"});
  }

  std::future<http::response> get() {
    return answer_.get_future();
  }

  void respond(http::response x) override {
    if (!std::exchange(answered_, true))
      answer_.set_value(std::move(x));
  }

  void open(http::response head) override {
    head_ = std::move(head);
  }

  void send(std::string part, listener done) override {
    // A body that is too long for a result is lost as a whole.
    if (head_.body.size() <= max_result_bytes)
      head_.body += part;
    if (done)
      done(true);
  }

  void close() override {
    respond(std::move(head_));
  }

  bool is_open() const override {
    return !answered_;
  }

private:
  std::promise<http::response> answer_;
  http::response head_;
  bool answered_ = false;
};

/// Delivers requests on a thread of its own. The thread and all that it needs
/// start with the first request.
class request_sender {
public:
  request_sender(const node_config& config, node_surroundings here)
    : file_(config.data.dir / "request-routes"),
      is_insecure_(config.node.insecure),
      here_(std::move(here)) {}

  ~request_sender() {
    stop();
  }

  request_sender(const request_sender&) = delete;
  request_sender& operator=(const request_sender&) = delete;

  void stop() {
    std::lock_guard guard{mutex_};
    stopped_ = true;
    if (!thread_.joinable())
      return;
    boost::asio::post(*io_, [to = forwarder_] { to->drain(); });
    work_.reset();
    io_->stop();
    thread_.join();
    forwarder_->end();
    caf::anon_send_exit(routes_, caf::exit_reason::user_shutdown);
  }

  /// Sends the request of a task. Later attempts have the same key, so the
  /// service knows what it has already done.
  task_result run(task_context& context, const std::string& cluster) {
    auto& what = context.spec().request();
    if (auto okay = check_sendable(what); !okay)
      throw task_failure{"bad_input", okay.error().message};
    begin();
    http::request x;
    x.method = what.method();
    x.target = what.path();
    x.body = what.body();
    x.from_loopback = true;
    x.headers
      = {{"host", "localhost"},
         {"idempotency-key", "task " + (cluster.empty() ? "" : cluster + " ")
                               + to_string(context.id())}};
    if (!x.body.empty())
      x.headers.emplace_back("content-type", content_type_of_body(x.body));
    auto answer = std::make_shared<awaited_answer>();
    auto future = answer->get();
    boost::asio::post(*io_, [to = forwarder_, x, answer = std::move(answer)] {
      to->serve(x, answer);
    });
    while (future.wait_for(stop_interval) != std::future_status::ready)
      if (context.cancelled())
        throw task_stopped{};
    return judge(future.get());
  }

private:
  void begin() {
    std::lock_guard guard{mutex_};
    if (stopped_)
      throw task_failure{"node_stopping", "the node was stopped"};
    if (thread_.joinable())
      return;
    forward::forwarder_options options;
    options.local = here_.services;
    options.keys = here_.security.keys;
    options.checks_accounts = !is_insecure_;
    options.clients_reconnect = false;
    forwarder_ = std::make_shared<forward::forwarder>(std::move(options));
    request_forwarder_options follow;
    follow.cluster = here_.cluster;
    follow.file = file_;
    follow.publish = [to = forwarder_](forward::route_table_ptr x) {
      to->set_routes(std::move(x));
    };
    routes_
      = here_.system.spawn<caf::detached>(request_forwarder, std::move(follow));
    caf::anon_send(here_.monitor, caf::actor_cast<node_listener>(routes_));
    forwarder_->begin(io_);
    work_.emplace(io_->get_executor());
    http::blocked_signals quiet;
    thread_ = std::thread{[io = io_] { io->run(); }};
  }

  static task_result judge(http::response x) {
    if (x.status >= 400)
      throw task_failure{"http_" + std::to_string(x.status),
                         clean_utf8(x.body, longest_complaint)};
    return std::move(x.body);
  }

  std::filesystem::path file_;
  bool is_insecure_;
  node_surroundings here_;
  std::mutex mutex_;
  std::shared_ptr<boost::asio::io_context> io_
    = std::make_shared<boost::asio::io_context>(1);
  std::optional<
    boost::asio::executor_work_guard<boost::asio::io_context::executor_type>>
    work_;
  std::shared_ptr<forward::forwarder> forwarder_;
  request_forwarder_impl routes_;
  std::thread thread_;
  bool stopped_ = false;
};

/// Tasks may outlive this part, so they share the sender.
class request_part : public node_part {
public:
  explicit request_part(std::shared_ptr<request_sender> sender)
    : sender_(std::move(sender)) {}

  std::vector<task_kind> kinds(const std::string& cluster) override {
    task_kind out;
    out.info = *built_in_kinds().find("request");
    out.run = [to = sender_, cluster](task_context& x) {
      return to->run(x, cluster);
    };
    return {std::move(out)};
  }

  void stop(bool) override {
    sender_->stop();
  }

private:
  std::shared_ptr<request_sender> sender_;
};

} // namespace

std::unique_ptr<node_part> start_request_sender(const node_config& config,
                                                node_surroundings here) {
  return std::make_unique<request_part>(
    std::make_shared<request_sender>(config, std::move(here)));
}

} // namespace coppice
