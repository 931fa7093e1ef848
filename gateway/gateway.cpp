// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/gateway.hpp"

#include "actors/node_news.hpp"
#include "actors/replies.hpp"
#include "dashboard/files.hpp"
#include "gateway/api/access.hpp"
#include "gateway/api/handlers.hpp"
#include "gateway/forward/forwarder.hpp"
#include "gateway/forward/https_redirect.hpp"
#include "gateway/forward/private_page.hpp"
#include "gateway/forward/visitor_rules.hpp"
#include "gateway/http/problem.hpp"
#include "gateway/http/server.hpp"
#include "gateway/http_bridge.hpp"
#include "gateway/member_feeds.hpp"
#include "gateway/metrics/access_line.hpp"
#include "gateway/metrics/access_log.hpp"
#include "gateway/metrics/metrics.hpp"
#include "gateway/metrics_desk.hpp"
#include "gateway/news_desk.hpp"
#include "gateway/pages.hpp"
#include "gateway/request_forwarder.hpp"
#include "proto/http.pb.h"
#include "runtime/access/client_rights.hpp"
#include "runtime/access/token_rules.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/wall_clock.hpp"
#include "storage/local/lmdb_held_store.hpp"

#include <caf/actor_system.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>

#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <filesystem>
#include <memory>
#include <optional>
#include <semaphore>
#include <string>
#include <utility>
#include <variant>

