// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/task/split_option.hpp"

#include "apps/cli/file_transfer.hpp"
#include "apps/commands/task/watch.hpp"
#include "apps/render/text.hpp"
#include "config/node/index_ranges.hpp"
#include "files/tree_writer.hpp"
#include "runtime/os/unique_fd.hpp"
#include "runtime/spec/item_list.hpp"
#include "runtime/spec/item_table.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/text/utf8.hpp"
#include "storage/tables/formats.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

namespace coppice {

namespace {

/// Maximum size of a file that `read_input` reads. Nodes have lower limits;
/// this one only keeps a mistake from filling the client's memory.
constexpr size_t max_input_file_bytes = 256 << 20;

/// The highest `task.max_payload` that a cluster can have.
constexpr size_t max_inline_spec_bytes = 16 << 20;

/// Moves the items of *spec* to the file store, if the cluster has one.
exit_code store_long_list(context& ctx, proto::TaskSpec& spec) {
  proto::Request request;
  request.mutable_managers();
  proto::Reply reply;
  if (auto code = exit_code::success; !ctx.ask(std::move(request), reply, code))
    return code;
  // A cluster without a file store may still accept the spec, if its
  // task.max_payload is high enough. A new cluster briefly reports the first
  // format, so that format does not count as old.
  if (auto format = reply.managers().format();
      format != first_tables_format && format < files_format)
    return exit_code::success;
  if (auto code = exit_code::success;
      !ctx.expect_format({files_format, "this many --split items"}, code))
    return code;
  file_transfer transfer{ctx, "", effective_product(spec)};
  auto done = check_items(spec.split());
  if (done)
    done = check_item_fields(item_fields_in(spec), spec.split());
  if (done)
    done = store_items(transfer.access(), *spec.mutable_split());
  return done ? exit_code::success : transfer.fail(done.error());
}

result<> set_range(const std::string& text, proto::Split& out) {
  // "1,000" is more likely a count than the numbers 1 and 0.
  if (text.find(",00") != text.npos)
    return usage_error("--split: " + quote(text)
                       + " is ambiguous; write a count without commas, or a "
                         "list without leading zeros");
  auto numbers = parse_index_ranges(text, max_pieces);
  if (!numbers)
    return usage_error("--split: " + numbers.error().message
                       + "; for a file with one item per line, write @FILE");
  for (auto x : numbers.value())
    out.add_items(std::to_string(x));
  return ok();
}

/// Returns a warning if the first items of a list look like a table.
std::string suggest_table(const proto::Split& x) {
  constexpr auto enough_lines = 20;
  std::string text;
  for (auto i = 0; i < std::min(x.items_size(), enough_lines); ++i)
    text += x.items(i) + '\n';
  auto table = read_table(text, {});
  if (!table || table.value().columns_size() < 2 || text.starts_with('{'))
    return {};
  return "warning: --split runs each whole line, a header too; for a file with "
         "columns, use --table";
}

proto::Request submit_request(const proto::TaskSpec& spec) {
  proto::Request out;
  spec.SerializeToString(out.mutable_submit()->add_specs());
  return out;
}

/// Returns whether a submit was refused for its size. There is no error code
/// for this, but managers of all versions name the option in the message.
bool is_too_large(const proto::SubmitReply& x) {
  return x.items_size() == 1
         && x.items(0).error().message().find("task.max_payload in the config")
              != std::string::npos;
}

} // namespace

void declare_split_options(boost::program_options::options_description& x) {
  auto add = x.add_options();
  add("split", text_value("N|RANGE|@FILE"),
      "run once for each of N pieces, each number of a range such as 1-100:2, "
      "or each line of a file; "
      "{{piece}} counts from 0, and {{item}} is the number or line");
  add("table", text_value("FILE"),
      "run once for each row of a CSV file; {{item.NAME}} is the cell in the "
      "column NAME, and $COPPICE_ITEM is the row as JSON");
  add("max-failed", text_value("N|N%"),
      "with --split or --table: how many pieces may fail (default 0)");
  add("keep-going",
      "with --split or --table: run all pieces even if too many fail");
}

result<> set_split(const arguments& args, proto::TaskSpec& spec) {
  if (args.has("split") && args.has("table"))
    return usage_error("--split and --table contradict each other");
  if (!args.has("split") && !args.has("table")) {
    for (const std::string option : {"max-failed", "keep-going"})
      if (args.has(option))
        return usage_error("--" + option
                           + " only works with --split or --table");
    return ok();
  }
  auto& split = *spec.mutable_split();
  auto max_failed = args.text("max-failed");
  if (!is_valid_utf8(max_failed))
    return usage_error("--max-failed: " + quote(max_failed)
                       + " is not valid UTF-8");
  split.set_max_failed(max_failed);
  split.set_keep_going(args.has("keep-going"));
  if (args.has("table"))
    return ok();
  auto what = args.text("split");
  if (!what.starts_with('@') && what.find_first_of("-,", 1) != what.npos)
    return set_range(what, split);
  if (!what.starts_with('@')) {
    auto count = args.number("split", 0, 0, max_pieces);
    if (!count)
      return usage_error(count.error().message
                         + "; for a file with one item per line, write @FILE");
    split.set_count(static_cast<uint32_t>(count.value()));
    return ok();
  }
  auto text = read_input("--split", what.substr(1));
  if (!text)
    return text.error();
  if (auto okay = read_items(text.value(), split); !okay)
    return usage_error("--split: " + okay.error().message);
  return ok();
}

result<std::string> set_table(const arguments& args, proto::TaskSpec& spec) {
  if (!args.has("table"))
    return args.text("split").starts_with('@') ? suggest_table(spec.split())
                                               : "";
  auto file = args.text("table");
  auto bytes = read_input("--table", file);
  if (!bytes)
    return bytes;
  auto table = read_table_for(spec, bytes.value());
  if (!table)
    return usage_error("--table: " + quote(file) + ' ' + table.error().message);
  auto note = quote(file) + " has " + describe_table(table.value());
  spec.mutable_split()->mutable_items()->Swap(table.value().mutable_rows());
  return note;
}

bool start_with_items(context& ctx, proto::TaskSpec spec,
                      proto::SubmitReply::Item& out, exit_code& code) {
  auto has_items = spec.split().items_size() > 0;
  if (!has_items || spec.ByteSizeLong() <= max_inline_spec_bytes) {
    proto::Reply reply;
    if (!ctx.ask(submit_request(spec), reply, code))
      return false;
    if (!has_items || !is_too_large(reply.submit()))
      return is_accepted(ctx, reply.submit(), out, code);
  }
  code = store_long_list(ctx, spec);
  return code == exit_code::success
         && start_task(ctx, submit_request(spec), out, code);
}

result<std::string> read_input(const std::string& option,
                               const std::string& name) {
  auto failed = [&] {
    return error{ec::system_failure, option + ": cannot read " + quote(name)
                                       + ": " + strerror(errno)};
  };
  unique_fd file;
  if (name != "-") {
    file = unique_fd{open(name.c_str(), O_RDONLY | O_CLOEXEC)};
    if (file.get() < 0)
      return failed();
  }
  auto fd = name == "-" ? STDIN_FILENO : file.get();
  std::string result;
  std::array<char, 1 << 16> buffer;
  for (;;) {
    auto n = read(fd, buffer.data(), buffer.size());
    if (n < 0 && errno == EINTR)
      continue;
    if (n < 0)
      return failed();
    if (n == 0)
      return result;
    result.append(buffer.data(), static_cast<size_t>(n));
    if (result.size() > max_input_file_bytes)
      return usage_error(option + ": " + quote(name)
                         + " is too large to be a part of a task");
  }
}

} // namespace coppice
