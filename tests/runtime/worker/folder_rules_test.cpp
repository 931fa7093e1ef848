// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/worker/folder_rules.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

CAF_TEST(only its command makes a task a process of a Python pool) {
  proto::TaskSpec spec;
  auto keeps_files = [&] {
    proto::FolderRecord out;
    choose_what_is_kept(spec, true, out);
    return out.saves_folder()
           && out.undeclared() == proto::FolderRecord::STORED;
  };
  spec.set_name("python pool of genes");
  auto& exec = *spec.mutable_exec();
  (*exec.mutable_env())["COPPICE_CALLS"] = "inherited";
  for (auto* word : {"python3", "call.py", "3.11"})
    exec.add_argv(word);
  CAF_CHECK(keeps_files() && !is_python_pool(spec));
  spec.set_name("renamed");
  exec.set_argv(1, ".coppice/call.py");
  CAF_CHECK(!keeps_files() && is_python_pool(spec));
  exec.mutable_files()->add_outputs(".coppice-outcomes");
  CAF_CHECK(!is_python_pool(spec));
}
