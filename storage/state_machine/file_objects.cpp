// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Commands of the group "files". An object is kept as long as another object
// refers to it, so every stored tree is complete.

#include "runtime/files/file_object.hpp"
#include "runtime/files/store_rules.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/file_rows.hpp"
#include "storage/state_machine/commands.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace coppice::state_machine {

namespace {

/// How long a backup blocks deletions; longer than a backup may pause.
constexpr int64_t backup_hold_ms = 60'000;

/// Number of recent marks that are remembered even if they are not found in
/// their bucket, since they may still be uploading.
constexpr auto recent_marks = 8;

/// With at least this much free space, the next batch of an upload always fits.
constexpr uint64_t low_space_bytes = uint64_t{64} << 20;

/// Adds an object to the totals and lists, or removes it if *sign* is -1.
void count_object(table_view& view, proto::FilesHead& head,
                  const proto::FileObject& x, int sign) {
  auto bytes = static_cast<uint64_t>(int64_t{x.size()} * sign);
  if (x.bucket() == 0)
    head.set_own_bytes(head.own_bytes() + bytes);
  else
    head.set_bucket_bytes(head.bucket_bytes() + bytes);
  if (!x.product().empty())
    put_file_usage(view, x.product(),
                   get_file_usage(view, x.product()) + bytes);
  if (is_chunk_file(x))
    list_chunk_file(view, x, sign > 0);
}

/// Applies one `StoreFilesCommand`.
class object_keeper {
public:
  object_keeper(context ctx, const proto::StoreFilesCommand& command)
    : ctx_(ctx),
      command_(command),
      head_(get_files_head(ctx.view)) {
    // nop
  }

  void run(proto::FilesOutcome& outcome) {
    auto& out = *outcome.mutable_stored();
    if (command_.has_bucket())
      choose_bucket(out);
    for (auto& id : command_.damaged())
      if (auto row = get_object(ctx_.view, id)) {
        row->set_damaged(true);
        put_object(ctx_.view, std::move(*row));
      }
    uint64_t repairs = 0;
    for (auto& id : command_.touch())
      if (auto row = touch(id);
          !row || must_be_replaced(*row) || is_foreign_tree(id, *row)) {
        out.add_missing(id);
        repairs += is_repair(row) ? row->size() : 0;
      }
    for (auto& x : command_.objects())
      if (auto added = add(x); !added) {
        set_error(*outcome.mutable_error(), added.error().code,
                  added.error().message);
        break;
      }
    auto left = current_quota();
    out.set_free_bytes(left.free_bytes());
    if (out.free_bytes() < low_space_bytes) {
      out.set_why_full(left.why_full());
      out.set_free_bytes(out.free_bytes() + repairs);
    }
    put_files_head(ctx_.view, head_);
  }

private:
  void choose_bucket(proto::StoreFilesReply& out) {
    auto& bucket = *out.mutable_bucket() = command_.bucket();
    if (head_.owner().empty())
      head_.set_owner(bucket.owner());
    bucket.set_owner(head_.owner());
    auto& all = head_.buckets();
    auto place = std::ranges::find(all, bucket.SerializeAsString(),
                                   &proto::Bucket::SerializeAsString)
                 - all.begin();
    if (place == all.size())
      *head_.add_buckets() = bucket;
    out.set_bucket_number(static_cast<uint32_t>(place) + 1);
    out.set_ticket_ms(ctx_.now_ms);
  }

  bool is_own_bucket(uint32_t number) const {
    return number >= 1 && number <= static_cast<uint32_t>(head_.buckets_size())
           && head_.buckets(static_cast<int>(number - 1)).owner()
                == head_.owner();
  }

  /// Returns whether an object must be uploaded again: it is damaged, or
  /// belongs to the cluster that this one was restored from, which may delete
  /// it.
  bool must_be_replaced(const proto::FileObject& x) const {
    return x.damaged() || (x.bucket() != 0 && !is_own_bucket(x.bucket()));
  }

  /// Returns whether the tree *id* was stored only by other products. A product
  /// must upload a tree itself before its members may read it.
  bool is_foreign_tree(const std::string& id,
                       const proto::FileObject& x) const {
    auto& product = command_.uploader().product();
    return is_object_id(id, object_kind::tree) && !product.empty()
           && product != x.product()
           && std::ranges::count(x.readers(), product) == 0
           && keeps_people(ctx_);
  }

  std::optional<proto::FileObject> touch(const std::string& id) {
    auto row = get_object(ctx_.view, id);
    if (!row)
      return row;
    row->set_touched_ms(ctx_.now_ms);
    row->clear_unused_ms();
    if (!command_.uploader().is_checkpoint())
      row->clear_checkpoint_ms();
    put_object(ctx_.view, *row);
    return row;
  }

  store_quota current_quota() const {
    return {command_, head_.own_bytes(),
            get_file_usage(ctx_.view, command_.uploader().product())};
  }

  /// Returns whether an upload replaces a lost chunk file. That file still
  /// counts as stored, so the upload needs no free space.
  static bool is_repair(const std::optional<proto::FileObject>& known) {
    return known && is_chunk_file(*known);
  }

