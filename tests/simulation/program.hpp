// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"
#include "runtime/task/task_context.hpp"
#include "tests/simulation/ledger.hpp"

#include <filesystem>
#include <functional>
#include <optional>
#include <vector>

namespace coppice::sim {

/// How a simulated command behaves. This travels as its arguments.
struct program_plan {
  enum trait : uint32_t {
    saves_regularly = 1,
    saves_when_asked = 2,
    /// The first checkpoint that is requested does not exist.
    botches_first_save = 4,
    ignores_stop = 8,
    /// When it is stopped, it saves and exits with 0.
    stops_politely = 16,
    fails_first_attempt = 32,
    /// Its first attempt saves halfway, and exits with `continue_code`.
    continues = 64,
    /// It never finishes until a user corrects it.
    is_endless = 128,
    reports_no_progress = 256,
    /// Its first attempt exceeds `--ram`.
    needs_more_ram = 512,
    /// It exits with 1 after its last step.
    always_fails = 1024,
  };

  static constexpr int continue_code = 99;

  /// Reads the last arguments of a command.
  static program_plan
  of(const google::protobuf::RepeatedPtrField<std::string>& argv);

  void write_to(proto::ExecPayload& out) const;

  bool has(trait x) const {
    return (traits & x) != 0;
  }

  uint32_t user = 0;
  uint32_t steps = 0;
  uint32_t traits = 0;
  uint32_t version = 0;
};

/// A command that counts steps. It reads and writes real files in the folder
/// that the worker has prepared: `state`, the input `version` and the output
/// `out`.
class program {
public:
  using reporter = std::function<void(const proto::CommandNews&)>;

  static constexpr auto step_time = 100ms;

  program(ledger& book, const std::string& node, proto::StartCommand start,
          reporter report);

  /// @returns The exit code, if the program has ended.
  std::optional<int> step();

  std::optional<int> on_stop_signal();

  void save();

  /// Adds an event to the history of its user.
  void note(const std::string& text) const;

  user_record& user() const {
    return user_;
  }

  execution& entry() const {
    return entry_;
  }

private:
  std::string variable(std::string_view name) const;

  void announce(const std::string& checkpoint);

  proto::StartCommand start_;
  program_plan plan_;
  user_record& user_;
  execution& entry_;
  reporter report_;
  std::filesystem::path folder_;
  uint32_t steps_done_ = 0;
  bool was_asked_ = false;
};

/// Writes a file that has the virtual time, unless its folder is gone.
void write_dated(const std::filesystem::path& file, const std::string& text);

/// Returns a C++ function whose attempts must never overlap. Its text is the
/// number of its user.
task_kind exclusive_kind(ledger& book);

} // namespace coppice::sim
