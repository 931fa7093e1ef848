// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/environments/conda_file.hpp"
#include "config/environments/setup_file.hpp"
#include "runtime/files/ignore_rules.hpp"
#include "runtime/spec/environment.hpp"
#include "runtime/spec/script.hpp"
#include "tests/fuzz/property.hpp"

using namespace coppice;
using namespace coppice::fuzz;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  auto text = as_text(data, size);
  ignore_rules rules;
  rules.add(text);
  std::ignore = rules.judge("a/b/a/a/c.log", false);
  rules.add("!c.*");
  require(rules.judge("a/c.log", true) == false, "the last rule wins");
  auto warning = indentation_warning(text);
  require(warning.empty() || is_one_line(warning), "a warning is one line");
  require(!parse_image_name(text) || text.find_first_of(" ?#%\\") == text.npos,
          "a name cannot change a URL");
  proto::Environment setup;
  setup.mutable_setup()->set_path("any.lock");
  std::ignore = check_setup_text(setup, std::string{text});
  auto plan = read_conda_file(std::string{text}, "linux-64");
  require(plan || is_one_line(plan.error().message), "an error is one line");
  return 0;
}
