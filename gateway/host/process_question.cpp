// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/host/process_question.hpp"

#include <memory>
#include <utility>

namespace coppice::forward {

namespace {

class process_response_collector : public delivery_listener {
public:
  process_response_collector(process_question x,
                             std::shared_ptr<answer_meter> meter,
                             std::function<void(process_response)> done)
    : question_(std::move(x)),
      meter_(std::move(meter)),
      done_(std::move(done)) {
    // nop
  }

  void on_answer(delivered x) override {
    if (question_.request.empty())
      return finish("", false);
    meter_->heard();
    answer_.status = x.head.status;
    if (x.head.status < 200 || x.head.status >= 400)
      return finish("was answered with " + std::to_string(x.head.status),
                    !x.is_whole);
    if (question_.most_bytes == 0)
      return finish("", !x.is_whole);
    on_part(std::move(x.head.body), x.is_whole);
  }

  void on_part(std::string part, bool last) override {
    answer_.body += part;
    if (answer_.body.size() > question_.most_bytes)
      return finish("was answered with too much text", !last);
    if (last)
      return finish("", false);
    if (auto to = link.lock())
      to->next();
  }

  void on_failure(failed_delivery x) override {
    if (x.end == delivery_end::malformed)
      meter_->heard();
    finish("failed: " + x.why, false);
  }

  std::weak_ptr<upstream> link;

private:
  /// @param hangs_up Whether to close the connection, because more of the
  ///                 response would follow.
  void finish(std::string trouble, bool hangs_up) {
    // Closing the connection may destroy this object.
    auto done = std::move(done_);
    auto answer = std::move(answer_);
    answer.trouble = std::move(trouble);
    if (auto to = link.lock(); to && hangs_up)
      to->abandon();
    done(std::move(answer));
  }

  process_question question_;
  std::shared_ptr<answer_meter> meter_;
  std::function<void(process_response)> done_;
  process_response answer_;
};

} // namespace

void query_process(upstreams& links, const local_service& what,
                   const process_question& x,
                   std::function<void(process_response)> done) {
  auto address = "127.0.0.1:" + std::to_string(what.port);
  auto to = std::make_shared<process_response_collector>(x, what.answers,
                                                         std::move(done));
  if (x.request.empty()) {
    to->link = links.knock(address, x.patience, to);
    return;
  }
  delivery y;
  y.address = address;
  y.head = x.request + " HTTP/1.1\r\nhost: " + what.health_host
           + "\r\nconnection: close\r\n\r\n";
  y.is_head = x.request.starts_with("HEAD ");
  y.fresh = true;
  y.patience = x.patience;
  to->link = links.deliver(std::move(y), to);
}

} // namespace coppice::forward
