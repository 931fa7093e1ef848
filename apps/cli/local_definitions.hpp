// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/local_inputs.hpp"
#include "apps/cli/local_sheet.hpp"
#include "config/definitions/definition_file.hpp"

#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

/// Returns the folder against which a definition's relative paths are resolved.
std::filesystem::path folder_of_file(const std::string& file);

/// Parses a definition file, without reading its tables or checking it.
result<definition_file> parse_definitions(const std::string& file);

/// Reads and uploads the tables and input files that definitions name. Each
/// *base* is the folder against which their relative paths are resolved.
class local_definitions {
public:
  /// Replaces the `table` of each job with the rows of that file, and marks the
  /// row files of that job and its followers. Only `store` completes the flow.
  /// @returns An error that begins with the key.
  result<> read_tables(proto::Flow& x, const std::filesystem::path& base);

  /// Reads the tables of *x*, and checks all that needs no cluster.
  result<> read(definition_file& x);

  /// Finds and checks the input files of *x*, without contacting the cluster.
  /// @pre `read` has succeeded.
  result<> scan(const definition_file& x, std::vector<std::string>& warnings);

  /// Uploads long tables, and the inputs that have no tree yet. Prints errors.
  cli_result<> store(context& ctx, proto::Flow& x,
                     const std::filesystem::path& base);

  cli_result<> store(context& ctx, proto::Trigger& x,
                     const std::filesystem::path& base);

private:
  /// @returns Whether all jobs with these rows can read them from the store.
  result<bool> read_job_table(proto::Flow& flow, proto::FlowJob& x,
                              const std::filesystem::path& base);

  /// Returns the table that a job has or follows; null if none was read.
  local_sheet* sheet_of(const proto::Flow& flow, const proto::FlowJob& x) const;

  local_inputs inputs_;

  /// By the names of flow and job.
  std::map<std::pair<std::string, std::string>, std::shared_ptr<local_sheet>>
    sheets_;
};

} // namespace coppice
