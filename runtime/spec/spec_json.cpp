// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/spec_json.hpp"

#include "runtime/json/proto_json.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <array>
#include <string>

namespace coppice {

namespace {

constexpr auto spec_blanks = " \t\r\n";

/// What protobuf complains about, and what users can do about it.
struct hint {
  std::string_view complaint;
  const char* advice;
};

constexpr std::array<hint, 5> hints{{
  {"Cannot find field", "docs/reference/commands.md names the fields"},
  {"Expected a value", "only JSON is allowed here, without comments"},
  {"Root element must be", "a task is one object in braces"},
  {"Unexpected end of string", "a brace, a bracket or a quote is not closed"},
  {"google.protobuf.Duration", "write a time such as \"90s\" or \"1h30m\""},
}};

error with_hint(error x) {
  for (auto& y : hints)
    if (x.message.find(y.complaint) != std::string::npos) {
      x.message.erase(x.message.find_last_not_of('.') + 1);
      x.message.append("; ").append(y.advice);
      break;
    }
  return x;
}

/// Returns whether the command is one text with blanks. Protobuf takes that for
/// a list of one, so a command line would become the name of a program.
bool has_one_text(const proto::TaskSpec& x) {
  return x.exec().script().empty() && x.exec().argv_size() == 1
         && x.exec().argv(0).find_first_of(spec_blanks) != std::string::npos;
}

/// Refuses a command line that is a text instead of a list.
result<> check_command(std::string_view json) {
  constexpr std::string_view key = "\"argv\"";
  for (auto at = json.find(key); at != json.npos; at = json.find(key, at + 1)) {
    auto rest = trim_front(json.substr(at + key.size()), spec_blanks);
    if (!rest.starts_with(':'))
      continue;
    rest = trim_front(rest.substr(1), spec_blanks);
    auto text = rest.substr(0, rest.find('"', 1));
    if (!text.starts_with('"') || text.find_first_of(spec_blanks) == text.npos)
      continue;
    text.remove_prefix(1);
    return error{ec::invalid_argument,
                 "exec.argv: " + in_quotes(text)
                   + " would be one program with spaces in its name; write "
                     "each word separately, [\"ls\", \"/tmp\"], or"
                     " [\"sh\", \"-c\", \"ls /tmp\"]"};
  }
  return ok();
}

} // namespace

result<> read_spec(std::string_view json, proto::TaskSpec& x) {
  if (auto read = from_json(json, x); !read)
    return with_hint(read.error());
  return has_one_text(x) ? check_command(json) : ok();
}

result<> read_specs(std::string_view json, proto::SubmitTasks& x) {
  if (auto read = from_json(json, x); !read)
    return with_hint(read.error());
  auto& all = x.tasks();
  return std::any_of(all.begin(), all.end(), has_one_text) ? check_command(json)
                                                           : ok();
}

} // namespace coppice
