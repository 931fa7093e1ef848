// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/keeper/succession.hpp"

#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

using namespace coppice;

namespace {

/// Writes a program that runs *script*, and returns its path.
std::string make_program(const std::filesystem::path& folder,
                         const std::string& script) {
  auto file = folder / "program";
  std::ofstream{file} << "#!/bin/sh\n" << script << "\n";
  std::filesystem::permissions(file, std::filesystem::perms::owner_all);
  return file.string();
}

} // namespace

CAF_TEST(a program that cannot run takes nothing over) {
  test::temp_folder folder;
  auto refuse = [&](const std::string& script) {
    auto program = make_program(folder.path(), script);
    return hand_over({program, {"--config", "n.conf"}}, {}).message;
  };
  CAF_CHECK_EQUAL(refuse("echo \"$*: is wrong\" >&2; exit 2"),
                  "node --check --config n.conf: is wrong");
  CAF_CHECK_EQUAL(refuse("echo a doubt >&2; echo the reason >&2; exit 2"),
                  "the reason");
  CAF_CHECK(refuse("exit 3").ends_with("cannot be executed on this machine"));
  CAF_CHECK(
    hand_over({"/nonesuch", {}}, {}).message.ends_with("on this machine"));
}

CAF_TEST(who inherits gets what was left and nobody else does) {
  test::temp_folder folder;
  setenv(
    "COPPICE_KEEPER_ESTATE",
    "lock 999\nhttp 1\nrestarts 3\nlast_end it was asked for\nversion 1.2\n"
    "worker.labels a=b,c=d\nnode.id x\n",
    1);
  auto x = inherit();
  CAF_REQUIRE(x);
  CAF_CHECK_EQUAL(x->lock, -1); // It is not an open file.
  CAF_CHECK_EQUAL(x->http, -1);
  CAF_CHECK_EQUAL(x->restarts, 3u);
  CAF_CHECK_EQUAL(x->last_end, "it was asked for");
  CAF_CHECK_EQUAL(x->settings["worker.labels"], "a=b,c=d");
  CAF_CHECK(!inherit());
}

CAF_TEST(a node stays who it is) {
  keeper_estate before;
  before.settings = {{"node.id", "x"}, {"data.dir", "/a"}};
  auto now = before;
  now.settings["worker.slots"] = "8";
  CAF_CHECK(!obstacle(before, now));
  now.settings["data.dir"] = "/b";
  CAF_CHECK(obstacle(before, now) == "data.dir");
}

CAF_TEST(what is new is told) {
  keeper_estate before;
  before.version = "1.2";
  before.settings = {{"node.id", "x"}, {"worker.slots", "4"}};
  auto now = before;
  CAF_CHECK(news_since(before, now).empty());
  now.version = "1.3";
  now.settings["worker.slots"] = "8";
  auto news = news_since(before, now);
  CAF_REQUIRE_EQUAL(news.size(), 2u);
  CAF_CHECK_EQUAL(news[0], "version 1.3 (was 1.2)");
  CAF_CHECK_EQUAL(news[1], "worker.slots = 8 (was 4)");
}
