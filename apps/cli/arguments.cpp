// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/arguments.hpp"

#include "apps/render/text.hpp"
#include "config/node/values.hpp"
#include "runtime/names/name_finder.hpp"
#include "runtime/output/output_reader.hpp"
#include "runtime/task/task_id.hpp"
#include "runtime/text/printable.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <boost/program_options/errors.hpp>
#include <boost/program_options/parsers.hpp>
#include <boost/program_options/value_semantic.hpp>

#include <algorithm>
#include <limits>

namespace po = boost::program_options;

namespace coppice {

namespace {

constexpr const char* words_option = "words";

/// The message may quote the whole command line, but must stay on one line.
error from_exception(const po::error& x) {
  return usage_error(printable(x.what()));
}

/// Takes all words up to the next option. Boost would take them one by one, and
/// move the rest each time.
std::vector<po::option> take_words(std::vector<std::string>& rest) {
  // No option begins with a digit, so -5 is a word.
  auto is_option = [](const std::string& x) {
    return x.starts_with('-') && x.find_first_of(".0123456789") != 1;
  };
  // Boost also passes the value of an option by itself, and refuses the value
  // if it is taken here and is the name of an option.
  if (rest.size() == 1 && !rest[0].starts_with('-'))
    return {};
  auto end = std::ranges::find_if(rest, is_option);
  std::vector<po::option> out;
  for (auto i = rest.begin(); i != end; ++i) {
    auto& word = out.emplace_back();
    word.value = word.original_tokens = {std::move(*i)};
  }
  rest.erase(rest.begin(), end);
  return out;
}

/// @param given The option as written, possibly with its value.
error unknown_option(const std::string& given,
                     const po::options_description& known) {
  auto name = given.substr(0, given.find('='));
  std::vector<std::string> names;
  for (auto& x : known.options())
    names.push_back("--" + x->long_name());
  auto text = "there is no option " + quote(name);
  if (auto similar = nearest(name, names); !similar.empty())
    text += "; did you mean '" + similar + "'?";
  return usage_error(text);
}

} // namespace

error usage_error(std::string message) {
  return {ec::invalid_argument, std::move(message)};
}

bool arguments::has(const std::string& option) const {
  return options.count(option) > 0;
}

std::string arguments::text(const std::string& option) const {
  return has(option) ? options[option].as<std::string>() : std::string{};
}

std::vector<std::string> arguments::texts(const std::string& option) const {
  if (!has(option))
    return {};
  return options[option].as<std::vector<std::string>>();
}

result<int64_t> arguments::number(const std::string& option, int64_t fallback,
                                  int64_t least, int64_t most) const {
  if (!has(option))
    return fallback;
  auto given = text(option);
  auto value = parse_number<int64_t>(given);
  if (!value || *value < least || *value > most) {
    auto range
      = most == std::numeric_limits<int64_t>::max()
          ? "at least " + std::to_string(least)
          : "from " + std::to_string(least) + " to " + std::to_string(most);
    return usage_error("--" + option + ": " + quote(given)
                       + " is not a whole number " + range);
  }
  return *value;
}

result<std::optional<std::chrono::milliseconds>>
arguments::duration(const std::string& option, std::chrono::milliseconds least,
                    std::chrono::milliseconds most) const {
  if (!has(option))
    return std::optional<std::chrono::milliseconds>{};
  auto value = parse_duration(text(option), {least, most});
  if (!value)
    return usage_error("--" + option + ": " + value.error().message);
  return std::optional{value.value()};
}

po::value_semantic* text_value(const char* name) {
  return po::value<std::string>()->value_name(name);
}

po::value_semantic* texts_value(const char* name) {
  return po::value<std::vector<std::string>>()->composing()->value_name(name);
}

result<arguments> parse_arguments(const std::vector<std::string>& args,
                                  const po::options_description& known,
                                  bool split) {
  arguments result;
  auto cut = std::find(args.begin(), args.end(), "--");
  result.separated = cut != args.end();
  std::vector<std::string> own{args.begin(), split ? cut : args.end()};
  if (split && result.separated)
    result.tail.assign(cut + 1, args.end());
  po::options_description all;
  all.add(known).add_options()(words_option,
                               po::value<std::vector<std::string>>());
  po::positional_options_description positions;
  positions.add(words_option, -1);
  namespace style = po::command_line_style;
  // No guessing: abbreviations in scripts would break when options are added.
  constexpr auto how = style::unix_style & ~style::allow_guessing;
  try {
    po::store(po::command_line_parser(own)
                .options(all)
                .positional(positions)
                .style(how)
                .extra_style_parser(take_words)
                .run(),
              result.options);
    po::notify(result.options);
  } catch (const po::unknown_option& x) {
    return unknown_option(x.get_option_name(), known);
  } catch (const po::error& x) {
    return from_exception(x);
  }
  result.words = result.texts(words_option);
  return result;
}

result<> expect_words(const arguments& x, size_t least, size_t most,
                      const std::string& what) {
  if (x.words.size() < least)
    return usage_error(what + " is missing");
  if (x.words.size() > most)
    return usage_error(quote(x.words[most]) + " is one argument too many");
  return ok();
}

result<> expect_task_id(const std::string& text) {
  return check_task_name(text);
}

result<std::vector<std::string>> task_ids(const arguments& x, size_t least) {
  if (x.words.size() < least)
    return usage_error("a task id is missing");
  for (auto& word : x.words)
    COPPICE_TRY(expect_task_id(word));
  return x.words;
}

} // namespace coppice
