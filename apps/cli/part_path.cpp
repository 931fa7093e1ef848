// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/cli/part_path.hpp"

#include <algorithm>
#include <cstdlib>
#include <sstream>

namespace coppice {

part_path resolve(const std::string& place, const std::string& word) {
  std::vector<std::string> names;
  auto follow = [&](const std::string& text) {
    std::istringstream in{text};
    for (std::string name; std::getline(in, name, '/');)
      if (name == ".." && !names.empty())
        names.pop_back();
      else if (!name.empty() && name != "." && name != "..")
        names.push_back(name);
  };
  if (!word.starts_with('/'))
    follow(place);
  follow(word);
  if (names.empty())
    return {};
  return {names.front(), {names.begin() + 1, names.end()}};
}

part_path resolve(const std::string& word) {
  auto* place = std::getenv(place_variable);
  return resolve(place ? place : "", word);
}

std::string to_string(const part_path& x) {
  auto out = x.node;
  for (auto& name : x.parts)
    out += "/" + name;
  return out;
}

const proto::TreePart* find_part(const proto::TreePart& root,
                                 const std::vector<std::string>& path) {
  auto* found = &root;
  for (auto& name : path) {
    auto i = std::find_if(found->parts().begin(), found->parts().end(),
                          [&](auto& x) { return x.name() == name; });
    if (i == found->parts().end())
      return nullptr;
    found = &*i;
  }
  return found;
}

} // namespace coppice
