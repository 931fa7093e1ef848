// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/cluster/person_options.hpp"

#include "runtime/access/people.hpp"

namespace coppice {

void declare_person(boost::program_options::options_description& x,
                    const std::string& verb) {
  auto prefix = verb.empty() ? verb : verb + ": ";
  x.add_options()("product", texts_value("NAME"),
                  (prefix
                   + "a person's default product; repeat the option for each "
                     "product that a member may use")
                    .c_str())(
    "user", text_value("ACCOUNT"),
    (prefix
     + "the Unix account for a person's commands, on workers with "
       "worker.run_as_owner; '' for none")
      .c_str());
}

bool has_person_options(const arguments& args) {
  return args.has("product") || args.has("user");
}

result<proto::PersonCommand> read_person(const arguments& args,
                                         const std::string& name) {
  proto::PersonCommand out;
  out.set_name(name);
  for (auto& product : args.texts("product"))
    out.add_products(product);
  if (args.has("user"))
    out.set_account(args.text("user"));
  if (auto okay = check_person_change(out); !okay)
    return usage_error(okay.error().message);
  return out;
}

exit_code send_person(context& ctx, const proto::PersonCommand& x) {
  proto::Request request;
  *request.mutable_person() = x;
  COPPICE_TRY(ctx.ask(std::move(request)));
  return exit_code::success;
}

} // namespace coppice
