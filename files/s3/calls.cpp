// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/s3/calls.hpp"

#include "files/s3/curl_library.hpp"
#include "files/s3/key_processes.hpp"
#include "files/s3/shared_folder.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/os/files.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/sha256.hpp"
#include "runtime/text/user_text.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <list>
#include <map>
#include <mutex>
#include <random>
#include <utility>

namespace coppice::s3 {

namespace {

using call_clock = std::chrono::steady_clock;

/// A transfer always has this many requests in flight, so that it never waits
/// for another transfer.
constexpr size_t min_parallel_calls = 4;

/// It sends more while the process has fewer than this, each on a connection.
constexpr size_t max_parallel_calls = 128;

std::atomic<size_t> calls_in_flight = 0;

constexpr int max_call_tries = 4;

/// Maximum delay before the first retry. It doubles with each retry.
constexpr auto first_call_backoff = std::chrono::milliseconds{200};

/// A connection that makes no progress for so long is given up.
constexpr long stall_timeout_seconds = 10;

/// Borrows a libcurl multi handle from a pool, so that the handle's connections
/// are reused between calls of `run_calls`.
class multi_handle {
public:
  explicit multi_handle(const curl_library& curl) {
    std::lock_guard guard{idle().lock};
    if (idle().handles.empty()) {
      handle_ = curl.multi_init();
    } else {
      handle_ = idle().handles.back();
      idle().handles.pop_back();
    }
  }

  multi_handle(const multi_handle&) = delete;

  multi_handle& operator=(const multi_handle&) = delete;

  ~multi_handle() {
    std::lock_guard guard{idle().lock};
    if (handle_)
      idle().handles.push_back(handle_);
  }

  CURLM* get() const {
    return handle_;
  }

private:
  struct pool {
    std::mutex lock;
    std::vector<CURLM*> handles;
  };

  static pool& idle() {
    // Never destroyed: a thread may use it while the process ends.
    static auto* x = new pool;
    return *x;
  }

  CURLM* handle_;
};

/// The HTTP transfer for one `call`, including its retries.
class exchange {
public:
  exchange(const curl_library& curl, CURLM* multi, call& x,
           const access_keys& keys)
    : curl_(curl),
      multi_(multi),
      call_(x),
      easy_(curl.easy_init()),
      is_virtual_host_(keys.is_virtual_host) {
    set_target();
    set_signature(keys);
    set_bodies();
    ++calls_in_flight;
  }

  exchange(const exchange&) = delete;

  exchange& operator=(const exchange&) = delete;

  ~exchange() {
    --calls_in_flight;
    if (is_running_)
      curl_.multi_remove_handle(multi_, easy_);
    curl_.easy_cleanup(easy_);
    curl_.slist_free_all(headers_);
  }

  bool is(const CURL* handle) const {
    return handle == easy_;
  }

  /// @returns False if libcurl is out of memory.
  bool start_if_due() {
    if (is_running_ || call_clock::now() < due_)
      return true;
    sent_ = 0;
    curl_error_buffer_[0] = '\0';
    call_.answer.clear();
    is_running_ = curl_.multi_add_handle(multi_, easy_) == CURLM_OK;
    return is_running_;
  }

