// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/lease/cause.hpp"

#include "runtime/lease/attempt_end.hpp"
#include "runtime/spec/task_resources.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>

namespace coppice {

namespace {

constexpr size_t max_cause_text = 1'000;

/// Returns *x* as one line of a bounded size.
std::string as_sentence(const std::string& x) {
  auto out = clean_utf8(x, max_cause_text);
  std::ranges::replace_if(out, [](unsigned char c) { return c < ' '; }, ' ');
  return out;
}

/// Formats the item of a piece. A long item is shortened to leave space for the
/// message, and keeps its end, where paths differ.
std::string item_text(std::string_view x) {
  constexpr size_t max_length = 60;
  if (x.size() <= max_length)
    return x.empty() ? "" : " (" + std::string{x} + ')';
  return " (" + std::string{utf8_prefix(x, max_length / 2)} + "..."
         + std::string{x.substr(
           utf8_prefix(x, x.size() - max_length / 2).size())}
         + ')';
}

} // namespace

std::string describe_failure(const proto::Attempt& x) {
  auto& code = x.error().code();
  // Details, such as a traceback, follow an empty line.
  auto message
    = x.error().message().substr(0, x.error().message().find("\n\n", 1));
  if (x.exit_status() == 0 || x.reason() != proto::ATTEMPT_FAILED
      || !(code.starts_with("exit_") || code.starts_with("signal_")))
    return !message.empty() ? message
           : !code.empty()  ? code
                            : "it did not say why";
  auto out = code;
  std::ranges::replace(out, '_', ' ');
  if (message.ends_with(address_space_hint))
    out += " under --memory (try --ram)";
  if (auto at = message.rfind(filled_disk_hint); at != std::string::npos)
    out += message.substr(at);
  return out + (x.out_of_memory() ? ", out of memory" : "");
}

proto::Cause cause_in_attempt(const std::string& id, const proto::Attempt& x,
                              const std::string& what) {
  proto::Cause out;
  auto text = x.node().empty() ? what : "on " + x.node() + ", " + what;
  // The last line of output explains the failure only if the command ended by
  // itself.
  if (auto& line = x.output().line(); !line.empty())
    text += (x.exit_status() != 0 && x.reason() == proto::ATTEMPT_FAILED
                 && x.error().code() != out_of_memory_code
               ? ": "
               : "; last output: ")
            + line;
  out.set_text(as_sentence(text));
  if (!x.node().empty()) {
    out.set_id(id);
    out.set_path(id);
  }
  return out;
}

proto::Cause cause_in_part(const named_part& part, proto::Cause x) {
  if (!part.step.empty())
    x.set_text(as_sentence((part.is_piece ? "piece " : "") + part.step
                           + item_text(part.item) + ", " + x.text()));
  if (x.path().empty())
    return x;
  auto below = x.path().substr(std::min(x.path().find('/'), x.path().size()));
  if (!part.step.empty())
    x.set_path(part.whole + '/' + part.step + below);
  return x;
}

} // namespace coppice
