// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/crontab/crontab_command.hpp"

#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <array>
#include <cstdio>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

using namespace coppice;

namespace {

using list = std::vector<std::string>;

list words_for(const std::string& command, const std::string& user = "",
               const crontab_variables& variables = {}) {
  return words_of({split_at_percent(command), user, variables});
}

/// Returns what a program prints, followed by its exit status.
std::string output_of(const list& words, const test::temp_folder& folder) {
  auto file = (folder.path() / "words").string();
  std::ofstream out{file};
  for (auto& word : words)
    out << word << '\0';
  out.close();
  auto line = "xargs -0 -a " + file + " sh -c '\"$@\"; echo \"=$?\"' sh";
  auto* pipe = popen(line.c_str(), "r");
  CAF_REQUIRE(pipe != nullptr);
  std::string printed;
  std::array<char, 4096> buffer{};
  while (auto n = fread(buffer.data(), 1, buffer.size(), pipe))
    printed.append(buffer.data(), n);
  pclose(pipe);
  return printed;
}

} // namespace

CAF_TEST(a command of plain words needs no shell) {
  CAF_CHECK(words_for("/srv/x.sh --a=b  c\t1")
            == (list{"/srv/x.sh", "--a=b", "c", "1"}));
  CAF_CHECK(words_for("date +\\%F") == (list{"date", "+%F"}));
  for (auto text :
       {"A=b c", "cd /srv", ":", "~/x", "a;b", "a*", "“a”", "a 'b'"})
    CAF_CHECK(words_for(text) == (list{"/bin/sh", "-c", text}));
  CAF_CHECK(words_for("x", "", {{"SHELL", "/bin/bash"}})
            == (list{"/bin/bash", "-c", "x"}));
}

CAF_TEST(a percent sign ends the command) {
  auto x = split_at_percent("mail -s \\%1 '\\\\\\n'%Joe,%%50\\% off \\\\%");
  CAF_CHECK_EQUAL(x.command, "mail -s %1 '\\\\n'");
  CAF_CHECK_EQUAL(x.input, "Joe,\n\n50% off \\%");
  CAF_CHECK(x.is_cut);
  CAF_CHECK(!split_at_percent("a \\%").is_cut);
  CAF_CHECK_EQUAL(keep_percent("a%b\\%c\\\\%"), "a%b%c\\%");
}

CAF_TEST(another user gets variables and home folder of its own) {
  CAF_CHECK(words_for("php x.php", "www-data", {{"A", "b c"}, {"MAILTO", ""}})
            == (list{"sudo", "-n", "-H", "-u", "www-data", "env", "A=b c",
                     "/bin/sh", "-c", "cd; php x.php"}));
}

CAF_TEST(a command reads its input) {
  test::temp_folder folder;
  CAF_CHECK_EQUAL(output_of(words_for("cat; exit 3%a  'b'%%\\%c"), folder),
                  "a  'b'\n\n%c\n=3\n");
  CAF_CHECK_EQUAL(output_of(words_for("cat%%"), folder), "\n=0\n");
}

CAF_TEST(output is mailed and logged) {
  test::temp_folder folder;
  auto path = folder.path().string();
  const crontab_variables variables{{"MAILTO", "ops@example.org"}};
  auto run = [&](const std::string& command) {
    crontab_job job{split_at_percent(command), "", variables};
    list words{"env", "COPPICE_ATTEMPT_FOLDER=" + path};
    for (auto [name, value] : environment_of(job)) {
      // Nobody should get mail.
      if (auto at = value.find("/usr/sbin/sendmail"); at != std::string::npos)
        value.replace(at, 18, "cat >" + path + "/sent; :");
      words.push_back(name + "=" + value);
    }
    for (auto& word : words_of(job))
      words.push_back(word);
    return output_of(words, folder);
  };
  CAF_CHECK_EQUAL(run("exit 4"), "=4\n");
  CAF_CHECK(!std::filesystem::exists(folder.path() / "sent"));
  CAF_CHECK_EQUAL(run("cat; echo b >&2; exit 3%a"), "a\nb\n=3\n");
  std::stringstream sent;
  sent << std::ifstream{folder.path() / "sent"}.rdbuf();
  CAF_CHECK_EQUAL(sent.str(),
                  "To: ops@example.org\n"
                  "Subject: Cron: /bin/sh -c cat; echo b >&2; exit 3\n"
                  "MIME-Version: 1.0\n"
                  "Content-Type: text/plain; charset=UTF-8\n\na\nb\n");
}
