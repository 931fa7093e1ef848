// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/metrics/metrics.hpp"

#include "gateway/metrics/metrics_page.hpp"

#include <sys/resource.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <utility>

namespace coppice::api {

namespace {

/// Requests that were refused early have no operation.
std::string operation_label(std::string_view x) {
  return metric_label("operation", x.empty() ? "none" : x);
}

void add_forwarder(metrics_page& out, const forward::forward_counts& x) {
  auto counter = [&](const char* name, const char* help, uint64_t n) {
    out.single(name, "counter", help, std::to_string(n));
  };
  counter("coppice_forward_requests_total", "Requests to services.",
          x.requests);
  out.family("coppice_forward_answers_total", "counter",
             "Requests to services that were answered, by the first digit of "
             "their status; 'none': the client disconnected.");
  for (size_t i = 0; i < x.answered.size(); ++i)
    out.add(i == 0 ? "class=\"none\"" : "class=\"" + std::to_string(i) + "xx\"",
            std::to_string(x.answered[i]));
  out.single("coppice_forward_held_requests", "gauge",
             "Requests that wait for their service.",
             std::to_string(x.held_now));
  out.single("coppice_forward_held_bytes", "gauge",
             "Bytes of requests that wait for their service.",
             std::to_string(x.held_bytes));
  counter("coppice_forward_held_total",
          "Requests that had to wait for their service.", x.held);
  counter("coppice_forward_redelivered_total",
          "Repeated deliveries of requests to services.", x.redelivered);
  counter("coppice_forward_refused_total",
          "Requests to services that were refused because too many were "
          "already waiting.",
          x.refused);
  counter("coppice_forward_failures_total",
          "Failed deliveries of requests to services.", x.failures);
  out.single("coppice_forward_on_disk_requests", "gauge",
             "Requests to services with save = disk that are on disk.",
             std::to_string(x.on_disk_now));
  counter("coppice_forward_restored_total",
          "Requests that the gateway restored from disk at startup in order to "
          "deliver them.",
          x.restored);
  counter("coppice_forward_disk_refused_total",
          "Requests to services that were refused because the disk failed.",
          x.disk_refused);
  counter("coppice_forward_abandoned_total",
          "Requests saved on disk that were dropped without success after "
          "their client had disconnected.",
          x.abandoned);
}

/// @param x A key of `service_traffic::statuses`.
std::string code_label(unsigned x) {
  return metric_label("code", x == 0   ? "none"
                              : x < 10 ? std::to_string(x) + "xx"
                                       : std::to_string(x));
}

void add_services(metrics_page& out,
                  const std::vector<forward::service_traffic>& xs) {
  auto label = [](auto& x) { return metric_label("service", x.name); };
  out.family("coppice_service_requests_total", "counter",
             "Requests to a service that were answered, by status; 'none': the "
             "client disconnected.");
  for (auto& x : xs)
    for (auto& [status, n] : x.statuses)
      out.add(label(x) + ',' + code_label(status), std::to_string(n));
  out.family("coppice_service_request_duration_seconds", "summary",
             "Time from the arrival of a request for a service to the end of "
             "its response, in seconds.");
  for (auto& x : xs) {
    out.add(label(x), metric_number(x.took.count()), "_sum");
    out.add(label(x), std::to_string(x.answered), "_count");
  }
  out.family("coppice_service_held_requests", "gauge",
             "Requests that wait for a service.");
  for (auto& x : xs)
    out.add(label(x), std::to_string(x.held));
}

void add_process(metrics_page& out, const process_numbers& x) {
  out.single("process_cpu_seconds_total", "counter",
             "Processor time of the node process, in seconds.",
             metric_number(x.cpu_seconds));
  out.single("process_resident_memory_bytes", "gauge",
             "Resident memory of the node process, in bytes.",
             std::to_string(x.resident_bytes));
  out.single("process_virtual_memory_bytes", "gauge",
             "Address space of the node process, in bytes; the databases are"
             " mapped into it.",
             std::to_string(x.virtual_bytes));
  out.single("process_open_fds", "gauge",
             "Open file descriptors of the node process.",
             std::to_string(x.open_fds));
  out.single("process_max_fds", "gauge",
             "Maximum number of open file descriptors.",
             std::to_string(x.max_fds));
}

} // namespace

process_numbers look_at_process() {
  process_numbers result;
  rusage used{};
  if (::getrusage(RUSAGE_SELF, &used) == 0)
    for (auto& x : {used.ru_utime, used.ru_stime})
      result.cpu_seconds
        += static_cast<double>(x.tv_sec) + static_cast<double>(x.tv_usec) / 1e6;
  auto page_size = static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
  uint64_t total = 0;
  uint64_t resident = 0;
  if (std::ifstream in{"/proc/self/statm"}; in >> total >> resident) {
    result.virtual_bytes = total * page_size;
    result.resident_bytes = resident * page_size;
  }
  std::error_code code;
  for (std::filesystem::directory_iterator i{"/proc/self/fd", code}, end;
       !code && i != end; i.increment(code))
    ++result.open_fds;
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) == 0)
    result.max_fds = files.rlim_cur;
  return result;
}

