// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/output/service_reader.hpp"

#include "runtime/service/service_rules.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <chrono>
#include <set>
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

proto::Request service_reader::next() const {
  proto::Request request;
  if (round_.empty()) {
    request.mutable_services();
    return request;
  }
  auto& x = *request.mutable_service_log() = order_.what;
  x.set_node(round_.front().node);
  auto& node = nodes_.at(x.node());
  if (node.has_answered)
    x.clear_tail();
  for (auto& [id, file] : node.files) {
    auto& mark = *x.add_marks();
    mark.set_file(id);
    mark.set_offset(file.offset);
  }
  return request;
}

output_step service_reader::on_reply(const proto::Reply& x) {
  output_step out;
  if (round_.empty() && x.has_error()) {
    out.failure = error{static_cast<ec>(x.error().code()), x.error().message()};
    return out;
  }
  if (round_.empty())
    on_services(x.services(), out);
  else if (x.has_error())
    on_node_error(x.error(), out);
  else
    on_output(x.service_log(), out);
  if (round_.empty() && !out.ends)
    end_round(out);
  return out;
}

void service_reader::on_services(const proto::ServicesReply& x,
                                 output_step& out) {
  auto& name = order_.what.service();
  auto row = std::ranges::find_if(
    x.services(), [&](auto& y) { return y.spec().name() == name; });
  if (row == x.services().end())
    return end(error{ec::not_found, "there is no service " + in_quotes(name)
                                      + "; 'coppice service list' lists them"},
               out);
  if (auto okay = expect_output(row->spec(), order_.what); !okay)
    return end(okay.error(), out);
  if (instances_of(row->spec()) > 1 && !order_.what.has_instance())
    has_labels_ = true;
  plan_round(*row);
  if (round_.empty() && !order_.follows)
    out.items.push_back(
      {output_item::kind::remark, "service " + name + " has not run yet"});
}

void service_reader::plan_round(const proto::ServiceRow& row) {
  auto& what = order_.what;
  std::set<std::string> current{what.node()};
  for (auto& x : row.places()) {
    if (!what.node().empty()
        || (what.has_instance() && what.instance() != x.instance()))
      continue;
    nodes_.try_emplace(x.former_node());
    current.insert(x.node().empty() ? x.last_node() : x.node());
  }
  nodes_.erase("");
  current.erase("");
  for (auto& [name, node] : nodes_)
    if (!current.contains(name))
      round_.push_back({name, true});
  for (auto& name : current) {
    nodes_.try_emplace(name);
    round_.push_back({name, false});
  }
}

void service_reader::on_output(const proto::ServiceLogReply& x,
                               output_step& out) {
  auto& node = nodes_.at(round_.front().node);
  node.has_answered = true;
  node.last_error.clear();
  std::map<uint64_t, file_state> files;
  for (auto& part : x.parts()) {
    files.insert(node.files.extract(part.file()));
    add_part(part, files[part.file()], out);
  }
  for (auto& [id, deleted] : node.files)
    flush_line(deleted.line, out);
  node.files = std::move(files);
  if (!x.has_more())
    round_.pop_front();
}

void service_reader::on_node_error(const proto::Error& why, output_step& out) {
  auto [name, is_former] = std::move(round_.front());
  round_.pop_front();
  error node_error{static_cast<ec>(why.code()),
                   "no output from node " + name + ": " + why.message()};
  if (std::exchange(nodes_.at(name).last_error, node_error.message)
      == node_error.message)
    return;
  // Earlier failures become gaps; the last one becomes the final error.
  auto gap = is_former || order_.follows ? std::optional{node_error}
                                         : std::exchange(failure_, node_error);
  if (gap)
    out.items.push_back({output_item::kind::gap, gap->message});
}

void service_reader::add_part(const proto::ServiceLogReply::Part& x,
                              file_state& file, output_step& out) {
  auto& node = round_.front().node;
  auto who = order_.what.service() + '/' + std::to_string(x.instance());
  file.offset = x.next();
  if (x.left_out() > 0)
    out.items.push_back(
      {output_item::kind::gap,
       "node " + node + " keeps only worker.output_max of " + who,
       x.left_out()});
  if (x.data().empty())
    return;
  if (has_labels_)
    return add_labelled(x.data(), who + '@' + node + " | ", file.line, out);
  if (auto before = std::exchange(last_node_, node);
      !before.empty() && before != node)
    out.items.push_back({output_item::kind::heading, "node " + node});
  out.items.push_back({output_item::kind::data, x.data()});
}

void service_reader::end_round(output_step& out) {
  if (!order_.follows)
    return end(failure_, out);
  has_waited_ = true;
  out.pause = service_poll_interval;
}

void service_reader::end(std::optional<error> why, output_step& out) {
  for (auto& [name, node] : nodes_)
    for (auto& [id, file] : node.files)
      flush_line(file.line, out);
  out.ends = true;
  out.failure = std::move(why);
}

} // namespace coppice
