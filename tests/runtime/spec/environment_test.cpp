// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/environment.hpp"

#include "runtime/fill/text_filler.hpp"
#include "runtime/spec/script.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

CAF_TEST(an image has a registry and a name) {
  auto x = parse_image_name("registry.example:5000/team/tool:1.4").value();
  CAF_CHECK_EQUAL(x.registry + ' ' + x.repository + ' ' + x.version,
                  "registry.example:5000 team/tool 1.4");
  CAF_CHECK(parse_image_name("localhost/a:b@sha256:" + std::string(64, 'a')));
  for (auto* text :
       {"", "none", "Tool", "library://a/b", "a.example/Tool", "a.example/../x",
        "a.example/x:", "a.example/x@1", "a.example/x?y"})
    CAF_CHECK(!parse_image_name(text));
}

CAF_TEST(an image without a host is on Docker Hub) {
  for (auto [text, full] : {std::pair{"python:3.12", "library/python 3.12"},
                            {"ubuntu", "library/ubuntu latest"},
                            {"docker://ubuntu", "library/ubuntu latest"},
                            {"docker.io/ubuntu", "library/ubuntu latest"},
                            {"team/tool:1", "team/tool 1"}}) {
    auto x = parse_image_name(text).value();
    CAF_CHECK(x.is_docker_hub());
    CAF_CHECK_EQUAL(x.repository + ' ' + x.version, full);
  }
}

CAF_TEST(only indentation that breaks a script is doubted) {
  for (auto* x : {"  #!/bin/python3\n  print(1)", " cat <<END\n a\n END\n",
                  "cat <<-'E'\n  E\n"})
    CAF_CHECK(!indentation_warning(x).empty());
  for (auto* x :
       {"#!/bin/python3\n  # a\nif 1:\n  pass", " cat <<E\r\n E\r\nE\r\n",
        "cat <<-E\n\tE\n", "cat <<<fi\n  fi\n"})
    CAF_CHECK_EQUAL(indentation_warning(x), "");
}

CAF_TEST(a value may be several segments of a path) {
  auto fill = [](const std::string& value) {
    proto::TaskSpec x;
    x.mutable_request()->set_path("/s/web/{{item:path}}?a={{item}}");
    text_filler with{[&](auto) { return value; }, 1'000};
    return with.fill_payload(x, text_filler::pass::job)
               && with.fill_payload(x, text_filler::pass::piece)
             ? x.request().path()
             : "refused";
  };
  CAF_CHECK_EQUAL(fill("a/b?"), "/s/web/a/b%3F?a=a%2Fb%3F");
  CAF_CHECK_EQUAL(fill("a/../../b"), "refused");
}
