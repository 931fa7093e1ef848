// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/files/file_object.hpp"

#include "runtime/sha256.hpp"
#include "runtime/text/strings.hpp"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// Returns a prefix of an id for messages, long enough to find the object.
std::string short_object_id(std::string_view id) {
  return std::string{id.substr(0, 13)};
}

} // namespace

std::string object_id(object_kind kind, std::string_view data) {
  sha256 hash;
  hash.update(data);
  return static_cast<char>(kind) + hash.finish();
}

proto::FileObject make_object(object_kind kind, std::string data) {
  proto::FileObject out;
  out.set_id(object_id(kind, data));
  out.set_size(static_cast<uint32_t>(data.size()));
  out.set_data(std::move(data));
  return out;
}

bool is_object_id(std::string_view id) {
  return id.size() == 65 && (id[0] == 'c' || id[0] == 'p' || id[0] == 't')
         && std::ranges::all_of(id.substr(1), [](char c) {
              return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
            });
}

bool is_object_id(std::string_view id, object_kind kind) {
  return is_object_id(id) && id[0] == static_cast<char>(kind);
}

bool is_intact(std::string_view id, std::string_view data) {
  return is_object_id(id) && id == object_id(object_kind{id[0]}, data);
}

void set_sums(proto::FileObject& x, std::string_view data) {
  x.clear_sums();
  for (size_t at = 0; at < data.size(); at += max_message_data) {
    auto block = data.substr(at, max_message_data);
    x.add_sums(XXH3_64bits(block.data(), block.size()));
  }
}

bool matches_sums(const proto::FileObject& x, std::string_view data,
                  uint32_t offset) {
  proto::FileObject found;
  set_sums(found, data);
  auto first = static_cast<int>(offset / max_message_data);
  return first + found.sums_size() <= x.sums_size()
         && std::equal(found.sums().begin(), found.sums().end(),
                       x.sums().begin() + first);
}

bool is_whole(const proto::FileObject& x, std::string_view data) {
  return data.size() == x.size()
         && (is_chunk_file(x) ? matches_sums(x, data)
                              : is_intact(x.id(), data));
}

std::string chunk_name(const proto::FileObject& x) {
  return x.id() + '.' + std::to_string(x.ticket_ms());
}

std::optional<proto::FileObject> parse_chunk_name(std::string_view name) {
  auto id = name.substr(0, name.find('.'));
  if (!is_object_id(id) || id.size() == name.size())
    return std::nullopt;
  auto ticket_ms
    = leading_number<int64_t>(name.substr(id.size() + 1)).value_or(0);
  proto::FileObject out;
  out.set_id(std::string{id});
  out.set_ticket_ms(ticket_ms);
  return chunk_name(out) == name ? std::optional{out} : std::nullopt;
}

result<std::vector<std::string>> children_of(std::string_view id,
                                             std::string_view data) {
  std::vector<std::string> out;
  auto is_valid = is_object_id(id);
  auto size = static_cast<int>(data.size());
  auto add = [&](auto& ids, object_kind kind) {
    for (auto& x : ids) {
      is_valid = is_valid && is_object_id(x, kind);
      out.push_back(x);
    }
  };
  if (proto::FileTree tree; is_object_id(id, object_kind::tree)) {
    is_valid = tree.ParseFromArray(data.data(), size);
    add(tree.pages(), object_kind::page);
  } else if (proto::FilePage page; is_object_id(id, object_kind::page)) {
    is_valid = page.ParseFromArray(data.data(), size);
    for (auto& entry : page.entries())
      add(entry.chunks(), object_kind::chunk);
  }
  if (!is_valid)
    return error{ec::invalid_argument, "a list of files cannot be decoded"};
  std::ranges::sort(out);
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

error object_is_gone(std::string_view id) {
  return {ec::not_found, "the store of files does not have "
                           + short_object_id(id) + "; store the files again"};
}

error object_is_damaged(std::string_view id) {
  return {ec::corrupt_store,
          "the stored chunk " + short_object_id(id) + " is damaged or lost"};
}

} // namespace coppice
