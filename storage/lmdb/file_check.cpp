// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/lmdb/file_check.hpp"

#include "runtime/key_codec.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/text/printable.hpp"
#include "storage/lmdb/row_checksum.hpp"
#include "storage/lmdb/tree_walk.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <utility>

namespace coppice {

namespace {

using lmdb_pages::node;

class file_check {
public:
  file_check(const lmdb_file& file, const lmdb_pages::head& head,
             file_findings& out)
    : file_(file),
      head_(head),
      pages_(file, head),
      out_(out) {
    // nop
  }

  result<> run(const check_step& step) {
    auto done = read_tables();
    if (done && step.from.empty())
      done = check_free_pages();
    if (done && !tables_.empty())
      done = read_meta();
    for (auto i = tables_.begin(); done && i != tables_.end(); ++i) {
      auto from = step.from.find(i->first);
      if (from != step.from.end())
        done = check_table(i->first, from->second, step);
      else if (step.from.empty())
        done = check_table(i->first, {}, step);
    }
    return done;
  }

private:
  error damaged_file_error(std::string_view what) const {
    return file_is_damaged(file_.name, what);
  }

  result<> walk_whole_tree(const lmdb_pages::tree& x,
                           const tree_walk::visitor& f) {
    COPPICE_TRY(tree_walk{pages_, x, f}.run({}, check_step{}.bytes_per_table));
    return ok();
  }

  result<> read_tables() {
    return walk_whole_tree(head_.tables, [this](const node& x) -> result<> {
      auto tree = x.is_table ? lmdb_pages::decode_tree(x.value) : std::nullopt;
      if (!tree)
        return damaged_file_error("its list of tables is invalid");
      tables_.emplace(x.key, *tree);
      return ok();
    });
  }

  /// LMDB would overwrite a page that is wrongly listed as free.
  result<> check_free_pages() {
    uint64_t free = 0;
    auto done = walk_whole_tree(head_.free, [&](const node& x) -> result<> {
      auto count = lmdb_pages::number_at(x.value, 0);
      if (count >= x.value.size() / sizeof(count))
        return damaged_file_error("its list of free pages is invalid");
      for (size_t i = 1; i <= count; ++i, ++free)
        COPPICE_TRY(
          pages_.take(lmdb_pages::number_at(x.value, i * sizeof(count))));
      return ok();
    });
    // LMDB need not write the free pages at the end.
    if (done && head_.last_page >= file_.size / head_.page_bytes + free)
      return damaged_file_error("it is shorter than its header says");
    return done;
  }

  result<> read_meta() {
    auto i = tables_.find(meta_table_name);
    if (i == tables_.end())
      return damaged_file_error("the table 'meta' is missing");
    auto done = walk_whole_tree(i->second, [this](const node& x) -> result<> {
      out_.meta.emplace(x.key, x.value);
      return ok();
    });
    tables_.erase(i);
    // An empty file results from a crash during its creation.
    if (!done || (out_.meta.empty() && tables_.empty()))
      return done;
    if (done = read_format_and_checksum_mark(); !done)
      return done;
    lmdb_table meta{meta_table_name, 0};
    for (auto& [key, value] : out_.meta) {
      if (done = check_row(meta, key, value); !done)
        return done;
      if (mark_.covers(meta, key))
        value.erase(0, row_checksum_bytes);
    }
    // Nothing works without these rows.
    if (!out_.bad_rows.empty())
      return file_is_damaged(file_.name, out_.bad_rows.front());
    return ok();
  }

  result<> read_format_and_checksum_mark() {
    auto format = out_.meta.find(format_row_key);
    if (format == out_.meta.end() || format->second.size() != sizeof(uint32_t))
      return damaged_file_error("its format is missing");
    auto number = read_big_endian<uint32_t>(format->second, 0);
    if (auto row = out_.meta.find(checksum_mark_row_key);
        row != out_.meta.end())
      if (std::string_view x = row->second; x.size() > row_checksum_bytes)
        mark_ = decode_checksum_mark(x.substr(row_checksum_bytes))
                  .value_or(checksum_mark{});
    auto needs_mark
      = file_.checksums_from != 0 && number >= file_.checksums_from;
    if (number == 0 || (mark_.exists() ? mark_.format != number : needs_mark))
      return damaged_file_error("its format does not fit its checksums");
    out_.format = number;
    out_.has_checksums = mark_.is_complete;
    return ok();
  }

