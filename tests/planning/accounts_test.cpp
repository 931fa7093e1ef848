// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/move_book.hpp"
#include "storage/old_formats.hpp"
#include "storage/query/task_query.hpp"
#include "storage/rows/share_rows.hpp"
#include "storage/rows/task_counts.hpp"
#include "tests/storage/machine.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

namespace {

constexpr int64_t hour = 3'600'000;

struct fixture : test::machine {
  explicit fixture(uint32_t format = tables_format) : machine(format) {
    now_ms = (20'000 * 24 + 23) * hour;
    enrol("n1", 1);
  }

  proto::SubmitOutcome::Item submit_as(const std::string& who,
                                       const proto::SubmitCommand::Item& what) {
    proto::Command x;
    x.set_by(who);
    *x.mutable_submit()->add_items() = what;
    return run(x).submit().items(0);
  }

  /// Starts a task with 2 slots, 3 GiB and a GPU.
  proto::TaskRef begin() {
    auto x = item();
    x.set_weight(2);
    x.set_ram_mib(3'072);
    x.set_gpus(1);
    auto id = submit_as("ann", x).id();
    lease(id, 1);
    return id;
  }

  proto::UsageReply usage() const {
    proto::UsageRequest x;
    x.set_by_owner(true);
    return read([&](auto& view) { return sum_usage(view, x, now_ms); });
  }

  proto::Task task_info(const proto::TaskRef& id) const {
    return read(
      [&](auto& view) { return read_task(view, key(id), true).value(); });
  }

  /// Returns whether the leader could preempt the current attempt once it has
  /// run for *after_ms*.
  bool is_preemptible_after(const proto::TaskRef& id, int64_t after_ms) const {
    attempt_key current{key(id), row(id).attempt()};
    lease_book leases{lease_limits{}};
    leases.grant(current, {"n1", 1}, {}, {}, {});
    leases.started(current, now_ms, {});
    std::map<uint32_t, resources> classes{{row(id).task_class(), 1}};
    return read([&](auto& view) {
      return !move_book{}
                .find(view, leases, classes, now_ms + after_ms)
                .empty();
    });
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(accounts_tests, fixture)

CAF_TEST(usage is split by day and counted once and outlasts the task) {
  auto id = begin();
  now_ms += 4 * hour;
  CAF_CHECK(usage().items(0).slot_hours() == 8);
  auto end = ending(id, 1, proto::SUCCEEDED);
  end.set_cpu_ms(6 * hour);
  end.set_peak_memory_bytes(1 << 30);
  finish(end);
  finish(end);
  CAF_REQUIRE(forget({id}, 0).forgotten() == 1);
  auto all = usage();
  auto& x = all.items(0);
  CAF_CHECK(x.name() == "ann" && x.slot_hours() == 8 && x.cpu_hours() == 6);
  CAF_CHECK(x.ram_gib_hours() == 12 && x.peak_ram_gib_hours() == 4);
  CAF_CHECK(x.gpu_hours() == 4 && x.lost_slot_hours() == 0);
  CAF_CHECK(all.days(0).name() == "2024-10-04");
  CAF_CHECK(all.days(0).cpu_hours() == 1.5 && all.days(1).slot_hours() == 6);
}

CAF_TEST(a dead attempt counts until its last sign and is lost after its save) {
  auto id = begin();
  now_ms += 2 * hour;
  save(id, 1, 1, 0, "x", 1);
  now_ms += 9 * hour;
  auto end = ending(id, 1, proto::FAILED);
  end.set_held_ms(3 * hour);
  finish(end);
  CAF_CHECK(usage().items(0).slot_hours() == 6);
  CAF_CHECK(usage().items(0).lost_slot_hours() == 2);
}

CAF_TEST(after a victim has ended the next plan sees only the other victims) {
  move_book moves;
  lease_book leases{lease_limits{}};
  std::map<uint32_t, resources> classes;
  std::vector<attempt_key> keys;
  for (const auto& id : {begin(), begin()}) {
    keys.push_back({key(id), 1});
    leases.grant(keys.back(), {"n1", 1}, {}, {}, {});
    leases.started(keys.back(), now_ms, {});
    classes.emplace(row(id).task_class(), 1);
  }
  auto find_after = [&](int64_t ms) {
    return read([&](auto& view) {
      return moves.find(view, leases, classes, now_ms + ms);
    });
  };
  moves.told(keys[1], now_ms);
  moves.told({keys[0].task, 9}, now_ms);
  auto first = find_after(6'000);
  CAF_REQUIRE(first.size() == 1);
  CAF_CHECK(first[0].key == keys[1] && first[0].is_leaving);
  CAF_CHECK(find_after(7'000).size() == 2);
}

CAF_TEST(a key names the same task for another owner) {
  auto id = submit_as("ann", item("k")).id();
  CAF_CHECK(submit_as("bob", item("k")).duplicate());
  CAF_CHECK(task_info(id).owner() == "ann");
}

CAF_TEST(pieces are counted and know their owner and who cancelled them) {
  auto job = item();
  job.set_pieces(5'000);
  auto piece = submit_as("ann", job).id();
  auto counts = read([](auto& view) { return count_work(view, 0); });
  CAF_CHECK(counts.items(0).waiting() == 5'000);
  proto::Command x;
  *x.mutable_cancel()->add_ids() = piece;
  for (auto* who : {"bob", "too-late"}) {
    x.set_by(who);
    run(x);
  }
  piece.set_sequence(piece.sequence() + 1);
  auto task = task_info(piece);
  CAF_CHECK(task.owner() == "ann" && task.actions_size() == 1);
  CAF_CHECK(task.actions(0).by() == "bob");
}

CAF_TEST(moving aside is no try and ends once a checkpoint was lost) {
  auto id = begin();
  CAF_CHECK(!is_preemptible_after(id, 1'000));
  for (uint32_t attempt : {1, 2}) {
    CAF_CHECK(is_preemptible_after(id, 6'000));
    auto end = ending(id, attempt, proto::FAILED);
    end.set_reason(proto::PREEMPTED);
    end.set_checkpoint_refused(attempt == 2 ? "too large" : "");
    finish(end);
    CAF_CHECK(lease(id, attempt + 1).granted() && row(id).tries() == 0);
  }
  CAF_CHECK(!is_preemptible_after(id, 6'000));
}

CAF_TEST(older tables get no accounts until their format is raised) {
  fixture old{checksums_format};
  auto id = old.begin();
  auto held = [&] {
    return old.read(
      [](auto& view) { return from_room(get_leased(view, 1).room()); });
  };
  CAF_CHECK(old.row(id).owner().empty() && held() == resources{});
  old.raise_format(sharing_format);
  CAF_CHECK((held() == resources{2, 3'072, 1}));
  old.finish(id, 1, proto::SUCCEEDED);
  CAF_CHECK(held() == resources{});
}

CAF_TEST_FIXTURE_SCOPE_END()
