// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"

#include <functional>
#include <string>

namespace coppice {

/// Calls *fun* for each text of a payload in which `{{NAME}}` is replaced, with
/// the path of its field. *fun* may change the text.
void for_each_text(proto::TaskSpec& x,
                   const std::function<void(const char*, std::string&)>& fun);

} // namespace coppice
