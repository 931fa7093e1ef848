// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/work_keys.hpp"

#include "files/object_reader.hpp"
#include "files/piece_inputs.hpp"
#include "runtime/spec/environment.hpp"
#include "runtime/spec/piece_turns.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/stable_hash.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <map>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Number of pieces whose sources are fetched together.
constexpr size_t prefetched_pieces = 256;

constexpr size_t max_piece_error_bytes = 1'024;

void skip_as_bad_input(proto::PieceTurn& x, const error& why) {
  x.set_skipped(proto::BAD_INPUT);
  x.mutable_error()->set_code("bad_input");
  x.mutable_error()->set_message(
    clean_utf8(why.message, max_piece_error_bytes));
}

bool takes_files_from(const proto::TaskSpec& x,
                      const proto::PieceSource& source) {
  return std::ranges::any_of(x.exec().files().inputs(), [&](auto& input) {
    return input.is_each() && input.job() == source.job();
  });
}

} // namespace

class work_keys::state {
public:
  state(proto::TaskSpec job, work_context context)
    : context_(std::move(context)),
      pieces_(job),
      job_(std::move(job)) {
    count_ = count_pieces(job_.split());
    has_items_
      = job_.split().items_size() > 0 || !job_.split().stored_items().empty();
    if (job_.has_split())
      job_.mutable_split()->clear_items();
  }

  result<> fill(const file_access& how, std::span<proto::PieceTurn> turns) {
    std::lock_guard guard{lock_};
    for (size_t i = 0; i < turns.size(); ++i) {
      if (i % prefetched_pieces == 0)
        COPPICE_TRY(prefetch(
          how,
          turns.subspan(i, std::min(prefetched_pieces, turns.size() - i))));
      auto okay = fill_turn(how, turns[i]);
      if (!okay && may_pass(okay.error()))
        return okay;
      if (!okay && turns[i].skipped() == proto::REASON_UNSPECIFIED)
        skip_as_bad_input(turns[i], okay.error());
    }
    return ok();
  }

  result<proto::ReuseKey> key_of_job(const file_access& how) {
    std::lock_guard guard{lock_};
    return key_of(how, job_, "", {});
  }

private:
  result<> prefetch(const file_access& how,
                    std::span<const proto::PieceTurn> turns) {
    std::vector<std::string> trees;
    for (auto& turn : turns)
      for (auto& source : turn.work().sources())
        if (job_.reuse() && !source.tree().empty()
            && takes_files_from(job_, source))
          trees.push_back(source.tree());
    // A tree that is lost fails only its own piece, later.
    auto okay = trees_.prefetch(how, trees);
    return okay || may_pass(okay.error()) ? okay : ok();
  }

  result<> fill_turn(const file_access& how, proto::PieceTurn& turn) {
    auto number = turn.piece();
    if (number >= count_)
      return error{ec::invalid_argument, "the job has no such piece"};
    if (turn.name().empty() && !job_.split().piece_name().empty())
      turn.set_name(COPPICE_TRY(unique_name_of(how, number)));
    if (!job_.reuse() || turn.skipped() != proto::REASON_UNSPECIFIED)
      return ok();
    auto spec = pieces_.piece(number);
    auto item = COPPICE_TRY(item_of(how, number));
    COPPICE_TRY(spec.has_split() ? give_item(spec, item)
                                 : check_startable(spec.exec()));
    give_sources(spec, turn.work().sources());
    // Without a name, its variables have the item or the number of the piece.
    auto identity = turn.name();
    if (identity.empty())
      identity = '/'
                 + std::to_string(
                   has_items_ ? COPPICE_TRY(repetition_of(how, number)) : 0u);
    auto key = COPPICE_TRY(key_of(how, spec, std::move(identity), turn.work()));
    *turn.mutable_work()->mutable_key() = std::move(key);
    return ok();
  }

