// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/slurm/option_parser.hpp"

#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <iterator>
#include <span>

namespace coppice::slurm {

namespace {

enum class option_effect : uint8_t { supported, none, unsupported };

struct option_rule {
  /// The main name comes first. A name of one character is a short option.
  words names;
  bool needs_value = false;
  bool may_have_value = false;
  option_effect effect = option_effect::supported;
};

void add_rules(std::string_view list, option_effect effect,
               std::vector<option_rule>& out) {
  for (auto& entry : split_list(list, " "))
    out.push_back({split_list(entry, "|=?"), entry.ends_with('='),
                   entry.ends_with('=') || entry.ends_with('?'), effect});
}

error wrong_usage(std::string message) {
  return {ec::invalid_argument, std::move(message)};
}

class option_reader {
public:
  option_reader(const words& args, const option_table& table) : rest_(args) {
    add_rules(table.supported + " help usage version|V",
              option_effect::supported, rules_);
    add_rules(table.without_effect, option_effect::none, rules_);
    add_rules(table.unsupported, option_effect::unsupported, rules_);
  }

  result<parsed_options> read(bool stops_at_argument) {
    auto has_options = true;
    while (!rest_.empty()) {
      auto word = take();
      auto okay = result<>{ok()};
      if (!has_options || word.size() < 2 || word[0] != '-') {
        out_.arguments.emplace_back(word);
        has_options = has_options && !stops_at_argument;
      } else if (word == "--") {
        has_options = false;
      } else {
        okay = word[1] == '-' ? read_long(word.substr(2))
                              : read_short(word.substr(1));
      }
      if (!okay)
        return okay.error();
    }
    return std::move(out_);
  }

private:
  std::string_view take() {
    const std::string_view out = rest_.front();
    rest_ = rest_.subspan(1);
    return out;
  }

  /// Returns the rule called *name*, or else all rules whose names begin with
  /// *name*.
  std::vector<const option_rule*> find(std::string_view name,
                                       bool is_long) const {
    std::vector<const option_rule*> out;
    for (auto& rule : rules_)
      for (auto& x : rule.names) {
        if ((x.size() > 1) != is_long || !x.starts_with(name))
          continue;
        if (x == name)
          return {&rule};
        if (out.empty() || out.back() != &rule)
          out.push_back(&rule);
      }
    return out;
  }

  result<> read_long(std::string_view word) {
    auto equals = word.find('=');
    auto name = in_quotes("--" + std::string{word.substr(0, equals)});
    auto found = find(word.substr(0, equals), true);
    if (found.size() != 1)
      return wrong_usage(found.empty() ? "unrecognized option " + name
                                       : "option " + name + " is ambiguous");
    if (equals == word.npos)
      return add_with_next(*found[0]);
    if (!found[0]->may_have_value)
      return wrong_usage("option " + name + " doesn't allow an argument");
    return add(*found[0], word.substr(equals + 1));
  }

  result<> read_short(std::string_view letters) {
    for (; !letters.empty(); letters.remove_prefix(1)) {
      auto found = find(letters.substr(0, 1), false);
      if (found.empty())
        return wrong_usage("invalid option -- "
                           + in_quotes(letters.substr(0, 1)));
      if (found[0]->may_have_value && letters.size() > 1)
        return add(*found[0], letters.substr(1));
      COPPICE_TRY(add_with_next(*found[0]));
    }
    return ok();
  }

  result<> add_with_next(const option_rule& x) {
    if (x.needs_value && rest_.empty())
      return wrong_usage("option '--" + x.names[0] + "' requires an argument");
    return add(x, x.needs_value ? take() : "");
  }

  result<> add(const option_rule& x, std::string_view value) {
    if (x.effect == option_effect::unsupported)
      return wrong_usage("Coppice does not support --" + x.names[0]);
    if (x.effect == option_effect::none)
      out_.without_effect.push_back(x.names[0]);
    out_.given.emplace_back(x.names[0], value);
    return ok();
  }

  std::span<const std::string> rest_;
  std::vector<option_rule> rules_;
  parsed_options out_;
};

std::string list_options(const std::string& heading, std::string_view list) {
  constexpr size_t width = 78;
  std::vector<option_rule> rules;
  add_rules(list, option_effect::supported, rules);
  std::string out = rules.empty() ? "" : '\n' + heading + ":\n ";
  for (auto& x : rules) {
    auto text = " --" + x.names[0];
    if (x.names.back().size() == 1)
      text += " (-" + x.names.back() + ')';
    if (out.size() - out.rfind('\n') + text.size() > width)
      out += "\n ";
    out += text;
  }
  return out.empty() ? out : out + '\n';
}

} // namespace

words split_list(std::string_view text, std::string_view separators) {
  auto parts = split_words(text, separators);
  return words(parts.begin(), parts.end());
}

std::string join_list(const words& xs, std::string_view separator) {
  return join(xs, separator);
}

std::string value_in(const variables& xs, std::string_view name,
                     std::string_view fallback) {
  auto i = xs.find(name);
  return i == xs.end() ? std::string{fallback} : i->second;
}

bool parsed_options::has(std::string_view name) const {
  return std::ranges::any_of(given, [&](auto& x) { return x.first == name; });
}

std::string parsed_options::text(std::string_view name,
                                 std::string_view fallback) const {
  for (auto& [key, value] : given)
    if (key == name)
      fallback = value;
  return std::string{fallback};
}

words parsed_options::list(std::string_view name) const {
  words out;
  for (auto& [key, value] : given)
    if (key == name)
      std::ranges::move(split_list(value), std::back_inserter(out));
  return out;
}

void parsed_options::erase(std::string_view name) {
  std::erase_if(given, [&](auto& x) { return x.first == name; });
}

void parsed_options::override_with(const parsed_options& x) {
  given.insert(given.end(), x.given.begin(), x.given.end());
  without_effect.insert(without_effect.end(), x.without_effect.begin(),
                        x.without_effect.end());
}

result<parsed_options> parse_options(const words& args,
                                     const option_table& table,
                                     bool stops_at_argument) {
  return option_reader{args, table}.read(stops_at_argument);
}

std::string describe_without_effect(words names) {
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  if (names.empty())
    return {};
  return "--" + join_list(names, ", --")
         + (names.size() == 1 ? " has" : " have") + " no effect on Coppice";
}

std::string describe_options(const option_table& table) {
  return list_options("Options", table.supported)
         + list_options("Accepted with a warning", table.without_effect)
         + list_options("Refused", table.unsupported);
}

} // namespace coppice::slurm
