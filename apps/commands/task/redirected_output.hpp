// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <optional>
#include <ostream>
#include <streambuf>
#include <string_view>

namespace coppice {

/// Returns whether standard output and error of this process are one file.
bool has_merged_streams();

/// Takes back what this process has written to its standard output, if that is
/// a regular file that nobody else has written meanwhile.
class redirected_output : private std::streambuf {
public:
  /// Counts what is written to *errors*, too, if that is the same file.
  redirected_output(std::ostream& output, std::ostream& errors);

  ~redirected_output() override;

  redirected_output(const redirected_output&) = delete;

  redirected_output& operator=(const redirected_output&) = delete;

  /// Returns false for a terminal or /dev/null, which keep no result.
  bool holds_result() const;

  void write(std::string_view data);

  /// Makes everything that was written so far final.
  void commit() {
    start_.reset();
  }

  /// Removes all that follows the first *kept* bytes of data since `commit`.
  /// @returns False if that is not possible.
  bool take_back(uint64_t kept);

private:
  std::streamsize xsputn(const char* data, std::streamsize size) override;

  int_type overflow(int_type x) override;

  std::ostream& output_;
  std::ostream& errors_;

  /// The buffer of `errors_`, for which this object stands in.
  std::streambuf* error_buffer_;

  /// Size of the file before the first `write`, and the data written since.
  std::optional<off_t> start_;
  off_t written_ = 0;

  /// Bytes that `errors_` has added, by the amount of data before them.
  std::map<off_t, off_t> notes_;
};

} // namespace coppice
