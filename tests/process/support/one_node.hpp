// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/process/support/real_cluster.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

namespace coppice::test {

/// A node that is a whole cluster, and commands that connect to it.
struct one_node {
  explicit one_node(std::map<std::string, std::string> options)
    : node(folder.path(), "n1", std::move(options)) {
    node.start();
  }

  command_result run(std::vector<std::string> words) {
    words.insert(words.begin() + 1,
                 {"--connect", node.address(), patience_option});
    auto said = run_coppice(words);
    CAF_MESSAGE(said.out << said.err);
    return said;
  }

  /// Runs a command that prints an id, and returns that.
  std::string id_of(std::vector<std::string> words) {
    auto said = run(std::move(words));
    CAF_REQUIRE_EQUAL(said.code, 0);
    return said.out.substr(0, said.out.find('\n'));
  }

  /// Defines flows and triggers.
  void apply(const std::string& text) {
    std::ofstream{path("definitions.toml")} << text;
    CAF_REQUIRE_EQUAL(
      run({"apply", "--no-prune", path("definitions.toml")}).code, 0);
  }

  std::string path(const std::string& file) const {
    return (folder.path() / file).string();
  }

  std::vector<std::string> lines(const std::string& file) const {
    std::ifstream in{path(file)};
    std::vector<std::string> out;
    for (std::string line; std::getline(in, line);)
      out.push_back(line);
    return out;
  }

  temp_folder folder;

  real_node node;
};

} // namespace coppice::test
