// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/condition.hpp"

#include "runtime/fill/placeholders.hpp"
#include "runtime/flow/decimal.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

namespace coppice {

namespace {

// -- parsing ------------------------------------------------------------------

/// Longer ones come first, so that `<=` is not taken for `<`.
constexpr std::array<std::pair<std::string_view, comparison>, 6> signs{{
  {"==", comparison::equal},
  {"!=", comparison::unequal},
  {"<=", comparison::at_most},
  {">=", comparison::at_least},
  {"<", comparison::less},
  {">", comparison::greater},
}};

/// Word processors replace the first two by the last two.
constexpr std::array<std::pair<std::string_view, std::string_view>, 4>
  quote_marks{{{"\"", "\""}, {"'", "'"}, {"“", "”"}, {"‘", "’"}}};

constexpr std::array<std::string_view, 3> and_marks{"&&", " and ", " AND "};

constexpr std::array<std::string_view, 3> or_marks{"||", " or ", " OR "};

std::string_view without_space(std::string_view x) {
  constexpr auto space = " \t\r\n";
  x.remove_prefix(std::min(x.find_first_not_of(space), x.size()));
  return x.substr(0, x.find_last_not_of(space) + 1);
}

/// Returns *text* with everything between quotes blanked out, so that no
/// operator is found there. A quote within a word is an apostrophe.
std::string without_quoted(std::string_view text) {
  std::string out{text};
  for (size_t i = 0; i < text.size(); ++i) {
    if (i > 0
        && std::string_view{" \t\r\n=<>&|"}.find(text[i - 1]) == text.npos)
      continue;
    for (auto [open, close] : quote_marks) {
      if (!text.substr(i).starts_with(open))
        continue;
      auto end = text.find(close, i + open.size());
      if (end == text.npos)
        return out;
      std::fill_n(out.begin() + static_cast<ptrdiff_t>(i), end - i, '_');
      i = end;
      break;
    }
  }
  return out;
}

/// Cuts *text* at each of some marks that is outside of quotes.
std::vector<std::string_view>
cut_at(std::string_view text, const std::array<std::string_view, 3>& marks) {
  auto plain = without_quoted(text);
  std::ranges::replace(plain, '\n', ' ');
  std::vector<std::string_view> out;
  size_t begin = 0;
  for (size_t i = 0; i < plain.size(); ++i)
    for (auto mark : marks)
      if (i >= begin && std::string_view{plain}.substr(i).starts_with(mark)) {
        out.push_back(text.substr(begin, i - begin));
        begin = i + mark.size();
      }
  out.push_back(text.substr(begin));
  return out;
}

operand to_operand(std::string_view text) {
  text = without_space(text);
  for (auto [open, close] : quote_marks)
    if (text.size() >= open.size() + close.size() && text.starts_with(open)
        && text.find(close, open.size()) == text.size() - close.size())
      return {std::string{text.substr(open.size(), text.size() - open.size()
                                                     - close.size())},
              true};
  return {std::string{text}};
}

/// Parses one comparison. The leftmost operator counts.
/// @param plain The same text, without what cannot be an operator.
std::optional<condition> to_condition(std::string_view text,
                                      std::string_view plain) {
  for (size_t at = 0; at < plain.size(); ++at)
    for (auto [sign, how] : signs)
      if (plain.substr(at).starts_with(sign))
        return condition{to_operand(text.substr(0, at)), how,
                         to_operand(text.substr(at + sign.size()))};
  return std::nullopt;
}

/// Returns `nullopt` unless each part is a comparison.
std::optional<condition_lists> to_lists(std::string_view text) {
  condition_lists out;
  for (auto alternative : cut_at(text, or_marks)) {
    auto& all = out.emplace_back();
    for (auto part : cut_at(alternative, and_marks)) {
      auto found = to_condition(part, without_quoted(part));
      if (!found)
        return std::nullopt;
      all.push_back(std::move(*found));
    }
  }
  return out;
}

// -- checking -----------------------------------------------------------------

bool has_placeholder(const operand& x) {
  return std::ranges::any_of(cut_at_placeholders(x.text), &text_part::is_name);
}

bool is_order(const condition& x) {
  return x.how != comparison::equal && x.how != comparison::unequal;
}

constexpr auto two_operators = "has two operators in one comparison; join "
                               "comparisons with &&, or put the text in quotes";

constexpr auto fixed_texts
  = "compares two fixed texts; a value needs braces, as in {{NAME}}";

bool has_operator(const operand& x) {
  constexpr std::array marks{
    "==", "!=", "<=", ">=", " < ", " > ", "}}<", "}}>"};
  return !x.is_quoted && std::ranges::any_of(marks, [&](auto mark) {
    return x.text.find(mark) != x.text.npos;
  });
}

/// Returns what is wrong with the text around an operator; empty if nothing is.
std::string_view fault_of(const operand& x, bool is_left) {
  std::string_view text = x.text;
  auto has
    = [&](std::string_view part) { return text.find(part) != text.npos; };
  if (x.is_quoted || text.empty())
    return {};
  if (has("&&") || has("||") || has("}} or ") || has("}} and ") || has(" or {{")
      || has(" and {{"))
    return "needs a whole comparison on each side of && or ||";
  if (has_operator(x) && has_placeholder(x))
    return two_operators;
  if (is_left && text.starts_with('(') && !text.ends_with(')'))
    return "has parentheses, which are not supported; && binds tighter than ||";
  if (is_left
      && (text.starts_with("!{{") || text.starts_with("! ")
          || text.starts_with("!(") || text.starts_with("not ")))
    return "has a negation, which is not supported; turn the operator around";
  if (text.starts_with("${{"))
    return "has a $ before a placeholder; write {{NAME}}";
  for (auto [open, close] : quote_marks)
    if (text.starts_with(open))
      return "has a quote that does not enclose a whole side";
  return {};
}

/// Returns whether part of an operator was left over, as in `=>` or `<>`.
bool has_rest_of_sign(const condition& x) {
  std::string_view rest = is_order(x) ? "=<>" : "=";
  return (!x.left.is_quoted && x.left.text.ends_with('='))
         || (!x.right.is_quoted && x.right.text.find_first_of(rest) == 0);
}

/// Returns whether *x* has a sum or the like, and *other* is a number.
bool is_calculation(const operand& x, const operand& other) {
  constexpr std::array signs_of_sums{"}} + ", "}} * ", "}} / ", "}} % ",
                                     "}} - "};
  return !x.is_quoted && decimal::parse(other.text)
         && std::ranges::any_of(signs_of_sums, [&](auto sign) {
              return x.text.find(sign) != std::string::npos;
            });
}

/// People turn a job off with `false == true` or `yes == no`.
bool is_constant(const operand& x) {
  constexpr std::array<std::string_view, 8> words{
    "true", "false", "True", "False", "yes", "no", "on", "off"};
  return x.is_quoted || std::ranges::count(words, x.text) > 0
         || decimal::parse(x.text);
}

std::string_view fault_of(const condition& x) {
  if (has_rest_of_sign(x))
    return "has an unknown operator; use == != < <= > >=";
  if (is_calculation(x.left, x.right) || is_calculation(x.right, x.left))
    return "seems to calculate, which is not supported";
  for (auto fault : {fault_of(x.left, true), fault_of(x.right, false)})
    if (!fault.empty())
      return fault;
  if (is_order(x) && (x.left.text.empty() || x.right.text.empty()))
    return "lacks one side";
  return {};
}

bool are_fixed(const operand& x, const operand& y) {
  return !has_placeholder(x) && !has_placeholder(y)
         && !(is_constant(x) && is_constant(y));
}

/// Returns what is odd about the side *x*, which is compared with *other*.
std::string doubt_about(const operand& x, const operand& other) {
  if (has_operator(x))
    return two_operators;
  if (are_fixed(x, other))
    return fixed_texts;
  for (std::string word : {" or ", " and ", " #"})
    if (!x.is_quoted && x.text.find(word) != std::string::npos)
      return "compares with all of " + in_quotes(x.text)
             + "; put that in quotes, or write a whole comparison on each side "
               "of && or ||";
  constexpr std::array<std::string_view, 6> states{
    "succeeded", "failed", "skipped", "cancelled", "timed out", "rejected"};
  auto parts = cut_at_placeholders(other.text);
  auto is_state = parts.size() == 1 && parts[0].is_name
                  && parts[0].text.ends_with(".state")
                  && !parts[0].text.starts_with("event.");
  if (is_state && !has_placeholder(x)
      && std::ranges::count(states, x.text) == 0)
    return "names no state of a job; use succeeded, failed, skipped, "
           "cancelled, "
           "rejected or 'timed out'";
  return {};
}

// -- evaluating ---------------------------------------------------------------

bool matches(comparison how, std::strong_ordering order) {
  switch (how) {
    case comparison::equal:
      return order == 0;
    case comparison::unequal:
      return order != 0;
    case comparison::less:
      return order < 0;
    case comparison::at_most:
      return order <= 0;
    case comparison::greater:
      return order > 0;
    case comparison::at_least:
      return order >= 0;
  }
  return false;
}

result<bool> evaluate(const condition& x, text_filler& with, mixed_order rule) {
  auto left = with.fill(x.left.text);
  auto right = left ? with.fill(x.right.text) : left;
  if (!right)
    return right.error();
  // Programs such as wc print numbers with blanks around them.
  auto a = decimal::parse(without_space(left.value()));
  auto b = decimal::parse(without_space(right.value()));
  if (a && b && (is_order(x) || (!x.left.is_quoted && !x.right.is_quoted)))
    return matches(x.how, *a <=> *b);
  auto is_missing
    = [](auto& y) { return y.value().empty() || y.value() == "null"; };
  if (is_order(x) && rule == mixed_order::is_false
      && (a || b || is_missing(left) || is_missing(right)))
    return false;
  if (is_order(x) && (a || b))
    return error{ec::invalid_argument,
                 "when: " + in_quotes((a ? right : left).value())
                   + " is not a number, so it is neither less nor more than "
                   + in_quotes((a ? left : right).value())};
  return matches(x.how, left.value() <=> right.value());
}

} // namespace

result<condition_lists> parse_condition(std::string_view text) {
  if (auto lists = to_lists(text))
    return std::move(*lists);
  // As in `{{dish}} == fish and chips`.
  for (auto& plain : {without_quoted(text), std::string{text}})
    if (auto single = to_condition(text, plain))
      return condition_lists{{std::move(*single)}};
  return error{ec::invalid_argument,
               in_quotes(text)
                 + " is not a comparison; write A == B, or use != < <= > >="};
}

result<>
check_condition(std::string_view text,
                const std::function<bool(const std::string&)>& is_parameter) {
  auto names_one = [&](const operand& x) {
    return !x.is_quoted && is_parameter
           && is_parameter(std::string{trim(x.text, "${}")});
  };
  auto lacks_braces = [&](const condition& x) {
    return are_fixed(x.left, x.right)
           && (names_one(x.left) || names_one(x.right));
  };
  auto lists = COPPICE_TRY(parse_condition(text));
  for (auto& all : lists)
    for (auto& x : all)
      if (auto fault = lacks_braces(x) ? fixed_texts : fault_of(x);
          !fault.empty())
        return error{ec::invalid_argument,
                     in_quotes(text) + " " + std::string{fault}};
  return ok();
}

std::string condition_warning(std::string_view text) {
  auto lists = parse_condition(text);
  for (auto& all : lists ? lists.value() : condition_lists{})
    for (auto& x : all)
      for (auto& doubt :
           {doubt_about(x.left, x.right), doubt_about(x.right, x.left)})
        if (!doubt.empty())
          return in_quotes(text) + " " + doubt;
  return {};
}

result<bool> evaluate_condition(std::string_view text, text_filler& with,
                                mixed_order rule) {
  auto lists = COPPICE_TRY(parse_condition(text));
  for (auto& all : lists) {
    result<bool> found = true;
    for (auto x = all.begin(); x != all.end() && found && found.value(); ++x)
      found = evaluate(*x, with, rule);
    if (!found || found.value())
      return found;
  }
  return false;
}

} // namespace coppice