  /// @returns Whether the call is done; if not, it is tried again.
  result<bool> finish(CURLcode code) {
    curl_.multi_remove_handle(multi_, easy_);
    is_running_ = false;
    long status = 0;
    curl_.easy_getinfo(easy_, CURLINFO_RESPONSE_CODE, &status);
    // A server may refuse, and close, before it has read all data.
    auto why = code == CURLE_OK || status >= 300
                 ? read_failure(status, status >= 300 ? call_.answer : "")
                 : failure{"",
                           curl_error_buffer_[0] ? curl_error_buffer_.data()
                                                 : curl_.easy_strerror(code),
                           code != CURLE_PEER_FAILED_VERIFICATION};
    if (code == CURLE_PEER_FAILED_VERIFICATION)
      why.text += "; name a private CA as ca_bundle in files.keys";
    if (code == CURLE_SSL_CACERT_BADFILE)
      why.text += "; the ca_bundle of files.keys must be a readable PEM file";
    call_.is_missing = why.code == "NoSuchKey" && call_.what != call::verb::put;
    if (call_.former
        && (call_.is_missing || (status >= 300 && !why.may_pass))) {
      uses_former_address_ = true;
      call_.bucket = *std::exchange(call_.former, std::nullopt);
      set_target();
      return false;
    }
    if (call_.is_missing || (code == CURLE_OK && is_success(status)))
      return true;
    if (!why.may_pass || ++tries_ == max_call_tries)
      return error{
        ec::unreachable,
        "S3 at " + url_of(call_.bucket, is_virtual_host_) + ": " + why.text
          + (uses_former_address_
               ? "; that is the bucket's former address, and the object is "
                 "missing at the current address, so copy the bucket there"
               : ""),
        error_cause::bucket};
    auto pause = first_call_backoff * (1 << (tries_ - 1));
    due_ = call_clock::now() + pause * (50 + std::random_device{}() % 51) / 100;
    return false;
  }

private:
  bool is_success(long status) const {
    // Without 206, the answer is not the part that was asked for.
    return call_.range.empty() || call_.range.starts_with("0-")
             ? status / 100 == 2
             : status == 206;
  }

  template <class T>
  void set(CURLoption option, T value) {
    curl_.easy_setopt(easy_, option, value);
  }

  void add_header(const std::string& line) {
    headers_ = curl_.slist_append(headers_, line.c_str());
    set(CURLOPT_HTTPHEADER, headers_);
  }

  void set_target() {
    set(CURLOPT_URL,
        (url_of(call_.bucket, is_virtual_host_) + call_.target).c_str());
    set(CURLOPT_AWS_SIGV4,
        ("aws:amz:" + call_.bucket.region() + ":s3").c_str());
    set(CURLOPT_PROTOCOLS_STR, "http,https");
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_CONNECTTIMEOUT, stall_timeout_seconds);
    set(CURLOPT_LOW_SPEED_TIME, stall_timeout_seconds);
    set(CURLOPT_LOW_SPEED_LIMIT, 1L);
    set(CURLOPT_ERRORBUFFER, curl_error_buffer_.data());
    if (call_.what == call::verb::remove)
      set(CURLOPT_CUSTOMREQUEST, "DELETE");
    if (!call_.range.empty())
      set(CURLOPT_RANGE, call_.range.c_str());
  }

  void set_signature(const access_keys& keys) {
    set(CURLOPT_USERNAME, keys.id.c_str());
    set(CURLOPT_PASSWORD, keys.secret.c_str());
    if (!keys.ca_bundle.empty())
      set(CURLOPT_CAINFO, keys.ca_bundle.c_str());
    add_header(
      "x-amz-content-sha256: "
      + (call_.hash.empty() ? sha256{}.finish() : std::string{call_.hash}));
    if (!keys.token.empty())
      add_header("x-amz-security-token: " + keys.token);
  }

  void set_bodies() {
    set(CURLOPT_BUFFERSIZE, 256L << 10);
    set(CURLOPT_WRITEDATA, this);
    set(CURLOPT_WRITEFUNCTION, &exchange::receive);
    if (call_.what != call::verb::put)
      return;
    add_header(checksum_header(call_.hash));
    set(CURLOPT_UPLOAD, 1L);
    set(CURLOPT_UPLOAD_BUFFERSIZE, 512L << 10);
    set(CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(call_.data.size()));
    set(CURLOPT_READDATA, this);
    set(CURLOPT_READFUNCTION, &exchange::send);
    // Waiting for "100 Continue" would cost a round trip for each chunk.
    set(CURLOPT_EXPECT_100_TIMEOUT_MS, 0L);
  }

  static size_t receive(char* bytes, size_t, size_t n, void* of) {
    auto& answer = static_cast<exchange*>(of)->call_.answer;
    answer.append(bytes, n);
    return answer.size() <= 2 * size_t{large_chunk_bytes} ? n : 0;
  }

  static size_t send(char* to, size_t, size_t room, void* of) {
    auto& x = *static_cast<exchange*>(of);
    auto n = x.call_.data.copy(to, room, x.sent_);
    x.sent_ += n;
    return n;
  }

