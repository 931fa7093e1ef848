// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <curl/curl.h>

namespace coppice::s3 {

/// Function pointers into libcurl, which is loaded on demand. Linking it would
/// load thirty libraries at every start of the program, and scripts start it
/// for each progress report.
struct curl_library {
  decltype(&::curl_easy_init) easy_init;
  decltype(&::curl_easy_setopt) easy_setopt;
  decltype(&::curl_easy_getinfo) easy_getinfo;
  decltype(&::curl_easy_strerror) easy_strerror;
  decltype(&::curl_easy_cleanup) easy_cleanup;
  decltype(&::curl_slist_append) slist_append;
  decltype(&::curl_slist_free_all) slist_free_all;
  decltype(&::curl_multi_init) multi_init;
  decltype(&::curl_multi_add_handle) multi_add_handle;
  decltype(&::curl_multi_remove_handle) multi_remove_handle;
  decltype(&::curl_multi_perform) multi_perform;
  decltype(&::curl_multi_poll) multi_poll;
  decltype(&::curl_multi_info_read) multi_info_read;
  decltype(&::curl_version_info) version_info;
  decltype(&::curl_easy_perform) easy_perform;
};

/// Loads the library, once. Thread-safe.
/// @returns `system_failure` if it is not installed.
result<const curl_library*> load_curl();

/// Returns why this machine's libcurl cannot be used for S3; empty if it can.
std::string doubt_curl();

} // namespace coppice::s3
