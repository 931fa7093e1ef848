// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/fill/payload_texts.hpp"

namespace coppice {

void for_each_text(proto::TaskSpec& x,
                   const std::function<void(const char*, std::string&)>& fun) {
  using spec_t = proto::TaskSpec;
  switch (x.payload_case()) {
    case spec_t::kExec:
      for (auto& word : *x.mutable_exec()->mutable_argv())
        fun("exec.argv", word);
      for (auto& [name, value] : *x.mutable_exec()->mutable_env())
        fun("exec.env", value);
      if (x.exec().has_files()) {
        auto& files = *x.mutable_exec()->mutable_files();
        for (auto& input : *files.mutable_inputs())
          if (!input.job().empty() && (input.tree().empty() || input.is_each()))
            fun("exec.files.inputs", *input.mutable_path());
        for (auto& output : *files.mutable_outputs())
          fun("exec.files.outputs", output);
        for (auto& path : *files.mutable_resume())
          fun("exec.files.resume", path);
      }
      return fun("exec.folder", *x.mutable_exec()->mutable_folder());
    case spec_t::kChecksum:
      fun("checksum.folder", *x.mutable_checksum()->mutable_folder());
      return fun("checksum.output", *x.mutable_checksum()->mutable_output());
    case spec_t::kSleep:
      return fun("sleep.journal", *x.mutable_sleep()->mutable_journal());
    case spec_t::kRequest:
      fun("request.path", *x.mutable_request()->mutable_path());
      return fun("request.body", *x.mutable_request()->mutable_body());
    case spec_t::kText:
      return fun("text", *x.mutable_text());
    default:
      return;
  }
}

} // namespace coppice