  const curl_library& curl_;
  CURLM* multi_;
  call& call_;
  CURL* easy_;
  bool is_virtual_host_;
  curl_slist* headers_ = nullptr;
  std::array<char, CURL_ERROR_SIZE> curl_error_buffer_{};
  size_t sent_ = 0;
  int tries_ = 0;
  call_clock::time_point due_{};
  bool is_running_ = false;
  bool uses_former_address_ = false;
};

/// Advances all transfers, and erases the finished ones.
result<> drive(const curl_library& curl, CURLM* multi,
               std::list<exchange>& xs) {
  auto n = 0;
  auto started = std::ranges::all_of(xs, &exchange::start_if_due);
  if (!started || curl.multi_perform(multi, &n) != CURLM_OK)
    return error{ec::system_failure, "libcurl is out of memory"};
  auto before = xs.size();
  while (auto* finished = curl.multi_info_read(multi, &n)) {
    auto i = std::ranges::find_if(
      xs, [&](auto& x) { return x.is(finished->easy_handle); });
    auto done = COPPICE_TRY(i->finish(finished->data.result));
    if (done)
      xs.erase(i);
  }
  if (xs.size() == before)
    curl.multi_poll(multi, nullptr, 0, 50, nullptr);
  return ok();
}

} // namespace

result<access_keys> read_keys(const std::filesystem::path& file,
                              std::string_view bucket) {
  if (file.empty())
    return error{ec::unreachable,
                 "files.keys is not set, and the bucket " + std::string{bucket}
                   + " has the files",
                 error_cause::bucket};
  auto text = read_file(file);
  if (text)
    text = read_user_text(std::move(text.value()), file.string());
  auto keys = text ? parse_keys(text.value(), bucket) : text.error();
  if (!keys)
    return error{ec::unreachable, "files.keys: " + keys.error().message,
                 error_cause::bucket};
  if (auto& bundle = keys.value().ca_bundle; !bundle.empty())
    bundle = file.parent_path() / bundle;
  return keys;
}

result<> run_calls(std::vector<call>& xs,
                   const std::filesystem::path& keys_file,
                   const std::function<bool()>& is_cancelled) {
  auto is_in_s3 = [](const call& x) { return x.bucket.folder().empty(); };
  if (auto done = run_folder_calls(xs, is_cancelled);
      !done || std::ranges::none_of(xs, is_in_s3))
    return done;
  auto curl = COPPICE_TRY(load_curl());
  std::map<std::string, access_keys> keys;
  for (auto& x : xs)
    if (auto& name = x.bucket.name(); is_in_s3(x) && !keys.contains(name)) {
      auto found = COPPICE_TRY(read_keys(keys_file, name));
      keys[name] = COPPICE_TRY(
        key_processes::all().complete(std::move(found), wall_clock_ms()));
    }
  multi_handle multi{*curl};
  std::list<exchange> open;
  auto may_send = [&] {
    return open.size() < min_parallel_calls
           || calls_in_flight < max_parallel_calls;
  };
  for (auto next = xs.begin(); next != xs.end() || !open.empty();) {
    if (is_cancelled())
      return error{ec::deadline_exceeded, "the transfer was stopped"};
    for (; next != xs.end() && may_send(); ++next)
      if (is_in_s3(*next))
        open.emplace_back(*curl, multi.get(), *next,
                          keys.at(next->bucket.name()));
    COPPICE_TRY(drive(*curl, multi.get(), open));
  }
  return ok();
}

result<key_page> list_keys(const proto::Bucket& bucket,
                           const std::string& token, std::string_view within,
                           const std::filesystem::path& keys_file,
                           const std::function<bool()>& is_cancelled) {
  if (!bucket.folder().empty())
    return list_folder_keys(bucket, token, within);
  std::vector<call> list{
    {call::verb::get, bucket, list_query(bucket, token, within)}};
  auto okay = run_calls(list, keys_file, is_cancelled);
  auto page = okay ? parse_key_page(list[0].answer) : okay.error();
  if (page && !token.empty() && page.value().next == token)
    return error{ec::unreachable,
                 "S3 returned the same page of a listing twice",
                 error_cause::bucket};
  return page;
}

} // namespace coppice::s3
