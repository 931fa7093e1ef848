// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>

namespace coppice {

/// Returns a `storage_failure`: *file*, *what*, and the text of the errno
/// *code*.
error file_refusal(const std::filesystem::path& file, const char* what,
                   int code);

/// Reads all of *file*, even if its size is not known in advance, as in /proc.
/// @returns `storage_failure` if it cannot be opened or read to its end.
result<std::string> read_file(const std::filesystem::path& file);

/// Returns whether *file* can be read, and has *text* in it.
bool file_contains(const std::filesystem::path& file, std::string_view text);

/// Reads *size* bytes of *fd* from *offset* on, or fewer at its end.
/// @param file Path of *fd*, for the error message.
/// @returns `storage_failure` if the disk refuses.
result<std::string> read_part(int fd, uint64_t offset, size_t size,
                              const std::filesystem::path& file);

/// Writes all of *bytes* to *fd*, starting at *offset*.
/// @param file Path of *fd*, for the error message.
/// @returns `storage_failure` if the disk refuses.
result<> write_all(int fd, uint64_t offset, std::string_view bytes,
                   const std::filesystem::path& file);

/// Creates *dir* and its missing parents, even while others remove empty
/// folders, perhaps including those just created.
/// @returns `system_failure` if that is not possible.
result<> make_folders(const std::filesystem::path& dir);

/// Makes everything written to *fd* durable.
/// @param file Path of *fd*, for the error message.
/// @returns `storage_failure` if the disk refuses.
result<> sync_file(int fd, const std::filesystem::path& file);

/// Makes the entries of *dir* durable: which files it has, and their names.
/// @returns `storage_failure` if the disk refuses.
result<> sync_folder(const std::filesystem::path& dir);

/// Replaces *file* durably and in one step, by way of *file*.tmp. Only its
/// owner can read it.
/// @returns `storage_failure` if the disk refuses.
result<> replace_file(const std::filesystem::path& file,
                      std::string_view bytes);

} // namespace coppice
