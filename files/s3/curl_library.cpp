// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/s3/curl_library.hpp"

#include <dlfcn.h>

#include <optional>
#include <type_traits>

namespace coppice::s3 {

namespace {

std::optional<curl_library> open_curl() {
  auto* library = ::dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
  auto is_complete = library != nullptr;
  auto find = [&](auto& to, const char* name) {
    to = reinterpret_cast<std::remove_reference_t<decltype(to)>>(
      is_complete ? ::dlsym(library, name) : nullptr);
    is_complete = to != nullptr;
  };
  curl_library x{};
  decltype(&::curl_global_init) global_init = nullptr;
  find(global_init, "curl_global_init");
  find(x.easy_init, "curl_easy_init");
  find(x.easy_setopt, "curl_easy_setopt");
  find(x.easy_getinfo, "curl_easy_getinfo");
  find(x.easy_strerror, "curl_easy_strerror");
  find(x.easy_cleanup, "curl_easy_cleanup");
  find(x.slist_append, "curl_slist_append");
  find(x.slist_free_all, "curl_slist_free_all");
  find(x.multi_init, "curl_multi_init");
  find(x.multi_add_handle, "curl_multi_add_handle");
  find(x.multi_remove_handle, "curl_multi_remove_handle");
  find(x.multi_perform, "curl_multi_perform");
  find(x.multi_poll, "curl_multi_poll");
  find(x.multi_info_read, "curl_multi_info_read");
  find(x.version_info, "curl_version_info");
  find(x.easy_perform, "curl_easy_perform");
  if (!is_complete || global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
    return std::nullopt;
  return x;
}

} // namespace

result<const curl_library*> load_curl() {
  static const auto loaded = open_curl();
  if (!loaded)
    return error{ec::system_failure,
                 "S3 and registries need libcurl.so.4, "
                 "which cannot be loaded; install the "
                 "package libcurl4",
                 error_cause::bucket};
  return &*loaded;
}

std::string doubt_curl() {
  auto curl = load_curl();
  if (!curl)
    return curl.error().message;
  auto& own = *curl.value()->version_info(CURLVERSION_FIRST);
  return own.version_num >= 0x07'57'00
           ? ""
           : std::string{"libcurl "} + own.version
               + " signs requests to S3 wrongly, so the bucket will refuse "
                 "them; install 7.87 or later";
}

} // namespace coppice::s3
