// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/file_options.hpp"

#include "config/node/option_kinds.hpp"
#include "files/s3/calls.hpp"
#include "files/s3/protocol.hpp"

#include <chrono>
#include <optional>
#include <string>

namespace coppice {

namespace {

using namespace option_kinds;

/// Makes an option with a `std::optional` value, for which the keyword *word*
/// means no value.
template <class T, class Field, class Parse, class Print>
option optional_unless_keyword(heading x, const char* value_name,
                               const char* word, Field field, Parse parse,
                               Print print) {
  return make(
    x, value_name, "", field,
    [=](std::string_view text) -> result<std::optional<T>> {
      if (text == word)
        return std::optional<T>{};
      auto value = COPPICE_TRY(parse(text));
      return std::optional<T>{std::move(value)};
    },
    [=](const std::optional<T>& value) {
      return value ? print(*value) : std::string{word};
    });
}

void add_file_store(std::vector<option>& xs) {
  xs.push_back(optional_unless_keyword<proto::Bucket>(
    {"files.store",
     "Where new task files are stored: on the managers, in an S3 bucket, or in "
     "a folder on a shared file system. A worker needs this option only to "
     "access that folder directly."},
    "managers|s3://BUCKET/PREFIX|/PATH", "managers",
    [](auto& x) -> auto& { return x.files.store; }, s3::parse_store,
    s3::describe_store));
  xs.push_back(make(
    {"files.endpoint", "Address of the S3 server, if it is not Amazon's."},
    "URL|aws", "", [](auto& x) -> auto& { return x.files.endpoint; },
    [](std::string_view x) {
      return x == "aws" ? std::string{} : s3::parse_endpoint(x);
    },
    [](const std::string& x) { return x.empty() ? "aws" : x; }));
  xs.push_back(make(
    {"files.region", "Region of the bucket."}, "NAME", "",
    [](auto& x) -> auto& { return x.files.region; }, parse_name,
    [](const std::string& x) { return x; }));
  xs.push_back(file_or_none(
    {"files.keys", "File with the access keys for the bucket, in the format of "
                   "~/.aws/credentials. Managers need this file; a worker "
                   "without it accesses the bucket through the managers."},
    [](auto& x) -> auto& { return x.files.keys; }));
  xs.push_back(yes_or_no(
    {"files.clean_restored",
     "Whether to delete unused objects that the cluster wrote to a bucket "
     "before the cluster was restored from a backup. Enable this only if the "
     "original cluster will never run again."},
    [](auto& x) -> auto& { return x.files.clean_restored; }));
}

void add_file_limits(std::vector<option>& xs) {
  constexpr size_range sizes{uint64_t{1} << 20, uint64_t{1} << 50};
  auto size_or_auto = [&](heading x, auto field) {
    xs.push_back(optional_unless_keyword<uint64_t>(
      x, "SIZE|auto", "auto", field,
      [=](auto text) { return parse_size(text, sizes); }, show_size));
  };
  size_or_auto(
    {"files.max_size",
     "Maximum size of one input, one checkpoint, or the outputs of an attempt. "
     "'auto' is files.max_total, or 1TiB with files.store."},
    [](auto& x) -> auto& { return x.files.max_size_bytes; });
  size_or_auto(
    {"files.max_total",
     "Maximum size of all files on the managers. 'auto' is half of the "
     "smallest manager's disk, and at least 10GiB. Results outlast "
     "history.keep while the store has less than half of this size; for that, "
     "'auto' is 1TiB with files.store."},
    [](auto& x) -> auto& { return x.files.max_total_bytes; });
  xs.push_back(optional_unless_keyword<std::chrono::milliseconds>(
    {"files.grace", "How long files are kept once no task or definition refers "
                    "to them. 'auto' is 10m, or 7d with files.store."},
    "DURATION|auto", "auto", [](auto& x) -> auto& { return x.files.grace; },
    [](auto x) {
      return parse_duration(x,
                            {std::chrono::seconds{2}, std::chrono::days{3650}});
    },
    format_duration));
  size_or_auto(
    {"files.cache",
     "Disk space for a worker's cache of the files that it has downloaded or "
     "uploaded. 'auto' is a tenth of its disk, and at least 2GiB."},
    [](auto& x) -> auto& { return x.files.cache_bytes; });
}

} // namespace

void add_files(std::vector<option>& xs) {
  add_file_store(xs);
  add_file_limits(xs);
}

result<> check_file_options(const node_config& x) {
  auto refuse = [&](const char* key, const std::string& why) {
    return error{ec::invalid_argument, x.where(key) + ": " + why};
  };
  auto& files = x.files;
  auto is_s3 = files.store && files.store->folder().empty();
  if (!is_s3 && !files.endpoint.empty())
    return refuse(
      "files.endpoint",
      files.store ? "has no effect on a folder; it applies only to an S3 bucket"
                  : "has no effect without files.store");
  if (!is_s3 || !x.node.roles.manager)
    return ok();
  if (files.keys.empty())
    return refuse("files.store",
                  "a manager needs files.keys to access this bucket");
  if (auto keys = s3::read_keys(files.keys, files.store->name()); !keys)
    return refuse("files.store", keys.error().message);
  return ok();
}

} // namespace coppice
