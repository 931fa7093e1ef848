// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/files/input_files.hpp"

#include "runtime/files/file_object.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>

namespace coppice {

namespace {

proto::FileEntry entry_of_input(const proto::InputFiles::File& x) {
  proto::FileEntry out;
  out.set_path(x.path());
  out.set_kind(x.kind());
  auto usual_mode = x.kind() == proto::FileEntry::FILE ? 0644u : 0755u;
  out.set_mode(x.has_mode() ? x.mode() : usual_mode);
  out.set_size(x.size());
  out.set_target(x.target());
  out.set_written_ns(x.written_ns());
  out.set_chunk_bytes(
    static_cast<uint32_t>(std::min<uint64_t>(x.size(), max_message_data)));
  for (auto& hash : x.chunks())
    out.add_chunks(static_cast<char>(object_kind::chunk) + hash);
  return out;
}

/// Returns what is wrong with an entry of *xs*; null if nothing is.
const char* flaw_of_input(const proto::FileEntry& x, const manifest& xs,
                          bool has_chunks) {
  std::string_view path = x.path();
  if (!is_inner_path(path))
    return "must be a relative path without '.', '..' and empty parts";
  if (find_entry(xs, path) != &x)
    return "is given twice";
  for (auto i = path.find('/'); i != path.npos; i = path.find('/', i + 1))
    if (auto* above = find_entry(xs, path.substr(0, i));
        above && above->kind() != proto::FileEntry::FOLDER)
      return "is below something that is not a folder";
  if (x.mode() > 0777)
    return "has a mode above 511, which is 0777";
  if ((x.kind() == proto::FileEntry::LINK) == x.target().empty())
    return "must have a target if it is a link, and only then";
  auto is_hash = [](auto& id) { return is_object_id(id); };
  if (has_chunks
      && !(is_valid_entry(x) && std::ranges::all_of(x.chunks(), is_hash)))
    return "must have a SHA-256 in lower case for each 256 KiB of its size";
  return nullptr;
}

} // namespace

result<manifest> read_input_files(const proto::InputFiles& xs,
                                  bool has_chunks) {
  if (static_cast<size_t>(xs.files_size()) > max_manifest_entries)
    return too_many_files();
  manifest out(static_cast<size_t>(xs.files_size()));
  std::ranges::transform(xs.files(), out.begin(), entry_of_input);
  std::ranges::sort(out, {}, &proto::FileEntry::path);
  for (auto& x : out)
    if (auto* flaw = flaw_of_input(x, out, has_chunks))
      return error{ec::invalid_argument, in_quotes(x.path()) + " " + flaw};
  return out;
}

} // namespace coppice
