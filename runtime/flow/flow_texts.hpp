// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"

#include <functional>
#include <string>

namespace coppice {

/// A callback for each text of a flow that may contain placeholders. *key* is
/// like "jobs.a.split". *has_pieces* is whether the text may use the
/// placeholders of a piece, such as `{{item}}`.
using flow_text_visitor = std::function<void(
  const std::string& key, const std::string& text, bool has_pieces)>;

void visit_job_texts(const proto::FlowJob& x, const flow_text_visitor& visit);

/// Visits the texts of all jobs, the defaults of parameters, and the result.
void visit_flow_texts(const proto::Flow& x, const flow_text_visitor& visit);

} // namespace coppice
