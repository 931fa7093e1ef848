// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/flow_texts.hpp"

#include "runtime/fill/payload_texts.hpp"
#include "runtime/fill/placeholders.hpp"
#include "runtime/spec/option_fields.hpp"
#include "runtime/spec/task_files.hpp"

namespace coppice {

void visit_job_texts(const proto::FlowJob& x, const flow_text_visitor& visit) {
  auto key = "jobs." + x.name();
  for (auto& text : x.when())
    visit(key + ".when", text, false);
  visit(key + ".split", x.split(), false);
  for (auto& [name, text] : x.with())
    visit(key + ".with." + name, text, false);
  auto task = x.task();
  for_each_text(task, [&](const char* field, std::string& text) {
    auto option = key_for_field(field);
    visit(option.empty() ? key : key + '.' + std::string{option},
          with_plain_names(field, text), is_split(x));
  });
}

void visit_flow_texts(const proto::Flow& x, const flow_text_visitor& visit) {
  for (auto& [name, text] : x.parameters())
    visit("parameters." + name, text, false);
  for (auto& job : x.jobs())
    visit_job_texts(job, visit);
  visit("result", x.result(), false);
}

} // namespace coppice
