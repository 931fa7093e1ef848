// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/tables/formats.hpp"

#include "runtime/release.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/tables/tables_transfer.hpp"
#include "tests/storage/machine.hpp"
#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

using namespace coppice;

CAF_TEST(the oldest supported release has the oldest served format) {
  std::ifstream versions{COPPICE_SOURCE_DIR
                         "/tests/process/formats/versions.txt"};
  auto format = ' ' + std::to_string(oldest_served_format);
  std::string line;
  while (std::getline(versions, line) && !line.ends_with(format))
    continue;
  CAF_CHECK_EQUAL(line, std::string{oldest_supported_release} + format);
}

CAF_TEST(new tables begin with the first format) {
  test::temp_folder folder;
  auto store = test::unwrap(tables::open(folder.path() / "tables"));
  auto format = test::unwrap(store->read(
    [](const table_view& view, uint64_t) { return get_format(view); }));
  CAF_CHECK_EQUAL(format, 1u);
}

CAF_TEST(the newest format has a frozen data folder) {
  auto frozen = std::filesystem::path{COPPICE_SOURCE_DIR}
                / "tests/process/formats" / std::to_string(tables_format);
  CAF_MESSAGE("tests/process/formats/README.md says how to make "
              << frozen.string());
  for (auto name : {"data.tar.zst", "backup.coppice.zst", "tasks.json"})
    CAF_REQUIRE(std::filesystem::exists(frozen / name));
  test::temp_folder folder;
  auto unpack = "tar --zstd -xf '" + (frozen / "data.tar.zst").string()
                + "' -C '" + folder.path().string() + "'";
  CAF_REQUIRE(std::system(unpack.c_str()) == 0);
  auto store = test::unwrap(open_tables(
    folder.path() / "coppice/groups/cluster", test::quick_tables()));
  auto format = test::unwrap(store->read(
    [](const table_view& view, uint64_t) { return get_format(view); }));
  CAF_CHECK_EQUAL(format, tables_format);
}
