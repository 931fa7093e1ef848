// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/command_rights.hpp"
#include "runtime/os/unique_fd.hpp"
#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <fcntl.h>

#include <fstream>
#include <string>

using namespace coppice;

namespace {

struct fixture {
  void write(const std::string& name, const std::string& text) {
    std::ofstream{folder.path() / name, std::ios::binary} << text;
  }

  secret_store_ptr open() {
    return secret_store::open(folder.path(), folder.path() / ".masked").value();
  }

  static std::string masked(const secret_store& by, std::string text) {
    by.mask(text);
    return text;
  }

  test::temp_folder folder;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(secret_store_tests, fixture)

CAF_TEST(a secret is the same however its file was saved) {
  for (auto* text : {"pass word", "pass word\n", "\xEF\xBB\xBFpass word\r\n"}) {
    write("A", text);
    CAF_CHECK(open()->hand_out("A").value() == "pass word");
  }
  write("A", std::string{"\xFF\xFEp\0", 4});
  CAF_CHECK(open()->names().empty());
  CAF_CHECK(open()->trouble("n").value_or("").ends_with("is it UTF-16?"));
}

CAF_TEST(former secrets that cannot be read are an error) {
  std::filesystem::create_directory(folder.path() / ".masked");
  CAF_CHECK(!secret_store::open(folder.path(), folder.path() / ".masked"));
}

CAF_TEST(only files with the names of variables are secrets) {
  for (auto* name : {"A", "A~", ".A.swp", "1A", "COPPICE_A"})
    write(name, "x");
  auto store = open();
  CAF_CHECK(store->names() == std::set<std::string>{"A"});
  CAF_CHECK(!store->hand_out("A~") && !store->hand_out("../A")
            && !store->hand_out("B"));
  CAF_CHECK(store->trouble("n").value_or("").find("1A needs the name")
            != std::string::npos);
}

CAF_TEST(private values are masked only for their own task) {
  write("A", "abcdef");
  auto node = open();
  auto task = secret_store::with_values(node, {"defghi", "on"});
  write("A", "uvwxyz");
  CAF_CHECK(node->hand_out("A"));
  CAF_CHECK(masked(*task, "on abcdefghi uvwxyz") == "on ********* ******");
  CAF_CHECK(masked(*node, "defghi") == "defghi");
}

CAF_TEST(present and former and overlapping texts are masked) {
  write("A", "abcdef");
  write("B", "defghi");
  write("C", "on");
  write("D", "{\nthe second line of it\n}");
  auto store = open();
  write("A", "uvwxyz");
  CAF_CHECK(store->hand_out("A"));
  CAF_CHECK(masked(*store, "on abcdefghi uvwxyz.") == "on ********* ******.");
  CAF_CHECK(masked(*store, "{ the second line of it")
            == "{ " + std::string(21, '*'));
  proto::LaunchEvent event;
  event.mutable_news()->mutable_progress()->add_stages()->set_name("abcdef");
  store->mask(event);
  CAF_CHECK(event.news().progress().stages(0).name() == "******");
  event.mutable_exited()->add_left_behind(make_task_token("1.1.1"));
  store->mask(event);
  CAF_CHECK(event.exited().left_behind(0).find_first_not_of('*')
            == std::string::npos);
}

CAF_TEST(what a command has got stays masked after a change and a restart) {
  write("A", " former\n\n");
  CAF_CHECK(open()->hand_out("A").value() == " former\n");
  write("A", "present");
  CAF_CHECK(masked(*open(), "former present") == "****** *******");
}

CAF_TEST(no way to cut the output shows a part of a secret) {
  const std::string text = "a secret, and secret";
  write("A", "secret");
  write("out.log", text);
  auto store = open();
  unique_fd fd{::open((folder.path() / "out.log").c_str(), O_RDONLY)};
  for (size_t size = 1; size <= text.size(); ++size) {
    std::string all;
    for (size_t at = 0; at < text.size(); at += size) {
      auto part = text.substr(at, size);
      store->mask(part, fd.get(), at);
      all += part;
    }
    CAF_CHECK(all == "a ******, and ******");
  }
}

CAF_TEST(a command does not start without its secret) {
  secret_list wanted;
  wanted.Add("A");
  proto::StartCommand command;
  CAF_CHECK(!add_rights({}, wanted, command));
  CAF_CHECK(!add_rights({{}, open()}, wanted, command));
  google::protobuf::Map<std::string, std::string> environment;
  CAF_CHECK(check_secrets(wanted, environment));
  environment["A"] = "";
  CAF_CHECK(!check_secrets(wanted, environment));
}

CAF_TEST_FIXTURE_SCOPE_END()
