// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/slurm/job_values.hpp"

#include <caf/test/unit_test.hpp>

#include <utility>

using namespace coppice;
using namespace coppice::slurm;

CAF_TEST(each task has one number) {
  CAF_CHECK(job_number({1, 1, 42}) == "10000042");
  for (auto id :
       {task_id{1, 1, 1}, task_id{199, 1, 9'999'999}, task_id{200, 1, 1},
        task_id{1, 2, 1}, task_id{1, 1, 10'000'000}})
    CAF_CHECK(parse_job_number(job_number(id)) == id);
}

CAF_TEST(time limits are rounded up to minutes) {
  for (auto [text, minutes] : {std::pair{"90", 90},
                               {"5:01", 6},
                               {"120:0:0", 7'200},
                               {"2-12", 3'600},
                               {"1-0:30", 1'470},
                               {"1-0:0:1", 1'441},
                               {"0", 0},
                               {"UNLIMITED", 0}})
    CAF_CHECK(parse_time_limit(text) == 60 * minutes);
  for (auto* text : {"", "2h", "1:2:3:4", "1.5"})
    CAF_CHECK(!parse_time_limit(text));
}

CAF_TEST(memory is in MiB unless it has a unit) {
  CAF_CHECK(parse_memory("500") == 500u && parse_memory("2gb") == 2'048u);
  CAF_CHECK(parse_memory("1025K") == 2u);
  CAF_CHECK(!parse_memory("1.5G") && !parse_memory("G"));
}

CAF_TEST(lists of hosts keep their leading zeros) {
  auto hosts = expand_hosts("gpu[08-10],n1").value();
  CAF_CHECK(hosts == (words{"gpu08", "gpu09", "gpu10", "n1"}));
  CAF_CHECK(compress_hosts(hosts) == "gpu[08-10],n1");
  CAF_CHECK(!expand_hosts("n[1-999999999]") && !expand_hosts("n[1"));
}

CAF_TEST(file patterns pad numbers) {
  CAF_CHECK(fill_file_pattern("%x-%3a%%.out", {{'x', "%a"}, {'a', "7"}})
            == "%a-007%.out");
}
