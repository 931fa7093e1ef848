// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/cluster/backup_chunks.hpp"

#include "apps/cli/file_transfer.hpp"
#include "files/object_reader.hpp"
#include "files/transfer_retries.hpp"
#include "runtime/batch.hpp"
#include "runtime/files/file_object.hpp"

#include <span>
#include <vector>

namespace coppice {

namespace {

using chunk_rows = std::span<const proto::FileObject>;

class chunk_copier {
public:
  chunk_copier(const file_access& how, backup_writer& out)
    : how_(how),
      out_(out) {}

  result<> run(chunk_rows xs) {
    uint64_t all = 0;
    for (auto& x : xs)
      all += x.size();
    while (!xs.empty()) {
      how_.on_progress(done_, all);
      retries_.progress(done_);
      batch_room batch{{max_message_objects, size_t{4} * large_chunk_bytes}};
      size_t n = 0;
      for (; n < xs.size() && batch.take(xs[n].size()); ++n)
        done_ += xs[n].size();
      COPPICE_TRY(copy(xs.first(n)));
      xs = xs.subspan(n);
    }
    return ok();
  }

  /// Chunks that could not be read because they are missing or corrupt.
  std::vector<proto::FileObject> lost;

private:
  result<std::vector<std::string>> fetch(chunk_rows xs) {
    std::vector<std::string> ids;
    for (auto& x : xs)
      ids.push_back(x.id());
    // Backup requests keep the store from deleting chunks while they are
    // copied.
    proto::Request hold;
    hold.mutable_backup()->set_knows_chunks(true);
    for (;;) {
      auto held = send_one_request(how_, hold);
      auto out = held ? read_objects(how_, ids) : held.error();
      if (out || !retries_.pause_after(out.error(), how_.is_cancelled))
        return out;
    }
  }

  /// Copies a batch. If a chunk is corrupt, copies one at a time to find it.
  result<> copy(chunk_rows xs) {
    auto data = fetch(xs);
    if (!data && data.error().code != ec::corrupt_store)
      return data.error();
    if (!data && xs.size() == 1) {
      lost.push_back(xs[0]);
      return ok();
    }
    result<> done = ok();
    for (size_t i = 0; done && i < xs.size(); ++i)
      done = data ? out_.add_chunk(xs[i], data.value()[i])
                  : copy(xs.subspan(i, 1));
    return done;
  }

  const file_access& how_;
  backup_writer& out_;
  transfer_retries retries_{transfer_kind::inputs};
  uint64_t done_ = 0;
};

} // namespace

exit_code back_up_chunks(context& ctx, backup_writer& out, std::string& lost) {
  file_transfer transfer{ctx, "fetching the stored files"};
  chunk_copier copier{transfer.access(), out};
  auto rows = list_chunk_files(out.written_tables());
  if (auto done = rows ? copier.run(rows.value()) : rows.error(); !done)
    return transfer.fail(
      {done.error().code,
       "the stored files cannot be backed up: " + done.error().message});
  if (!copier.lost.empty())
    lost = describe_missing(out.written_tables(), copier.lost);
  return exit_code::success;
}

} // namespace coppice
