// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/s3/calls.hpp"
#include "files/s3/key_processes.hpp"
#include "files/s3/protocol.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/os/other_programs.hpp"
#include "tests/support/temp_folder.hpp"

#include <caf/test/unit_test.hpp>

#include <fstream>
#include <string>

using namespace coppice;
using namespace coppice::s3;

namespace {

proto::Bucket bucket_at(const std::string& store) {
  auto out = parse_store(store).value();
  out.set_region("eu-west-1");
  out.set_owner("own");
  return out;
}

std::string error_body(const std::string& code) {
  return "<?xml version=\"1.0\"?><Error><Code>" + code
         + "</Code><Message>a &amp; b</Message></Error>";
}

} // namespace

CAF_TEST(keys are read from the section of the bucket or the default one) {
  auto text = "[default]\r\naws_access_key_id=A\r\n"
              "AWS_SECRET_ACCESS_KEY = \"a/b=\"\r\n# aws_access_key_id=X\r\n"
              "[ old ]\naws_access_key_id=B\naws_secret_access_key=b\n"
              "aws_session_token=t";
  auto usual = parse_keys(text, "new").value();
  CAF_CHECK(usual.id == "A" && usual.secret == "a/b=" && usual.token.empty());
  CAF_CHECK(parse_keys(text, "old").value().token == "t");
  CAF_CHECK(
    !parse_keys("[other]\naws_access_key_id=A\naws_secret_access_key=a", "b"));
}

CAF_TEST(a file of keys may have a byte order mark) {
  test::temp_folder folder;
  auto file = folder.path() / "keys";
  std::ofstream{file} << "\uFEFFaws_access_key_id=A\naws_secret_access_key=a";
  CAF_CHECK(read_keys(file, "b").value().id == "A");
}

CAF_TEST(a process supplies keys and is asked again before they expire) {
  const test::temp_folder folder;
  auto file = folder.path() / "printed keys";
  auto print = [&](const std::string& id, const std::string& time) {
    std::ofstream{file} << R"({"Version": 1, "AccessKeyId": ")" << id
                        << R"(", "SecretAccessKey": "s", "Expiration": ")"
                        << "1970-01-01T" << time << "\"}";
  };
  auto line = R"(credential_process = "cat" ")" + file.string() + '"';
  key_processes processes;
  auto id_at = [&](int64_t minutes) {
    auto keys
      = processes.complete(parse_keys(line, "b").value(), minutes * 60'000);
    return keys ? keys.value().id : "none";
  };
  CAF_CHECK(id_at(0) == "none");
  print("A", "00:20:00Z");
  CAF_CHECK(id_at(0) == "A");
  print("B", "01:40:00+01:00");
  CAF_CHECK(id_at(9) == "A" && id_at(10) == "B");
  CAF_MESSAGE("the old keys outlast a failure while they are valid");
  print("C", "soon");
  CAF_CHECK(id_at(39) == "B" && id_at(40) == "none");
}

CAF_TEST(a process that hangs is killed) {
  CAF_CHECK(!output_of_program({"sleep", "600"}, std::chrono::milliseconds{1}));
}

CAF_TEST(a bucket has a URL and its objects have keys) {
  auto bucket = bucket_at("s3://data/a//b/");
  CAF_CHECK(url_of(bucket) == "https://data.s3.eu-west-1.amazonaws.com/");
  CAF_CHECK(url_of(bucket_at("s3://a.b"))
            == "https://s3.eu-west-1.amazonaws.com/a.b/");
  bucket.set_endpoint(parse_endpoint("http://[::1]:9000/").value());
  CAF_CHECK(url_of(bucket) == "http://[::1]:9000/data/");
  bucket.set_endpoint("https://s3.example.com:9000");
  auto keys
    = parse_keys("credential_process=x\naddressing_style = virtual", "b");
  CAF_CHECK(url_of(bucket, keys.value().is_virtual_host)
            == "https://data.s3.example.com:9000/");
  CAF_CHECK(!parse_keys("credential_process=x\naddressing_style=vhost", "b"));
  CAF_CHECK(parse_keys("credential_process=x\naddressing_style=path", "b"));
  for (auto* wrong : {"data", "s3://", "s3://a/../b", "s3://a b", "s3://a?x"})
    CAF_CHECK(!parse_store(wrong));
  CAF_CHECK(!parse_endpoint("host:9000") && !parse_endpoint("http://a/b"));
  auto x = make_object(object_kind::chunk, "x");
  x.set_ticket_ms(42);
  auto key = key_of(bucket, x);
  CAF_CHECK(key == "a/b/own/" + x.id() + ".42");
  CAF_CHECK(parse_key(bucket, key).value_or(proto::FileObject{}).ticket_ms()
            == 42);
  CAF_MESSAGE("what others have put there is never taken for an object");
  for (auto& other :
       {key + ".bak", "a/b/own/old/" + x.id() + ".42", std::string{"a/b/own/"}})
    CAF_CHECK(!parse_key(bucket, other));
}

CAF_TEST(a list goes on until it is not truncated) {
  auto query_after = [](const key_page& x) {
    return list_query(bucket_at("s3://b/p"), x.next);
  };
  CAF_CHECK(query_after({}) == "?list-type=2&prefix=p%2Fown%2F");
  auto page = [](const std::string& inner) {
    return parse_key_page("<ListBucketResult xmlns='x'>" + inner
                          + "</ListBucketResult>");
  };
  auto empty = page("<IsTruncated>true</IsTruncated>"
                    "<NextContinuationToken>a&amp;b</NextContinuationToken>");
  CAF_CHECK(query_after(empty.value())
            == "?continuation-token=a%26b&list-type=2&prefix=p%2Fown%2F");
  auto full = page("<Contents><Key>p/k</Key></Contents>"
                   "<IsTruncated>true</IsTruncated>"
                   "<NextContinuationToken>a+b</NextContinuationToken>");
  CAF_CHECK(query_after(full.value())
            == "?list-type=2&prefix=p%2Fown%2F&start-after=p%2Fk");
  auto last = page("<Contents><Key>k</Key><Owner/></"
                   "Contents><IsTruncated>false</IsTruncated>");
  CAF_CHECK(last.value().keys.at(0) == "k" && last.value().next.empty());
  CAF_CHECK(!page("<IsTruncated>true</IsTruncated>"));
  CAF_CHECK(!parse_key_page("<ListBucketResult><Contents>")
            && !parse_key_page("<html/>"));
  std::string deep;
  for (auto i = 0; i < 100'000; ++i)
    deep += "<a>";
  CAF_CHECK(!parse_key_page(deep));
}

CAF_TEST(only errors that may pass are tried again) {
  CAF_CHECK(read_failure(503, error_body("SlowDown")).may_pass);
  CAF_CHECK(read_failure(502, "<html>").may_pass);
  CAF_CHECK(read_failure(400, error_body("RequestTimeout")).may_pass);
  auto denied = read_failure(403, error_body("AccessDenied"));
  CAF_CHECK(!denied.may_pass
            && denied.text == "status 403: AccessDenied: a & b");
  CAF_CHECK(
    read_failure(301, "").text.ends_with("files.region and files.endpoint"));
}
