// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Renders nodes and what happens to them.

#include "apps/render/render.hpp"
#include "apps/render/render_usage.hpp"
#include "apps/render/text.hpp"
#include "runtime/access/trust_concerns.hpp"
#include "runtime/health/node_overview.hpp"
#include "runtime/task/resources.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>

namespace coppice {

namespace {

std::string joined(const google::protobuf::RepeatedPtrField<std::string>& xs) {
  auto result = join(xs, ",");
  return result.empty() ? "-" : result;
}

/// Renders used, allocated and total memory in GiB.
std::string ram_cell(const auto& node) {
  auto gib = [](uint64_t bytes) {
    auto tenths = (bytes * 10 + (uint64_t{1} << 29)) >> 30;
    return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10);
  };
  auto& x = node.resources();
  return !node.has_resources()
           ? ""
           : gib(x.used_ram_bytes()) + "/" + gib(x.promised_ram_bytes()) + "/"
               + gib(x.ram_bytes()) + "G";
}

std::string gpus_cell(const proto::NodeResources& x) {
  return x.gpus() == 0 ? ""
                       : render_gpus(x.promised_gpus() * whole_gpu
                                     + x.promised_milli_gpus())
                           + "/" + std::to_string(x.gpus());
}

} // namespace

std::string render_event(const proto::Event& x) {
  auto by = x.by().empty() ? "" : ", says " + x.by();
  return render_time(x.at_ms()) + "  " + printable(event_text(x) + by);
}

std::string
render_fleets(const google::protobuf::RepeatedPtrField<proto::Fleet>& xs) {
  std::vector<std::vector<std::string>> rows;
  for (auto& x : xs)
    rows.push_back(
      {x.name(), std::to_string(x.healthy()), std::to_string(x.gone()),
       std::to_string(x.used_slots()) + "/" + std::to_string(x.slots()),
       ram_cell(x), gpus_cell(x.resources())});
  return rows.empty()
           ? ""
           : "\n"
               + render_table(
                 {"FLEET", "HEALTHY", "GONE", "BUSY", "RAM", "GPUS"}, rows);
}

std::string render_nodes(const proto::NodesReply& xs, unix_ms now,
                         const std::string& fleet, bool is_stale) {
  constexpr auto tls_column = 5;
  auto has_gpus = std::ranges::any_of(
    xs.nodes(), [](auto& x) { return x.resources().gpus() > 0; });
  auto has_tls = uses_tls(xs);
  auto tls_use_name = [](proto::TlsUse x) {
    return x == proto::ONLY_TLS ? "only"
           : x == proto::NO_TLS ? "no"
                                : "or plain";
  };
  std::vector<std::vector<std::string>> rows;
  std::string notes;
  for (auto& x : xs.nodes()) {
    if (x.fleet() != fleet)
      continue;
    auto state = node_state_name(x);
    auto busy = is_stale ? "?" : std::to_string(slots_in_use(x));
    rows.push_back({x.name(), state, render_age(x.changed_ms(), now),
                    render_age(x.heard_ms(), now), node_roles_of(x),
                    x.worker() ? busy + "/" + std::to_string(x.slots()) : "",
                    x.version(), std::to_string(x.fenced()),
                    std::to_string(x.incarnation()), x.address(), x.host(),
                    std::to_string(x.pid()), joined(x.labels()),
                    joined(x.kinds()), ram_cell(x), gpus_cell(x.resources())});
    rows.back().resize(rows.back().size() - (has_gpus ? 0 : 1));
    rows.back().push_back(x.resources().processors() == 0
                            ? ""
                            : render_cpus(x.resources().used_cpus()));
    if (has_tls)
      rows.back().insert(rows.back().begin() + tls_column,
                         tls_use_name(x.tls()));
    for (auto& note : node_notes(x, now))
      notes += printable(note) + "\n";
  }
  for (auto& note : xs.notes())
    notes += printable(note) + "\n";
  std::vector<std::string> heading{
    "NODE", "STATE",   "SINCE",  "HEARD",       "ROLES",
    "BUSY", "VERSION", "FENCED", "INCARNATION", "ADDRESS",
    "HOST", "PID",     "LABELS", "KINDS",       "RAM"};
  if (has_gpus)
    heading.emplace_back("GPUS");
  heading.emplace_back("CPU");
  if (has_tls)
    heading.insert(heading.begin() + tls_column, "TLS");
  return render_table(heading, rows,
                      {"KINDS", "FENCED", "INCARNATION", "HOST", "VERSION",
                       "HEARD", "LABELS", "SINCE", "PID"})
         + notes + (fleet.empty() ? render_fleets(xs.fleets()) : "");
}

std::string render_news(const proto::Node& before, const proto::Node& now) {
  std::string out;
  auto word
    = [](const std::string& x) { return x.empty() || x == "-" ? "none" : x; };
  auto compare
    = [&](const char* what, const std::string& was, const std::string& is) {
        if (was != is)
          out += (out.empty() ? "" : ", ") + std::string{what} + " " + word(is)
                 + " (was " + word(was) + ")";
      };
  auto slots = [](auto& x) { return std::to_string(x.slots()); };
  compare("version", before.version(), now.version());
  compare("roles", node_roles_of(before), node_roles_of(now));
  compare("slots", slots(before), slots(now));
  compare("labels", joined(before.labels()), joined(now.labels()));
  compare("kinds", joined(before.kinds()), joined(now.kinds()));
  compare("address", before.address(), now.address());
  return out.empty() ? "" : "    took " + printable(out) + "\n";
}

} // namespace coppice
