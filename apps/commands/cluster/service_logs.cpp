// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/cluster/service_verbs.hpp"
#include "apps/render/render.hpp"
#include "runtime/service/service_rules.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <thread>
#include <utility>

namespace coppice {

namespace {

constexpr auto service_log_pause = std::chrono::milliseconds{250};

/// A line is printed in pieces from this size on.
constexpr size_t longest_log_line = size_t{1} << 20;

/// Reads the output of a service from its nodes.
class service_log_reader {
public:
  service_log_reader(context& ctx, service_log_order order)
    : ctx_(ctx),
      order_(std::move(order)) {
    // nop
  }

  exit_code run() {
    while (read_all() && order_.follows && ctx_.out)
      std::this_thread::sleep_for(service_log_pause);
    for (auto& [name, node] : nodes_)
      for (auto& [id, file] : node.files)
        finish_line(file);
    return code_;
  }

private:
  struct file_state {
    uint64_t offset = 0;
    /// The beginning of a line whose end has not been read, with its label.
    std::string line;
  };

  struct node_logs {
    std::map<uint64_t, file_state> files;
    bool has_answered = false;
    /// Why it did not answer last.
    std::string trouble;
  };

  /// @returns Whether it makes sense to go on.
  bool read_all() {
    auto row = fetch_service(ctx_, order_.what.service(), code_);
    if (!row || !has_output(*row))
      return false;
    has_labels_
      = has_labels_
        || (instances_of(row->spec()) > 1 && !order_.what.has_instance());
    auto [former, current] = nodes_of(*row);
    if (former.empty() && current.empty() && !order_.follows)
      ctx_.complain("service " + row->spec().name() + " has not run yet");
    for (auto& node : former)
      if (!current.contains(node))
        read(node);
    for (auto& node : current)
      if (!read(node) && !order_.follows && code_ == exit_code::success)
        code_ = exit_code::refused;
    return code_ == exit_code::success;
  }

  bool has_output(const proto::ServiceRow& x) {
    auto n = instances_of(x.spec());
    if (x.spec().form() == proto::NATIVE_SERVICE)
      ctx_.complain("a native service writes to the log of its node");
    else if (order_.what.instance() >= n && order_.what.node().empty())
      ctx_.complain("service " + x.spec().name() + " has no instance above "
                    + std::to_string(n - 1));
    else
      return true;
    code_ = exit_code::refused;
    return false;
  }

  /// Returns the nodes that had the service before, and those that have it.
  std::pair<std::set<std::string>, std::set<std::string>>
  nodes_of(const proto::ServiceRow& row) const {
    if (!order_.what.node().empty())
      return {{}, {order_.what.node()}};
    std::set<std::string> former;
    std::set<std::string> current;
    for (auto& [name, node] : nodes_)
      former.insert(name);
    for (auto& x : row.places()) {
      if (order_.what.has_instance() && order_.what.instance() != x.instance())
        continue;
      former.insert(x.former_node());
      current.insert(x.node().empty() ? x.last_node() : x.node());
    }
    former.erase("");
    current.erase("");
    return {former, current};
  }

  /// Prints all that is new on a node. @returns Whether it has answered.
  bool read(const std::string& name) {
    auto& node = nodes_[name];
    for (auto more = true; more && ctx_.out;) {
      auto reply = ctx_.cluster().ask(request_for(name, node));
      if (!reply) {
        code_ = ctx_.complain_of_silence(reply.error());
        return false;
      }
      auto& why = reply.value().error().message();
      if (std::exchange(node.trouble, why) != why && !why.empty())
        ctx_.complain("no output from node " + name + ": " + why);
      if (reply.value().has_error())
        return false;
      node.has_answered = true;
      print(name, node, reply.value().service_log());
      more = reply.value().service_log().has_more();
    }
    return true;
  }

  proto::Request request_for(const std::string& name,
                             const node_logs& node) const {
    proto::Request request;
    auto& x = *request.mutable_service_log() = order_.what;
    x.set_node(name);
    if (node.has_answered)
      x.clear_tail();
    for (auto& [id, file] : node.files) {
      auto& mark = *x.add_marks();
      mark.set_file(id);
      mark.set_offset(file.offset);
    }
    return request;
  }

  void print(const std::string& name, node_logs& node,
             const proto::ServiceLogReply& x) {
    std::map<uint64_t, file_state> files;
    for (auto& part : x.parts()) {
      files.insert(node.files.extract(part.file()));
      auto& file = files[part.file()];
      file.offset = part.next();
      auto who = order_.what.service() + '/' + std::to_string(part.instance());
      if (part.left_out() > 0)
        ctx_.complain(render_bytes(part.left_out()) + " of the output of " + who
                      + " are missing here: its node keeps only "
                        "worker.output_max");
      if (part.data().empty())
        continue;
      if (has_labels_) {
        print_lines(file, who + '@' + name + " | ", part.data());
        continue;
      }
      if (auto before = std::exchange(last_node_, name);
          !before.empty() && before != name)
        ctx_.err << "-- node " << name << " --" << std::endl;
      ctx_.out << part.data() << std::flush;
    }
    for (auto& [id, deleted] : node.files)
      finish_line(deleted);
    node.files = std::move(files);
    ctx_.out.flush();
  }

  void print_lines(file_state& file, const std::string& label,
                   std::string_view text) {
    while (!text.empty()) {
      auto piece = text.substr(0, text.find('\n'));
      auto is_whole = piece.size() < text.size();
      text.remove_prefix(piece.size() + (is_whole ? 1 : 0));
      if (file.line.empty())
        file.line = label;
      file.line += piece;
      if (is_whole || file.line.size() >= longest_log_line)
        finish_line(file);
    }
  }

  void finish_line(file_state& file) {
    if (!file.line.empty())
      ctx_.out << std::exchange(file.line, {}) << '\n';
  }

  context& ctx_;
  service_log_order order_;
  std::map<std::string, node_logs> nodes_;
  /// Whether each line begins with its instance and node.
  bool has_labels_ = false;
  std::string last_node_;
  exit_code code_ = exit_code::success;
};

} // namespace

exit_code print_service_logs(context& ctx, const service_log_order& x) {
  return service_log_reader{ctx, x}.run();
}

} // namespace coppice
