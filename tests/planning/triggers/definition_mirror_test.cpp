// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/triggers/definition_mirror.hpp"

#include "storage/rows/definition_tables.hpp"
#include "tests/storage/machine.hpp"
#include "tests/support/seeds.hpp"
#include "tests/support/tiny_batch.hpp"

#include <caf/test/unit_test.hpp>

#include <map>
#include <random>
#include <string>

using namespace coppice;
using namespace coppice::test;

namespace {

/// Returns the definitions in the tables by name, and whether they are paused.
std::map<std::string, std::string> definitions_in(machine& x) {
  return x.read([](const table_view& view) {
    std::map<std::string, std::string> out;
    for_each_definition_behind(view, "", [&](auto& row) {
      out[definition_key(row)] = row.trigger().SerializeAsString()
                                 + row.flow().SerializeAsString()
                                 + row.calendar().SerializeAsString()
                                 + (row.paused() ? " paused" : "");
      return true;
    });
    return out;
  });
}

class pair_of_tables {
public:
  explicit pair_of_tables(uint32_t seed) : random_(seed) {
    // nop
  }

  void change() {
    proto::Command command;
    auto& x = *command.mutable_definition();
    auto name = "p/" + std::to_string(pick(40));
    auto known = definitions_in(cluster_).contains("\x02" + name);
    switch (known ? pick(4) : 0) {
      case 0:
      case 1:
        x.add_put_triggers()->set_name(name);
        x.mutable_put_triggers(0)->mutable_schedule()->add_cron(
          std::to_string(pick(60)) + " * * * *");
        break;
      case 2:
        x.add_remove_triggers(name);
        break;
      default:
        *(pick(2) == 0 ? x.add_pause() : x.add_resume()) = name;
    }
    auto said = cluster_.run(command).definition();
    demand(!said.has_error(), said.error().message());
    news_.add(said.version(), changed_keys(x));
  }

  /// Makes the node fetch changes. A new leader does not know the earlier ones.
  void follow() {
    if (pick(5) == 0)
      news_.begin(cluster_.read([](const table_view& view) {
        return get_count(view, definition_count::version);
      }));
    auto changed = known_ == 0 ? std::nullopt : news_.since(known_ - 1);
    auto limit = tiny_batch(pick(1'000));
    std::string after;
    auto version = news_.version();
    do {
      auto reply = cluster_.read([&](const table_view& view) {
        proto::FollowReply out;
        if (!changed || !add_changes(view, *changed, limit, out))
          add_page(view, after, limit, out);
        demand(static_cast<size_t>(out.definitions_size()) <= limit.items,
               "the answer keeps its limit");
        return out;
      });
      proto::Command command;
      *command.mutable_definition() = node_.read(
        [&](const table_view& view) { return mirror_command(view, reply); });
      auto said = node_.run(command).definition();
      demand(!said.has_error(), said.error().message());
      after = reply.next();
    } while (!after.empty());
    known_ = version + 1;
    demand(definitions_in(cluster_) == definitions_in(node_),
           "both have the same");
  }

  size_t pick(size_t n) {
    return std::uniform_int_distribution<size_t>{0, n - 1}(random_);
  }

private:
  std::mt19937 random_;

  machine cluster_;

  machine node_;

  definition_news news_;

  uint64_t known_ = 0;
};

} // namespace

CAF_TEST(a node has the definitions of the cluster) {
  for (auto seed : seeds(20)) {
    try {
      pair_of_tables x{seed};
      for (auto i = 0; i < 200; ++i) {
        x.change();
        if (x.pick(10) == 0)
          x.follow();
      }
      x.follow();
    } catch (const std::exception& why) {
      CAF_FAIL("COPPICE_SEED=" << seed << ": " << why.what());
    }
  }
}
