// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/cluster/login.hpp"

#include "apps/cli/command_list.hpp"
#include "apps/cli/complete_nodes.hpp"
#include "apps/client/profile.hpp"
#include "apps/render/text.hpp"
#include "config/node/state_folder.hpp"
#include "config/node/values.hpp"
#include "runtime/access/token_rules.hpp"
#include "runtime/access/trust_concerns.hpp"
#include "tls/keys.hpp"

#include <functional>
#include <thread>

namespace coppice {

namespace {

/// Returns each node's address or URL, as selected by *place_of*, healthy nodes
/// first. Leaves out the loopback addresses of other machines.
template <class F>
std::vector<std::string>
usable_addresses(const proto::NodesReply& nodes, F place_of) {
  std::vector<std::string> out;
  for (auto is_healthy : {true, false})
    for (auto& x : nodes.nodes()) {
      std::string place = std::invoke(place_of, x);
      auto at = parse_host_port(place.substr(place.rfind('/') + 1));
      if (at && is_healthy == (x.state() == "healthy")
          && (!is_loopback(at.value())
              || user_at_host().ends_with('@' + x.host())))
        out.push_back(place);
    }
  return out;
}

/// The steps of a login. Each step prints an error if it fails.
class login_steps {
public:
  explicit login_steps(context& ctx) : ctx_(ctx) {}

  cli_result<> find_nodes() {
    proto::Request request;
    request.mutable_nodes()->set_part(proto::NodesRequest::LIST);
    request.mutable_known_addresses();
    nodes_ = COPPICE_TRY(ctx_.ask(std::move(request)));
    return ok();
  }

  cli_result<> refresh_profile() {
    // An old copy of the list must not replace the saved addresses.
    if (is_incomplete(nodes_))
      nodes_ = COPPICE_TRY(ctx_.take_reply(
        ask_complete_nodes(ctx_.cluster(), ctx_.connection().persistence,
                           proto::NodesRequest::LIST)));
    auto& file = ctx_.connection().credential;
    auto loaded = load_profile(file);
    if (!loaded)
      return fail(loaded.error().message, exit_code::usage);
    auto& x = loaded.value();
    x.clear_managers();
    // The current address comes first: it may be the only one reachable from
    // here.
    x.add_managers(to_string(ctx_.connection().address));
    auto of_manager = [](auto& y) { return y.manager() ? y.address() : ""; };
    auto managers = usable_addresses(nodes_.nodes(), of_manager);
    for (auto& address : managers)
      if (address != x.managers(0))
        x.add_managers(address);
    auto urls = usable_addresses(nodes_.nodes(), &proto::Node::api_url);
    x.mutable_urls()->Assign(urls.begin(), urls.end());
    auto signed_in = urls.empty() ? ok() : sign_in(false, *x.mutable_token());
    // The list may have removed managers. Without a digest, the next command
    // drops them.
    auto announced = nodes_.addresses();
    announced.clear_digest();
    announced.mutable_managers()->Assign(managers.begin(), managers.end());
    *announced.mutable_urls() = x.urls();
    auto saved = save_profile(file, x, announced);
    return saved ? signed_in : fail(saved.error().message, exit_code::usage);
  }

  /// Returns whether a node offers an HTTP API that this machine can use.
  bool has_api() const {
    return !usable_addresses(nodes_.nodes(), &proto::Node::api_url).empty();
  }

  bool has_tls() const {
    return uses_tls(nodes_.nodes());
  }

  /// Returns the address of the dashboard, which is empty if no gateway serves
  /// one to this machine.
  cli_result<std::string> find_dashboard(bool with_token) {
    auto urls = usable_addresses(nodes_.nodes(), &proto::Node::dashboard_url);
    std::string token;
    if (urls.empty())
      return std::string{};
    if (with_token && has_tls())
      COPPICE_TRY(sign_in(true, token));
    auto out = printable(urls[0]);
    // Browsers would warn of the certificate of the user's own node.
    if (out.starts_with("https://127.")
        && ctx_.connection().credential == own_credential_file())
      out.replace(0, out.find(':'), "http");
    // Browsers do not send the part after the #, so no server logs the token.
    out += token.empty() ? "/" : "/#token=" + token;
    return out;
  }

