// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// The rules for `--setup` and `--image`. Pure.

#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <string>
#include <vector>

namespace coppice {

/// Prefix of the label of a worker that has a tool for preparing environments.
inline constexpr std::string_view tool_label_prefix = "@tool=";

/// Returns the last part of the path of the setup file.
std::string_view setup_name(const proto::Environment& x);

/// Returns "conda", "python", "uv", "sh" or "apptainer".
std::string_view tool_for(const proto::Environment& x);

/// Returns the labels that a worker needs for *x*.
std::vector<std::string> labels_for(const proto::Environment& x);

/// Returns advice on what to install if no worker has the tool *label*.
std::string describe_missing_tool(std::string_view label);

/// Returns the setup file or image archive of *x*, and then its other inputs.
std::vector<const proto::FileInput*> files_of(const proto::Environment& x);

/// Sets *image* or *archive* from what a user writes.
result<> set_image(proto::Environment& to, std::string_view text);

result<> check_environment(const proto::Environment& x);

struct image_name {
  /// HOST[:PORT].
  std::string registry;
  std::string repository;
  /// A tag or a digest.
  std::string version;

  /// Returns whether the registry is on the same machine, and may lack TLS.
  bool is_local() const;

  bool is_docker_hub() const;
};

result<image_name> parse_image_name(std::string_view text);

/// Returns whether *x* is "sha256:" with 64 digits.
bool is_image_digest(std::string_view x);

/// Returns a warning if a command runs `docker run` or `podman run`; otherwise
/// an empty string.
std::string
doubt_containers(const google::protobuf::RepeatedPtrField<std::string>& words,
                 std::string_view script = {});

} // namespace coppice
