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
#include "runtime/text/user_text.hpp"
#include "runtime/text/utf8.hpp"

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

/// Moves the items of *spec* to the file store.
exit_code store_long_list(context& ctx, proto::TaskSpec& spec) {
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
/// for this, but managers name the option in the message.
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
      "column NAME, also in --input, and $COPPICE_ITEM is the row as JSON");
  declare_table_comments(x);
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
  auto text
    = COPPICE_TRY(read_text_input("--split", what.substr(1), nul_items::yes));
  if (auto okay = read_items(text, split); !okay)
    return usage_error("--split: " + okay.error().message);
  return ok();
}

void declare_table_comments(boost::program_options::options_description& x) {
  x.add_options()("table-comments",
                  "skip the lines of a table that begin with #, even if they "
                  "are as wide as its rows")("no-table-comments",
                                             "read such lines like all others");
}

result<std::optional<bool>> table_comments(const arguments& args) {
  auto skips = args.has("table-comments");
  if (skips != args.has("no-table-comments"))
    return std::optional{skips};
  if (skips)
    return usage_error(
      "--table-comments and --no-table-comments contradict each other");
  return std::optional<bool>{};
}

result<table_option> set_table(const arguments& args, proto::TaskSpec& spec) {
  auto comments = COPPICE_TRY(table_comments(args));
  if (!args.has("table") && comments.has_value())
    return usage_error("--[no-]table-comments only works with --table");
  if (!args.has("table"))
    return table_option{
      args.text("split").starts_with('@') ? suggest_table(spec.split()) : ""};
  auto file = args.text("table");
  auto text = COPPICE_TRY(read_text_input("--table", file));
  auto sheet = local_sheet::read(text, file, {&spec}, {.comments = comments});
  if (!sheet)
    return usage_error("--table: " + sheet.error().message);
  auto& table = sheet.value().table();
  auto note = quote(file) + " has " + describe_table(table);
  spec.mutable_split()->mutable_items()->Swap(table.mutable_rows());
  return table_option{note,
                      std::make_shared<local_sheet>(std::move(sheet.value()))};
}

cli_result<proto::SubmitReply::Item> start_with_items(context& ctx,
                                                      proto::TaskSpec spec) {
  auto has_items = spec.split().items_size() > 0;
  if (!has_items || spec.ByteSizeLong() <= max_inline_spec_bytes) {
    auto reply = COPPICE_TRY(ctx.ask(submit_request(spec)));
    if (!has_items || !is_too_large(reply.submit()))
      return take_accepted(ctx, reply.submit());
  }
  if (auto code = store_long_list(ctx, spec); code != exit_code::success)
    return code;
  return start_task(ctx, submit_request(spec));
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

result<std::string> read_text_input(const std::string& option,
                                    const std::string& name, nul_items list) {
  auto bytes = COPPICE_TRY(read_input(option, name));
  return read_user_text(std::move(bytes), option + ": " + quote(name), list);
}

} // namespace coppice
