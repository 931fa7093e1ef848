// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstddef>

// Loading OpenSSL takes a fifth of the program's start, and many commands never
// call it. So the program has a stub for each OpenSSL function that it uses,
// and the first call of any stub loads the system's library. For x86-64 only.

namespace coppice::startup {

/// One page of pointers.
inline constexpr size_t max_openssl_functions = 512;

/// The names of the functions that have stubs, followed by null. The script
/// `write-openssl-stubs` generates this list and the stubs.
extern const char* const openssl_function_names[max_openssl_functions];

} // namespace coppice::startup

/// Defines the stub for the function at *index* of `openssl_function_names`. It
/// is hidden, so that libraries such as libcurl call the real function.
#define COPPICE_OPENSSL_STUB(name, index)                                      \
  asm(".pushsection .text\n"                                                   \
      ".globl " #name "\n"                                                     \
      ".hidden " #name "\n"                                                    \
      ".type " #name ", @function\n" #name ":\n"                               \
      "  cmpq $0, coppice_openssl_functions + 8 * " #index "(%rip)\n"          \
      "  jne 1f\n"                                                             \
      "  call coppice_load_openssl_keeping_arguments\n"                        \
      "1:jmp *coppice_openssl_functions + 8 * " #index "(%rip)\n"              \
      ".popsection")
