// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Managers crash, lose their disks and are replaced during uploads and
// collection. COPPICE_SEEDS=N runs more seeds.

#include "files/collector.hpp"
#include "files/object_writer.hpp"
#include "runtime/os/files.hpp"
#include "tests/files/simulated_managers.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace coppice::test;

namespace {

class chunk_world : public simulated_managers {
public:
  explicit chunk_world(uint32_t seed) {
    rng.seed(seed);
    loss = 25;
    before = [this](auto&) -> result<> {
      if (rng() % 3 == 0)
        random_manager_event();
      return ok();
    };
  }

  /// Runs random uploads, garbage collections and manager faults.
  /// @returns Whether no acknowledged file was lost.
  bool run(int steps) {
    for (auto i = 0; i < steps; ++i) {
      if (auto what = rng() % 8; what < 2)
        upload();
      else if (what == 2)
        collect();
      else
        random_manager_event();
      if (!all_have_a_copy())
        return false;
    }
    return true;
  }

  /// Lets everything settle, and checks that each manager has exactly the
  /// chunks of the files in use.
  void check_end() {
    before = [](auto&) -> result<> { return ok(); };
    for (auto round = 0; round < 8; ++round) {
      for (auto& [id, x] : managers)
        if (!is_up(id))
          start(id);
      review_members();
      pass(60'000);
      collect();
      for (auto [id, votes] : members)
        run_keeper(id);
    }
    demand(is_settled(), "all managers vote");
    for (auto [id, votes] : members) {
      size_t n = 0;
      for (unsigned i = 0; i < chunk_subfolders; ++i)
        n += managers.at(id).chunks->folder.list(i).size();
      demand(n == live_files_.size(),
             "a manager has each chunk in use, and no other");
    }
    for (auto& [name, data] : live_files_)
      demand(unwrap(read_objects(worker_access(), {id_of(data)})).at(0) == data,
             "a file is as it was stored");
  }

  int replacements = 0;
  int uploads = 0;

private:
  static std::string id_of(const std::string& data) {
    return object_id(object_kind::chunk, data);
  }

  /// Uploads a random file as the input of one of eight triggers. The trigger's
  /// previous input becomes garbage.
  void upload() {
    temp_folder folder;
    auto data = std::to_string(rng());
    data.resize(rng() % 4 == 0 ? 300'000 : 70'000, 'x');
    write_text(folder.path() / "file", data);
    auto stored = store_files(
      worker_access(), unwrap(scan_files({{folder.path(), ""}}, {})).files);
    if (!stored)
      return;
    proto::Command x;
    auto& trigger = *x.mutable_definition()->add_put_triggers();
    trigger.set_name("p/" + std::to_string(rng() % 8));
    auto& files_of_task
      = *trigger.mutable_task()->mutable_exec()->mutable_files();
    files_of_task.add_inputs()->set_tree(stored.value().tree.id());
    demand(!cluster.run(x).definition().has_error(), "the trigger is stored");
    live_files_[trigger.name()] = data;
    ++uploads;
  }

  /// Runs garbage collection once, and ignores any failure.
  void collect() {
    std::ignore = collect_files(worker_access());
  }

  /// Returns the id of a random manager.
  uint64_t any_manager() {
    return std::next(managers.begin(),
                     static_cast<ptrdiff_t>(rng() % managers.size()))
      ->first;
  }

  void random_manager_event() {
    auto id = any_manager();
    switch (rng() % 12) {
      case 0:
        return crash(id);
      case 1:
        return pass(static_cast<int64_t>(rng() % 12'000));
      case 2:
        return replace(id);
      case 3:
      case 4:
      case 5:
        return review_members();
      default:
        return is_up(id) ? run_keeper(id) : start(id);
    }
  }

  /// Returns whether `coppice managers` would show three voters and no other.
  bool is_settled() const {
    return members.size() == 3 && std::ranges::all_of(members, [this](auto& x) {
             return x.votes && managers.contains(x.id)
                    && std::ranges::count(removed, tag_of(x.id)) == 0;
           });
  }

  void replace(uint64_t id) {
    // Shut down for good the managers that have been removed from the group.
    std::erase_if(managers, [this](auto& x) {
      return std::ranges::count(removed, tag_of(x.first)) > 0
             && std::ranges::count(members, x.first, &member_record::id) == 0;
    });
    if (!is_settled() || managers.size() != 3 || !managers.contains(id))
      return;
    ++replacements;
    auto way = rng() % 3;
    if (way < 2)
      lose_disk(id);
    if (way > 0)
      removed.push_back(tag_of(id));
    add_disk(way == 0 ? tag_of(id) : ++last_tag_);
  }

  bool all_have_a_copy() {
    return std::ranges::all_of(live_files_, [this](auto& x) {
      auto row = files_group.read(
        [&](auto& view) { return get_object(view, id_of(x.second)); });
      return row && !row->damaged()
             && std::ranges::any_of(managers, [&](auto& y) {
                  return chunk_folder{y.second.dir / chunks_folder_name}.has(
                    *row);
                });
    });
  }

  /// The contents of the files in use, by the name of the trigger that uses
  /// them.
  std::map<std::string, std::string> live_files_;

  uint32_t last_tag_ = 3;
};

} // namespace

CAF_TEST(no acknowledged file is lost while managers are replaced) {
  auto replacements = 0;
  auto uploads = 0;
  for (auto seed : slow_seeds(4)) {
    CAF_MESSAGE("seed " << seed);
    chunk_world world{seed};
    demand(world.run(300), "a file is lost with seed " + std::to_string(seed));
    world.check_end();
    replacements += world.replacements;
    uploads += world.uploads;
  }
  CAF_MESSAGE(replacements << " replacements, " << uploads << " uploads");
  CAF_CHECK(replays() || is_sanitized || (replacements >= 10 && uploads >= 40));
}

CAF_TEST(the simulation loses files without the gate) {
  auto is_lost = false;
  for (uint32_t seed = 1; seed <= 20 && !is_lost; ++seed) {
    chunk_world world{seed};
    world.has_chunk_gate = false;
    is_lost = !world.run(300);
  }
  CAF_CHECK(is_lost);
}

CAF_TEST(an empty manager fetches many small chunks in each round trip) {
  simulated_managers world;
  temp_folder folder;
  for (auto i = 0; i < 20; ++i)
    write_text(folder.path() / std::to_string(i),
               std::string(i % 2 == 0 ? 300'000 : 70'000, char('a' + i)));
  unwrap(store_files(world.worker_access(),
                     unwrap(scan_files({{folder.path(), ""}}, {})).files));
  for (auto [id, votes] : world.members)
    world.run_keeper(id);
  auto empty = world.add_disk(4);
  auto& chunks = *world.managers.at(empty).chunks;
  for (auto round = 0; round < 20; ++round)
    world.run_keeper(empty);
  CAF_CHECK_EQUAL(chunks.snapshot().chunks_to,
                  world.managers.at(world.leader).chunks->snapshot().chunks_to);
  CAF_CHECK_EQUAL(world.managers.at(empty).keeper->trouble(), "");
  CAF_CHECK_EQUAL(world.chunk_round_trips, 1u);
}

CAF_TEST(a batch is committed beside the next one even if a leader dies) {
  for (auto leader_dies : {false, true}) {
    simulated_managers world;
    auto how = world.worker_access();
    auto to = unwrap(object_writer::open(how));
    auto first = make_object(object_kind::chunk, std::string(70'000, 'a'));
    auto second = make_object(object_kind::chunk, std::string(70'000, 'b'));
    auto is_stored = [&](auto& x) {
      auto found = read_objects(how, {x.id()});
      return found && found.value().at(0) == x.data();
    };
    CAF_REQUIRE(to.put_unflushed({first}));
    CAF_CHECK(!is_stored(first));
    if (leader_dies) {
      // The others have not got the parts.
      for (auto& [id, x] : world.managers)
        x.chunks->folder.remove_abandoned(std::chrono::seconds{-1});
      world.crash(world.leader);
    }
    CAF_REQUIRE(to.put_unflushed({first, second}));
    CAF_CHECK(is_stored(first));
    CAF_CHECK_EQUAL(is_stored(second), leader_dies);
    CAF_REQUIRE(to.flush());
    CAF_CHECK(is_stored(second));
    CAF_CHECK_EQUAL(to.sent_bytes(), 140'000u);
  }
}
