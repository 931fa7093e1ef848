// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/calendar/time_zones.hpp"

#include "runtime/text/date_time.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <cctz/civil_time.h>
#include <cctz/time_zone.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <mutex>
#include <system_error>
#include <utility>
#include <vector>

namespace coppice {

struct time_zone::rules {
  std::string name;
  cctz::time_zone zone;
};

namespace {

using moment = cctz::time_point<cctz::seconds>;

/// About 10,000 years around 1970: far from any overflow.
constexpr int64_t furthest = 315'576'000'000;

int64_t bounded(int64_t seconds) {
  return std::clamp(seconds, -furthest, furthest);
}

moment to_moment(int64_t seconds) {
  return moment{cctz::seconds{bounded(seconds)}};
}

int64_t to_seconds(moment x) {
  return x.time_since_epoch().count();
}

int64_t to_seconds(const cctz::civil_second& x) {
  return x - cctz::civil_second{};
}

// -- names --------------------------------------------------------------------

/// Names as the database spells them, by their folded form.
using zone_names = std::map<std::string, std::string>;

/// Returns *name* in the folded form by which zones are looked up.
std::string fold(std::string_view name) {
  auto result = to_lower(trim(name, ascii_white_space));
  std::ranges::replace(result, ' ', '_');
  return result;
}

/// Returns the folder from which cctz reads zones.
std::string zone_folder() {
  auto* folder = std::getenv("TZDIR");
  return folder && *folder ? folder : "/usr/share/zoneinfo";
}

zone_names list_zones() {
  namespace fs = std::filesystem;
  zone_names result{{"utc", "UTC"}};
  auto folder = zone_folder();
  std::error_code failed;
  fs::recursive_directory_iterator i{folder, failed};
  for (; !failed && i != fs::recursive_directory_iterator{};
       i.increment(failed)) {
    auto name = i->path().lexically_relative(folder).string();
    // Besides the zones there are other versions of them ("right/", "posix/")
    // and tables ("zone.tab").
    auto is_zone
      = name[0] >= 'A' && name[0] <= 'Z' && name.find('.') == std::string::npos;
    std::error_code ignored;
    if (!is_zone)
      i.disable_recursion_pending();
    else if (i->is_regular_file(ignored))
      result.emplace(fold(name), name);
  }
  return result;
}

/// Returns the zones of this machine. It may get more while the process runs,
/// so they are listed again, at most once a second, if *wanted* is missing.
std::shared_ptr<const zone_names> known_zones(const std::string& wanted) {
  static std::mutex lock;
  static std::shared_ptr<const zone_names> known;
  static std::chrono::steady_clock::time_point listed;
  std::lock_guard guard{lock};
  if (known && known->contains(wanted))
    return known;
  auto now = std::chrono::steady_clock::now();
  if (!known || now - listed >= std::chrono::seconds{1}) {
    known = std::make_shared<const zone_names>(list_zones());
    listed = now;
  }
  return known;
}

/// Returns the zone that a folded name probably means; empty if there is none.
std::string propose_zone(const std::string& folded, const zone_names& known) {
  // "Berlin" alone is compared with the cities.
  auto whole = folded.find('/') != std::string::npos;
  zone_names candidates;
  for (auto& [key, name] : known)
    candidates.emplace(whole ? key : key.substr(key.rfind('/') + 1), name);
  std::vector<std::string> keys;
  for (auto& [key, name] : candidates)
    keys.push_back(key);
  auto found = candidates.find(nearest(folded, keys));
  return found == candidates.end() ? "" : found->second;
}

error no_zone(std::string_view name, const std::string& folded,
              const zone_names& known) {
  auto what = "there is no time zone " + in_quotes(name);
  if (known.size() == 1)
    return {ec::invalid_argument,
            what + ": " + zone_folder() + " has none; install tzdata"};
  // "PST" is not a typo of "EST", nor "GMT+2" of "GMT+0".
  constexpr size_t longest_abbreviation = 5;
  auto is_place = folded.size() > longest_abbreviation
                  && folded.find_first_of("0123456789") == std::string::npos;
  auto proposed = is_place ? propose_zone(folded, known) : "";
  return {ec::invalid_argument,
          what
            + (proposed.empty() ? "; write a place, such as 'Europe/Berlin'"
                                : "; did you mean '" + proposed + "'?")};
}

} // namespace

// -- constructors, destructors, and assignment operators ----------------------

time_zone::time_zone() {
  static const auto utc
    = std::make_shared<const rules>(rules{"UTC", cctz::utc_time_zone()});
  rules_ = utc;
}

time_zone::time_zone(std::shared_ptr<const rules> x) : rules_{std::move(x)} {
  // nop
}

result<time_zone> time_zone::find(std::string_view name) {
  auto folded = fold(name);
  if (folded.empty() || folded == "utc")
    return time_zone{};
  // cctz also accepts paths, so it only gets names from the list.
  auto known = known_zones(folded);
  auto found = known->find(folded);
  cctz::time_zone zone;
  if (found == known->end() || !cctz::load_time_zone(found->second, &zone))
    return no_zone(name, folded, *known);
  return time_zone{std::make_shared<const rules>(rules{found->second, zone})};
}

result<> expect_zone(std::string_view name, const std::string& where) {
  auto folded = fold(name);
  if (folded.empty()
      || (known_zones(folded)->contains(folded) && time_zone::find(name)))
    return ok();
  return error{ec::system_failure,
               "the time zone " + in_quotes(name) + " is missing on " + where
                 + "; install tzdata there, or tzdata-legacy for old names"};
}

// -- properties ---------------------------------------------------------------

std::string time_zone::name() const {
  return rules_->name;
}

std::string time_zone::format(int64_t seconds) const {
  return cctz::format("%E4Y-%m-%dT%H:%M:%S%Ez", to_moment(seconds),
                      rules_->zone);
}

std::string time_zone::format(int64_t seconds,
                              const std::string& pattern) const {
  return cctz::format(pattern, to_moment(seconds), rules_->zone);
}

std::string time_zone::local_text(int64_t seconds) const {
  return cctz::format("%E4Y-%m-%dT%H:%M:%S", to_moment(seconds), rules_->zone);
}

std::string time_zone::abbreviation(int64_t seconds) const {
  return rules_->zone.lookup(to_moment(seconds)).abbr;
}

bool time_zone::is_repeated(int64_t seconds) const {
  return from_local(to_local(seconds)) < bounded(seconds);
}

// -- conversions --------------------------------------------------------------

result<int64_t> time_zone::parse(std::string_view text, rounding how) const {
  auto x = read_date_time(std::string{text});
  if (!x)
    return error{
      ec::invalid_argument,
      in_quotes(text)
        + " is not a date or time, such as '2026-12-24', '2026-12-24 "
          "18:00' or '2026-12-24T18:00+01:00'"};
  auto seconds = x->offset ? x->local - *x->offset : from_local(x->local);
  return x->has_fraction && how == rounding::up ? seconds + 1 : seconds;
}

int64_t time_zone::to_local(int64_t seconds) const {
  return bounded(seconds) + rules_->zone.lookup(to_moment(seconds)).offset;
}

int64_t time_zone::from_local(int64_t local) const {
  return to_seconds(
    cctz::convert(cctz::civil_second{} + bounded(local), rules_->zone));
}

int64_t time_zone::latest_local(int64_t seconds) const {
  auto local = to_local(seconds);
  cctz::time_zone::civil_transition change;
  // This only finds changes before a moment, not at it.
  if (!rules_->zone.prev_transition(to_moment(bounded(seconds) + 1), &change))
    return local;
  return std::max(local, to_seconds(change.from) - 1);
}

std::optional<int64_t> time_zone::next_change(int64_t seconds) const {
  cctz::time_zone::civil_transition change;
  if (!rules_->zone.next_transition(to_moment(seconds), &change))
    return std::nullopt;
  return to_seconds(rules_->zone.lookup(change.to).trans);
}

} // namespace coppice
