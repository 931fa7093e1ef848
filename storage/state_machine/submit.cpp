// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/flow/flow_plan.hpp"
#include "runtime/share/owner.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/text/duration.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/change_rows.hpp"
#include "storage/rows/file_rows.hpp"
#include "storage/rows/work_rows.hpp"
#include "storage/state_machine/commands.hpp"
#include "storage/state_machine/piece_turns.hpp"
#include "storage/state_machine/work_turns.hpp"

#include <algorithm>
#include <cstdlib>

namespace coppice::state_machine {

namespace {

using item_type = proto::SubmitCommand::Item;

std::string_view product_of(const item_type& x) {
  return x.product().empty() ? default_product : std::string_view{x.product()};
}

/// The leader has checked all this, with better messages. It is checked again
/// because a row that cannot be stored would stop every replica.
bool is_sane(const item_type& x) {
  auto runs = x.turn().skipped() == proto::REASON_UNSPECIFIED;
  return x.product().size() <= max_product_bytes && runs != x.kind().empty()
         && has_sane_class(x) && x.idempotency_key().size() <= max_key_bytes
         && x.delay_ms() >= 0 && x.delay_ms() <= max_stated_duration.count()
         && x.product_number() != 0 && x.binding() != 0
         && x.binding() <= x.newest_binding() && x.pieces() <= max_pieces
         && x.jobs() <= static_cast<uint32_t>(max_jobs)
         && x.turn().work().key().id().size() <= max_work_key_bytes;
}

/// Returns the spec that a task was submitted with.
std::string original_spec(const table_view& view, const task_id& id) {
  auto changed = get_change(view, id);
  return changed.original_spec().empty()
           ? std::string{get_spec(view, id).value_or("")}
           : changed.original_spec();
}

/// Applies the items of one command.
class submitter {
public:
  submitter(context ctx, const proto::SubmitCommand& command)
    : ctx_(ctx),
      command_(command),
      nodes_(ctx.view) {
    // nop
  }

  void operator()(const item_type& item, proto::SubmitOutcome::Item& out) {
    if (!is_sane(item))
      return set_error(*out.mutable_error(), ec::invalid_argument,
                       "the task violates a limit on product, kind, labels, "
                       "priority, idempotency key or size");
    if (item.has_turn())
      return take_turn(item, out);
    look_up_product(item);
    if (!item.idempotency_key().empty()) {
      auto known
        = find_key(ctx_.view, item.product_number(), item.idempotency_key());
      if (known)
        return repeat(item, *known, out);
    }
    if (item.binding() <= product_.sealed())
      return out.set_moved(true);
    if (item.has_max_waiting() && is_at_cap(item))
      return set_error(
        *out.mutable_error(), ec::conflict,
        "product '" + product_.name()
          + "' has reached its cap on unfinished tasks, which is "
          + std::to_string(item.max_waiting())
          + "; wait for some to end, cancel some, or ask an "
            "admin to raise its --max-waiting");
    accept(item, out);
    if (auto i = unfinished_.find(item.product_number());
        i != unfinished_.end() && !out.has_error())
      ++i->second;
  }

private:
  /// Cached, because most commands are about a single product.
  void look_up_product(const item_type& item) {
    if (product_.number() != item.product_number()) {
      auto known = get_product(ctx_.view, item.product_number());
      product_ = known ? std::move(*known) : proto::ProductRow{};
      if (!known) {
        product_.set_number(item.product_number());
        product_.set_name(std::string{product_of(item)});
        put_product(ctx_.view, product_);
      }
    }
    // Whoever knows of a newer binding may have accepted work there already, or
    // is about to: from now on, nothing is accepted here that may be there.
    auto seals = item.binding() < item.newest_binding() ? item.binding() : 0;
    if (seals > product_.sealed()) {
      product_.set_sealed(seals);
      put_product(ctx_.view, product_);
    }
  }

  bool is_at_cap(const item_type& item) {
    if (get_format(ctx_.view) < lasting_changes_format)
      return false;
    auto [known, is_new] = unfinished_.try_emplace(item.product_number());
    if (is_new)
      for (auto state : {proto::WAITING, proto::LEASED})
        known->second
          += count_indexed(ctx_.view, state_term(state), item.product_number());
    return known->second >= item.max_waiting();
  }

