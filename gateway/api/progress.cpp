// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/api/handlers.hpp"
#include "gateway/api/stream.hpp"
#include "gateway/http/problem.hpp"
#include "runtime/json/proto_json.hpp"

#include <utility>

namespace coppice::api {

namespace {

using namespace std::chrono_literals;

/// Time between two looks at a task, unless it ends.
constexpr auto progress_pause = 500ms;

/// Longest silence: only sending shows that a client has gone away.
constexpr auto sign_of_life = 15s;

/// How many looks in a row may fail before the client has to reconnect.
constexpr int most_read_failures = 10;

bool is_over(proto::TaskState x) {
  return x != proto::WAITING && x != proto::LEASED && x != proto::RUNNING;
}

/// Events of one task: `task` with the task as JSON, at first and after each
/// change, and `end` after the last one.
class progress_stream : public stream {
public:
  explicit progress_stream(std::string id) : id_(std::move(id)) {}

  proto::Request next() override {
    proto::Request x;
    x.mutable_get()->add_ids(id_);
    if (began_)
      x.mutable_get()->set_wait_ms(progress_pause.count());
    return x;
  }

  step on_reply(const proto::Reply& x) override {
    if (x.has_error())
      return on_refusal(x.error());
    if (x.get().items_size() != 1 || x.get().items(0).has_error())
      return gone(x.get());
    failures_ = 0;
    auto& task = x.get().items(0).task();
    id_ = task.id(); // In place of a path, which costs more.
    auto result = begin();
    auto text = to_json(task);
    if (text != last_) {
      result.part += "event: task\ndata: " + text + "\n\n";
      last_ = std::move(text);
      quiet_ = {};
    } else {
      stay_alive(result);
    }
    result.ends = is_over(task.state());
    if (result.ends)
      result.part += "event: end\ndata: {}\n\n";
    return result;
  }

private:
  /// Ends the stream of a task that does not exist, or not any more.
  step gone(const proto::GetReply& x) {
    auto why = x.items_size() == 1
                 ? refused(x.items(0).error())
                 : http::problem({ec::not_found, "there is no task " + id_});
    if (!began_)
      return {std::move(why), {}, true, 0ms};
    return {std::nullopt, "event: end\ndata: {}\n\n", true, 0ms};
  }

  /// Continues the stream while managers elect a leader.
  step on_refusal(const proto::Error& x) {
    if (!began_)
      return {refused(x), {}, true, 0ms};
    step result;
    result.pause = progress_pause;
    result.ends = ++failures_ >= most_read_failures;
    stay_alive(result);
    return result;
  }

  step begin() {
    step result;
    if (!std::exchange(began_, true)) {
      result.head
        = {200, "text/event-stream", {{"Cache-Control", "no-store"}}, {}};
      result.head->endless = true;
    }
    return result;
  }

  void stay_alive(step& x) {
    quiet_ += progress_pause;
    if (quiet_ < sign_of_life)
      return;
    x.part += ": still there\n\n";
    quiet_ = {};
  }

  std::string id_;
  std::string last_;
  bool began_ = false;
  int failures_ = 0;
  std::chrono::milliseconds quiet_{0};
};

} // namespace

result<stream_ptr> open_progress(const call& x) {
  auto id = COPPICE_TRY(task(x));
  return stream_ptr{std::make_unique<progress_stream>(id)};
}

} // namespace coppice::api
