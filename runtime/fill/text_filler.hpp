// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"
#include "runtime/fill/placeholders.hpp"
#include "runtime/json/encoding.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace coppice {

/// A byte limit for `text_filler` that is enough for any `task.max_payload`:
/// texts of the maximum size, plus as many bytes of values.
inline constexpr size_t max_filled_bytes = size_t{32} << 20;

/// Replaces `{{name}}` placeholders with values, each escaped for its context.
/// All texts share one byte limit, so repeated placeholders cannot exhaust the
/// memory.
class text_filler {
public:
  /// Looks up the value of a placeholder. Called once for each name.
  using source = std::function<result<std::string>(std::string_view)>;

  /// Which substitution pass this is. A distributed job in a flow needs two:
  /// one for the job, and one for each piece.
  enum class pass : uint8_t {
    only,
    /// Leaves the placeholders of a piece for the second pass.
    job,
    piece,
  };

  /// @param has_item_job The flow has a job named "item", whose result and
  /// state
  ///                     take precedence over the fields of an item.
  text_filler(source values, size_t max_bytes, bool has_item_job = false);

  /// Fills in a plain text.
  /// @returns The error of the source, or `invalid_argument`.
  result<std::string> fill(std::string_view text);

  /// Fills in a text that is JSON, so that no value can end its string.
  result<std::string> fill_json(std::string_view text);

  /// Fills in all texts of a payload. In the script of `sh -c`, values are
  /// quoted unless they are raw or the whole script. After an error, *x* is
  /// partly filled in and must be discarded.
  result<> fill_payload(proto::TaskSpec& x, pass which);

  /// Returns the number of bytes that the texts have needed so far.
  size_t spent() const {
    return spent_bytes_;
  }

  bool is_exhausted() const {
    return spent_bytes_ > max_bytes_;
  }

private:
  result<std::string> fill_field(std::string_view field, std::string_view text,
                                 pass which);

  /// Fills in the script of a shell.
  result<std::string> fill_script(std::string_view text, pass which);

  result<std::string> expand(const text_part& x, destination where, pass which);

  /// Returns whether *x* stays for the pass of a piece.
  bool is_left(const text_part& x, pass which) const;

  /// Returns a value, which lives as long as the filler.
  result<std::string_view> look_up(std::string_view name);

  result<> spend(size_t bytes);

  source source_;

  size_t max_bytes_;
  bool has_item_job_;

  size_t spent_bytes_ = 0;

  std::map<std::string, std::string, std::less<>> known_;
};

} // namespace coppice
