// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/node/node_config.hpp"
#include "runtime/error.hpp"
#include "runtime/os/uid_range.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// How values are written in config files and on command lines. Strict: whatever
// is not fully understood is refused. Every parser returns `invalid_argument`
// with a clause that begins with the quoted text: "'many' is not ...".

namespace coppice {

/// Smallest and largest allowed value, both inclusive.
template <class T>
struct range {
  T least;
  T most;
};

using count_range = range<uint64_t>;
using size_range = range<uint64_t>;
using duration_range = range<std::chrono::milliseconds>;

/// Returns the error of a value: the quoted text, and *why* it cannot be used.
error refuse_value(std::string_view text, const std::string& why);

/// Parses a whole number, e.g. `16`.
result<uint64_t> parse_count(std::string_view text, count_range allowed);

/// Parses a size in bytes with its unit: `64KiB` or `1.5G`; B, KiB, MiB, GiB or
/// TiB. `G`, `GB` and `Gi` mean GiB, and likewise for the others, in any case.
result<uint64_t> parse_size(std::string_view text, size_range allowed);

/// Parses a duration as `parse_duration` of runtime/text/duration.hpp does.
result<std::chrono::milliseconds> parse_duration(std::string_view text,
                                                 duration_range allowed);

/// Parses hours of the day, `08:00-18:00`; `never` for none.
result<std::optional<daily_hours>> parse_daily_hours(std::string_view text);

/// Parses `yes`, `true`, `no` or `false`.
result<bool> parse_bool(std::string_view text);

/// Parses a name of 1 to 64 characters of `A-Za-z0-9._-`.
result<std::string> parse_name(std::string_view text);

/// Parses `HOST:PORT`, with IPv6 addresses in brackets.
result<host_port> parse_host_port(std::string_view text);

/// Parses addresses separated by commas; refuses port 0.
result<std::vector<host_port>> parse_host_ports(std::string_view text);

/// Parses `HOST` or `HOST:PORT` of one machine, or nothing; no port is 0.
result<host_port> parse_advertised(std::string_view text);

/// Parses names and addresses for a certificate, separated by commas.
result<std::vector<std::string>> parse_hosts(std::string_view text);

/// Names of variables, separated by commas, in which `*` stands for any text.
result<std::vector<std::string>> parse_variable_patterns(std::string_view text);

/// Parses `NAME=HOST:PORT`, separated by commas.
/// @returns An error also if a name occurs twice.
result<std::vector<node_config::manager_address>>
parse_managers(std::string_view text);

/// Parses one or more of `manager`, `worker` and `gateway`, separated by
/// commas.
result<node_roles> parse_roles(std::string_view text);

/// Parses `debug`, `info`, `warn` or `error`.
result<log_level> parse_log_level(std::string_view text);

/// Parses labels as `check_node_label` allows them, separated by commas.
result<std::map<std::string, std::string>> parse_labels(std::string_view text);

/// Renders *bytes* as `parse_size` reads it, in the largest unit that fits.
std::string show_size(uint64_t bytes);

/// Renders *x* as `parse_daily_hours` reads it.
std::string show_daily_hours(const std::optional<daily_hours>& x);

/// Renders *xs* as `parse_host_ports` reads it.
std::string show_host_ports(const std::vector<host_port>& xs);

/// Renders *xs* as `parse_managers` reads it.
std::string show_managers(const std::vector<node_config::manager_address>& xs);

/// Renders *xs* as `parse_labels` reads it.
std::string show_labels(const std::map<std::string, std::string>& xs);

/// Names of GPUs; absent for "auto".
using device_list = std::optional<std::vector<std::string>>;

/// Parses "auto", "none", or indexes and UUIDs with commas between them.
result<device_list> parse_devices(std::string_view text);

std::string show_devices(const device_list& xs);

/// Parses "FIRST-LAST", without the uids of the system.
result<uid_range> parse_uid_range(std::string_view text);

} // namespace coppice
