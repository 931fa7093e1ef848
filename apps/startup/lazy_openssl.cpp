// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/startup/lazy_openssl.hpp"

#include <dlfcn.h>
#include <openssl/opensslv.h>
#include <sys/mman.h>

#include <array>
#include <cstdio>
#include <cstdlib>
#include <mutex>
#include <string>

namespace coppice::startup {

/// The address of each function; null until OpenSSL is loaded.
alignas(4'096) std::array<void*, max_openssl_functions> openssl_functions
  asm("coppice_openssl_functions");

void load_openssl() asm("coppice_load_openssl");

namespace {

/// Ends the program as the dynamic loader does if a library is missing.
void* require_loaded(void* x) {
  if (!x) {
    std::fprintf(stderr, "coppice: cannot load OpenSSL: %s\n", ::dlerror());
    std::_Exit(127);
  }
  return x;
}

} // namespace

void load_openssl() {
  static std::once_flag once;
  std::call_once(once, [] {
    auto file = "libssl.so." + std::to_string(OPENSSL_SHLIB_VERSION);
    require_loaded(::dlopen(file.c_str(), RTLD_NOW | RTLD_GLOBAL));
    for (size_t i = 0; openssl_function_names[i] != nullptr; ++i)
      openssl_functions[i]
        = require_loaded(::dlsym(RTLD_DEFAULT, openssl_function_names[i]));
    // The loader protects its own table of addresses in the same way.
    ::mprotect(openssl_functions.data(), sizeof(openssl_functions), PROT_READ);
  });
}

} // namespace coppice::startup

// Calls `load_openssl` from a stub, and preserves every register that may hold
// an argument of the stub. The 8 extra bytes align the stack.
asm(R"(
  .pushsection .text
  .globl coppice_load_openssl_keeping_arguments
coppice_load_openssl_keeping_arguments:
  .irp register, rdi, rsi, rdx, rcx, r8, r9, rax
    push %\register
  .endr
  sub $(8 * 16 + 8), %rsp
  .irp n, 0, 1, 2, 3, 4, 5, 6, 7
    movups %xmm\n, 16 * \n(%rsp)
  .endr
  call coppice_load_openssl
  .irp n, 0, 1, 2, 3, 4, 5, 6, 7
    movups 16 * \n(%rsp), %xmm\n
  .endr
  add $(8 * 16 + 8), %rsp
  .irp register, rax, r9, r8, rcx, rdx, rsi, rdi
    pop %\register
  .endr
  ret
  .popsection
)");
