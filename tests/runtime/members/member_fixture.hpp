// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/access/client_rights.hpp"
#include "runtime/access/people.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/members/member_rights.hpp"

#include <caf/test/unit_test.hpp>

#include <boost/algorithm/string/replace.hpp>
#include <google/protobuf/stubs/strutil.h>
#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <array>
#include <string>

namespace coppice::test {

/// The objects on which a user with the role MEMBER may use a request.
enum class reach {
  nothing,
  /// Any object, but details of other products are removed from the reply.
  anything,
  /// The objects in the member's products, including those of colleagues.
  products,
  own,
};

/// Three users, who each own a task, a service and a tree. The caller ann and
/// her colleague bo are in the product "vision"; cy is in the product "text".
struct member_fixture {
  enum object_owner : size_t { own, colleague, foreign };

  static constexpr std::array owners{"ann", "bo", "cy"};

  static constexpr std::array products{"vision", "vision", "text"};

  /// Returns whether the scope *x* covers an object that belongs to *whose*.
  static bool reaches(reach x, object_owner whose) {
    return x == reach::anything || (x == reach::products && whose != foreign)
           || (x == reach::own && whose == own);
  }

  template <class T>
  static T parse(const std::string& json) {
    T out;
    if (!google::protobuf::util::JsonStringToMessage(json, &out).ok())
      CAF_FAIL("cannot parse " << json);
    return out;
  }

  static std::string task_of(size_t x) {
    return "1.1." + std::to_string(x + 1);
  }

  static std::string tree_of(size_t x) {
    return object_id(object_kind::tree, owners.at(x));
  }

  /// Replaces the placeholders TASK, SERVICE, PRODUCT and TREE with the objects
  /// of the user *x*, and SPEC with an encoded task spec that has this tree as
  /// input.
  static std::string fill(std::string text, object_owner x) {
    proto::TaskSpec spec;
    spec.mutable_exec()->mutable_files()->add_inputs()->set_tree(tree_of(x));
    std::string encoded;
    google::protobuf::Base64Escape(spec.SerializeAsString(), &encoded);
    boost::replace_all(text, "TASK", task_of(x));
    boost::replace_all(text, "\"SERVICE", '"' + std::string{owners.at(x)});
    boost::replace_all(text, "/SERVICE", '/' + std::string{owners.at(x)});
    boost::replace_all(text, "PRODUCT", products.at(x));
    boost::replace_all(text, "TREE", tree_of(x));
    boost::replace_all(text, "SPEC", encoded);
    return text;
  }

  /// Returns whether a request from ann passes the authorization checks of the
  /// CLIENT_PORT and the DIRECTORY.
  bool is_allowed(proto::TokenRole role, proto::Request x) const {
    proto::Identity client;
    client.set_name("ann");
    client.set_role(role);
    return admit_request(client, x) && may_use_objects(role, x);
  }

  /// Performs the DIRECTORY's check: whether ann may use each object in *x*.
  bool may_use_objects(proto::TokenRole role, proto::Request& x) const {
    auto named = role == proto::MEMBER  ? admit_member(ann, x)
                 : role == proto::ADMIN ? named_objects{}
                                        : code_targets_of(x);
    for (size_t i = 0; i < owners.size() && named; ++i)
      if (!may_use(named.value(), i))
        return false;
    return named.has_value();
  }

  /// Returns whether the caller may use *xs* if they belong to `owners[i]`.
  bool may_use(const named_objects& xs, size_t i) const {
    proto::Task task;
    task.set_owner(owners.at(i));
    task.set_product(products.at(i));
    auto& run_as = *task.mutable_spec()->mutable_run_as();
    run_as.set_owner(owners.at(i));
    run_as.set_product(products.at(i));
    run_as.set_account(is_apart ? owners.at(i) : "");
    proto::ServiceRow service;
    service.set_owner(owners.at(i));
    *service.mutable_spec()->mutable_run_as() = run_as;
    proto::FileObject tree;
    tree.set_id(tree_of(i));
    tree.set_product(products.at(i));
    auto caller = ann;
    caller.set_account(is_apart ? "ann" : "");
    return (std::ranges::count(xs.tasks, task_of(i)) == 0
            || check_task_access(caller, xs.tasks_are, task, {}))
           && (xs.service != owners.at(i)
               || check_service_access(caller, xs.tasks_are, service))
           && (std::ranges::count(xs.trees, tree_of(i)) == 0
               || check_object_access(ann, tree));
  }

  proto::PersonRow ann = parse<proto::PersonRow>(
    R"({"name": "ann", "number": 7, "isMember": true, "products": ["vision"]})");

  /// Whether each of the three users runs commands under a separate Unix
  /// account.
  bool is_apart = false;
};

} // namespace coppice::test
