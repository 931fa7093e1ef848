// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/host/health_checks.hpp"

#include "runtime/os/log.hpp"
#include "runtime/service/gauge_text.hpp"

#include <algorithm>
#include <utility>

namespace coppice::forward {

namespace {

using ms = std::chrono::milliseconds;

/// Maximum check interval while a process is not healthy, so that it starts
/// serving soon.
constexpr ms start_interval{100};

constexpr ms min_check_timeout{1'000};

constexpr ms probe_interval{1'000};

constexpr ms gauge_interval{2'000};

constexpr ms gauge_timeout{10'000};

/// How long a gauge may have no value before users get a warning.
constexpr ms gauge_grace{15'000};

constexpr size_t max_gauge_page_bytes = size_t{8} << 20;

ms interval_of(const local_service& x) {
  return ms{std::clamp<int64_t>(x.health_interval_ms, 10, 3'600'000)};
}

std::string path_of(const proto::ServiceGauge& x) {
  return x.path().empty() ? "/metrics" : x.path();
}

result<double> value_of(const proto::ServiceGauge& x,
                        const process_response& page) {
  if (!page.trouble.empty())
    return error{ec::not_found, page.trouble};
  if (page.status != 200)
    return error{ec::not_found,
                 "was answered with " + std::to_string(page.status)};
  auto metric = COPPICE_TRY(parse_metric(x.metric()));
  return read_gauge(page.body, metric);
}

/// Records the gauges that are on the page at *path*.
/// @returns Why one has no value; empty if all have one.
std::string record_gauges(local_services& to, const instance_key& key,
                          const std::vector<proto::ServiceGauge>& gauges,
                          const std::string& path,
                          const process_response& page) {
  std::string trouble;
  for (auto& x : gauges) {
    if (path_of(x) != path)
      continue;
    auto value = value_of(x, page);
    if (!value) {
      trouble = "its gauge " + x.name() + " is not measured: GET " + path + ' '
                + value.error().message;
      continue;
    }
    to.record(key, [&, now = value.value()](process_findings& y) {
      y.gauges.insert({x.name(), {now, now}}).first->second.last = now;
    });
  }
  return trouble;
}

} // namespace

bool health_checks::routine::begin(time now, ms pause) {
  if (is_in_flight || now < next)
    return false;
  is_in_flight = true;
  next = now + pause;
  return true;
}

void health_checks::tick(time now) {
  std::map<instance_key, entry> next;
  for (auto& [who, what] : services_->all()) {
    if (what.port == 0)
      continue;
    instance_key key{who, what.epoch};
    next.insert(entries_.extract(key));
    auto& x = next[key];
    check_health(key, what, x, now);
    if (x.has_started && what.hang_timeout_ms > 0)
      check_for_hang(key, what, x, now);
    if (x.has_started)
      read_gauges(key, what, x, now);
  }
  entries_ = std::move(next);
}

void health_checks::ask(const instance_key& key, const local_service& what,
                        const process_question& x,
                        std::function<void(entry&, process_response)> done) {
  query_process(links_, what, x,
                [to = weak_from_this(), key, f = std::move(done)](auto answer) {
                  auto self = to.lock();
                  if (self && self->entries_.contains(key))
                    f(self->entries_.at(key), std::move(answer));
                });
}

// -- health -------------------------------------------------------------------

void health_checks::check_health(const instance_key& key,
                                 const local_service& what, entry& x,
                                 time now) {
  auto pause = interval_of(what);
  if (!x.health.begin(now,
                      x.is_healthy ? pause : std::min(pause, start_interval)))
    return;
  auto request = what.health_path.empty() ? "" : "GET " + what.health_path;
  auto question = (request.empty() ? "a connection" : request)
                  + " to 127.0.0.1:" + std::to_string(what.port)
                  + ", the port in PORT, ";
  ask(key, what, {request, std::max(pause, min_check_timeout)},
      [this, key, question, meter = what.answers](entry& y, auto answer) {
        auto failed = !answer.trouble.empty();
        if (failed && answer.status == 0 && y.has_started)
          meter->missed();
        on_health(key, y, failed ? question + answer.trouble : "");
      });
}

void health_checks::on_health(const instance_key& key, entry& x,
                              const std::string& trouble) {
  x.health.is_in_flight = false;
  x.failures = trouble.empty() ? 0 : x.failures + 1;
  auto is_healthy = trouble.empty()
                    || (x.is_healthy && x.failures < unhealthy_after_failures);
  if (is_healthy != x.is_healthy)
    log::info("instance {} of service {} is {}", key.who.instance,
              key.who.service,
              is_healthy ? "healthy" : "not healthy: " + trouble);
  x.is_healthy = is_healthy;
  x.has_started = x.has_started || is_healthy;
  services_->record(key,
                    [&](auto& y) { y.trouble = is_healthy ? "" : trouble; });
}

void health_checks::check_for_hang(const instance_key& key,
                                   const local_service& what, entry& x,
                                   time now) {
  x.hang.look(now, what.answers->signs(), what.answers->is_awaited());
  services_->record(key, [&](auto& y) { y.silence = x.hang.silence(); });
  // Unlike a health check, a probe waits for a slow answer.
  auto patience = ms{std::min<int64_t>(what.hang_timeout_ms, 86'400'000)};
  if (x.hang.needs_probe(patience) && x.probe.begin(now, probe_interval))
    ask(key, what,
        {what.health_path.empty() ? "HEAD /" : "GET " + what.health_path,
         patience},
        [](entry& y, auto) { y.probe.is_in_flight = false; });
}

// -- gauges -------------------------------------------------------------------

void health_checks::read_gauges(const instance_key& key,
                                const local_service& what, entry& x, time now) {
  std::string trouble;
  for (auto& gauge : what.gauges) {
    auto path = path_of(gauge);
    auto& known = x.pages.try_emplace(path, page{{}, now, {}}).first->second;
    if (now >= known.last_success + gauge_grace && !known.trouble.empty())
      trouble = known.trouble;
    if (!known.reading.begin(now, gauge_interval))
      continue;
    ask(key, what, {"GET " + path, gauge_timeout, max_gauge_page_bytes},
        [this, key, path, now, gauges = what.gauges](entry& y, auto answer) {
          auto& read = y.pages[path];
          read.reading.is_in_flight = false;
          read.trouble = record_gauges(*services_, key, gauges, path, answer);
          if (read.trouble.empty())
            read.last_success = now;
        });
  }
  if (!what.gauges.empty())
    services_->record(key, [&](auto& y) { y.gauge_trouble = trouble; });
}

} // namespace coppice::forward
