// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/environments/registry.hpp"

#include "files/s3/curl_library.hpp"
#include "runtime/json/encoding.hpp"
#include "runtime/sha256.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/utf8.hpp"

#include <boost/algorithm/string/find.hpp>
#include <boost/algorithm/string/predicate.hpp>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <mutex>
#include <sstream>

namespace coppice {

namespace {

constexpr auto manifest_accept_header
  = "Accept: application/vnd.oci.image.index.v1+json, "
    "application/vnd.oci.image.manifest.v1+json, "
    "application/vnd.docker.distribution.manifest.list.v2+json, "
    "application/vnd.docker.distribution.manifest.v2+json";

using std::chrono::seconds;

/// Delay after a 429 without Retry-After, or a download that was cut off.
constexpr seconds default_registry_delay{30};

constexpr seconds max_registry_delay = std::chrono::hours{24};

/// What Go's libraries print about faults of the network or of a server.
constexpr auto network_faults = std::to_array<std::string_view>(
  {": EOF", "unexpected EOF", "connection reset", "connection refused",
   "broken pipe", "i/o timeout", "handshake timeout", "deadline exceeded",
   "no such host", "server misbehaving", "temporary failure", "is unreachable",
   "no route to host", "stream error", "internal server error", "bad gateway",
   "service unavailable", "gateway timeout"});

/// Registries count a GET of a manifest against the pull limit, but not a HEAD.
enum class registry_method : uint8_t { head, get };

struct registry_response {
  CURLcode code = CURLE_OK;
  long status = 0;
  curl_off_t retry_after_s = 0;
  std::string head;
  std::string body;
};

size_t append_answer(char* bytes, size_t, size_t n, void* to) {
  return static_cast<std::string*>(to)->append(bytes, n).size() <= (4 << 20)
           ? n
           : 0;
}

registry_response
send_registry_request(const s3::curl_library& curl, registry_method method,
                      const std::string& url, const std::string& login,
                      const std::string& token = {}) {
  registry_response out;
  auto* easy = curl.easy_init();
  auto* headers = curl.slist_append(nullptr, manifest_accept_header);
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
  set(CURLOPT_NOBODY, method == registry_method::head ? 1L : 0L);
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
  curl.easy_getinfo(easy, CURLINFO_RETRY_AFTER, &out.retry_after_s);
  curl.easy_cleanup(easy);
  curl.slist_free_all(headers);
  return out;
}

/// Returns a parameter of the Bearer challenge in WWW-Authenticate; empty if it
/// is absent.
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

registry_response request_manifest(const s3::curl_library& curl,
                                   registry_method method, const image_name& x,
                                   const std::string& scheme,
                                   const std::string& login) {
  auto url
    = scheme + x.registry + "/v2/" + x.repository + "/manifests/" + x.version;
  auto response = send_registry_request(curl, method, url, "");
  if (response.status != 401)
    return response;
  auto realm = challenge_value(response.head, "realm");
  if (!realm.starts_with("https://") && !realm.starts_with(scheme))
    return send_registry_request(curl, method, url, login);
  response = send_registry_request(
    curl, registry_method::get,
    realm + (realm.find('?') == realm.npos ? '?' : '&')
      + "scope=repository:" + x.repository + ":pull&service="
      + encode_for(destination::url, challenge_value(response.head, "service"))
          .value_or(""),
    login);
  if (response.status != 200)
    return response;
  google::protobuf::Struct granted;
  std::ignore
    = google::protobuf::util::JsonStringToMessage(response.body, &granted);
  auto& fields = *granted.mutable_fields();
  return send_registry_request(
    curl, method, url, "",
    fields[fields.contains("token") ? "token" : "access_token"].string_value());
}

/// The times until which registries get no requests from this process.
class registry_delays {
public:
  static registry_delays& all() {
    static auto* out = new registry_delays; // Threads may outlive `main`.
    return *out;
  }

  /// Limits apply to an account, and those on pulls do not apply to HEAD.
  static std::string key(const image_name& x, const std::string& login,
                         registry_method method) {
    return x.registry + (method == registry_method::head ? " head " : " get ")
           + login.substr(0, login.find(':'));
  }

  void add(const std::string& key, seconds delay, std::string why) {
    const std::lock_guard guard{lock_};
    items_[key] = {clock::now() + delay, std::move(why)};
  }

  result<> check(const std::string& key) {
    const std::lock_guard guard{lock_};
    auto now = clock::now();
    std::erase_if(items_, [&](auto& x) { return x.second.first <= now; });
    auto found = items_.find(key);
    if (found == items_.end())
      return ok();
    auto& [until, why] = found->second;
    return error{ec::unreachable,
                 why + "; the next try is in "
                   + format_duration(std::chrono::ceil<seconds>(until - now))};
  }

private:
  using clock = std::chrono::steady_clock;