  exit_code print_dashboard_link() {
    auto link = COPPICE_TRY(find_dashboard(true));
    if (link.empty())
      return fail("no gateway serves the dashboard to this machine; an admin "
                  "can enable that with http.dashboard",
                  exit_code::refused);
    ctx_.out << link << "\n";
    return exit_code::success;
  }

private:
  exit_code fail(const std::string& why, exit_code with) {
    ctx_.complain(why);
    return with;
  }

  cli_result<> sign_in(bool is_for_browser, std::string& token) {
    auto next = render_token(tls::random_bytes(token_secret_bytes));
    proto::Request request;
    request.mutable_sign_in()->set_hash(hash_token(next));
    request.mutable_sign_in()->set_is_for_browser(is_for_browser);
    COPPICE_TRY(ctx_.ask(std::move(request)));
    token = next;
    return ok();
  }

  context& ctx_;
  proto::Reply nodes_;
};

exit_code log_in(context& ctx) {
  login_steps steps{ctx};
  auto& how = ctx.connection();
  auto has_profile
    = !how.credential.empty() && !how.address.host.starts_with('@');
  COPPICE_TRY(steps.find_nodes());
  if (has_profile && steps.has_tls())
    COPPICE_TRY(steps.refresh_profile());
  return steps.print_dashboard_link();
}

result<action> prepare_login(const arguments& args) {
  COPPICE_TRY(expect_words(args, 0, 0, ""));
  return action{log_in};
}

} // namespace

std::optional<std::string> sign_in_everywhere(context& ctx, bool with_token) {
  login_steps steps{ctx};
  // A node that has just started is not in the list yet.
  for (auto tries = 200; tries > 0; --tries) {
    if (!steps.find_nodes())
      return std::nullopt;
    if (steps.has_api())
      break;
    std::this_thread::sleep_for(std::chrono::milliseconds{50});
  }
  if (!steps.refresh_profile())
    return std::nullopt;
  auto link = steps.find_dashboard(with_token);
  if (!link)
    return std::nullopt;
  return link.value();
}

exit_code begin_profile(context& ctx, const host_port& manager,
                        const std::string& product) {
  auto how = ctx.connection();
  how.credential = client_credential_file();
  how.address = manager;
  how.others.clear();
  how.persistence = how.patience;
  proto::ClientProfile first;
  first.add_managers(to_string(manager));
  first.set_product(product);
  if (auto saved = save_profile(how.credential, first); !saved) {
    ctx.complain(saved.error().message);
    return exit_code::usage;
  }
  if (!product.empty())
    ctx.out << "tasks go to the product " << printable(product)
            << " unless you name another\n";
  context joined{how, ctx.out, ctx.err};
  login_steps steps{joined};
  if (!steps.find_nodes() || !steps.refresh_profile())
    ctx.complain(
      "warning: you have joined, but Python needs 'coppice login' later");
  else if (steps.has_api())
    ctx.out << "Python is signed in; 'coppice login' prints a link to the "
               "dashboard\n";
  else
    ctx.out << "for Python, a gateway must listen beyond its own machine "
               "(http.listen); run 'coppice login' once one does\n";
  return exit_code::success;
}

const command login_command_info{
  .name = "login",
  .brief = "print a link that signs you in to the dashboard",
  .synopsis = "[options]",
  .text
  = "The link signs you in with the name and role of your credential. It "
    "works\n"
    "once, within ten minutes. The command also refreshes what 'coppice join'\n"
    "saved: the addresses of managers and gateways, and the sign-in token for\n"
    "the Python SDK.\n"
    "\n"
    "Example: coppice login\n",
  .declare = nullptr,
  .prepare = prepare_login,
};

} // namespace coppice