namespace coppice {

namespace {

/// How long a gateway that starts waits for the tokens and the services of the
/// cluster.
constexpr auto start_patience = std::chrono::milliseconds{2'000};

http::server_limits limits_of(const node_config& config) {
  http::server_limits x;
  // Bytes are base64 in JSON, and one task may have the maximum size.
  x.body_bytes
    = std::max<uint64_t>(x.body_bytes, 2 * config.task.max_payload_bytes);
  x.connections = config.http.max_connections;
  x.public_connections = x.connections;
  // Each visitor takes up to two files, and half of all stay with the node.
  if (rlimit files{}; ::getrlimit(RLIMIT_NOFILE, &files) == 0)
    x.public_connections = std::min<size_t>(x.connections, files.rlim_cur / 4);
  return x;
}

http::server_security security_of(const node_config& config,
                                  const node_security& x) {
  http::server_security out;
  if (x.web)
    out.context = [web = x.web] { return web->get(); };
  else if (x.keys)
    out.context = [keys = x.keys] { return keys->get()->for_web; };
  out.takes_plain = config.http.plain || config.node.insecure;
  return out;
}

using shared_book = std::atomic<std::shared_ptr<const api::token_book>>;

class gateway_part : public node_part {
public:
  explicit gateway_part(caf::actor_system& sys) : self_(sys) {}

  ~gateway_part() override {
    stop(true);
  }

  gateway_part(const gateway_part&) = delete;
  gateway_part& operator=(const gateway_part&) = delete;

  result<> start(const node_config& config, gateway_sockets sockets,
                 node_surroundings here) {
    is_insecure_ = config.node.insecure;
    COPPICE_TRY(open_forwarder(config.data.dir / "held", here));
    start_actors(config, here);
    // Without tokens and routes, requests are refused. Clients that connect
    // meanwhile wait, since the socket is open.
    auto deadline = std::chrono::steady_clock::now() + start_patience;
    known_->try_acquire_until(deadline);
    routed_->try_acquire_until(deadline);
    node_ = config.node.id;
    stop_grace_ = config.keeper.stop_timeout * 3 / 5;
    http::server_options where;
    where.observe = [this](auto& x) { metrics_.add(x); };
    if (!config.http.access_log.empty()) {
      access_log_ = std::make_unique<api::access_log>(config.http.access_log);
      where.record = [this](auto& x) { access_log_->add(api::access_line(x)); };
    }
    where.beside = forwarder_;
    where.host = config.http.listen.host;
    where.port = config.http.listen.port;
    where.socket = sockets.api;
    where.public_socket = sockets.visitors;
    where.limits = limits_of(config);
    where.security = security_of(config, here.security);
    has_https_ = where.security.context != nullptr;
    where.plan = [this, whole = where.limits.body_bytes](auto& head) {
      return plan(head, whole);
    };
    auto& dashboard = config.http.dashboard;
    if (dashboard && !dashboard_files().empty())
      where.second = {dashboard->host, dashboard->port};
    auto server
      = http::server::start(std::move(where), [this](auto x, auto to) {
          serve(std::move(x), std::move(to), false);
        });
    if (!server)
      return error{ec::system_failure, config.where("http.listen")
                                         + ": cannot listen on "
                                         + to_string(config.http.listen) + ": "
                                         + server.error().message};
    server_ = std::move(server.value());
    serving_ = server_.get();
    say_ports(config);
    return start_redirect(config);
  }

  void stop(bool comes_back) override {
    // The server goes first: requests that have arrived need the bridge.
    if (server_)
      server_->stop(stop_grace_, !comes_back);
    server_.reset();
    redirect_.reset();
    access_log_.reset();
    end(scrapes_);
    end(member_news_);
    end(news_);
    end(bridge_);
    end(routes_);
  }

  std::function<bool()> slow_requests() override {
    return [x = std::weak_ptr{forwarder_}] {
      auto alive = x.lock();
      return alive && alive->has_slow_requests();
    };
  }

  part_gate gate() override {
    return [x = std::weak_ptr<http::server>{server_}](bool closed) {
      auto server = x.lock();
      if (!server)
        return true;
      if (closed)
        server->pause();
      else
        server->resume();
      return server->is_quiet();
    };
  }

private:
  result<> start_redirect(const node_config& config) {
    auto& at = config.http.redirect;
    if (!at)
      return ok();
    auto port
      = config.http.public_listen ? server_->public_port() : server_->port();
    if (std::error_code ignored; !config.http.webroot.empty()
                                 && !is_directory(config.http.webroot, ignored))
      log::warn("{}: there is no folder {}", config.where("http.webroot"),
                config.http.webroot.string());
    auto answer = [port, webroot = config.http.webroot,
                   has_https = has_https_](auto x, auto to) {
      if (auto challenge = forward::serve_challenge(x, webroot))
        to->respond(std::move(*challenge));
      else if (has_https)
        to->respond(forward::redirect_to_https(x, port));
      else
        to->respond(http::problem(503, "not_ready",
                                  "this gateway has no http.certificate yet"));
    };
    auto server = http::server::start({at->host, at->port}, std::move(answer));
    if (!server)
      return error{ec::system_failure,
                   config.where("http.redirect") + ": cannot listen on "
                     + to_string(*at) + ": " + server.error().message};
    redirect_ = std::move(server.value());
    return ok();
  }

  void say_ports(const node_config& config) const {
    if (!is_loopback(config.http.listen) && !has_https_)
      log::warn("node {} serves HTTP to other machines without encryption: set "
                "http.certificate, or put a TLS proxy in front of {}",
                config.node.id, to_string(config.http.listen));
    log::info("node {} serves HTTP on {}", config.node.id,
              to_string({config.http.listen.host, server_->port()}));
    if (auto& visitors = config.http.public_listen)
      log::info("node {} serves public services on {}", config.node.id,
                to_string({visitors->host, server_->public_port()}));
    if (auto& dashboard = config.http.dashboard)
      say_dashboard(*dashboard);
  }

  void say_dashboard(const host_port& where) const {
    auto& port = server_->second_port();
    if (dashboard_files().empty())
      log::info("this program was built without the dashboard");
    else if (port)
      log::info("node {} serves the dashboard on {}://{}/", node_,
                has_https_ && !is_loopback(where) ? "https" : "http",
                to_string({where.host, port.value()}));
    else
      log::warn("node {} has no dashboard: http.dashboard: cannot listen on {}:"
                " {}",
                node_, to_string(where), port.error().message);
  }

  /// Requests on disk are a promise: without them, the gateway does not start.
  result<> open_forwarder(const std::filesystem::path& dir,
                          const node_surroundings& here) {
    auto opened = lmdb_held_store::open(dir);
    if (!opened)
      return error{opened.error().code,
                   opened.error().message
                     + "; it has the requests that this gateway holds for"
                       " services with save = disk: move the folder away to"
                       " start without them"};
    auto& x = opened.value();
    if (x.damage)
      log::error("{}; any requests that it held were set aside in {}.damaged, "
                 "and will not be delivered",
                 x.damage->message, dir.string());
    if (x.found.damaged > 0)
      log::error("{} held requests in {} are damaged: they were set aside and "
                 "will not be delivered",
                 x.found.damaged, dir.string());
    forward::forwarder_options options;
    options.store = std::move(x.store);
    options.found = std::move(x.found);
    options.local = here.services;
    options.keys = here.security.keys;
    options.checks_accounts = !is_insecure_;
    forwarder_ = std::make_shared<forward::forwarder>(std::move(options));
    return ok();
  }

  void start_actors(const node_config& config, const node_surroundings& here) {
    http_bridge_options options;
    options.cluster = here.cluster;
    options.on_tokens = [book = book_, known = known_,
                         is_open = config.http.anonymous](auto& x) {
      book->store(std::make_shared<const api::token_book>(x, is_open));
      known->release();
    };
    supervise(here, "http_bridge", bridge_, http_bridge, options);
    news_desk_options news;
    news.cluster = here.cluster;
    supervise(here, "news_desk", news_, news_desk, news);
    supervise(here, "member_change_feed", member_news_, member_feeds, news);
    supervise(here, "metrics_desk", scrapes_, metrics_desk,
              metrics_desk_options{here.cluster});
    request_forwarder_options follow;
    follow.cluster = here.cluster;
    follow.gateway = config.node.id;
    follow.probe
      = net::thread_prober(here.system, std::chrono::milliseconds{3'900});
    follow.file = config.data.dir / "routes";
    follow.publish = [to = forwarder_, routed = routed_,
                      web = here.security.web](forward::route_table_ptr x) {
      if (web)
        web->expect_hosts(x->hosts());
      auto is_complete = x->is_complete();
      to->set_routes(std::move(x));
      if (is_complete)
        routed->release();
    };
    here.supervise("request_forwarder", [&sys = here.system,
                                         monitor = here.monitor,
                                         routes = routes_, follow]() mutable {
      auto x = sys.spawn<caf::detached>(request_forwarder, follow);
      follow.is_restart = true;
      caf::anon_send(monitor, caf::actor_cast<node_listener>(x));
      return routes.set(x);
    });
  }

  /// Starts an actor that restarts alone, and keeps its handle in *out*.
  static void supervise(const node_surroundings& here, const std::string& name,
                        const auto& out, auto* actor, const auto& options) {
    here.supervise(name, [&sys = here.system, out, actor, options] {
      return out.set(sys.spawn(actor, options));
    });
  }

  template <class Handle>
  void end(const current_actor<Handle>& x) {
    auto hdl = caf::actor_cast<caf::actor>(x.get());
    if (!hdl)
      return;
    self_->send_exit(hdl, caf::exit_reason::user_shutdown);
    self_->wait_for(hdl);
    x.set({});
  }

  /// Refuses a request, unless its token may be newer than the list of tokens:
  /// then it is served again with a fresh list.
  /// @param is_fresh Whether the list was read for this request.
  void refuse(http::response why, http::request x, http::exchange_ptr to,
              const api::token_book* known, bool is_fresh) {
    auto task_token = why.status == 401 ? api::task_token_of(x) : "";
    if (!known || is_fresh
        || (task_token.empty() && !api::may_have_new_token(x, *known)))
      return to->respond(std::move(why));
    auto kept = std::make_shared<http::request>(std::move(x));
    auto then = [this, kept, to](const proto::Error& failure) {
      if (failure.code() != 0 && !is_token_refused(failure))
        return to->respond(http::problem(to_error(failure)));
      to->run_at_server(
        [this, kept, to] { serve(std::move(*kept), to, true); });
    };
    caf::anon_send(bridge_.get(), token_refresh{then, task_token});
  }

  std::optional<forward::destination>
  destination_of(const http::request& x) const {
    return forward::find_destination(x, forwarder_->routes(),
                                     api::may_be_api_client(x));
  }

  /// See `server_options::plan`.
  std::optional<http::body_plan> plan(const http::request& head,
                                      uint64_t whole_bytes) const {
    auto found = destination_of(head);
    if (!found || !found->route)
      return std::nullopt;
    return forward::plan_for(*found->route, whole_bytes);
  }

  /// Answers at the public port what no service does. It does not tell which
  /// other services there are.
  http::response refuse_visitor() const {
    auto* routes = forwarder_->routes();
    if (!routes || !routes->is_complete())
      return http::problem(503, "not_ready",
                           "not ready yet: this gateway has not received the "
                           "services from the cluster");
    return http::problem(404, "not_found",
                         "there is no public service at this address");
  }

  /// Runs on the thread of the server.
  /// @param is_fresh See `refuse`.
  void serve(http::request x, http::exchange_ptr to, bool is_fresh) {
    if (x.at_second_port)
      if (auto page = answer_page(x, dashboard_files()))
        return to->respond(std::move(*page));
    auto known = book_->load();
    auto found = destination_of(x);
    if (!is_insecure_ && !(found && found->is_public()))
      x.from_stranger = api::is_stranger(x, known.get(), *to);
    if (found)
      return forward_request(std::move(*found), std::move(x), std::move(to),
                             known.get(), is_fresh);
    // An upload gets here if its service has lost the host meanwhile.
    if (x.at_public_port || x.streamed)
      return to->respond(refuse_visitor());
    http::request who{
      {}, {}, {}, {}, x.from_loopback, x.peer, x.at_second_port};
    who.is_https = x.is_https;
    auto routed
      = api::route_request(std::move(x), known.get(), wall_clock_ms());
    if (auto* refused = std::get_if<http::response>(&routed)) {
      // A refused request was not moved from.
      // NOLINTNEXTLINE(bugprone-use-after-move)
      refuse(std::move(*refused), std::move(x), std::move(to), known.get(),
             is_fresh);
      return;
    }
    auto& call = std::get<api::routed_call>(routed);
    auto answer = [&](http::response y) {
      y.operation = call.what->operation;
      to->respond(std::move(y));
    };
    auto& how = call.what->serve;
    if (auto* own = std::get_if<api::own_answer>(&how))
      answer(own->answer(call.x));
    else if (auto* news = std::get_if<api::own_news>(&how))
      serve_news(*news, call, std::move(who), std::move(to));
    else
      ask_cluster(std::move(call), std::move(who), std::move(to));
  }

  /// Returns a check whether the sender of a request may still read.
  /// @param who The request without headers and body.
  std::function<bool()> access_check(const http::header_list& headers,
                                     http::request who) const {
    who.headers = headers;
    if (auto token = api::task_token_of(who); !token.empty())
      return watch_task_token(bridge_, std::move(token));
    return [book = book_, who = std::move(who)] {
      auto known = book->load();
      return !api::admit(who, known.get(), wall_clock_ms(), proto::VIEWER,
                         true);
    };
  }

  void ask_cluster(api::routed_call call, http::request who,
                   http::exchange_ptr to) {
    auto x
      = std::make_shared<api_call>(api_call{std::move(call), std::move(to)});
    if (auto& what = *x->request.what;
        what.method == "GET"
        && std::holds_alternative<api::streaming>(what.serve))
      x->may_go_on = access_check(x->request.x.headers, std::move(who));
    caf::anon_send(bridge_.get(), std::move(x));
  }

  void serve_news(api::own_news what, const api::routed_call& call,
                  http::request who, http::exchange_ptr to) {
    auto operation = call.what->operation;
    if (what == api::own_news::changes) {
      auto may_go_on = access_check(call.x.headers, std::move(who));
      caf::anon_send(
        call.x.role == proto::MEMBER ? member_news_.get() : news_.get(),
        std::make_shared<news_reader>(news_reader{
          std::move(to), std::move(may_go_on), operation, call.x.by}));
      return;
    }
    auto is_scrape = what == api::own_news::metrics;
    auto answer = is_scrape ? show_metrics() : show_traffic();
    answer.operation = operation;
    if (is_scrape)
      caf::anon_send(scrapes_.get(), std::make_shared<scrape>(scrape{
                                       std::move(to), std::move(answer)}));
    else
      to->respond(std::move(answer));
  }

  http::response show_traffic() const {
    proto::Traffic all;
    for (auto& x : forwarder_->traffic()) {
      auto& service = *all.add_services();
      service.set_name(x.name);
      service.set_answered(x.answered);
      service.set_seconds(x.took.count());
      service.set_held(x.held);
    }
    return api::json(all);
  }

  void forward_request(forward::destination found, http::request x,
                       http::exchange_ptr to, const api::token_book* known,
                       bool is_fresh) {
    auto& target = found.target;
    std::optional<http::response> refused;
    if (!found.is_public())
      refused = api::admit_to_service(x, known, wall_clock_ms(),
                                      target && target.value().is_by_host);
    if (refused)
      forward::explain_to_browser(x, *refused);
    if (!refused && !target)
      refused = http::problem(target.error());
    if (refused) {
      refused->operation = forward::forward_operation;
      refuse(std::move(*refused), std::move(x), std::move(to), known, is_fresh);
      return;
    }
    // WebSockets and other streams end with their token.
    if (!found.is_public()
        && api::bearer_token(x.headers).starts_with(token_prefix))
      to->guard(access_check(x.headers, {}));
    api::strip_tokens(x, known, found.is_public());
    forwarder_->serve(std::move(target.value()), std::move(x), std::move(to));
  }

  http::response show_metrics() const {
    // The server's thread may get here before `start` has set this.
    auto* server = serving_.load();
    std::optional<uint64_t> dropped_lines;
    if (access_log_)
      dropped_lines = access_log_->dropped();
    return {200,
            "text/plain; version=0.0.4; charset=utf-8",
            {},
            metrics_.render(node_,
                            server ? server->counts() : http::server_counts{},
                            forwarder_->counts(), api::look_at_process(),
                            forwarder_->traffic(), dropped_lines)};
  }

  caf::scoped_actor self_;
  std::string node_;
  bool has_https_ = false;
  /// See `node.insecure`.
  bool is_insecure_ = false;
  /// How long received requests may take while the node stops.
  std::chrono::milliseconds stop_grace_{0};
  std::unique_ptr<http::server> redirect_;
  /// Used on the thread of the server only.
  api::metrics_book metrics_;
  std::shared_ptr<forward::forwarder> forwarder_;
  /// Written by the bridge, read on the thread of the server. Empty until the
  /// cluster answers for the first time; its latest answer after that.
  std::shared_ptr<shared_book> book_ = std::make_shared<shared_book>();
  /// Released each time the tokens arrive.
  std::shared_ptr<std::counting_semaphore<>> known_
    = std::make_shared<std::counting_semaphore<>>(0);
  /// Released each time a manager's routes arrive.
  std::shared_ptr<std::counting_semaphore<>> routed_
    = std::make_shared<std::counting_semaphore<>>(0);
  /// Null unless the configuration asks for one.
  std::unique_ptr<api::access_log> access_log_;
  current_actor<http_bridge_impl> bridge_;
  current_actor<news_desk_actor> news_;

  current_actor<news_desk_actor> member_news_;
  current_actor<metrics_desk_actor> scrapes_;
  current_actor<request_forwarder_impl> routes_;
  /// Others lock it only briefly.
  std::shared_ptr<http::server> server_;
  std::atomic<const http::server*> serving_ = nullptr;
};

} // namespace

result<std::unique_ptr<node_part>> start_gateway(const node_config& config,
                                                 gateway_sockets sockets,
                                                 node_surroundings here) {
  auto x = std::make_unique<gateway_part>(here.system);
  COPPICE_TRY(x->start(config, sockets, std::move(here)));
  return std::unique_ptr<node_part>{std::move(x)};
}

} // namespace coppice
