// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <google/protobuf/descriptor.h>
#include <google/protobuf/type.pb.h>
#include <google/protobuf/util/type_resolver.h>
#include <google/protobuf/util/type_resolver_util.h>

#include <map>
#include <memory>
#include <string>
#include <string_view>

namespace coppice {

/// Gives protobuf's JSON parser message types that are reduced to the fields
/// whose names occur in one JSON text. The parser copies and indexes each type
/// for each text, which takes longer than parsing a short text.
class json_types : public google::protobuf::util::TypeResolver {
public:
  using status = google::protobuf::util::Status;

  static constexpr auto url_prefix = "type.googleapis.com";

  explicit json_types(std::string_view json) : json_(json) {}

  status ResolveMessageType(const std::string& url,
                            google::protobuf::Type* out) override {
    thread_local std::map<std::string, google::protobuf::Type> known;
    auto& whole = known[url];
    if (whole.name().empty())
      if (auto found = all().ResolveMessageType(url, &whole); !found.ok())
        return found;
    if (!can_filter_fields(whole)) {
      *out = whole;
      return {};
    }
    out->set_name(whole.name());
    out->set_syntax(whole.syntax());
    *out->mutable_oneofs() = whole.oneofs();
    for (auto& x : whole.fields())
      if (contains(x.name()) || contains(x.json_name()))
        *out->add_fields() = x;
    return {};
  }

  status ResolveEnumType(const std::string& url,
                         google::protobuf::Enum* out) override {
    return all().ResolveEnumType(url, out);
  }

private:
  static constexpr size_t max_searched_bytes = 2'048;

  static TypeResolver& all() {
    using namespace google::protobuf;
    thread_local std::unique_ptr<TypeResolver> x{
      util::NewTypeResolverForDescriptorPool(url_prefix,
                                             DescriptorPool::generated_pool())};
    return *x;
  }

  bool contains(std::string_view x) const {
    return json_.find(x) != std::string_view::npos;
  }

  /// Returns whether the fields of *x* can be filtered by searching the text
  /// for their names. They cannot if an escape may hide a name, or if *x* is
  /// written without field names: map entries, which have an option, and
  /// protobuf's own types.
  bool can_filter_fields(const google::protobuf::Type& x) const {
    return json_.size() <= max_searched_bytes && !contains("\\")
           && x.options().empty() && x.name().starts_with("coppice.");
  }

  std::string_view json_;
};

} // namespace coppice
