// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/collector.hpp"

#include "files/task_outputs.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/spec/submit_item.hpp"
#include "storage/query/file_query.hpp"
#include "tests/files/memory_cluster.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <limits>
#include <random>
#include <string>
#include <tuple>

using namespace coppice;
using namespace coppice::test;

namespace {

constexpr int64_t grace_ms = 10'000;

struct store_world : memory_cluster {
  /// Stores a tree of two files that contain the numbers *a* and *b*. Tests use
  /// few numbers, so trees share chunks and deleted trees get stored again.
  result<std::string> store_texts(size_t a, size_t b) {
    temp_folder folder;
    write_text(folder.path() / "a", std::to_string(a));
    write_text(folder.path() / "b", std::to_string(b));
    for (auto* name : {"a", "b"})
      std::filesystem::last_write_time(folder.path() / name, {});
    auto stored = store(folder.path());
    return stored ? result<std::string>{stored.value().tree.id()}
                  : stored.error();
  }

  /// Checks that the store has *tree*, as a leader does before it proposes a
  /// command that refers to the tree.
  bool confirm_stored(const std::string& tree) {
    proto::Request x;
    x.mutable_store_files()->add_ids(tree);
    return unwrap(answer(x)).store_files().missing().empty();
  }

  proto::TaskRef submit(const std::string& tree) {
    proto::TaskSpec spec;
    spec.set_kind("exec");
    spec.mutable_exec()->mutable_files()->add_inputs()->set_tree(tree);
    auto item = machine::item();
    describe_spec(spec, item);
    return shard.submit(item).id();
  }

  /// Attaches *tree* to an attempt, as its checkpoint or its outputs.
  result<proto::Reply> attach(const proto::TaskRef& id, uint32_t attempt,
                              const std::string& tree, bool is_checkpoint) {
    proto::Request x;
    x.mutable_attach_files()->set_id(to_string(key(id)));
    x.mutable_attach_files()->set_attempt(attempt);
    x.mutable_attach_files()->mutable_tree()->set_id(tree);
    x.mutable_attach_files()->set_is_checkpoint(is_checkpoint);
    return answer(x);
  }

  proto::Error save(const proto::TaskRef& id, uint32_t attempt,
                    const std::string& tree) {
    proto::Command x;
    *x.mutable_checkpoint()->mutable_id() = id;
    x.mutable_checkpoint()->set_attempt(attempt);
    x.mutable_checkpoint()->set_version(++versions);
    x.mutable_checkpoint()->set_tree(tree);
    x.mutable_checkpoint()->set_last(true);
    return shard.run(x).checkpoint().error();
  }

  void set_trigger_input(const std::string& tree) {
    proto::Command x;
    auto& trigger = *x.mutable_definition()->add_put_triggers();
    trigger.set_name("p/t");
    trigger.mutable_task()
      ->mutable_exec()
      ->mutable_files()
      ->add_inputs()
      ->set_tree(tree);
    demand(!cluster.run(x).definition().has_error(), "the trigger is stored");
    trigger_tree = tree;
  }

  bool is_tree_complete(const std::string& tree) {
    auto usual = std::exchange(before, [](auto&) -> result<> { return ok(); });
    auto all = read_manifests(access(), {tree});
    auto is_there = all && std::ranges::all_of(all.value()[0], [&](auto& x) {
                      return read_objects(access(), {x.chunks(0)}).has_value();
                    });
    before = usual;
    return is_there;
  }

  /// Runs garbage collection before and after the grace period.
  void collect_twice() {
    unwrap(collect_files(access()));
    pass(grace_ms);
    unwrap(collect_files(access()));
  }

  static task_id key(const proto::TaskRef& x) {
    return {x.product(), x.binding(), x.sequence()};
  }

  /// The version of the last checkpoint saved.
  uint32_t versions = 0;
  std::string trigger_tree;
};

/// Interleaves users, workers and garbage collectors: any of them may act
/// between two requests of another. A collection that starts during another one
/// models a new leader.
class collector_race : public store_world {
public:
  explicit collector_race(uint32_t seed) : rng_(seed) {
    before = [this](auto&) -> result<> {
      if (depth_ < 3 && rng_() % 3 == 0)
        step();
      return rng_() % 40 == 0 ? result<>{error{ec::not_leader, "lost"}} : ok();
    };
  }

