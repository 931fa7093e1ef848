// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Splits a text into its JSON objects, which may take one line each or
/// several, inside a list or not. Anything else, or an object without an end,
/// becomes an item up to where the next one begins, so that it fails alone.
///
/// Objects may be nested only as the value of a key.
class json_cutter {
public:
  // -- member types -----------------------------------------------------------

  struct item {
    /// Line where the item begins, counted from 1.
    size_t line = 0;
    std::string text;

    friend bool operator==(const item&, const item&) = default;
  };

  // -- constants --------------------------------------------------------------

  /// Maximum size of an item; the rest of a longer one is dropped.
  static constexpr size_t most_bytes = size_t{64} << 20;

  // -- modifiers --------------------------------------------------------------

  /// Processes the next piece of the text and appends the items that end in it.
  void append(std::string_view piece, std::vector<item>& out);

  /// Ends the text and appends what was still open.
  void finish(std::vector<item>& out);

private:
  // -- member types -----------------------------------------------------------

  enum class state : uint8_t {
    /// Between items.
    outside,
    /// In an object.
    object,
    /// In a string inside an object.
    string,
    /// After a backslash in such a string.
    escape,
    /// After the end of an object: the rest of the line may belong to it.
    behind,
    /// In something that is not an object, up to the end of the line.
    other,
    /// At the start of a line that may be left over from a broken object.
    debris,
    /// In the rest of such a line.
    debris_line,
  };

  // -- member functions -------------------------------------------------------

  void add(char c, std::vector<item>& out);

  void add_outside(char c);

  void add_to_object(char c, std::vector<item>& out);

  void add_behind(char c, std::vector<item>& out);

  void end_line(std::vector<item>& out);

  /// Ends the current item and appends it.
  void cut(std::vector<item>& out);

  // -- member variables -------------------------------------------------------

  state state_ = state::outside;
  item item_;
  size_t line_ = 1;
  /// Number of open braces and brackets in the item.
  size_t depth_ = 0;
  /// Last non-blank character of the object.
  char last_ = 0;
  /// Whether the line has been blank so far.
  bool blank_ = true;
  /// Line where an unclosed list begins; 0 if there is none.
  size_t list_ = 0;
};

} // namespace coppice
