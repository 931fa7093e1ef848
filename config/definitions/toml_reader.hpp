// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/definitions/toml_value.hpp"
#include "runtime/error.hpp"
#include "runtime/text/duration.hpp"

#include <google/protobuf/duration.pb.h>
#include <google/protobuf/map.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

/// Returns the value of a key in a table; null if there is none.
const toml_value* find_key(const toml_value& table, std::string_view name);

/// Reads TOML that users wrote into messages. Reports only the first error.
/// Scalars may be written with or without quotes.
class toml_reader {
public:
  // -- member types -----------------------------------------------------------

  /// Reads the value of a key, which comes with its full path, as in
  /// `jobs.post.after`.
  using key_reader = std::function<void(const std::string&, const toml_value&)>;

  using key_readers = std::vector<std::pair<std::string, key_reader>>;

  using text_map = google::protobuf::Map<std::string, std::string>;

  // -- constructors, destructors, and assignment operators --------------------

  /// @param file Name of the file in messages.
  explicit toml_reader(std::string file) : file_(std::move(file)) {
    // nop
  }

  toml_reader(const toml_reader&) = delete;

  toml_reader& operator=(const toml_reader&) = delete;

  // -- tables -----------------------------------------------------------------

  /// Reads each key of a table; refuses keys without a reader.
  void each(const toml_value& table, const std::string& path,
            const key_readers& readers);

  /// Calls *fun* with the tables in a table, in the order of the file.
  void each_section(
    const toml_value& table, const std::string& path,
    const std::function<void(const std::string&, const toml_value&)>& fun);

  void refuse(const std::string& key, const toml_value& x,
              const std::string& what);

  /// Records what is probably a mistake.
  void warn(const std::string& key, const toml_value& x,
            const std::string& what);

  // -- values -----------------------------------------------------------------

  static key_reader keep(const toml_value*& out);

  /// Warns that the key has no effect.
  key_reader ignore(const char* why);

  key_reader text(std::function<void(const std::string&)> set);

  /// Reads one text or a list.
  key_reader texts(std::function<void(const std::string&)> add);

  key_reader texts_by_name(text_map& out);

  template <class T>
  key_reader parsed(std::function<result<T>(const std::string&)> parse,
                    std::function<void(T)> set) {
    return [this, parse, set](auto& key, auto& x) {
      text([&](auto& written) {
        if (auto found = parse(written))
          set(found.value());
        else
          refuse(key, x, found.error().message);
      })(key, x);
    };
  }

  key_reader count(uint64_t least, uint64_t most,
                   std::function<void(uint32_t)> set);

  key_reader flag(std::function<void(bool)> set);

  /// @param out Returns the target; only called if there is a value.
  key_reader duration(std::chrono::milliseconds least,
                      std::function<google::protobuf::Duration*()> out);

  /// Reads one of several words.
  template <class T, class Words>
  key_reader
  word(const Words& words, const char* what, std::function<void(T)> set) {
    return [this, &words, what, set](auto& key, auto& x) {
      text([&](auto& written) {
        std::string known;
        for (auto& [name, value] : words) {
          if (written == name)
            return set(value);
          known += (known.empty() ? "" : ", ") + std::string{name};
        }
        refuse_word(key, x, written, what, known);
      })(key, x);
    };
  }

  // -- properties -------------------------------------------------------------

  const result<>& okay() const {
    return okay_;
  }

  /// Returns the lines by key.
  std::map<std::string, uint32_t>& lines() {
    return lines_;
  }

  /// Returns the warnings, each with file, line and key.
  std::vector<std::string>& warnings() {
    return warnings_;
  }

private:
  void refuse_key(const std::string& key, const std::string& name,
                  const toml_value& x, const key_readers& readers);

  void refuse_word(const std::string& key, const toml_value& x,
                   const std::string& written, const char* what,
                   const std::string& known);

  std::string file_;

  /// Memory for the texts that were read so far.
  size_t text_bytes_ = 0;

  std::map<std::string, uint32_t> lines_;

  std::vector<std::string> warnings_;

  result<> okay_ = ok();
};

} // namespace coppice