  void step() {
    ++depth_;
    switch (rng_() % 10) {
      case 0:
      case 1:
        std::ignore = collect_files(access());
        break;
      case 2:
        pass(static_cast<int64_t>(rng_() % (2 * grace_ms)));
        break;
      case 3:
        with_new_tree([this](auto& tree) { tasks_.push_back(submit(tree)); });
        break;
      case 4:
        with_new_tree([this](auto& tree) { set_trigger_input(tree); });
        break;
      case 5:
        // A trigger fires, which copies its tree id from the cluster group to a
        // shard.
        if (!trigger_tree.empty() && confirm_stored(trigger_tree))
          tasks_.push_back(submit(trigger_tree));
        break;
      default:
        work();
    }
    --depth_;
    check_rows();
  }

  /// Cancels and deletes all tasks and clears the trigger's input, so that no
  /// tree is referenced.
  void drain() {
    before = [](auto&) -> result<> { return ok(); };
    for (auto& id : tasks_) {
      shard.cancel(id);
      shard.finish(id, shard.row(id).attempt(), proto::CANCELLED);
    }
    shard.forget(tasks_, 0);
    set_trigger_input("");
  }

private:
  template <class F>
  void with_new_tree(F propose) {
    auto tree = store_texts(rng_() % 4, rng_() % 4);
    if (depth_ < 3 && rng_() % 2 == 0)
      step();
    if (!tree || !confirm_stored(tree.value()))
      return;
    // A whole collection may run between the check and the proposal.
    auto usual = std::exchange(before, [](auto&) -> result<> { return ok(); });
    if (rng_() % 2 == 0)
      unwrap(collect_files(access()));
    before = usual;
    propose(tree.value());
  }

  /// Takes a task one step further through its lifecycle.
  void work() {
    if (tasks_.empty())
      return;
    // Work on only two tasks at a time, so that each gets through its
    // lifecycle.
    auto id = tasks_[rng_() % std::min<size_t>(tasks_.size(), 2)];
    auto row = shard.row(id);
    if (row.state() == proto::WAITING) {
      shard.wake(id);
      shard.lease(id, row.attempt() + 1);
    } else if (row.state() != proto::LEASED) {
      shard.forget({id}, 0);
      std::erase_if(tasks_, [&](auto& x) { return key(x) == key(id); });
    } else {
      with_new_tree([&](auto& tree) {
        auto is_checkpoint = rng_() % 2 == 0;
        auto is_attached = attach(id, row.attempt(), tree, is_checkpoint);
        // The worker may die between attaching the tree and reporting it.
        if (rng_() % 3 == 0)
          return;
        if (is_checkpoint)
          save(id, row.attempt(), tree);
        else if (is_attached)
          shard.finish(id, row.attempt(),
                       rng_() % 3 ? proto::SUCCEEDED : proto::FAILED);
      });
    }
  }

  /// Checks that every referenced tree is complete. Reads the references from
  /// the rows directly, independently of the collector's queries.
  void check_rows() {
    demand(trigger_tree.empty() || is_tree_complete(trigger_tree),
           "a definition has its files");
    for (auto& id : tasks_) {
      proto::OutputsRequest ask;
      ask.set_id(to_string(key(id)));
      auto trees = shard.read([&](const table_view& view) {
        auto outputs = find_outputs(view, ask);
        auto saved = get_checkpoint(view, key(id));
        auto inputs = get_task_files(view, key(id)).inputs();
        return std::vector{outputs ? outputs.value().tree().id() : "",
                           saved ? saved->tree() : "", inputs.at(0)};
      });
      for (auto& tree : trees)
        demand(tree.empty() || is_tree_complete(tree), "a task has its files");
    }
  }

  std::minstd_rand rng_;
  std::vector<proto::TaskRef> tasks_;
  /// How deeply the random steps are nested in each other.
  int depth_ = 0;
};

} // namespace

