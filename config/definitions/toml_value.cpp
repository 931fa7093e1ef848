// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/definitions/toml_value.hpp"

#include "config/definitions/toml_library.hpp"
#include "config/definitions/toml_limits.hpp"
#include "runtime/text/user_text.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace coppice {

namespace {

// -- values -------------------------------------------------------------------

/// @param unread Gets the floats, dates and times, whose text is still missing.
void take_value(toml::node& x, toml_value& out,
                std::vector<toml_value*>& unread) {
  out.line = x.source().begin.line;
  out.column = x.source().begin.column;
  if (auto* table = x.as_table()) {
    out.items.reserve(table->size());
    for (auto&& [key, y] : *table) {
      out.items.emplace_back().name = key.str();
      take_value(y, out.items.back(), unread);
    }
    return;
  }
  if (auto* array = x.as_array()) {
    out.what = toml_value::kind::array;
    out.items.reserve(array->size());
    for (auto& y : *array)
      take_value(y, out.items.emplace_back(), unread);
    return;
  }
  out.what = x.is_number() ? toml_value::kind::number : toml_value::kind::text;
  if (auto* text = x.as_string())
    out.text = std::move(text->get());
  else if (auto* integer = x.as_integer())
    out.text = std::to_string(integer->get());
  else if (auto* flag = x.as_boolean())
    out.text = flag->get() ? "true" : "false";
  else
    unread.push_back(&out);
}

/// Returns the float, date or time that *text* begins with.
std::string written_scalar(std::string_view text) {
  text = text.substr(0, text.find_first_of(",]}#\r\n"));
  std::string out{text.substr(0, text.find_last_not_of(" \t") + 1)};
  std::erase(out, '_');
  return out.starts_with('+') ? out.substr(1) : out;
}

/// Fills in the text of the *unread* values from the source, in one pass.
/// toml++ keeps only their parsed value, not their spelling.
void read_as_written(std::string_view text, std::vector<toml_value*> unread) {
  auto place = [](auto* x) { return std::pair{x->line, x->column}; };
  std::ranges::sort(unread, {}, place);
  std::pair<uint32_t, uint32_t> at{1, 1};
  for (auto* x : unread) {
    // Columns count characters, not bytes.
    for (; at < place(x) && !text.empty();
         text.remove_prefix(first_utf8(text).size))
      at = text.front() == '\n' ? std::pair{at.first + 1, 1u}
                                : std::pair{at.first, at.second + 1};
    x->text = written_scalar(text);
  }
}

toml_value parse_values(std::string_view text) {
  auto root = toml::parse(text);
  toml_value out;
  std::vector<toml_value*> unread;
  take_value(root, out, unread);
  // toml++ does not count a byte order mark as a column.
  read_as_written(without_byte_order_mark(text), std::move(unread));
  return out;
}

// -- errors -------------------------------------------------------------------

size_t line_number_at(std::string_view text, size_t offset) {
  auto before = text.substr(0, offset);
  return static_cast<size_t>(std::count(before.begin(), before.end(), '\n'))
         + 1;
}

std::string_view nth_line(std::string_view text, size_t number) {
  for (; number > 1; --number)
    text.remove_prefix(text.find('\n') + 1);
  return text.substr(0, text.find('\n'));
}

/// Returns the message of toml++, which may quote the file, as valid UTF-8.
std::string reason_of(const toml::parse_error& x) {
  constexpr std::string_view filler = "Error while parsing ";
  auto out = clean_utf8(x.description(), 200);
  if (out.find("string: ") != out.npos
      && out.find("other than TAB") != out.npos)
    return "a quote is not closed, or the text has a control character";
  return out.starts_with(filler) ? out.substr(filler.size()) : out;
}

/// Returns what to write instead of a line that is not TOML, if that is clear.
std::string hint_for(std::string_view line) {
  if (line.find("\u201C") != std::string::npos
      || line.find("\u201D") != std::string::npos)
    return "; it has typographic quotes, write \" instead";
  if (line.find("\u00A0") != std::string::npos)
    return "; it has a no-break space, type a normal one";
  auto begin = line.find_first_not_of(" \t");
  if (begin != std::string::npos && line[begin] == '['
      && line.find('/') != std::string::npos
      && line.find('"') == std::string::npos)
    return "; a name with a slash needs quotes, as in [trigger.\"ops/backup\"]";
  return "";
}

} // namespace

result<toml_value> parse_toml(std::string_view written,
                              const std::string& file) {
  auto refuse = [&file](size_t line, const std::string& what) {
    return error{ec::invalid_argument,
                 file + ":" + std::to_string(line) + ": " + what};
  };
  auto text = convert_old_line_ends(written);
  if (auto at = first_invalid_utf8(text); at < text.size())
    return refuse(line_number_at(text, at),
                  "is not valid UTF-8; save the file as UTF-8");
  if (auto at = text.find('\0'); at < text.size())
    return refuse(line_number_at(text, at),
                  "has a NUL byte; save the file as UTF-8");
  if (auto excess = find_toml_excess(text))
    return refuse(line_number_at(text, excess->offset), excess->what);
  try {
    return parse_values(text);
  } catch (const toml::parse_error& x) {
    auto line = x.source().begin.line;
    return refuse(line, "is not valid TOML: " + reason_of(x)
                          + hint_for(nth_line(text, line)));
  }
}

} // namespace coppice
