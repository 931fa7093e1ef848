// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/worker/command_end.hpp"

#include "runtime/lease/attempt_end.hpp"
#include "runtime/spec/task_resources.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/utf8.hpp"
#include "runtime/usage/memory_rules.hpp"

#include <algorithm>
#include <csignal>

namespace coppice {

namespace {

proto::FinishCommand::Item ran_out_of_ram(const proto::CommandExited& x,
                                          uint64_t ram) {
  auto text = [](uint64_t bytes) {
    return std::to_string((bytes + (1u << 20) - 1) >> 20) + " MiB";
  };
  auto end
    = failed(out_of_memory_code,
             x.peak_bytes() > ram
               ? "out of memory: it used " + text(x.peak_bytes())
                   + ", and its ram is " + text(ram)
               : "out of memory: it needs more than its ram of " + text(ram));
  end.set_exit_status(128 + SIGKILL);
  end.set_out_of_memory(true);
  return end;
}

} // namespace

proto::FinishCommand::Item end_of_command(const proto::CommandExited& x,
                                          const proto::ExecPayload& exec) {
  proto::FinishCommand::Item end;
  std::string hint{exec.limits().memory_bytes() > 0 ? address_space_hint : ""};
  if (x.exceeded_ram()) {
    end = ran_out_of_ram(x, exec.resources().ram_bytes());
  } else if (x.stopped()) {
    end = failed("node_stopping", "the node was stopped");
    end.set_reason(proto::NODE_STOPPED);
  } else if (x.how_case() == proto::CommandExited::kSignal) {
    auto number = std::to_string(x.signal());
    end = failed("signal_" + number,
                 "signal " + number + " ended the command" + hint);
    end.set_exit_status(128 + x.signal());
  } else if (x.code() == 0) {
    end = succeeded("");
  } else {
    auto number = std::to_string(x.code());
    end = failed("exit_" + number,
                 "the command ended with exit status " + number + hint);
    end.set_exit_status(x.code());
    if (std::ranges::count(exec.continue_on(), static_cast<uint32_t>(x.code()))
        > 0)
      end.set_reason(proto::CONTINUED);
  }
  end.set_peak_memory_bytes(peak_of(x, exec));
  end.set_cpu_ms(
    std::max(x.user_time_us() + x.system_time_us(), x.group_time_us()) / 1'000);
  end.set_result(x.result());
  end.set_result_lost(x.result_lost());
  return end;
}

proto::FinishCommand::Item end_of_command(const proto::CommandNotStarted& x) {
  return x.lacks_resources() ? refused_by_node(x.reason())
                             : failed("cannot_start", x.reason());
}

std::string leftover_names(const proto::CommandExited& x) {
  auto out = join(x.left_behind(), ", ");
  return out.empty() ? "unknown processes" : clean_utf8(out, 1'024);
}

bool accepts_stopped_writers(const proto::ExecPayload& x) {
  auto found = x.env().find(background_variable);
  return found != x.env().end() && found->second == "stop";
}

proto::FinishCommand::Item end_of_stopped_writers(const std::string& names) {
  auto end = failed(
    "bad_output",
    "leftover processes were stopped while writing its outputs; wait for "
    "them, or set COPPICE_BACKGROUND=wait; 'coppice retry ID --env "
    "COPPICE_BACKGROUND=stop' accepts the outputs; stopped: "
      + names);
  end.set_has_unsaved_work(true);
  return end;
}

std::vector<std::string> describe_leftovers(const proto::CommandExited& x) {
  std::vector<std::string> out;
  if (!x.left_behind().empty())
    out.push_back("killed the processes that the command left behind: "
                  + leftover_names(x));
  if (x.outlived_by() > 0)
    out.push_back(
      "process " + std::to_string(x.outlived_by())
      + " is still running: it belongs to another user, as after sudo, and "
        "this node may not stop it");
  return out;
}

} // namespace coppice