  result<> check_object_and_quota(const proto::FileObject& x,
                                  bool needs_room) const {
    auto is_chunk = is_object_id(x.id(), object_kind::chunk);
    auto is_outside = x.bucket() != 0 || is_chunk_file(x);
    if (!is_object_id(x.id())
        || (is_outside ? !is_chunk || !x.data().empty()
                       : x.size() != x.data().size()))
      return error{ec::invalid_argument, "an object of the store is invalid"};
    // The garbage collector may have deleted the uploaded data.
    if ((is_outside && x.ticket_ms() < head_.least_ticket_ms())
        || (x.bucket() != 0 && !is_own_bucket(x.bucket())))
      return object_is_gone(x.id());
    if (!is_chunk || !needs_room || (x.bucket() != 0 && !command_.has_bucket()))
      return ok();
    if (auto left = current_quota(); x.size() > left.free_bytes())
      return error{ec::storage_failure, left.why_full()};
    return ok();
  }

  result<> adopt_children(const proto::FileObject& x) {
    auto ids = COPPICE_TRY(children_of(x.id(), x.data()));
    std::vector<proto::FileObject> rows;
    for (auto& id : ids)
      if (auto row = get_object(ctx_.view, id))
        rows.push_back(std::move(*row));
      else
        return object_is_gone(id);
    for (auto& row : rows) {
      row.set_parents(row.parents() + 1);
      put_object(ctx_.view, std::move(row));
    }
    return ok();
  }

  result<> add(const proto::FileObject& x) {
    auto known = touch(x.id());
    if (known && is_foreign_tree(x.id(), *known)) {
      known->add_readers(command_.uploader().product());
      put_object(ctx_.view, *known);
    }
    if (known && !must_be_replaced(*known))
      return ok();
    COPPICE_TRY(check_object_and_quota(x, !is_repair(known)));
    if (known)
      count_object(ctx_.view, head_, *known, -1);
    else
      COPPICE_TRY(adopt_children(x));
    proto::FileObject row;
    row.set_id(x.id());
    row.set_size(x.size());
    row.set_bucket(x.bucket());
    row.set_ticket_ms(x.ticket_ms());
    row.set_parents(known ? known->parents() : 0);
    row.set_touched_ms(ctx_.now_ms);
    row.set_product(command_.uploader().product());
    if (known && keeps_people(ctx_)
        && is_object_id(x.id(), object_kind::tree)) {
      *row.mutable_readers() = known->readers();
      row.add_readers(known->product());
    }
    if (command_.uploader().is_checkpoint() && !known)
      row.set_checkpoint_ms(ctx_.now_ms);
    if (is_chunk_file(x) && x.bucket() == 0) {
      *row.mutable_sums() = x.sums();
      head_.set_last_chunk(head_.last_chunk() + 1);
      row.set_number(head_.last_chunk());
    }
    count_object(ctx_.view, head_, row, 1);
    put_object(ctx_.view, std::move(row));
    put_object_data(ctx_.view, x.id(), x.data());
    return ok();
  }

  context ctx_;

  const proto::StoreFilesCommand& command_;

  proto::FilesHead head_;
};

void erase_with_links(table_view& view, const proto::FileObject& x) {
  // A chunk has no children, and its bytes may be damaged on this replica.
  auto is_chunk = is_object_id(x.id(), object_kind::chunk);
  auto ids = children_of(x.id(), is_chunk ? "" : get_object_data(view, x.id()));
  for (auto& id : ids ? ids.value() : std::vector<std::string>{})
    if (auto child = get_object(view, id); child && child->parents() > 0) {
      child->set_parents(child->parents() - 1);
      // Rows refer only to trees, so the child has been unused as long as its
      // parent.
      child->set_unused_ms(x.unused_ms());
      put_object(view, std::move(*child));
    }
  erase_object(view, x.id());
}

void add_bucket_mark(proto::FilesHead& head,
                     const proto::SweepFilesCommand& x) {
  auto& all = *head.mutable_marks();
  auto newer = 0;
  for (auto i = all.size() - 1; i >= 0; --i)
    if (all[i].bucket() == x.mark().bucket() && newer++ >= recent_marks
        && std::ranges::count(x.found_marks(), all[i].name()) == 0)
      all.DeleteSubrange(i, 1);
  *all.Add() = x.mark();
}

} // namespace

void apply_store_files(context ctx, const proto::StoreFilesCommand& command,
                       proto::FilesOutcome& outcome) {
  object_keeper{ctx, command}.run(outcome);
}

void apply_sweep_files(context ctx, const proto::SweepFilesCommand& command) {
  auto head = get_files_head(ctx.view);
  head.set_least_ticket_ms(
    std::max(head.least_ticket_ms(), command.least_ticket_ms()));
  if (command.has_mark())
    add_bucket_mark(head, command);
  if (command.backup())
    head.set_held_ms(ctx.now_ms + std::min(command.grace_ms(), backup_hold_ms));
  if (command.backup() && get_format(ctx.view) >= chunks_format)
    head.set_backup_ms(ctx.now_ms);
  for (auto& id : command.used())
    if (auto row = get_object(ctx.view, id)) {
      row->clear_unused_ms();
      put_object(ctx.view, std::move(*row));
    }
  for (auto& id : command.unused()) {
    auto row = get_object(ctx.view, id);
    if (!row || row->parents() > 0)
      continue;
    auto since = std::max(row->unused_ms(), row->touched_ms());
    if (row->unused_ms() == 0) {
      row->set_unused_ms(ctx.now_ms);
      put_object(ctx.view, std::move(*row));
    } else if (since + grace_of(*row, head, command) <= command.began_ms()
               && ctx.now_ms >= head.held_ms()) {
      count_object(ctx.view, head, *row, -1);
      erase_with_links(ctx.view, *row);
    }
  }
  put_files_head(ctx.view, head);
}

} // namespace coppice::state_machine
