// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_access.hpp"
#include "files/file_scan.hpp"
#include "runtime/files/manifest.hpp"
#include "runtime/spec/item_table.hpp"

#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <tuple>
#include <unordered_map>
#include <vector>

namespace coppice {

class hash_cache;

/// Maximum size of the file of a table.
inline constexpr size_t max_sheet_bytes = size_t{256} << 20;

/// A table on the user's machine, and the files that its rows name.
class local_sheet {
public:
  /// Lists the files at a path, which is relative to a folder.
  using scanner = std::function<result<file_scan>(
    const std::string&, const std::filesystem::path&)>;

  /// Reads the rows, marks the row files of *tasks*, and replaces each cell
  /// that is such an input with the path at which its file arrives.
  /// @param file Where *text* comes from. Cells are relative to its folder.
  /// @param tasks The job that has the table, then those that follow it.
  /// @returns An error that begins with the name of the file.
  static result<local_sheet>
  read(std::string_view text, const std::filesystem::path& file,
       const std::vector<proto::TaskSpec*>& tasks, table_options how);

  /// Its rows may be taken; `scan` and `store` do not need them.
  proto::Table& table() {
    return table_;
  }

  /// Finds and checks the row files of one of the tasks.
  /// @param warnings Receives a few of those for files not scanned before.
  /// @returns An error that begins with the name of the file, and the line.
  result<> scan(const proto::TaskFiles& x, const scanner& list,
                std::vector<std::string>& warnings);

  /// Uploads the files of a row input, and returns their tree. Reads no file
  /// that it has uploaded before.
  /// @pre `scan(of)` has succeeded.
  result<std::string> store(const file_access& how, const proto::TaskFiles& of,
                            const proto::FileInput& x, hash_cache* hashes);

private:
  using file_identity = std::tuple<uint64_t, uint64_t, int64_t, int64_t>;

  using scans_by_path
    = std::unordered_map<std::string, std::vector<scanned_file>>;

  result<> parse(std::string_view text,
                 const std::vector<proto::TaskSpec*>& tasks, table_options how);

  result<> set_arrival_paths(const std::string& input);

  result<> scan_paths(const std::vector<std::string>& paths,
                      const scanner& list, scans_by_path& out,
                      std::vector<std::string>& warnings) const;

  result<> check_collisions(const std::vector<std::string>& xs,
                            const std::vector<std::string>& ys) const;

  error refuse_row(size_t row, const std::string& what) const;

  error with_name(const error& x) const;

  std::string name_;

  std::filesystem::path folder_;

  proto::Table table_;

  /// For the path of each row input: the local path in each row, or none.
  std::map<std::string, std::vector<std::string>> paths_;

  /// By the options that leave files out.
  std::map<std::string, scans_by_path> scans_;

  /// The entries of the uploaded files.
  std::map<file_identity, proto::FileEntry> contents_;
};

} // namespace coppice