void metrics_book::add(const http::answered& x) {
  ++requests_[{x.operation, x.status}];
  auto seconds = std::chrono::duration<double>{x.took}.count();
  auto& all = durations_[x.operation];
  size_t i = 0;
  while (i < bounds.size() && seconds > bounds[i])
    ++i;
  ++all.buckets[i];
  all.sum += seconds;
}

std::string
metrics_book::render(std::string_view node, const http::server_counts& counts,
                     const forward::forward_counts& forwarded,
                     const process_numbers& process,
                     const std::vector<forward::service_traffic>& services,
                     std::optional<uint64_t> dropped_lines) const {
  metrics_page out;
  out.family("coppice_node_info", "gauge",
             "The node that serves these metrics; always 1.");
  out.add(metric_label("node", node), "1");
  out.family("coppice_http_requests_total", "counter",
             "HTTP requests that were answered.");
  for (auto& [key, n] : requests_)
    out.add(operation_label(key.first) + ",code=\"" + std::to_string(key.second)
              + '"',
            std::to_string(n));
  out.family("coppice_http_request_duration_seconds", "histogram",
             "Time from the last byte of a request to the start of its "
             "response, in seconds.");
  for (auto& [operation, x] : durations_) {
    auto label = operation_label(operation);
    uint64_t count = 0;
    for (size_t i = 0; i < x.buckets.size(); ++i) {
      count += x.buckets[i];
      auto bound = i < bounds.size() ? metric_number(bounds[i]) : "+Inf";
      out.add(label + ",le=\"" + bound + '"', std::to_string(count), "_bucket");
    }
    out.add(label, metric_number(x.sum), "_sum");
    out.add(label, std::to_string(count), "_count");
  }
  out.single("coppice_http_connections", "gauge", "Connections that are open.",
             std::to_string(counts.connections));
  out.single("coppice_http_connections_accepted_total", "counter",
             "Connections that were accepted.",
             std::to_string(counts.accepted));
  out.single("coppice_http_connections_refused_total", "counter",
             "Connections that were closed because there were too many.",
             std::to_string(counts.turned_away));
  add_forwarder(out, forwarded);
  add_services(out, services);
  if (dropped_lines)
    out.single("coppice_access_log_dropped_lines_total", "counter",
               "Requests that are missing from the access log, because its"
               " disk was too slow or failed.",
               std::to_string(*dropped_lines));
  add_process(out, process);
  out.single(
    "process_start_time_seconds", "gauge",
    "Start time of the node process, as Unix time in seconds.",
    metric_number(
      std::chrono::duration<double>{began_.time_since_epoch()}.count()));
  return out.take();
}

} // namespace coppice::api
