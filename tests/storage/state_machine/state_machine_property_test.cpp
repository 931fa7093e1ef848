// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/old_formats.hpp"
#include "tests/storage/random_entries.hpp"
#include "tests/storage/table_laws.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <random>
#include <string>
#include <vector>

using namespace coppice;
using test::demand;

namespace {

std::string bytes(const std::vector<proto::Outcome>& xs) {
  std::string out;
  for (auto& x : xs)
    out += x.SerializeAsString() + "|";
  return out;
}

/// A machine that flushes and crashes at random, and replays its log.
class shaky_replica {
public:
  shaky_replica(uint32_t seed, uint32_t format)
    : rng_(seed),
      machine_(options(static_cast<uint32_t>(rng_()), format)) {
    // nop
  }

  std::string apply(const proto::Entry& entry) {
    log_.push_back(entry);
    if (rng_() % 12 == 0)
      fall_over();
    if (rng_() % 8 == 0)
      test::unwrap(machine_.store().flush_now());
    return bytes(machine_.apply(log_.size(), entry));
  }

  const test::machine& machine() const {
    return machine_;
  }

  test::machine& machine() {
    return machine_;
  }

private:
  static tables_options options(uint32_t dice, uint32_t format) {
    auto x = test::quick_tables(format);
    x.max_keys = 1 + dice % 60;
    return x;
  }

  void fall_over() {
    machine_.reopen();
    auto from = machine_.store().applied();
    demand(from < log_.size(), "nothing is applied that was not in the log");
    for (auto i = from + 1; i < log_.size(); ++i)
      machine_.apply(i, log_[i - 1]);
  }

  std::minstd_rand rng_;
  test::machine machine_;
  std::vector<proto::Entry> log_;
};

void run(uint32_t seed, int entries) {
  auto format = seed % 2 == 0 ? first_tables_format : tables_format;
  auto options = test::quick_tables(format);
  options.max_keys = 1'000'000; // Never flushes.
  test::machine steady{options};
  shaky_replica shaky{seed * 31 + 7, format};
  test::random_entries random{seed, steady};
  test::table_laws law;
  for (auto i = 1; i <= entries; ++i) {
    auto entry = random.next();
    // Parsed, as if it had been received.
    proto::Entry received;
    demand(received.ParseFromString(entry.SerializeAsString()), "parse");
    auto outcomes = steady.apply(static_cast<uint64_t>(i), entry);
    demand(bytes(outcomes) == shaky.apply(received), "equal outcomes");
    law.look(steady, entry, outcomes);
    if (i % 8 == 0)
      demand(test::dump(steady.store()) == test::dump(shaky.machine().store()),
             "equal tables");
  }
  test::unwrap(shaky.machine().store().flush_now());
  shaky.machine().reopen();
  demand(test::dump(steady.store()) == test::dump(shaky.machine().store()),
         "equal tables after a flush and a new start");
}

} // namespace

CAF_TEST(random commands keep the rules on each replica alike) {
  for (auto seed : test::slow_seeds(300)) {
    try {
      run(seed, 64);
    } catch (std::exception& e) {
      CAF_FAIL("seed " << seed << ": " << e.what());
    }
  }
}

CAF_TEST(long histories keep the rules as well) {
  for (auto seed : test::slow_seeds(2)) {
    try {
      run(1'000'000 + seed, test::is_sanitized ? 300 : 1'500);
    } catch (std::exception& e) {
      CAF_FAIL("seed " << seed << ": " << e.what());
    }
  }
}
