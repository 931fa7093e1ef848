// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/bucket_cleaner.hpp"

#include "files/s3/calls.hpp"
#include "files/store_state.hpp"
#include "runtime/batch.hpp"
#include "runtime/files/bucket_mark.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/files/store_rules.hpp"
#include "runtime/sha256.hpp"

#include <map>
#include <random>
#include <set>
#include <utility>

namespace coppice {

namespace {

constexpr auto marks_folder = "marks/";

int64_t wall_time_for_marks_ms() {
  using namespace std::chrono;
  return duration_cast<milliseconds>(system_clock::now().time_since_epoch())
    .count();
}

std::string key_of_mark(const proto::Bucket& bucket, const std::string& name) {
  return s3::folder_of(bucket) + marks_folder + name;
}

const proto::Bucket& bucket_by_number(const proto::FilesHead& head,
                                      uint32_t number) {
  return head.buckets(static_cast<int>(number - 1));
}

/// Returns whether this cluster's folder in a bucket may not exist yet.
bool is_unused(const proto::FilesHead& head, uint32_t number) {
  return bucket_by_number(head, number).owner() == head.owner()
         && (head.bucket_bytes() == 0
             || std::ranges::count(head.marks(), number,
                                   &proto::BucketMark::bucket)
                  == 0);
}

result<sorted_marks> read_marks(const file_access& how,
                                const proto::Bucket& bucket, uint32_t number) {
  std::vector<std::string> names;
  std::string token;
  do {
    auto page = COPPICE_TRY(
      s3::list_keys(bucket, token, marks_folder, how.keys, how.is_cancelled));
    for (auto& key : page.keys)
      if (auto folder = key_of_mark(bucket, ""); key.starts_with(folder))
        names.push_back(key.substr(folder.size()));
    token = page.next;
  } while (!token.empty());
  // Read the tables after listing the bucket, because a mark is recorded in the
  // tables before it is written to the bucket.
  auto state = COPPICE_TRY(query_store(how, {}));
  return sort_marks(names, state.head(), number, wall_time_for_marks_ms());
}

result<> replace_mark(const file_access& how, const proto::Bucket& bucket,
                      proto::BucketMark mark) {
  auto found = COPPICE_TRY(read_marks(how, bucket, mark.bucket()));
  auto& older = found.own;
  constexpr std::string_view text = "A Coppice cluster uses this folder.\n";
  sha256 sum;
  sum.update(text);
  auto hash = sum.finish();
  std::vector<s3::call> calls{{s3::call::verb::put, bucket,
                               key_of_mark(bucket, mark.name()), text, hash}};
  proto::SweepFilesCommand command;
  *command.mutable_mark() = std::move(mark);
  command.mutable_found_marks()->Assign(older.begin(), older.end());
  auto done = change_store(how, std::move(command));
  if (done)
    done = s3::run_calls(calls, how.keys, how.is_cancelled);
  calls.clear();
  for (auto& name : older)
    calls.push_back(
      {s3::call::verb::remove, bucket, key_of_mark(bucket, name)});
  return done ? s3::run_calls(calls, how.keys, how.is_cancelled) : done;
}

result<> check_no_other_cluster(const file_access& how,
                                const proto::Bucket& bucket, uint32_t number) {
  auto found = COPPICE_TRY(read_marks(how, bucket, number));
  if (found.foreign.empty())
    return ok();
  auto store
    = (bucket.folder().empty() ? "s3://" + bucket.name() : bucket.folder())
      + '/';
  return error{ec::conflict,
               "another cluster uses " + store + s3::folder_of(bucket)
                 + ", so nothing is deleted there; if that cluster no longer "
                   "exists, remove its marker file "
                 + store + key_of_mark(bucket, found.foreign.back())};
}

/// Deletes the keys whose ticket is older than *least_ticket_ms* and that have
/// no row in the store.
result<> delete_orphans(const file_access& how, const proto::Bucket& bucket,
                        const std::vector<std::string>& keys,
                        int64_t least_ticket_ms) {
  std::set<std::string> orphans;
  proto::SweepFilesRequest request;
  for (auto& key : keys)
    if (auto x = s3::parse_key(bucket, key);
        x && x->ticket_ms() < least_ticket_ms) {
      orphans.insert(key);
      request.add_find(x->id());
    }
  auto rows = COPPICE_TRY(query_store(how, std::move(request)));
  // Ignore the bucket number: two entries may be the same bucket at different
  // addresses.
  for (auto& row : rows.objects())
    if (row.bucket() != 0)
      orphans.erase(s3::key_of(bucket, row));
  std::vector<s3::call> calls;
  calls.reserve(orphans.size());
  for (auto& key : orphans)
    calls.push_back({s3::call::verb::remove, bucket, key});
  return s3::run_calls(calls, how.keys, how.is_cancelled);
}

result<> clean_bucket(const file_access& how, const proto::Bucket& bucket,
                      uint32_t number, int64_t least_ticket_ms) {
  std::string token;
  do {
    auto page = s3::list_keys(bucket, token, {}, how.keys, how.is_cancelled);
    // Check after listing: any cluster that wrote these keys had written its
    // mark by then.
    auto okay
      = page ? check_no_other_cluster(how, bucket, number) : page.error();
    if (!okay)
      return okay;
    for (auto& keys : in_batches(page.value().keys, max_message_objects))
      if (okay = delete_orphans(how, bucket, keys, least_ticket_ms); !okay)
        return okay;
    token = page.value().next;
  } while (!token.empty());
  return ok();
}

} // namespace

result<>
mark_buckets(const file_access& how, std::chrono::milliseconds lasts,
             const std::function<bool(const proto::Bucket&)>& is_wanted) {
  auto state = COPPICE_TRY(query_store(how, {}));
  result<> out = ok();
  auto& head = state.head();
  std::random_device source;
  for (uint32_t number = 1; std::cmp_less_equal(number, head.buckets_size());
       ++number) {
    if (!is_wanted(bucket_by_number(head, number)))
      continue;
    proto::BucketMark mark;
    mark.set_bucket(number);
    mark.set_name(mark_name(head, number,
                            wall_time_for_marks_ms() + lasts.count(),
                            std::uniform_int_distribution<uint64_t>{}(source)));
    auto okay = is_unused(head, number)
                  ? s3::create_store(bucket_by_number(head, number))
                  : ok();
    if (okay)
      okay = replace_mark(how, bucket_by_number(head, number), std::move(mark));
    if (!okay)
      out = okay;
    else if (bucket_by_number(head, number).owner() == head.owner())
      if (okay
          = check_no_other_cluster(how, bucket_by_number(head, number), number);
          !okay)
        out = okay;
  }
  return out;
}

result<> delete_erased(const file_access& how, const proto::FilesHead& head,
                       const std::vector<proto::FileObject>& xs) {
  std::map<uint32_t, std::vector<std::string>> keys;
  for (auto& x : xs)
    if (std::cmp_less_equal(x.bucket(), head.buckets_size())
        && bucket_by_number(head, x.bucket()).owner() == head.owner())
      keys[x.bucket()].push_back(
        s3::key_of(bucket_by_number(head, x.bucket()), x));
  for (auto& [number, some] : keys) {
    auto& bucket = bucket_by_number(head, number);
    auto okay = check_no_other_cluster(how, bucket, number);
    if (okay)
      okay = delete_orphans(how, bucket, some, head.least_ticket_ms());
    if (!okay)
      return okay;
  }
  return ok();
}

result<> clean_buckets(const file_access& how, bool includes_former_folders) {
  auto [now_ms, grace_ms, head, takes_parts] = COPPICE_TRY(read_store(how));
  if (head.buckets().empty())
    return ok();
  proto::SweepFilesCommand close;
  close.set_least_ticket_ms(now_ms - ticket_life_ms(head, grace_ms));
  auto out = change_store(how, close);
  if (!out)
    return out;
  // An abandoned bucket must not prevent cleaning the others.
  for (uint32_t number = 1; std::cmp_less_equal(number, head.buckets_size());
       ++number) {
    auto& bucket = bucket_by_number(head, number);
    if (bucket.owner() != head.owner() && !includes_former_folders)
      continue;
    if (auto okay = clean_bucket(how, bucket, number, close.least_ticket_ms());
        !okay && (out || out.error().code != ec::conflict))
      out = okay;
  }
  return out;
}

} // namespace coppice
