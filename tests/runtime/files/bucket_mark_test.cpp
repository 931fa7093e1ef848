// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/files/bucket_mark.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

namespace {

/// Returns the file store header of the cluster *owner*, whose objects are in
/// the bucket folder of the cluster "first".
proto::FilesHead cluster_named(const char* owner) {
  proto::FilesHead x;
  x.set_owner(owner);
  x.add_buckets()->set_owner("first");
  return x;
}

std::string write_mark(proto::FilesHead& x, uint64_t random) {
  auto name = mark_name(x, 1, 1'000, random);
  x.add_marks()->set_name(name);
  return name;
}

/// Returns how many marks in *bucket* belong to another cluster.
size_t foreign(const std::vector<std::string>& bucket,
               const proto::FilesHead& x, int64_t now_ms) {
  return sort_marks(bucket, x, 1, now_ms).foreign.size();
}

} // namespace

CAF_TEST(a cluster and its copy stop each other for ever) {
  auto original = cluster_named("first");
  std::vector bucket{write_mark(original, 1)};
  auto copy = original;
  CAF_CHECK_EQUAL(foreign(bucket, copy, 0), 0u);
  bucket = {write_mark(original, 2), write_mark(copy, 3)};
  CAF_CHECK_EQUAL(foreign(bucket, original, 5'000), 1u);
  CAF_CHECK_EQUAL(foreign(bucket, copy, 5'000), 1u);
  CAF_CHECK(sort_marks(bucket, copy, 1, 0).own == std::vector{bucket[1]});
}

CAF_TEST(a restored cluster yields to all that are alive and stops no owner) {
  auto live = cluster_named("first");
  auto drill = cluster_named("second");
  auto other = cluster_named("third");
  std::vector bucket{write_mark(live, 1), write_mark(drill, 2),
                     write_mark(other, 3)};
  CAF_CHECK_EQUAL(foreign(bucket, live, 0), 0u);
  CAF_CHECK_EQUAL(foreign(bucket, drill, 1'000), 2u);
  CAF_CHECK_EQUAL(foreign(bucket, drill, 1'001), 0u);
  CAF_CHECK_EQUAL(foreign({"of-a-later-version"}, drill, 1'001), 1u);
}
