// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/definitions/toml_reader.hpp"

#include "config/node/values.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <tuple>

namespace coppice {

namespace {

/// Maximum length of a section name; longer than any valid name. The limit
/// bounds memory, because the path of each key in the section repeats the name.
constexpr size_t max_section_name = 1'024;

/// Maximum total size of all values read. It exceeds the limit for a file,
/// because each job gets a copy of the defaults.
constexpr size_t max_text_bytes = size_t{128} << 20;

} // namespace

const toml_value* find_key(const toml_value& table, std::string_view name) {
  auto found = std::ranges::find(table.items, name, &toml_value::name);
  return found == table.items.end() ? nullptr : &*found;
}

// -- tables -------------------------------------------------------------------

void toml_reader::each(const toml_value& table, const std::string& path,
                       const key_readers& readers) {
  if (!table.is_table())
    return refuse(path, table, "must be a section");
  for (auto& x : table.items) {
    if (!okay_)
      return;
    auto key = path.empty() ? x.name : path + "." + x.name;
    lines_[key] = x.line;
    auto found = std::find_if(readers.begin(), readers.end(),
                              [&](auto& y) { return y.first == x.name; });
    if (found != readers.end())
      found->second(key, x);
    else
      refuse_key(key, x.name, x, readers);
  }
}

void toml_reader::each_section(
  const toml_value& table, const std::string& path,
  const std::function<void(const std::string&, const toml_value&)>& fun) {
  if (!table.is_table())
    return refuse(path, table, "must have sections [" + path + ".NAME]");
  // Restores the order of the file, which the table does not keep.
  std::vector<const toml_value*> all;
  for (auto& x : table.items)
    all.push_back(&x);
  std::stable_sort(all.begin(), all.end(), [](auto* x, auto* y) {
    return std::tie(x->line, x->column) < std::tie(y->line, y->column);
  });
  for (auto* x : all) {
    if (x->name.size() > max_section_name)
      refuse(path, *x, "the name " + in_quotes(x->name) + " is too long");
    if (!okay_)
      return;
    lines_[path + "." + x->name] = x->line;
    fun(x->name, *x);
  }
}

void toml_reader::refuse_key(const std::string& key, const std::string& name,
                             const toml_value& x, const key_readers& readers) {
  std::vector<std::string> names;
  for (auto& reader : readers)
    names.push_back(reader.first);
  auto meant = nearest(name, names);
  refuse(key, x,
         "is not known"
           + (meant.empty() ? std::string{}
                            : "; did you mean " + in_quotes(meant) + "?"));
}

void toml_reader::refuse_word(const std::string& key, const toml_value& x,
                              const std::string& written, const char* what,
                              const std::string& known) {
  refuse(key, x,
         in_quotes(written) + " is not a " + what + "; use one of " + known);
}

void toml_reader::refuse(const std::string& key, const toml_value& x,
                         const std::string& what) {
  if (okay_)
    okay_ = error{ec::invalid_argument, file_ + ":" + std::to_string(x.line)
                                          + ": " + key + ": " + what};
}

void toml_reader::warn(const std::string& key, const toml_value& x,
                       const std::string& what) {
  warnings_.push_back(file_ + ":" + std::to_string(x.line) + ": " + key + ": "
                      + what);
}

// -- values -------------------------------------------------------------------

toml_reader::key_reader toml_reader::keep(const toml_value*& out) {
  return [&out](auto&, auto& x) { out = &x; };
}

toml_reader::key_reader toml_reader::ignore(const char* why) {
  return [this, why](auto& key, auto& x) {
    warn(key, x, std::string{"has no effect: "} + why);
  };
}

toml_reader::key_reader
toml_reader::text(std::function<void(const std::string&)> set) {
  return [this, set = std::move(set)](auto& key, auto& x) {
    text_bytes_ += sizeof(std::string) + x.text.size();
    if (x.is_table() || x.is_array())
      refuse(key, x, "must be a text");
    else if (text_bytes_ > max_text_bytes)
      refuse(key, x,
             "with the defaults in each job, the file grows beyond "
               + show_size(max_text_bytes));
    else
      set(x.text);
  };
}

toml_reader::key_reader
toml_reader::texts(std::function<void(const std::string&)> add) {
  return [this, add = std::move(add)](auto& key, auto& x) {
    if (!x.is_array())
      return text(add)(key, x);
    for (auto& y : x.items)
      text(add)(key, y);
  };
}

toml_reader::key_reader toml_reader::texts_by_name(text_map& out) {
  return [this, &out](auto& key, auto& x) {
    if (!x.is_table())
      return refuse(key, x, "must be a section with a text for each name");
    for (auto& y : x.items)
      text([&](auto& z) { out[y.name] = z; })(key + "." + y.name, y);
  };
}

toml_reader::key_reader toml_reader::count(uint64_t least, uint64_t most,
                                           std::function<void(uint32_t)> set) {
  return parsed<uint64_t>(
    [=](auto& x) { return parse_count(x, {least, most}); },
    [set = std::move(set)](auto x) { set(static_cast<uint32_t>(x)); });
}

toml_reader::key_reader toml_reader::flag(std::function<void(bool)> set) {
  return parsed<bool>([](auto& x) { return parse_bool(x); }, std::move(set));
}

toml_reader::key_reader
toml_reader::duration(std::chrono::milliseconds least,
                      std::function<google::protobuf::Duration*()> out) {
  return parsed<std::chrono::milliseconds>(
    [least](auto& x) {
      return parse_duration(x, {least, max_stated_duration});
    },
    [out = std::move(out)](auto x) { *out() = to_proto(x); });
}

} // namespace coppice
