// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/render/json.hpp"
#include "apps/render/render.hpp"
#include "apps/render/text.hpp"
#include "runtime/service/service_rules.hpp"

#include <algorithm>
#include <optional>

// The tables of `coppice service`.

namespace coppice {

namespace {

const char* service_form_name(const proto::ServiceRow& x) {
  return x.spec().form() == proto::NATIVE_SERVICE ? "native" : "process";
}

/// Returns the memory use of the largest running instance, because
/// `memory_limit` applies per instance; empty if none was measured.
std::string memory_of(const proto::ServiceRow& row,
                      const proto::HistoryReply& memory,
                      std::optional<uint32_t> instance = {}) {
  double max_bytes = 0;
  for (auto& x : memory.series()) {
    auto runs = std::ranges::any_of(row.places(), [&](auto& y) {
      return y.instance() == x.instance() && is_staying(y);
    });
    if (x.of() == "service:" + row.spec().name() && runs
        && instance.value_or(x.instance()) == x.instance())
      max_bytes = std::max(max_bytes, x.vital().value());
  }
  return max_bytes > 0 ? render_bytes(static_cast<uint64_t>(max_bytes)) : "";
}

std::string restarts_of(const proto::ServiceRow& row) {
  return std::to_string(row.failures() + row.regenerations())
         + (row.failures() == 0
              ? ""
              : " (" + std::to_string(row.failures()) + " failed)");
}

/// Lists the problems of a service.
std::string notes_of(const proto::ServiceRow& row) {
  std::string out;
  auto add = [&](const std::string& text) {
    out += printable(row.spec().name() + text) + "\n";
  };
  if (row.has_failed())
    add(": revision " + std::to_string(row.failed().revision())
        + " failed: " + row.failed().why());
  if (row.deploy().has_good())
    add(": replacing revision " + std::to_string(row.deploy().good().revision())
        + ", " + std::to_string(proven_instances(row)) + " of "
        + std::to_string(instances_of(row.spec())) + " done");
  for (auto& x : row.places())
    for (auto* text : {&x.why(), &x.warning()})
      if (!text->empty())
        add(" " + std::to_string(x.instance()) + ": " + *text);
  return out;
}

} // namespace

std::string render_services(const std::vector<proto::ServiceRow>& xs,
                            unix_ms now, const proto::HistoryReply& memory) {
  std::vector<std::vector<std::string>> rows;
  std::string notes;
  for (auto& row : xs) {
    std::string nodes;
    int64_t changed = 0;
    for (auto& x : row.places()) {
      changed = std::max(changed, x.changed_ms());
      if (!x.node().empty())
        nodes += (nodes.empty() ? "" : ",") + x.node();
    }
    rows.push_back({row.spec().name(), service_form_name(row),
                    service_state_text(row), render_age(changed, now),
                    std::to_string(row.revision()), nodes,
                    memory_of(row, memory), restarts_of(row)});
    notes += notes_of(row);
  }
  return render_table({"SERVICE", "FORM", "STATE", "SINCE", "REVISION", "NODES",
                       "MEMORY", "RESTARTS"},
                      rows)
         + notes;
}

std::string render_service(const proto::ServiceRow& row, unix_ms now,
                           const proto::HistoryReply& memory) {
  std::vector<std::vector<std::string>> rows;
  for (auto& x : row.places())
    rows.push_back({std::to_string(x.instance()), instance_state_text(row, x),
                    render_age(x.changed_ms(), now), x.node(),
                    std::to_string(x.epoch()), x.address(),
                    x.node().empty() || x.revision() == 0
                      ? ""
                      : std::to_string(x.revision()),
                    memory_of(row, memory, x.instance())});
  auto failure = row.last_failure().empty()
                   ? ""
                   : "last failure: " + printable(row.last_failure()) + "\n";
  return render_services({row}, now, memory) + failure + "\n"
         + render_table({"INSTANCE", "STATE", "SINCE", "NODE", "EPOCH",
                         "ADDRESS", "REVISION", "MEMORY"},
                        rows)
         + "\n" + printable(to_json(row.spec())) + "\n";
}

} // namespace coppice
