// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/worker/folder_rules.hpp"

#include "runtime/stable_hash.hpp"
#include "runtime/text/spelling.hpp"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <algorithm>

namespace coppice {

uint64_t work_id_of(proto::TaskSpec spec) {
  // These grow from one attempt to the next.
  spec.mutable_exec()->clear_limits();
  spec.mutable_exec()->clear_resources();
  auto bytes = spec.idempotency_key();
  {
    google::protobuf::io::StringOutputStream to_bytes{&bytes};
    google::protobuf::io::CodedOutputStream out{&to_bytes};
    out.SetSerializationDeterministic(true);
    spec.exec().SerializeToCodedStream(&out);
  }
  return stable_hash(bytes) | 1;
}

bool is_intact(const proto::FolderRecord& x, std::string_view boot_id) {
  return x.work_id() != 0
         && (x.is_synced() || (!boot_id.empty() && x.boot_id() == boot_id));
}

google::protobuf::RepeatedPtrField<std::string>
outputs_missing_in(const proto::CheckpointInfo& x,
                   const proto::TaskFiles& files) {
  google::protobuf::RepeatedPtrField<std::string> out;
  for (auto& pattern : files.outputs())
    if (std::ranges::count(x.outputs(), pattern) == 0)
      *out.Add() = pattern;
  return out;
}

void warn_of_missing_outputs(const proto::FolderRecord& x,
                             proto::FinishCommand::Item& end) {
  if (x.missing_outputs().empty())
    return;
  std::string names;
  for (auto& pattern : x.missing_outputs())
    names += (names.empty() ? "" : ", ") + in_quotes(pattern);
  end.set_warning(
    (end.warning().empty() ? "" : end.warning() + "; ")
    + "its outputs may be incomplete: it resumed from a checkpoint without "
      "what earlier attempts had written to "
    + names);
}

command_origin origin_of_adopted(const proto::AttemptNote& x) {
  command_origin out{.record = x.record()};
  if (x.has_taken_over())
    out.taken_over = x.taken_over();
  // An earlier version has started it, and its checkpoints had no outputs.
  if (!x.has_record() && x.resumed_bytes() >= 0)
    *out.record.mutable_missing_outputs() = x.spec().exec().files().outputs();
  return out;
}

} // namespace coppice
