// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/output/service_reader.hpp"

#include "runtime/service/service_rules.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <string_view>
#include <utility>

namespace coppice {

namespace {

constexpr std::chrono::milliseconds service_poll_interval{250};

/// A line with a label is cut into pieces of about this size.
constexpr size_t max_service_line_bytes = size_t{1} << 20;

/// Checks that a service has the output that *what* names.
result<> expect_output(const proto::ServiceSpec& x,
                       const proto::ServiceLogRequest& what) {
  if (x.form() == proto::NATIVE_SERVICE)
    return error{ec::conflict,
                 "a native service writes to the log of its node"};
  if (what.instance() >= instances_of(x) && what.node().empty())
    return error{ec::not_found, "service " + x.name()
                                  + " has no instance above "
                                  + std::to_string(instances_of(x) - 1)};
  return ok();
}

/// Moves *line* to the output, if it has begun.
void flush_line(std::string& line, output_step& out) {
  if (line.empty())
    return;
  if (out.items.empty() || out.items.back().what != output_item::kind::data)
    out.items.emplace_back();
  out.items.back().text += std::exchange(line, {}) + '\n';
}

/// Adds the whole lines of *text*, and keeps the rest in *line*.
void add_labelled(std::string_view text, const std::string& label,
                  std::string& line, output_step& out) {
  while (!text.empty()) {
    auto piece = text.substr(0, text.find('\n'));
    auto is_whole = piece.size() < text.size();
    text.remove_prefix(piece.size() + (is_whole ? 1 : 0));
    if (line.empty())
      line = label;
    line += piece;
    if (is_whole || line.size() >= max_service_line_bytes)
      flush_line(line, out);
  }
}

} // namespace

service_reader::service_reader(service_log_order order)
  : order_(std::move(order)) {
  // nop
}

output_step service_reader::on_reply(const proto::Reply& x) {
  steps_.on_reply(x);
  out_.ends = steps_.is_done();
  if (out_.ends) {
    for (auto& [name, node] : nodes_)
      for (auto& [id, file] : node.files)
        flush_line(file.line, out_);
    out_.failure = steps_.answer() ? failure_ : steps_.answer().error();
  }
  return std::exchange(out_, {});
}

conversation<result<>> service_reader::read() {
  auto& name = order_.what.service();
  proto::Request look_up;
  look_up.mutable_services();
  for (;;) {
    auto& reply = co_await look_up;
    if (reply.has_error()) {
      out_.failure = to_error(reply.error());
      continue;
    }
    auto& all = reply.services().services();
    auto row = std::ranges::find_if(
      all, [&](auto& x) { return x.spec().name() == name; });
    if (row == all.end())
      co_return error{ec::not_found, "there is no service " + in_quotes(name)
                                       + "; 'coppice service list' lists them"};
    co_await expect_output(row->spec(), order_.what);
    if (instances_of(row->spec()) > 1 && !order_.what.has_instance())
      has_labels_ = true;
    auto current = note_nodes(*row);
    if (nodes_.empty() && !order_.follows)
      out_.items.push_back(
        {output_item::kind::remark, "service " + name + " has not run yet"});
    for (auto is_former : {true, false})
      for (auto& node : std::views::keys(nodes_))
        if (current.contains(node) != is_former)
          if (auto done = co_await read_node(node); !done)
            note_error(node, done.error(), is_former);
    if (!order_.follows)
      co_return ok();
    has_waited_ = true;
    out_.pause = service_poll_interval;
  }
}

std::set<std::string> service_reader::note_nodes(const proto::ServiceRow& row) {
  auto& what = order_.what;
  std::set<std::string> current{what.node()};
  for (auto& x : row.places()) {
    if (!what.node().empty()
        || (what.has_instance() && what.instance() != x.instance()))
      continue;
    nodes_.try_emplace(x.former_node());
    current.insert(x.node().empty() ? x.last_node() : x.node());
  }
  for (auto& name : current)
    nodes_.try_emplace(name);
  nodes_.erase("");
  return current;
}

conversation<result<>> service_reader::read_node(std::string name) {
  auto& node = nodes_.at(name);
  for (;;) {
    proto::Request request;
    auto& wanted = *request.mutable_service_log() = order_.what;
    wanted.set_node(name);
    if (node.has_answered)
      wanted.clear_tail();
    for (auto& [id, file] : node.files) {
      auto& mark = *wanted.add_marks();
      mark.set_file(id);
      mark.set_offset(file.offset);
    }
    auto& log = (co_await granted{request}).service_log();
    node.has_answered = true;
    node.last_error.clear();
    std::map<uint64_t, file_state> files;
    for (auto& part : log.parts()) {
      files.insert(node.files.extract(part.file()));
      add_part(name, part, files[part.file()]);
    }
    for (auto& [id, deleted] : node.files)
      flush_line(deleted.line, out_);
    node.files = std::move(files);
    if (!log.has_more())
      co_return ok();
  }
}

void service_reader::note_error(const std::string& node, error why,
                                bool is_former) {
  why.message = "no output from node " + node + ": " + why.message;
  if (std::exchange(nodes_.at(node).last_error, why.message) == why.message)
    return;
  // Earlier failures become gaps; the last one becomes the final error.
  auto gap = is_former || order_.follows ? std::optional{why}
                                         : std::exchange(failure_, why);
  if (gap)
    out_.items.push_back({output_item::kind::gap, gap->message});
}

void service_reader::add_part(const std::string& node,
                              const proto::ServiceLogReply::Part& x,
                              file_state& file) {
  auto who = order_.what.service() + '/' + std::to_string(x.instance());
  file.offset = x.next();
  if (x.left_out() > 0)
    out_.items.push_back(
      {output_item::kind::gap,
       "node " + node + " keeps only worker.output_max of " + who,
       x.left_out()});
  if (x.data().empty())
    return;
  if (has_labels_)
    return add_labelled(x.data(), who + '@' + node + " | ", file.line, out_);
  if (auto before = std::exchange(last_node_, node);
      !before.empty() && before != node)
    out_.items.push_back({output_item::kind::heading, "node " + node});
  out_.items.push_back({output_item::kind::data, x.data()});
}

} // namespace coppice
