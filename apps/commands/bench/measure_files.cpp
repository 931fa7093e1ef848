// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/bench/measure_files.hpp"

#include "apps/cli/file_transfer.hpp"
#include "files/object_reader.hpp"
#include "files/object_writer.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/text/size_text.hpp"

#include <algorithm>
#include <cstring>
#include <functional>
#include <random>
#include <utility>

namespace coppice {

namespace {

constexpr size_t bench_chunk_bytes = max_message_data;
constexpr size_t max_bench_chunks = (size_t{64} << 20) / bench_chunk_bytes;

/// Returns data that the store does not have yet, and that does not compress.
std::string random_chunk_data() {
  std::random_device seed;
  std::mt19937_64 random{uint64_t{seed()} << 32 | seed()};
  std::string out(bench_chunk_bytes, '\0');
  for (size_t at = 0; at < out.size(); at += sizeof(uint64_t)) {
    const uint64_t word = random();
    std::memcpy(&out[at], &word, sizeof(word));
  }
  return out;
}

/// Times the transfer of up to *max_chunks*, in rounds.
/// @param transfer Transfers the given number of further chunks.
result<bench_figure>
time_transfer(bench_session& session, const bench_options& options,
              size_t max_chunks,
              const std::function<result<>(size_t)>& transfer) {
  const load_pacer pacer{
    .duration = options.duration, .max_items = max_chunks, .max_window = 64};
  const bench_stopwatch watch;
  load_progress load;
  while (auto count = pacer.next_batch(load)) {
    COPPICE_TRY(session.check_continue());
    COPPICE_TRY(transfer(count));
    load = {load.sent + count, load.done + count, watch.elapsed()};
    session.show_progress(render_bytes(load.done * bench_chunk_bytes));
  }
  return transfer_figure(load.done * bench_chunk_bytes, load.elapsed);
}

/// Returns how many chunks to upload: at most a quarter of the free space.
size_t chunks_to_upload(const object_writer& store) {
  auto out = max_bench_chunks;
  while (out > 1 && !store.has_space(4 * out * bench_chunk_bytes))
    out /= 2;
  return out;
}

} // namespace

result<bench_figure> measure_upload(bench_session& session,
                                    const bench_options& options,
                                    std::vector<std::string>& ids) {
  file_transfer transfer{session.link(), "", options.product};
  auto store = COPPICE_TRY(object_writer::open(transfer.access()));
  bench_seconds preparing{};
  auto upload = [&](size_t count) {
    const bench_stopwatch watch;
    std::vector<proto::FileObject> chunks(count);
    for (auto& x : chunks) {
      x = make_object(object_kind::chunk, random_chunk_data());
      ids.push_back(x.id());
    }
    preparing += watch.elapsed();
    return store.put(std::move(chunks));
  };
  const bench_stopwatch total;
  auto max_chunks = chunks_to_upload(store);
  auto out = time_transfer(session, options, max_chunks, upload);
  if (!out)
    ids.clear();
  else if (2 * preparing > total.elapsed())
    out.value().limit = "generating and hashing the data on this machine";
  if (out && max_chunks < max_bench_chunks)
    out.value().warnings.emplace_back(
      "the sample is small, because the product has little space for files");
  return out;
}

result<bench_figure> measure_download(bench_session& session,
                                      const bench_options& options,
                                      const std::vector<std::string>& ids) {
  if (ids.empty())
    return bench_figure{.skipped = "the upload failed"};
  file_transfer transfer{session.link(), ""};
  auto next = ids.begin();
  return time_transfer(
    session, options, ids.size(), [&](size_t count) -> result<> {
      auto first = std::exchange(next, next + static_cast<ptrdiff_t>(count));
      COPPICE_TRY(read_objects(transfer.access(), {first, next}));
      return ok();
    });
}

} // namespace coppice
