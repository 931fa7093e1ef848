// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace coppice {

/// Converts text as users save it to UTF-8, piece by piece: drops a byte order
/// mark and converts UTF-16, which Notepad and PowerShell write. Everything
/// else stays as it is, valid or not.
class text_decoder {
public:
  // -- modifiers --------------------------------------------------------------

  /// Decodes *bytes*, the next piece of the text, and appends it to *out*.
  void append(std::string_view bytes, std::string& out);

  /// Ends the text and appends what was still pending.
  void finish(std::string& out);

private:
  // -- member types -----------------------------------------------------------

  enum class encoding : uint8_t { unknown, bytes, utf16_le, utf16_be };

  // -- member functions -------------------------------------------------------

  /// Detects the encoding from the first bytes and removes a byte order mark.
  void detect();

  void convert(std::string& out);

  void add(char16_t unit, std::string& out);

  // -- member variables -------------------------------------------------------

  encoding encoding_ = encoding::unknown;

  /// Bytes that cannot be decoded without the next ones.
  std::string rest_;

  /// Pending high surrogate; 0 if there is none.
  char16_t high_ = 0;
};

/// Converts a whole text to UTF-8, see `text_decoder`.
std::string decode_text(std::string_view bytes);

/// Does the same for text whose lines matter: if they end with bare carriage
/// returns, as on old systems, these become line feeds.
std::string decode_lines(std::string_view bytes);

} // namespace coppice
