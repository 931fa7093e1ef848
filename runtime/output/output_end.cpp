// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/output/output_end.hpp"

#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <array>
#include <vector>

namespace coppice {

namespace {

constexpr size_t max_summary_line_bytes = 300;

/// Prefixes of the lines that runtimes print after the error itself.
constexpr std::array<std::string_view, 4> trailer_prefixes{
  "coppice: ", "Node.js v", "note: run with `RUST_BACKTRACE",
  "Execution halted"};

/// Prefixes of the indented frames of a stack trace.
constexpr std::array<std::string_view, 3> frames{"at ", "... ", "from "};

/// Returns the size of the escape sequence that *x* begins with.
size_t escape_size(std::string_view x) {
  if (x.starts_with("\x1b]")) {
    auto end = x.find_first_of("\a\x1b\n", 2);
    return end != x.npos && x[end] == '\a' ? end + 1 : std::min(end, x.size());
  }
  auto is_csi = x.starts_with("\x1b[");
  size_t n = is_csi ? 2 : 1;
  while (n < x.size() && x[n] >= ' ' && x[n] < (is_csi ? '@' : '0'))
    ++n;
  return n < x.size() && x[n] > ' ' && x[n] <= '~' ? n + 1 : n;
}

/// Splits *x* into lines without escape sequences, and drops blank lines and
/// separator lines. A carriage return ends a line, too.
std::vector<std::string> plain_lines(std::string_view x) {
  std::vector<std::string> out(1);
  while (!x.empty()) {
    auto c = x.front();
    if (c == '\n' || c == '\r')
      out.emplace_back();
    else if (c == '\t' || static_cast<unsigned char>(c) >= ' ')
      out.back() += c == '\t' ? ' ' : c;
    x.remove_prefix(c == '\x1b' ? escape_size(x) : 1);
  }
  std::erase_if(out, [](auto& line) {
    return line.find_first_not_of(" -=*~^_#") == line.npos;
  });
  return out;
}

std::string_view without_spaces(std::string_view x) {
  x.remove_prefix(x.find_first_not_of(' '));
  return x.substr(0, x.find_last_not_of(' ') + 1);
}

bool begins_with_any(std::string_view x, const auto& beginnings) {
  return std::ranges::any_of(beginnings,
                             [x](auto y) { return x.starts_with(y); });
}

/// Returns whether a line begins like "ValueError: " or "TypeError [CODE]: ".
bool names_exception(std::string_view line) {
  auto word = line.substr(0, line.find_first_of(" :"));
  return word.ends_with("Error") || word.ends_with("Exception")
         || line.starts_with("Caused by: ");
}

/// Returns the first line of an exception whose stack trace is among the last
/// lines; null if there is none. Its message may have more lines.
const std::string* find_exception(const std::vector<std::string>& lines) {
  constexpr size_t max_exception_lines = 30;
  auto has_frames_below = false;
  for (auto i = lines.size(); i > 0 && lines.size() - i < max_exception_lines;
       --i) {
    auto& line = lines[i - 1];
    auto has_frames_above = i > 1 && lines[i - 2].starts_with("  ");
    if (names_exception(line) && (has_frames_above || has_frames_below))
      return &line;
    has_frames_below
      |= line.starts_with(' ') && without_spaces(line).starts_with("at ");
  }
  return nullptr;
}

} // namespace

std::string error_summary_line(std::string_view output) {
  auto lines = plain_lines(output);
  if (auto* exception = find_exception(lines)) {
    std::string text{without_spaces(*exception)};
    // Its message may begin on the next line.
    if (text.ends_with(':') && exception != &lines.back())
      text.append(" ").append(without_spaces(exception[1]));
    return clean_utf8(text, max_summary_line_bytes);
  }
  for (auto i = lines.rbegin(); i != lines.rend(); ++i) {
    auto text = without_spaces(*i);
    auto is_frame = i->starts_with(' ') && begins_with_any(text, frames);
    if (!is_frame && !begins_with_any(*i, trailer_prefixes))
      return clean_utf8(text, max_summary_line_bytes);
  }
  return lines.empty()
           ? ""
           : clean_utf8(without_spaces(lines.back()), max_summary_line_bytes);
}

std::optional<proto::LogReply> read_kept_output(const proto::OutputEnd& x,
                                                const proto::LogRequest& what,
                                                bool has_ended) {
  std::string_view data = x.data();
  auto is_dropped = data.empty() && x.size() > 0;
  if (is_dropped || x.size() < data.size()
      || (!has_ended && what.offset() >= x.size()))
    return std::nullopt;
  auto first = x.size() - data.size();
  auto from = std::max(what.offset(), first);
  data.remove_prefix(std::min<uint64_t>(from - first, data.size()));
  if (what.limit() > 0)
    data = data.substr(0, what.limit());
  proto::LogReply out;
  out.set_is_kept_end(true);
  out.set_attempt(what.attempt());
  out.set_data(std::string{data});
  out.set_left_out(from - what.offset());
  out.set_next(from + data.size());
  out.set_size(x.size());
  out.set_complete(has_ended && out.next() >= x.size());
  return out;
}

} // namespace coppice
