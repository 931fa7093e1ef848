// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/settings.hpp"

#include "config/node/quoting.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/utf8.hpp"

#include <map>

namespace coppice {

namespace {

/// Returns why *comment* may belong to the value before it.
std::string doubt_of(std::string_view comment) {
  if (comment.size() < 2 || comment[1] == '#'
      || blank_at_front(comment.substr(1)))
    return {};
  return in_quotes(comment)
         + " is a comment; if it belongs to the value, put the value in quotes";
}

/// Reads lines one by one and remembers what later ones depend on.
class settings_parser {
public:
  explicit settings_parser(const std::string& name) : name_(name) {}

  result<> parse_line(std::string_view line) {
    ++number_;
    auto end = find_comment(line);
    comment_ = trim(line.substr(end));
    line = trim(line.substr(0, end));
    if (line.empty() || line.front() == ';')
      return ok();
    if (auto valid = first_invalid_utf8(line); valid != line.size())
      return refuse("the text after " + in_quotes(line.substr(0, valid))
                    + " is not UTF-8: save the file as UTF-8");
    return line.front() == '[' ? parse_section(line) : parse_setting(line);
  }

  std::vector<setting> found;

private:
  std::string place() const {
    return name_ + ":" + std::to_string(number_) + ": ";
  }

  error refuse(const std::string& why) const {
    return {ec::invalid_argument, place() + why};
  }

  result<> parse_section(std::string_view line) {
    auto section = trim(line.substr(1, line.size() - 2));
    if (line.back() != ']' || section.empty())
      return refuse(in_quotes(line) + " is not a section: write '[name]'");
    section_ = std::string{section} + ".";
    return ok();
  }

  result<> parse_setting(std::string_view line) {
    auto equals = line.find('=');
    auto key = section_ + std::string{trim(line.substr(0, equals))};
    if (equals == 0 || equals == std::string_view::npos)
      return refuse(in_quotes(line)
                    + " is neither 'key = value' nor '[section]'");
    auto value = trim(line.substr(equals + 1));
    if (value.empty())
      return refuse(in_quotes(key) + " has no value");
    auto [first, added] = first_line_.try_emplace(key, number_);
    if (!added)
      return refuse(key + ": is already set in line "
                    + std::to_string(first->second));
    found.push_back({key, plain_value(value), place() + key, std::string{value},
                     doubt_of(comment_)});
    return ok();
  }

  std::string name_;
  size_t number_ = 0;
  /// Comment in the current line.
  std::string_view comment_;
  std::string section_;
  std::map<std::string, size_t> first_line_;
};

} // namespace

std::vector<std::string> doubts_about(const std::vector<setting>& xs) {
  std::vector<std::string> result;
  for (auto& x : xs)
    if (!x.doubt.empty())
      result.push_back(x.origin + ": " + x.doubt);
  return result;
}

result<std::vector<setting>> parse_settings(std::string_view text,
                                            const std::string& name) {
  settings_parser parser{name};
  for (auto rest = text; !rest.empty();) {
    auto line = rest.substr(0, rest.find_first_of("\r\n"));
    COPPICE_TRY(parser.parse_line(line));
    rest.remove_prefix(line.size());
    rest.remove_prefix(rest.starts_with("\r\n") ? 2 : !rest.empty());
  }
  return std::move(parser.found);
}

} // namespace coppice
