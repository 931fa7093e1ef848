// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/crontab/crontab_names.hpp"

#include <caf/test/unit_test.hpp>

#include <map>
#include <string>

using namespace coppice;

CAF_TEST(a name tells what runs) {
  const std::map<std::string, std::string> names{
    {"/usr/bin/certbot renew -q", "certbot"},
    {"cd /srv && ./manage.py clearsessions", "clearsessions"},
    {"[ -x /a/clean ] && if [ ! -d /run ]; then /a/clean; fi", "clean"},
    {"flock -n /tmp/l timeout 5m python3 -u /srv/sync.py >/dev/null", "sync"},
    {"sudo -u git A=b nice -n 10 /opt/x/update.sh", "update"},
    {"test -x /a/b || ( cd / && run-parts /etc/cron.daily )", "cron.daily"},
    {"/srv/" + std::string(300, 'n'), std::string(64, 'n')},
    {"\xC3\xBC", "job"},
    {"", "job"},
    {"php", "php"},
  };
  for (auto& [command, name] : names)
    CAF_CHECK_EQUAL(name_of_command(command), name);
}

CAF_TEST(names of one file differ) {
  unique_names names;
  for (auto name : {"a", "a-3", "a-2", "a-4", "a-5"})
    CAF_CHECK_EQUAL(names.add(name == std::string{"a-3"} ? name : "a"), name);
  const std::string longest(64, 'n');
  CAF_CHECK_EQUAL(names.add(longest), longest);
  CAF_CHECK_EQUAL(names.add(longest), longest.substr(2) + "-2");
}
