// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace coppice {

/// Purpose of an entry in the replicated log. The number is stored and sent:
/// append, never reorder.
enum class entry_type : uint8_t {
  /// User data.
  command = 1,
  /// No data: its commit proves who leads.
  barrier = 2,
  /// Members of the group from this entry on.
  configuration = 3,
  /// Format of the tables from this entry on, 4 bytes: see `tables_format`. A
  /// program that is too old for the format does not know this type either, and
  /// refuses the log.
  format = 4,
};

/// Returns whether *x* is a known type, not one of a newer program.
/// @relates entry_type
constexpr bool is_entry_type(uint32_t x) noexcept {
  return x >= static_cast<uint32_t>(entry_type::command)
         && x <= static_cast<uint32_t>(entry_type::format);
}

/// An entry of the replicated log. Its data is immutable and shared, so the
/// log, its followers and the state machine hold a single copy.
struct log_entry {
  uint64_t term = 0;
  entry_type type = entry_type::command;
  std::shared_ptr<const std::string> data;

  std::string_view bytes() const noexcept {
    return data ? std::string_view{*data} : std::string_view{};
  }
};

/// @relates log_entry
inline bool is_configuration(const log_entry& x) noexcept {
  return x.type == entry_type::configuration;
}

/// Makes an entry that owns *data*.
/// @relates log_entry
inline log_entry make_log_entry(uint64_t term, entry_type type,
                                std::string data) {
  return {term, type, std::make_shared<const std::string>(std::move(data))};
}

/// Position of an entry. The pair always identifies the same proposal; an index
/// alone may be reused for another leader's entry.
struct log_position {
  uint64_t index = 0;
  uint64_t term = 0;

  friend bool operator==(const log_position&, const log_position&) = default;
};

/// An entry that a quorum has, ready to be applied.
struct committed_entry {
  uint64_t index = 0;
  log_entry entry;
};

/// State that a member must never forget: its term, and its vote in that term.
struct hard_state {
  uint64_t term = 0;
  uint64_t voted_for = 0; ///< 0 if nobody.

  friend bool operator==(const hard_state&, const hard_state&) = default;
};

/// Members of a group, as recorded in an entry of the log or a snapshot.
struct configuration_record {
  uint64_t index = 0; ///< 0 if there is none.
  std::string data;   ///< Encoded by the consensus engine.

  friend bool operator==(const configuration_record&,
                         const configuration_record&) = default;
};

/// What precedes the first entry of a trimmed log.
struct log_base {
  log_position position; ///< Last entry that is gone; 0 if none is.
  configuration_record configuration; ///< In force there.

  friend bool operator==(const log_base&, const log_base&) = default;
};

/// Encodes *x* for storage.
/// @relates log_base
std::string encode(const log_base& x);

/// Decodes the result of `encode`; returns `nullopt` if it is damaged.
/// @relates log_base
std::optional<log_base> decode_log_base(std::string_view in);

} // namespace coppice
