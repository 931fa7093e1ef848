// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/private_folders.hpp"

#include "config/node/data_folder.hpp"
#include "config/node/values.hpp"
#include "tests/support/temp_folder.hpp"

#include <caf/test/dsl.hpp>

#include <fmt/format.h>

#include <fstream>

using namespace coppice;

namespace fs = std::filesystem;

namespace {

struct fixture {
  fixture() {
    config.data.dir = at("node");
    config.node.roles.worker = true;
  }

  fs::path at(const std::string& name) const {
    return folder.path() / name;
  }

  /// Makes a folder and files in it that everybody may use.
  void open(const std::string& name,
            const std::vector<std::string>& files = {}) const {
    fs::create_directories(at(name));
    fs::permissions(at(name), fs::perms::all);
    for (const auto& file : files) {
      std::ofstream{at(name) / file} << "x";
      fs::permissions(at(name) / file, fs::perms::all);
    }
  }

  /// Closes the folders, and returns the modes of *names*.
  std::string modes(const std::vector<std::string>& names) const {
    CAF_CHECK(close_folders(config));
    std::string out;
    for (const auto& name : names)
      out += fmt::format(
        "{:o} ", static_cast<unsigned>(fs::status(at(name)).permissions()));
    return out;
  }

  test::temp_folder folder;
  node_config config;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(private_folders_tests, fixture)

CAF_TEST(folders that existed before are closed) {
  open("node");
  open("node.tls", {"credential.pem"});
  open("node.work");
  CAF_CHECK(modes({"node", "node.tls", "node.tls/credential.pem", "node.work"})
            == "700 700 700 700 ");
  config.worker.user = "nobody";
  CAF_CHECK(modes({"node", "node.work"}) == "700 711 ");
}

CAF_TEST(the data folder may be a link to a mount point) {
  open("disk/lost+found");
  open("disk");
  fs::create_directory_symlink(at("disk"), at("node"));
  CAF_CHECK(create_data_folder(config.data.dir));
  CAF_CHECK(modes({"disk"}) == "700 ");
  CAF_CHECK(!fs::exists(at("node.work")));
}

CAF_TEST(a folder that other programs use stays open but its key does not) {
  config.tls.dir = at("etc");
  open("etc");
  CAF_CHECK(modes({"etc"}) == "777 ");
  open("etc", {"credential.pem", "managers", "other.conf"});
  CAF_CHECK(modes({"etc", "etc/credential.pem", "etc/other.conf"})
            == "777 700 777 ");
  fs::remove(at("etc/other.conf"));
  CAF_CHECK(modes({"etc"}) == "700 ");
}

CAF_TEST(passed variables are names or patterns) {
  const std::vector<std::string> expected{"HF_HOME", "SITE_*"};
  CAF_CHECK(parse_variable_patterns("HF_HOME, SITE_*").value() == expected);
  for (const auto* wrong : {"A B", "A=1", "$A"})
    CAF_CHECK(!parse_variable_patterns(wrong));
}

CAF_TEST_FIXTURE_SCOPE_END()