  result<> check_table(const std::string& name, const std::string& from,
                       const check_step& step) {
    auto& tree = tables_.at(name);
    lmdb_table table{name, tree.flags};
    tree_walk::visitor check = [&](const node& x) -> result<> {
      if (x.is_table)
        return damaged_file_error("a row of the table '" + printable(name)
                                  + "' is invalid");
      auto bad_before = out_.bad_rows.size();
      auto done = check_row(table, x.key, x.value);
      if (done && step.visit && out_.bad_rows.size() == bad_before)
        step.visit(name, x.key,
                   std::string_view{x.value}.substr(
                     mark_.covers(table, x.key) ? row_checksum_bytes : 0));
      return done;
    };
    auto rest = COPPICE_TRY(
      tree_walk{pages_, tree, check}.run(from, step.bytes_per_table));
    if (rest)
      out_.rest.emplace(name, std::move(*rest));
    return ok();
  }

  result<> check_row(const lmdb_table& table, std::string_view key,
                     std::string_view stored) {
    ++out_.rows;
    if (!mark_.covers(table, key))
      return ok();
    row_checksum sum{table, key};
    if (!sum.matches_key(stored))
      return damaged_file_error("a key of the table '" + printable(table.name)
                                + "' has a wrong checksum");
    if (!sum.matches_value(stored))
      out_.bad_rows.push_back({table.name, std::string{key}});
    if (out_.bad_rows.size() > max_bad_rows)
      return file_is_damaged(file_.name, out_.bad_rows.front());
    return ok();
  }

  const lmdb_file& file_;
  const lmdb_pages::head& head_;
  page_reader pages_;
  file_findings& out_;
  std::map<std::string, lmdb_pages::tree, std::less<>> tables_;
  checksum_mark mark_;
};

} // namespace

lmdb_file file_within(int fd, uint64_t offset, uint64_t size,
                      const std::filesystem::path& name,
                      uint32_t checksums_from) {
  auto read = [=](uint64_t at, size_t bytes) {
    return read_part(fd, offset + at,
                     std::min<uint64_t>(bytes, size - std::min(at, size)),
                     name);
  };
  return {name, size, read, checksums_from};
}

std::optional<error> file_findings::damage() const {
  if (broken || bad_rows.empty())
    return broken;
  return file_is_damaged(file, bad_rows.front());
}

file_findings check_file(const lmdb_file& x, const check_step& step) {
  file_findings out{x.name};
  auto bytes = x.read(0, 2 * lmdb_pages::max_page_bytes);
  auto head = bytes ? lmdb_pages::decode_heads(bytes.value()) : std::nullopt;
  auto done = head    ? file_check{x, *head, out}.run(step)
              : bytes ? file_is_damaged(x.name, "its header is invalid")
                      : bytes.error();
  // A read error counts as damage, because the disk has lost that block.
  if (!done)
    out.broken = error{ec::corrupt_store, done.error().message};
  return out;
}

result<file_findings> check_folder(const std::filesystem::path& dir,
                                   uint32_t checksums_from,
                                   const check_step& step) {
  auto name = dir / lmdb_file_name;
  unique_fd fd{::open(name.c_str(), O_RDONLY | O_CLOEXEC)};
  struct stat info{};
  if (fd ? ::fstat(fd.get(), &info) != 0 : errno != ENOENT)
    return file_refusal(name, "cannot be opened", errno);
  if (info.st_size == 0)
    return file_findings{name};
  return check_file(file_within(fd.get(), 0,
                                static_cast<uint64_t>(info.st_size), name,
                                checksums_from),
                    step);
}

} // namespace coppice
