// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/crontab/crontab.hpp"
#include "config/definitions/definition_file.hpp"
#include "config/definitions/toml_value.hpp"
#include "tests/fuzz/property.hpp"

using namespace coppice;
using namespace coppice::fuzz;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  crontab_options options;
  options.file = "crontab";
  auto made = import_crontab(as_text(data, size), options);
  if (!made) {
    require(is_one_line(made.error().message), "an error is one line");
    return 0;
  }
  auto& x = made.value();
  if (x.triggers == 0) {
    auto root = parse_toml(x.text, "f.toml");
    require(root && root.value().items.empty(), "comments stay comments");
    return 0;
  }
  auto file = parse_definition_file(x.text, "f.toml");
  require(file.has_value(), "the output is a definition file");
  require(file.value().change.put_triggers_size()
            == static_cast<int>(x.triggers),
          "each entry is one trigger");
  return 0;
}
