// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the EXEC_HOST that tells a bad disk from a bad command.

#include "actors/worker/kinds/exec_host.hpp"
#include "runtime/lease/attempt_end.hpp"
#include "runtime/os/files.hpp"
#include "runtime/text/utf8.hpp"

#include <utility>

namespace coppice {

void exec_host_state::fail_start(exec_attempt& x,
                                 proto::FinishCommand::Item end) {
  if (end.reason() != proto::REFUSED_BY_NODE) {
    suspect_folder = x.start.folder.parent_path().parent_path();
    if (auto written = probe_disk(); !written) {
      end = refused_by_node("its disk fails: " + written.error().message);
      look_by(self->clock().now() + std::chrono::seconds{1});
    }
  }
  x.steps.on_not_started(step, std::move(end));
}

result<> exec_host_state::probe_disk() {
  auto file = suspect_folder / "probe";
  auto done = make_folders(suspect_folder);
  if (done)
    done = replace_file(file, "\n");
  std::error_code ignored;
  std::filesystem::remove(file, ignored);
  options.disk->set_failure(commands_writer,
                            done ? ""
                                 : "it takes no tasks, because "
                                     + to_valid_utf8(done.error().message),
                            self->clock().now());
  if (done)
    suspect_folder.clear();
  return done;
}

} // namespace coppice