CAF_TEST(no race loses a file that a row names and nothing is left at the end) {
  for (auto seed : slow_seeds(12)) {
    CAF_MESSAGE("seed " << seed);
    collector_race world{seed};
    for (auto i = 0; i < 60; ++i)
      world.step();
    world.drain();
    world.collect_twice();
    CAF_CHECK(world.stored_bytes() == 0);
    for (auto& [row, value] :
         world.files_group.read([](auto& view) { return dump(view); }))
      demand(row.starts_with("meta/"), "the store has no " + row);
  }
}

CAF_TEST_FIXTURE_SCOPE(collector_tests, store_world)

CAF_TEST(the grace period begins with the first marking that finds no row) {
  auto tree = unwrap(store_texts(1, 2));
  pass(10 * grace_ms);
  unwrap(collect_files(access()));
  pass(grace_ms - 1);
  unwrap(collect_files(access()));
  CAF_CHECK(is_tree_complete(tree));
  pass(1);
  unwrap(collect_files(access()));
  CAF_CHECK(stored_bytes() == 0);
}

CAF_TEST(nothing is erased while a group cannot be read or a backup goes on) {
  auto tree = unwrap(store_texts(1, 2));
  unwrap(collect_files(access()));
  pass(grace_ms);
  before = [](auto& x) {
    return x.file_marks().group() == "shard-0"
             ? result<>{error{ec::not_leader, ""}}
             : ok();
  };
  CAF_CHECK(!collect_files(access()) && is_tree_complete(tree));
  before = [](auto&) -> result<> { return ok(); };
  proto::Request hold;
  hold.mutable_sweep_files()->mutable_change()->set_backup(true);
  unwrap(answer(hold));
  CAF_CHECK(collect_files(access()) && is_tree_complete(tree));
  pass(grace_ms);
  CAF_CHECK(collect_files(access()) && stored_bytes() == 0);
}

CAF_TEST(a late report erases no chunk that has got a parent) {
  auto tree = unwrap(store_texts(1, 2));
  proto::Request late;
  auto& report = *late.mutable_sweep_files()->mutable_change();
  report.add_unused(object_id(object_kind::chunk, "1"));
  report.set_began_ms(std::numeric_limits<int64_t>::max());
  for (auto i = 0; i < 2; ++i) {
    pass(grace_ms);
    unwrap(answer(late));
  }
  CAF_CHECK(is_tree_complete(tree));
}

CAF_TEST(an old attempt cannot replace outputs or a checkpoint) {
  auto old = unwrap(store_texts(1, 2));
  auto good = unwrap(store_texts(3, 4));
  auto id = submit(old);
  auto outputs = [&] {
    return unwrap(read_outputs(access(), to_string(key(id)), "a")).files;
  };
  shard.lease(id, 1);
  CAF_CHECK(attach(id, 1, old, false));
  shard.finish(id, 1, proto::FAILED);
  pass(grace_ms);
  shard.wake(id);
  CAF_CHECK(shard.lease(id, 2).granted() && attach(id, 2, good, false));
  CAF_CHECK(attach(id, 1, old, false).error().code == ec::fenced);
  CAF_CHECK(save(id, 2, old).code() == static_cast<uint32_t>(ec::conflict));
  CAF_CHECK(outputs().empty());
  shard.finish(id, 2, proto::SUCCEEDED);
  CAF_CHECK(!attach(id, 2, old, false));
  CAF_CHECK(outputs().at(0).chunks(0) == object_id(object_kind::chunk, "3"));
}

CAF_TEST(an upload that the collector may have deleted gets no row) {
  policy.bucket.emplace().set_owner("own");
  proto::Request upload;
  auto& chunk = *upload.mutable_store_files()->add_objects();
  chunk.set_id(object_id(object_kind::chunk, "x"));
  chunk.set_size(1);
  chunk.set_bucket(1);
  chunk.set_ticket_ms(99);
  proto::Request close;
  close.mutable_sweep_files()->mutable_change()->set_least_ticket_ms(100);
  unwrap(answer(close));
  CAF_CHECK(answer(upload).error().code == ec::not_found);
  chunk.set_ticket_ms(100);
  CAF_CHECK(answer(upload) && confirm_stored(chunk.id()));
}

CAF_TEST_FIXTURE_SCOPE_END()
