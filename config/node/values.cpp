// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/values.hpp"

#include "config/node/quoting.hpp"
#include "runtime/spec/label_rules.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"
#include "tls/certificates.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <optional>

namespace coppice {

namespace {

struct unit {
  std::string_view name;
  uint64_t factor;
};

// In ascending order: `show_size` takes the last that divides.
constexpr auto size_units = std::array{
  unit{"B", 1},
  unit{"KiB", uint64_t{1} << 10},
  unit{"MiB", uint64_t{1} << 20},
  unit{"GiB", uint64_t{1} << 30},
  unit{"TiB", uint64_t{1} << 40},
};

// An empty item stays in the list, so that its parser can refuse it.
std::vector<std::string_view> list_entries(std::string_view text) {
  auto out = split(text, ',');
  for (auto& x : out)
    x = trim(x);
  return out;
}

// Returns whether *text* is a spelling of *x*: GiB, Gi, GB or G, in any case.
bool names_unit(std::string_view text, const unit& x) {
  auto is = [text](std::string_view name) {
    return text.size() == name.size() && mentions(text, name);
  };
  return is(x.name) || is(x.name.substr(0, 1)) || is(x.name.substr(0, 2))
         || (x.factor > 1 && is(std::string{x.name.front(), 'B'}));
}

// Returns the bytes that the digits after a point stand for, rounded down.
std::optional<uint64_t> fraction_of(std::string_view digits, uint64_t factor) {
  if (digits.empty() || digits.find('.') != digits.npos || factor == 1)
    return std::nullopt;
  uint64_t bytes = 0;
  for (auto i = digits.rbegin(); i != digits.rend(); ++i)
    bytes = (bytes + static_cast<uint64_t>(*i - '0') * factor) / 10;
  return bytes;
}

std::optional<uint64_t> parse_bytes(std::string_view text) {
  auto number = text.substr(0, text.find_first_not_of("0123456789."));
  auto y = std::ranges::find_if(size_units, [&](auto& x) {
    return names_unit(trim(text.substr(number.size())), x);
  });
  if (y == size_units.end() || number.empty())
    return std::nullopt;
  auto point = std::min(number.find('.'), number.size());
  auto whole = point == 0 ? 0 : parse_number<uint64_t>(number.substr(0, point));
  auto part = point + 1 >= number.size() && point > 0
                ? 0
                : fraction_of(number.substr(point + 1), y->factor);
  if (!whole || !part
      || *whole > std::numeric_limits<uint64_t>::max() / y->factor)
    return std::nullopt;
  return *whole * y->factor + *part;
}

// Returns whether *text* can be a host; the resolver has the last word.
bool is_host(std::string_view text, bool in_brackets) {
  if (text.empty() || text.size() > 253)
    return false;
  for (auto c : text) {
    if (!is_name({&c, 1}, 1) && !(in_brackets && (c == ':' || c == '%')))
      return false;
  }
  return true;
}

} // namespace

error refuse_value(std::string_view text, const std::string& why) {
  return {ec::invalid_argument, in_quotes(text) + " " + why};
}

// -- numbers ------------------------------------------------------------------

result<uint64_t> parse_count(std::string_view text, count_range allowed) {
  auto x = parse_number<uint64_t>(text);
  if (!x || *x < allowed.least || *x > allowed.most)
    return refuse_value(text, "is not a whole number from "
                                + std::to_string(allowed.least) + " to "
                                + std::to_string(allowed.most));
  return *x;
}

result<uint64_t> parse_size(std::string_view text, size_range allowed) {
  auto x = parse_bytes(text);
  if (!x || *x < allowed.least || *x > allowed.most)
    return refuse_value(text, "is not a size from " + show_size(allowed.least)
                                + " to " + show_size(allowed.most)
                                + ", such as 64KiB or 1GiB");
  return *x;
}

result<std::chrono::milliseconds> parse_duration(std::string_view text,
                                                 duration_range allowed) {
  auto x = parse_duration(text);
  if (!x || x.value() > allowed.most || x.value() < allowed.least)
    return refuse_value(text, "is not a duration from "
                                + format_duration(allowed.least) + " to "
                                + format_duration(allowed.most)
                                + ", such as 500ms, 90s or 1h30m");
  return x;
}

// -- words --------------------------------------------------------------------

result<std::optional<daily_hours>> parse_daily_hours(std::string_view text) {
  if (text == "never")
    return std::optional<daily_hours>{};
  auto time = [](std::string_view x) -> std::optional<std::chrono::minutes> {
    if (x.size() != 5 || x[2] != ':')
      return std::nullopt;
    auto hours = parse_number<uint64_t>(x.substr(0, 2));
    auto minutes = parse_number<uint64_t>(x.substr(3));
    if (!hours || !minutes || *hours > 24 || *minutes > 59
        || (*hours == 24 && *minutes > 0))
      return std::nullopt;
    return std::chrono::minutes{*hours * 60 + *minutes};
  };
  auto from = time(text.substr(0, 5));
  auto to
    = text.size() == 11 && text[5] == '-' ? time(text.substr(6)) : std::nullopt;
  if (!from || !to || *from == *to)
    return refuse_value(
      text, "is neither a time range, such as 08:00-18:00, nor 'never'");
  return std::optional{daily_hours{*from, *to}};
}

result<bool> parse_bool(std::string_view text) {
  if (text == "yes" || text == "true")
    return true;
  if (text == "no" || text == "false")
    return false;
  return refuse_value(text, "is neither 'yes' nor 'no'");
}

result<std::string> parse_name(std::string_view text) {
  if (!is_name(text, 64))
    return refuse_value(
      text, "is not a valid name; use 1 to 64 characters of A-Z a-z 0-9 . _ -");
  return std::string{text};
}

result<node_roles> parse_roles(std::string_view text) {
  node_roles roles{.manager = false, .worker = false};
  for (auto x : list_entries(text)) {
    auto* role = x == "manager"   ? &roles.manager
                 : x == "worker"  ? &roles.worker
                 : x == "gateway" ? &roles.gateway
                                  : nullptr;
    if (!role)
      return refuse_value(x, "is not a role: 'manager', 'worker' or 'gateway'");
    if (*role)
      return refuse_value(x, "is listed twice");
    *role = true;
  }
  return roles;
}

result<log_level> parse_log_level(std::string_view text) {
  for (auto x :
       {log_level::debug, log_level::info, log_level::warn, log_level::error}) {
    if (text == to_string(x))
      return x;
  }
  return refuse_value(text,
                      "is not a log level: 'debug', 'info', 'warn' or 'error'");
}

result<std::map<std::string, std::string>> parse_labels(std::string_view text) {
  std::map<std::string, std::string> result;
  for (auto x : list_entries(text)) {
    auto equals = x.find('=');
    auto key = trim(x.substr(0, equals));
    if (equals == std::string_view::npos)
      return refuse_value(x, "is not a label of the form key=value");
    std::string value{trim(x.substr(equals + 1))};
    if (auto okay = check_node_label(std::string{key} + '=' + value); !okay)
      return refuse_value(x, "is not valid: " + okay.error().message);
    if (!result.emplace(key, value).second)
      return refuse_value(key, "is the key of two labels");
  }
  return result;
}

result<device_list> parse_devices(std::string_view text) {
  device_list out{std::in_place};
  if (text == "auto")
    out.reset();
  if (text == "auto" || text == "none")
    return out;
  for (auto x : list_entries(text)) {
    auto is_uuid = (x.starts_with("GPU-") || x.starts_with("MIG-"))
                   && is_name(x, 128, "-/");
    auto index = parse_number<uint64_t>(x);
    if (!is_uuid && !index)
      return refuse_value(x, "is not the index or UUID of a GPU; write 0,1 for "
                             "the first two, or auto");
    auto name = index ? std::to_string(*index) : std::string{x};
    if (std::ranges::count(*out, name) > 0)
      return refuse_value(x, "is in the list twice");
    out->push_back(name);
  }
  return out;
}

std::string show_devices(const device_list& xs) {
  if (!xs || xs->empty())
    return xs ? "none" : "auto";
  return join(*xs, ",");
}

// -- addresses ----------------------------------------------------------------

result<host_port> parse_host_port(std::string_view text) {
  auto colon = text.rfind(':');
  auto host = text.substr(0, colon);
  auto in_brackets
    = host.size() > 2 && host.front() == '[' && host.back() == ']';
  if (in_brackets)
    host = host.substr(1, host.size() - 2);
  if (colon == std::string_view::npos || !is_host(host, in_brackets))
    return refuse_value(text, "is not an address of the form HOST:PORT");
  auto port = parse_number<uint64_t>(text.substr(colon + 1));
  if (!port || *port > std::numeric_limits<uint16_t>::max())
    return refuse_value(text, "has no port from 0 to 65535");
  return host_port{std::string{host}, static_cast<uint16_t>(*port)};
}

result<std::vector<host_port>> parse_host_ports(std::string_view text) {
  std::vector<host_port> result;
  for (auto x : list_entries(text)) {
    auto address = COPPICE_TRY(parse_host_port(x));
    if (address.port == 0)
      return refuse_value(x, "has port 0, which nobody can connect to");
    result.push_back(std::move(address));
  }
  return result;
}

result<host_port> parse_advertised(std::string_view text) {
  if (text.empty())
    return host_port{"", 0};
  auto has_port = text.find(':') != text.npos && text.back() != ']';
  auto out = parse_host_port(std::string{text} + (has_port ? "" : ":0"));
  if (!out || is_wildcard(out.value()))
    return refuse_value(text, "is not the HOST or HOST:PORT of one machine; an "
                              "IPv6 address needs brackets");
  return out;
}

result<std::vector<std::string>> parse_hosts(std::string_view text) {
  constexpr size_t most = tls::max_hosts / 4;
  std::vector<std::string> result;
  for (auto x : list_entries(text))
    if (!tls::is_host(result.emplace_back(x)))
      return refuse_value(x, "is not a host name or an address");
  if (result.size() > most)
    return refuse_value(text,
                        "has more than " + std::to_string(most) + " hosts");
  return result;
}

result<std::vector<std::string>>
parse_variable_patterns(std::string_view text) {
  std::vector<std::string> result;
  for (auto x : list_entries(text))
    if (result.emplace_back(x).find_first_of(" \t=$?[\\") != std::string::npos)
      return refuse_value(x, "is not the name of a variable");
  return result;
}

result<std::vector<node_config::manager_address>>
parse_managers(std::string_view text) {
  std::vector<node_config::manager_address> result;
  for (auto x : list_entries(text)) {
    auto equals = x.find('=');
    auto name = trim(x.substr(0, equals));
    if (equals == std::string_view::npos || !is_name(name, 64))
      return refuse_value(x, "is not a manager of the form NAME=HOST:PORT");
    auto address = COPPICE_TRY(parse_host_port(trim(x.substr(equals + 1))));
    if (address.port == 0)
      return refuse_value(x, "has port 0, which nobody can connect to");
    for (auto& y : result)
      if (y.node == name)
        return refuse_value(name, "is the name of two managers");
    result.push_back({std::string{name}, std::move(address)});
  }
  return result;
}

// -- rendering ----------------------------------------------------------------

std::string show_size(uint64_t bytes) {
  auto best = size_units.front();
  for (auto& x : size_units) {
    if (bytes != 0 && bytes % x.factor == 0)
      best = x;
  }
  return std::to_string(bytes / best.factor) + std::string{best.name};
}

std::string show_daily_hours(const std::optional<daily_hours>& x) {
  if (!x)
    return "never";
  auto time = [](std::chrono::minutes y) {
    auto two = [](auto z) { return (z < 10 ? "0" : "") + std::to_string(z); };
    return two(y.count() / 60) + ':' + two(y.count() % 60);
  };
  return time(x->from) + '-' + time(x->to);
}

std::string show_host_ports(const std::vector<host_port>& xs) {
  return join(xs, ",", [](auto& x) { return to_string(x); });
}

std::string show_managers(const std::vector<node_config::manager_address>& xs) {
  return join(xs, ",",
              [](auto& x) { return x.node + "=" + to_string(x.address); });
}

std::string show_labels(const std::map<std::string, std::string>& xs) {
  return join(xs, ",", [](auto& x) { return x.first + "=" + x.second; });
}

result<uid_range> parse_uid_range(std::string_view text) {
  auto dash = text.find('-');
  auto first = parse_number<uint32_t>(text.substr(0, dash)).value_or(0);
  auto last = parse_number<uint32_t>(text.substr(dash + 1)).value_or(0);
  if (dash != text.npos && first >= 1'000 && first <= last && last < 1u << 31)
    return uid_range{first, last};
  return error{ec::invalid_argument,
               in_quotes(text)
                 + " is not a range such as 200000-265535, from 1000 to "
                   "2147483647"};
}

} // namespace coppice