  std::mutex lock_;
  std::map<std::string, std::pair<clock::time_point, std::string>> items_;
};

error describe_outage(const s3::curl_library& curl, const image_name& x,
                      CURLcode code) {
  auto lasts
    = code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_URL_MALFORMAT;
  return {lasts ? ec::invalid_argument : ec::unreachable,
          "the registry " + x.registry + ": " + curl.easy_strerror(code)
            + (x.is_docker_hub()
                 ? " (mirrors in registries.conf are not used; "
                   "put the mirror's host into the image's name)"
                 : "")};
}

error describe_refusal(const image_name& x, const registry_response& response) {
  auto text = "the registry " + x.registry + " answers "
              + std::to_string(response.status);
  if (response.status == 401)
    text += " (the name is wrong, or it needs --image-login)";
  if (response.status == 429)
    text += " (too many requests)";
  return {response.status >= 500 || response.status == 429
              || response.status == 408
            ? ec::unreachable
            : ec::invalid_argument,
          response.body.empty() ? text
                                : text + ": " + clean_utf8(response.body, 300)};
}

/// Asks for a manifest, unless the registry has asked for a delay.
/// @returns An error only for failures that another HTTP method would not
///          avoid.
result<registry_response> query_registry(registry_method method,
                                         const image_name& x,
                                         const std::string& login) {
  auto curl = s3::load_curl();
  if (!curl)
    return error{ec::invalid_argument, curl.error().message};
  auto key = registry_delays::key(x, login, method);
  COPPICE_TRY(registry_delays::all().check(key));
  auto response = request_manifest(*curl.value(), method, x, "https://", login);
  if (response.code == CURLE_SSL_CONNECT_ERROR && x.is_local())
    response = request_manifest(*curl.value(), method, x, "http://", login);
  if (response.code != CURLE_OK)
    return describe_outage(*curl.value(), x, response.code);
  auto why = describe_refusal(x, response);
  // 501 means that the registry does not support HEAD.
  if (why.code != ec::unreachable || response.status == 501)
    return response;
  if (seconds delay{response.retry_after_s};
      delay.count() > 0 || response.status == 429)
    registry_delays::all().add(key,
                               delay.count() > 0
                                 ? std::min(delay, max_registry_delay)
                                 : default_registry_delay,
                               why.message);
  return why;
}

/// Returns the backoff key for one image, so that a broken image neither delays
/// other images nor shows its errors to their owners.
std::string download_key(const image_name& x) {
  return x.registry + '/' + x.repository + '@' + x.version;
}

/// Returns the digest in the headers of an answer; empty if there is none.
std::string digest_header(const std::string& head) {
  std::istringstream rest{std::string{
    boost::algorithm::ifind_last(head, "\ndocker-content-digest:").end(),
    head.end()}};
  std::string digest;
  rest >> digest;
  return is_image_digest(digest) ? digest : "";
}

} // namespace

result<std::string> find_digest(const image_name& x, const std::string& login) {
  auto response = query_registry(registry_method::head, x, login);
  if (!response)
    return response.error();
  if (auto digest = digest_header(response.value().head);
      response.value().status == 200 && !digest.empty())
    return digest;
  // The header is optional, and only a body says why a request was refused.
  response = query_registry(registry_method::get, x, login);
  if (!response)
    return response.error();
  auto& body = response.value().body;
  if (response.value().status != 200
      || body.find("\"schemaVersion\"") == body.npos)
    return describe_refusal(x, response.value());
  sha256 sum;
  sum.update(body);
  return "sha256:" + sum.finish();
}

result<> check_before_pull(const image_name& x, const std::string& login) {
  for (auto& key :
       {registry_delays::key(x, login, registry_method::get), download_key(x)})
    COPPICE_TRY(registry_delays::all().check(key));
  COPPICE_TRY(find_digest(x, login));
  return ok();
}

bool is_pull_interrupted(const image_name& x, const std::string& login,
                         const std::string& output) {
  auto has = [&](auto y) { return boost::algorithm::icontains(output, y); };
  auto is_limited = has("toomanyrequests") || has("too many requests");
  if (!is_limited && std::ranges::none_of(network_faults, has))
    return false;
  // The tool does not print Retry-After.
  if (is_limited)
    std::ignore = query_registry(registry_method::get, x, login);
  registry_delays::all().add(download_key(x), default_registry_delay,
                             "the download from " + x.registry
                               + " was interrupted");
  return true;
}

} // namespace coppice
