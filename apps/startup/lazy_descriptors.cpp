// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Before `main`, protobuf parses and indexes the description of every message
// type. Only reflection and JSON need that index, and most commands use
// neither. So the linker redirects two functions of protobuf to this file
// (`--wrap`), and the index is built when it is first needed.

#include <google/protobuf/descriptor.h>

#include <mutex>
#include <utility>
#include <vector>

// The names are those of two static members of `DescriptorPool`.
#define COPPICE_ADD_FILE                                                       \
  "_ZN6google8protobuf14DescriptorPool24InternalAddGeneratedFileEPKvi"
#define COPPICE_GET_POOL                                                       \
  "_ZN6google8protobuf14DescriptorPool23internal_generated_poolEv"

namespace coppice::startup {

using google::protobuf::DescriptorPool;

void add_file(const void* bytes, int size) asm("__real_" COPPICE_ADD_FILE);
void defer_file(const void* bytes, int size) asm("__wrap_" COPPICE_ADD_FILE);

DescriptorPool* get_pool() asm("__real_" COPPICE_GET_POOL);
DescriptorPool* fill_pool() asm("__wrap_" COPPICE_GET_POOL);

namespace {

/// The encoded descriptions that protobuf has not seen yet. Static initializers
/// add them, before there is a second thread.
std::vector<std::pair<const void*, int>>& deferred_files() {
  static std::vector<std::pair<const void*, int>> files;
  return files;
}

bool is_pool_filled = false;

} // namespace

void defer_file(const void* bytes, int size) {
  if (is_pool_filled)
    add_file(bytes, size);
  else
    deferred_files().emplace_back(bytes, size);
}

// Adds all files at once: protobuf does not lock the index while it adds one.
DescriptorPool* fill_pool() {
  static std::once_flag once;
  std::call_once(once, [] {
    for (auto [bytes, size] : deferred_files())
      add_file(bytes, size);
    is_pool_filled = true;
  });
  return get_pool();
}

} // namespace coppice::startup
