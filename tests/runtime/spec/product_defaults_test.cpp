// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#define CAF_SUITE product_defaults_test

#include "runtime/spec/product_defaults.hpp"

#include "runtime/spec/retry_default.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

CAF_TEST(a task gets what it does not set and keeps its idempotency key) {
  proto::ProductLimits limits;
  limits.set_default_timeout_ms(60'000);
  limits.set_default_ram_bytes(1 << 30);
  auto filled = [&](proto::TaskSpec x) {
    x.MergeFrom(product_defaults_for(x, limits));
    return x;
  };
  proto::TaskSpec plain;
  plain.mutable_exec()->add_argv("true");
  auto of_slurm = plain;
  of_slurm.mutable_timeouts()->mutable_attempt();
  auto endless = plain;
  endless.mutable_timeouts()->mutable_total();
  auto first = filled(plain);
  CAF_CHECK_EQUAL(first.timeouts().total().seconds(), 60);
  CAF_CHECK_EQUAL(first.exec().resources().ram_bytes(), 1u << 30);
  CAF_CHECK_EQUAL(filled(of_slurm).timeouts().attempt().seconds(), 60);
  CAF_CHECK_EQUAL(filled(endless).timeouts().total().seconds(), 0);
  limits.set_max_timeout_ms(30'000);
  CAF_CHECK(check_max_timeout(filled(plain), 30'000));
  CAF_CHECK(!check_max_timeout(first, 30'000));
  CAF_CHECK(!check_max_timeout(filled(endless), 30'000));
  CAF_CHECK(equals_across_defaults(first, filled(plain)));
  CAF_CHECK(equals_across_defaults(filled(of_slurm), of_slurm));
  CAF_CHECK(equals_across_defaults(plain, first));
  CAF_CHECK(!equals_across_defaults(first, filled(endless)));
}
