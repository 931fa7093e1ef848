// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/task/store_usage.hpp"

#include "apps/cli/file_transfer.hpp"
#include "apps/render/json.hpp"
#include "apps/render/text.hpp"
#include "files/output_removal.hpp"
#include "runtime/text/size_text.hpp"

#include <algorithm>
#include <map>
#include <ostream>

namespace coppice {

namespace {

/// Returns a table of the products that have files, the largest first.
std::string render_file_usage(proto::FilesHead x,
                              const proto::ProductsReply& all) {
  std::map<std::string, std::string> caps;
  for (auto& y : all.products())
    if (y.limits().has_max_file_bytes())
      caps[y.name()] = render_bytes(y.limits().max_file_bytes());
  auto& products = *x.mutable_products();
  std::stable_sort(products.begin(), products.end(),
                   [](auto& a, auto& b) { return a.bytes() > b.bytes(); });
  std::vector<std::vector<std::string>> rows;
  for (auto& y : products)
    rows.push_back({y.name(), render_bytes(y.bytes()),
                    caps.try_emplace(y.name(), "-").first->second});
  return render_table({"PRODUCT", "SIZE", "CAP"}, rows);
}

} // namespace

exit_code show_store(context& ctx, bool json) {
  proto::Request request;
  request.mutable_read_files();
  auto reply = COPPICE_TRY(ctx.ask(request));
  auto x = reply.read_files().head();
  if (json) {
    ctx.out << to_json(x) << '\n';
    return exit_code::success;
  }
  ctx.out << render_bytes(x.own_bytes()) << " on the managers, "
          << render_bytes(x.bucket_bytes()) << " in buckets\n";
  if (x.own_bytes() > 0 && x.max_own_bytes() > 0)
    ctx.out << "the managers can store up to "
            << render_bytes(x.max_own_bytes()) << '\n';
  request.mutable_products();
  if (x.products().empty())
    return exit_code::success;
  reply = COPPICE_TRY(ctx.ask(request));
  ctx.out << '\n' << render_file_usage(x, reply.products());
  return exit_code::success;
}

exit_code free_outputs(context& ctx, const std::string& id, bool json) {
  file_transfer transfer{ctx, ""};
  auto removed = remove_outputs(transfer.access(), id);
  if (!removed) {
    auto code = transfer.fail(removed.error());
    return code == exit_code::usage ? exit_code::refused : code;
  }
  auto& x = removed.value();
  if (json)
    ctx.out << to_json(x) << '\n';
  else if (x.files() == 0)
    ctx.out << id << " has no output files\n";
  else
    ctx.out << "removed " << x.files()
            << (x.files() == 1 ? " file, " : " files, ")
            << render_bytes(x.bytes())
            << "; data that no other task uses is freed after files.grace\n";
  return exit_code::success;
}

} // namespace coppice