  bool has_same_class(const item_type& item) const {
    auto& labels = item.labels();
    return class_ != 0 && class_row_.kind() == item.kind()
           && std::equal(labels.begin(), labels.end(),
                         class_row_.labels().begin(), class_row_.labels().end())
           && class_row_.weight() == item.weight()
           && class_row_.ram_mib() == item.ram_mib()
           && class_row_.gpus() == item.gpus()
           && class_row_.milli_gpus() == item.milli_gpus()
           && class_row_.owner_key() == item.owner_key()
           && class_row_.nodes() == item.nodes() && item.pools().empty()
           && class_row_.pools().empty();
  }

  uint32_t class_number(const item_type& item) {
    if (!has_same_class(item)) {
      class_row_ = class_needed_by(item);
      class_ = intern_class(ctx_.view, class_row_);
    }
    return class_;
  }

  void repeat(const item_type& item, const task_id& id,
              proto::SubmitOutcome::Item& out) {
    // A flow may have changed since, so its run is identified by the key alone.
    if (!item.has_jobs()
        && !is_same_spec(original_spec(ctx_.view, id), item.spec()))
      return set_error(*out.mutable_error(), ec::conflict,
                       "idempotency key '" + item.idempotency_key()
                         + "' of product '" + std::string{product_of(item)}
                         + "' was used for task " + to_string(id)
                         + " with another spec");
    set_id(*out.mutable_id(), id);
    out.set_duplicate(true);
  }

  void accept(const item_type& item, proto::SubmitOutcome::Item& out) {
    auto& view = ctx_.view;
    auto awaited = find_dependencies(ctx_, item);
    if (!awaited)
      return set_error(*out.mutable_error(), awaited.error().code,
                       awaited.error().message);
    auto product = item.product_number();
    task_id id{product, item.binding(),
               next_sequence(view, product, item.binding(),
                             1 + item.pieces() + item.jobs())};
    proto::TaskRow row;
    row.set_reason(proto::NEW);
    if (ctx_.effects.by)
      row.set_owner(*ctx_.effects.by);
    if (item.is_alert() && item.has_jobs() && keeps_accounts(ctx_))
      insert_listed(view, task_list::alerts, id);
    describe(item, row);
    row.set_keep_ms(item.keep_ms());
    row.set_paused(item.paused());
    row.set_keeps_dependencies(command_.keeps_dependencies()
                               && item.dependencies_size() > 0);
    add_dependencies(ctx_, id, row, std::move(awaited.value()));
    if (!ctx_.effects.format)
      ctx_.effects.format = get_format(view);
    row.set_is_indexed(*ctx_.effects.format >= index_format);
    row.set_notify(item.notify() && row.is_indexed());
    if (command_.has_from_task()
        && *ctx_.effects.format >= lasting_changes_format)
      *row.mutable_from_task() = command_.from_task();
    if (!item.started_by().empty())
      record_starter(item, row);
    index_names(ctx_, id, row, item.spec(), 1);
    touch(ctx_, row);
    row.set_submitted_ms(row.changed_ms());
    row.set_submitted_shift_ms(row.changed_shift_ms());
    if (!item.idempotency_key().empty())
      put_key(view, product, item.idempotency_key(), id);
    begin(item, id, row, out);
  }

  void record_starter(const item_type& item, proto::TaskRow& row) const {
    if (get_format(ctx_.view) < lasting_changes_format)
      return;
    auto& action = *row.add_actions();
    action.set_kind(proto::TaskAction::STARTED);
    action.set_by(std::string{utf8_prefix(item.started_by(), max_owner_bytes)});
    action.set_at_ms(ctx_.date_ms);
  }

