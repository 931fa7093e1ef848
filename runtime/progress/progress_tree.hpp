// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"
#include "runtime/progress/result_text.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace coppice {

/// The progress of an attempt: a message, and a percentage or weighted stages,
/// which may have stages below them and are rolled up.
///
/// Whatever the input, the percentage is a number from 0 to 100.
class progress_tree {
public:
  // -- constants --------------------------------------------------------------

  /// Maximum size of the message in bytes.
  static constexpr size_t max_message = 1'024;
  /// Maximum number of stages, on all levels together.
  static constexpr size_t max_stages = 1'000;
  /// Maximum number of parts in a path.
  static constexpr size_t max_depth = 8;
  /// Maximum size of each part in bytes.
  static constexpr size_t max_name = 128;
  /// Maximum weight of a stage.
  static constexpr double max_weight = 1e9;

  // -- constructors, destructors, and assignment operators --------------------

  progress_tree() = default;

  /// Restores the progress from *x*, within the limits of this class.
  explicit progress_tree(const proto::Progress& x);

  // -- modifiers --------------------------------------------------------------

  /// Sets the total percentage, which counts only while there are no stages. It
  /// is clamped to 0 to 100; NaN is ignored.
  /// @returns Whether anything changed.
  bool set_percent(double percent);

  /// Sets the progress of a stage, and creates the stage and its parents if
  /// they do not exist. It counts only while the stage has no stages below it.
  /// @param path Names from the top, separated by '/', e.g. "copy/part-1".
  /// @param weight Share relative to its siblings; without one the stage keeps
  ///               its weight, which starts at 1.
  /// @param percent As in `set_percent`.
  /// @returns Whether anything changed, or `ec::invalid_argument` for a path or
  ///          a weight beyond the limits.
  result<bool> set_stage(std::string_view path, std::optional<double> weight,
                         double percent);

  /// Sets the message, truncated, with U+FFFD for invalid UTF-8 and a space for
  /// each control character.
  /// @returns Whether anything changed.
  bool set_message(std::string_view text);

  // -- properties -------------------------------------------------------------

  /// Returns the total progress, from 0 to 100.
  double percent() const;

  const std::string& message() const;

  /// Returns the progress in the form that is sent and stored.
  /// @param changed_ms Time of the last change, Unix time in milliseconds.
  proto::Progress to_proto(int64_t changed_ms) const;

private:
  // -- member types -----------------------------------------------------------

  struct stage {
    std::string name;
    double weight = 1;
    double percent = 0;
    std::vector<stage> stages;
  };

  // -- member functions -------------------------------------------------------

  static double rolled_up(const stage& x);

  static void save(const stage& x, proto::Stage& out);

  void load(const proto::Stage& x, stage& parent, size_t depth);

  // -- member variables -------------------------------------------------------

  stage root_;

  std::string message_;

  /// Number of stages on all levels.
  size_t size_ = 0;
};

/// A line that changed the progress.
struct progress_changed {
  bool operator==(const progress_changed&) const = default;
};

/// A line that named a file to save as a checkpoint. The path is what the
/// command wrote: relative to its working folder, and not always UTF-8.
struct checkpoint_named {
  std::string path;

  bool operator==(const checkpoint_named&) const = default;
};

/// A line that gave the result of the attempt.
struct result_given {
  std::string text;
  /// Why the result cannot be kept; *text* is empty then.
  std::string lost{};

  bool operator==(const result_given&) const = default;
};

/// Outcome of a line of the progress protocol; `std::monostate` if the line was
/// empty or changed nothing.
using progress_event = std::variant<std::monostate, progress_changed,
                                    checkpoint_named, result_given>;

/// Carries out one line that a command wrote to its progress descriptor. Words
/// are separated by spaces or tabs; TEXT, and the PATH of a checkpoint, are the
/// rest of the line after one of them.
///
/// ```
/// progress PERCENT [TEXT]                      progress 40 indexing
/// stage PATH [weight=WEIGHT] PERCENT [TEXT]    stage copy/p1 weight=3 12.5
/// message TEXT                                 message waiting for the disk
/// checkpoint PATH                              checkpoint state.bin
/// result TEXT                                  result 42 rows
/// result-lines TEXT                            result-lines a.csv\nb.csv
/// ```
///
/// A percentage is a decimal number with an optional '%', clamped to 0 to 100.
/// A line feed or carriage return at the end is ignored.
/// @returns `ec::invalid_argument` that says what is wrong with the line;
///          *tree* is unchanged then.
result<progress_event> apply_progress_line(progress_tree& tree,
                                           std::string_view line);

} // namespace coppice
