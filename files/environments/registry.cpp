// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/environments/registry.hpp"

#include "files/s3/curl_library.hpp"
#include "runtime/json/encoding.hpp"
#include "runtime/sha256.hpp"
#include "runtime/text/utf8.hpp"

#include <boost/algorithm/string/find.hpp>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>

namespace coppice {

namespace {

constexpr auto accept_manifests
  = "Accept: application/vnd.oci.image.index.v1+json, "
    "application/vnd.oci.image.manifest.v1+json, "
    "application/vnd.docker.distribution.manifest.list.v2+json, "
    "application/vnd.docker.distribution.manifest.v2+json";

struct registry_answer {
  CURLcode code = CURLE_OK;
  long status = 0;
  std::string head;
  std::string body;
};

size_t append_answer(char* bytes, size_t, size_t n, void* to) {
  return static_cast<std::string*>(to)->append(bytes, n).size() <= (4 << 20)
           ? n
           : 0;
}

registry_answer ask_registry(const s3::curl_library& curl,
                             const std::string& url, const std::string& login,
                             const std::string& token = {}) {
  registry_answer out;
  auto* easy = curl.easy_init();
  auto* headers = curl.slist_append(nullptr, accept_manifests);
  if (!token.empty())
    headers = curl.slist_append(
      headers,
      ("Authorization: Bearer " + token.substr(0, token.find_first_of("\r\n")))
        .c_str());
  auto set = [&](CURLoption option, auto value) {
    curl.easy_setopt(easy, option, value);
  };
  set(CURLOPT_URL, url.c_str());
  set(CURLOPT_HTTPHEADER, headers);
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_TIMEOUT, 15L);
  set(CURLOPT_FOLLOWLOCATION, 1L);
  set(CURLOPT_MAXREDIRS, 5L);
  set(CURLOPT_WRITEFUNCTION, &append_answer);
  set(CURLOPT_WRITEDATA, &out.body);
  set(CURLOPT_HEADERDATA, &out.head);
  if (!login.empty())
    set(CURLOPT_USERPWD, login.c_str());
  out.code = curl.easy_perform(easy);
  curl.easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &out.status);
  curl.easy_cleanup(easy);
  curl.slist_free_all(headers);
  return out;
}

/// Returns a value in the registry's demand for a token; empty if there is
/// none.
std::string challenge_value(const std::string& head, const std::string& name) {
  const std::string rest{
    boost::algorithm::ifind_first(head, "\nwww-authenticate: bearer").end(),
    head.end()};
  auto at = rest.find(name + "=\"");
  if (at >= rest.find('\n'))
    return {};
  at += name.size() + 2;
  return rest.substr(at, rest.find('"', at) - at);
}

registry_answer ask_for_manifest(const s3::curl_library& curl,
                                 const image_name& x, const std::string& scheme,
                                 const std::string& login) {
  auto url
    = scheme + x.registry + "/v2/" + x.repository + "/manifests/" + x.version;
  auto said = ask_registry(curl, url, "");
  if (said.status != 401)
    return said;
  auto realm = challenge_value(said.head, "realm");
  if (!realm.starts_with("https://") && !realm.starts_with(scheme))
    return ask_registry(curl, url, login);
  said = ask_registry(
    curl,
    realm + (realm.find('?') == realm.npos ? '?' : '&')
      + "scope=repository:" + x.repository + ":pull&service="
      + encode_for(destination::url, challenge_value(said.head, "service"))
          .value_or(""),
    login);
  if (said.status != 200)
    return said;
  google::protobuf::Struct granted;
  std::ignore
    = google::protobuf::util::JsonStringToMessage(said.body, &granted);
  auto& fields = *granted.mutable_fields();
  return ask_registry(
    curl, url, "",
    fields[fields.contains("token") ? "token" : "access_token"].string_value());
}

} // namespace

result<std::string> find_digest(const image_name& x, const std::string& login) {
  auto curl = s3::load_curl();
  if (!curl)
    return error{ec::invalid_argument, curl.error().message};
  auto said = ask_for_manifest(*curl.value(), x, "https://", login);
  if (said.code == CURLE_SSL_CONNECT_ERROR && x.is_local())
    said = ask_for_manifest(*curl.value(), x, "http://", login);
  if (sha256 sum; said.code == CURLE_OK && said.status == 200
                  && said.body.find("\"schemaVersion\"") != std::string::npos) {
    sum.update(said.body);
    return "sha256:" + sum.finish();
  }
  auto who = "the registry " + x.registry;
  if (auto code = said.code; code != CURLE_OK) {
    auto lasts = code == CURLE_COULDNT_RESOLVE_HOST
                 || code == CURLE_PEER_FAILED_VERIFICATION
                 || code == CURLE_SSL_CONNECT_ERROR
                 || code == CURLE_URL_MALFORMAT;
    return error{lasts ? ec::invalid_argument : ec::unreachable,
                 who + ": " + curl.value()->easy_strerror(code)};
  }
  return error{said.status >= 500 || said.status == 429 ? ec::unreachable
                                                        : ec::invalid_argument,
               who + " answers " + std::to_string(said.status)
                 + (said.status == 401 ? " (see --image-login): " : ": ")
                 + clean_utf8(said.body, 300)};
}

} // namespace coppice