  result<std::string> item_of(const file_access& how, uint32_t number) {
    auto& list = job_.split().stored_items();
    if (list.empty())
      return pieces_.item(number);
    return trees_.item(how, list, number);
  }

  result<std::string> unique_name_of(const file_access& how, uint32_t number) {
    auto item = COPPICE_TRY(item_of(how, number));
    auto name = COPPICE_TRY(piece_name_of(job_.split(), number, item));
    if (COPPICE_TRY(repetition_of(how, number)) > 0)
      return error{ec::invalid_argument,
                   "piece_name: an earlier piece has the name "
                     + in_quotes(name)};
    return name;
  }

  /// Returns how many earlier pieces have the same name or, if they have no
  /// names, the same item.
  result<uint32_t> repetition_of(const file_access& how, uint32_t number) {
    if (!repetitions_ || (!*repetitions_ && may_pass(repetitions_->error())))
      repetitions_ = count_repetitions(how);
    if (!*repetitions_)
      return repetitions_->error();
    return repetitions_->value()[number];
  }

  result<std::vector<uint32_t>> count_repetitions(const file_access& how) {
    std::vector<std::pair<uint64_t, uint32_t>> hashes;
    for (uint32_t i = 0; i < count_; ++i) {
      auto item = COPPICE_TRY(item_of(how, i));
      if (auto name = piece_name_of(job_.split(), i, item))
        hashes.emplace_back(
          stable_hash(name.value().empty() ? item : name.value()), i);
    }
    std::ranges::sort(hashes);
    std::vector<uint32_t> out(count_);
    for (size_t i = 1; i < hashes.size(); ++i)
      if (hashes[i].first == hashes[i - 1].first)
        out[hashes[i].second] = out[hashes[i - 1].second] + 1;
    return out;
  }

  /// Returns the digest of a tree that all pieces get as a whole.
  result<std::string> digest_tree(const file_access& how,
                                  const std::string& tree) {
    if (auto known = digests_.find(tree); known != digests_.end())
      return known->second;
    auto all = read_manifests(how, {tree});
    auto out = all ? result<std::string>{digest_files(all.value().front())}
                   : all.error();
    if (out || !may_pass(out.error()))
      digests_.emplace(tree, out);
    return out;
  }

  result<proto::ReuseKey> key_of(const file_access& how,
                                 const proto::TaskSpec& x, std::string identity,
                                 const proto::WorkTurn& turn) {
    work_digests out{.piece = std::move(identity)};
    list_digest hash;
    for (auto* file : files_of(x.exec().runs_in()))
      hash.add(COPPICE_TRY(digest_tree(how, file->tree())));
    out.environment = hash.finish();
    for (auto& input : x.exec().files().inputs())
      if (is_for_one_piece(input))
        hash.add(
          digest_files(COPPICE_TRY(files_of_piece(how, trees_, x, input))));
      else
        hash.add(COPPICE_TRY(digest_tree(how, input.tree())));
    for (auto& source : turn.sources())
      if (!takes_files_from(x, source))
        hash.add(source.origin().SerializeAsString());
    out.inputs = hash.finish();
    return make_reuse_key(x, context_, out);
  }

  std::mutex lock_;

  work_context context_;

  split_spec pieces_;

  /// Without its items.
  proto::TaskSpec job_;

  uint32_t count_ = 0;

  bool has_items_ = false;

  tree_reader trees_;

  std::map<std::string, result<std::string>> digests_;

  std::optional<result<std::vector<uint32_t>>> repetitions_;
};

work_keys::work_keys(proto::TaskSpec job, work_context context)
  : state_(std::make_unique<state>(std::move(job), std::move(context))) {
  // nop
}

work_keys::~work_keys() = default;

result<> work_keys::fill(const file_access& how,
                         std::span<proto::PieceTurn> turns) {
  return state_->fill(how, turns);
}

result<proto::ReuseKey> work_keys::key_of_job(const file_access& how) {
  return state_->key_of_job(how);
}

} // namespace coppice
