// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/needs.hpp"

#include "runtime/spec/class_labels.hpp"

#include <caf/test/unit_test.hpp>

#include <string>
#include <vector>

using namespace coppice;

CAF_TEST(needs show the rules of a class whose labels are packed) {
  std::vector<std::string> rules{"@runs=scripts"};
  std::string wanted;
  for (auto i = 10; i < 26; ++i) {
    rules.push_back("rule=" + std::to_string(i));
    wanted += (wanted.empty() ? "" : ",") + rules.back();
  }
  proto::ClassRow row;
  for (auto& label : pack_class_labels(rules))
    row.add_labels(label);
  need_table table;
  table.add(row, 1);
  proto::CountsReply counts;
  table.write(counts);
  CAF_CHECK_EQUAL(counts.needs(0).labels(), wanted);
}