  /// Gives a job of a run its turn.
  void take_turn(const item_type& item, proto::SubmitOutcome::Item& out) {
    auto& turn = item.turn();
    auto earlier = read_success(ctx_, item.product_number(), turn.work());
    if (turn.work().has_reuse_from() && !earlier)
      return set_error(*out.mutable_error(), ec::conflict,
                       "the outputs to reuse are gone");
    auto job = begin_turn(
      ctx_, {item.product_number(), item.binding(), turn.run()}, turn);
    if (!job)
      return set_error(*out.mutable_error(), ec::conflict,
                       "the run has already moved on from this job");
    auto& id = job->id;
    auto& row = job->row;
    set_id(*out.mutable_id(), id);
    if (turn.skipped() != proto::REASON_UNSPECIFIED)
      return skip_part(ctx_, id, row, turn.skipped(), turn.error());
    describe_job(item, *job);
    row.clear_is_outdated();
    if (!turn.anew() && get_format(ctx_.view) >= changes_format)
      continue_with_spec(ctx_, id, row, item);
    else if (job->has_unfinished_pieces && item.has_turns())
      add_input_trees(ctx_, id, item.trees()); // For their checkpoints.
    else
      change_task_files(ctx_.view, id,
                        [&](auto& x) { *x.mutable_inputs() = item.trees(); });
    if (turn.has_work() && !row.has_job()) {
      begin_work(ctx_, id, row, turn.work());
    } else if (row.has_work()) {
      erase_work(ctx_.view, id);
      row.clear_has_work();
    }
    // Later jobs rely on an approval, so only its own success replaces that.
    if (!earlier || !row.has_work() || (turn.approve() && earlier->id != id))
      return begin(item, id, row, out);
    put_spec(ctx_.view, id, item.spec());
    reuse_success(ctx_, id, row, *earlier);
  }

  void describe_job(const item_type& item, decided_job& job) {
    auto& row = job.row;
    auto has_turns = item.has_turns() && item.has_pieces();
    // Pieces that got turns have gaps, which only further turns can fill.
    if (row.job().has_turns()
        && (!has_turns || row.job().pieces() != item.pieces()))
      drop_pieces(ctx_, job.id, row);
    auto had_parts = row.has_job();
    describe(item, row);
    if (row.has_job() && !had_parts)
      assign_part_ids(ctx_, job, item.turn());
    if (!has_turns)
      return;
    row.mutable_job()->set_has_turns(true);
    row.mutable_job()->clear_is_changed();
  }

  void describe(const item_type& item, proto::TaskRow& row) {
    row.set_priority(item.priority());
    row.set_task_class(class_number(item));
    row.set_pooled(item.pools_size() > 0);
    row.set_memory_bytes(item.memory_bytes());
    row.clear_ram_bytes();
    set_nodes(row, item.nodes());
    if (!item.has_pieces() && !item.has_jobs())
      return;
    row.mutable_job()->set_pieces(item.pieces() + item.jobs());
    row.mutable_job()->set_may_fail(item.may_fail());
    row.mutable_job()->set_keep_going(item.keep_going());
    row.mutable_job()->set_flow(item.has_jobs());
  }

  /// Leases a task at once if a node waits for it; otherwise makes it wait.
  void begin(const item_type& item, const task_id& id, proto::TaskRow& row,
             proto::SubmitOutcome::Item& out) {
    put_spec(ctx_.view, id, item.spec());
    if (item.trees_size() > 0 && !item.has_turn())
      change_task_files(ctx_.view, id,
                        [&](auto& x) { *x.mutable_inputs() = item.trees(); });
    set_id(*out.mutable_id(), id);
    row.set_not_before_ms(item.not_before_ms());
    auto due = item.delay_ms() > 0 ? ctx_.now_ms + item.delay_ms() : 0;
    auto waits = due > 0 || row.not_before_ms() > ctx_.date_ms || row.paused()
                 || row.has_dependencies();
    auto incarnation = item.lease_to_incarnation();
    auto node = nodes_.find(item.lease_to_node(), incarnation);
    // The node is told that this is the first attempt, so it must be.
    if (node != 0 && !waits && !row.pooled() && !row.has_job()
        && !is_in_gang(row) && last_number(row) == 0) {
      start_attempt(ctx_, id, row, node, incarnation);
      out.set_leased(true);
      return;
    }
    enter_waiting(ctx_, id, row, due);
    store_task(ctx_, id, row);
    out.set_task_class(row.task_class());
  }

  context ctx_;

  const proto::SubmitCommand& command_;

  node_memo nodes_;

  proto::ProductRow product_;

  proto::ClassRow class_row_;

  uint32_t class_ = 0;

  /// Unfinished tasks of the products that have a cap. The index is updated
  /// only at the end of the command.
  std::map<uint32_t, uint64_t> unfinished_;
};

} // namespace

void apply_submit(context ctx, const proto::SubmitCommand& command,
                  proto::SubmitOutcome& outcome) {
  submitter submit{ctx, command};
  outcome.mutable_items()->Reserve(command.items_size());
  for (auto& item : command.items())
    submit(item, *outcome.add_items());
}

} // namespace coppice::state_machine
