// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The routes for stored files: outputs, inputs and checkpoints.

#include "files/attempt_files.hpp"
#include "gateway/api/handlers.hpp"
#include "gateway/api/stream.hpp"
#include "gateway/http/problem.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/files/manifest.hpp"
#include "runtime/json/encoding.hpp"
#include "runtime/text/spelling.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace coppice::api {

namespace {

/// Enough retries for a download to survive a change of leader.
constexpr int max_download_failures = 20;

constexpr auto download_retry_delay = std::chrono::milliseconds{500};

constexpr auto removed_outputs_text
  = "outputs were removed with 'coppice files --remove'";

/// Where the files of a request are.
struct file_source {
  std::string task{};
  /// Set for a checkpoint: the attempt that saved it, or 0.
  std::optional<uint32_t> checkpoint_of{};
  /// A tree, or the version of a checkpoint that is not one; empty for the
  /// task's current files.
  std::string version{};
};

/// Finds the tree of a source, and reads its objects one at a time. Each object
/// is verified before any of it is sent to the client.
class outputs_stream : public stream {
public:
  explicit outputs_stream(file_source source) : source_(std::move(source)) {
    if (is_object_id(source_.version, object_kind::tree))
      id_ = source_.version;
  }

  proto::Request next() final {
    proto::Request out;
    if (id_.empty() && source_.checkpoint_of) {
      out.mutable_checkpoint()->set_id(source_.task);
      out.mutable_checkpoint()->set_attempt(*source_.checkpoint_of);
      out.mutable_checkpoint()->set_chunk(small_chunks_);
      return out;
    }
    if (id_.empty()) {
      out.mutable_outputs()->set_id(source_.task);
      out.mutable_outputs()->set_after(first_part());
      return out;
    }
    auto& range = *out.mutable_read_files()->add_ranges();
    range.set_id(id_);
    range.set_offset(static_cast<uint32_t>(data_.size()));
    return out;
  }

  step on_reply(const proto::Reply& x) final {
    if (x.has_error())
      return on_refusal(
        {static_cast<ec>(x.error().code()), x.error().message()});
    failures_ = 0;
    if (x.has_checkpoint())
      return on_checkpoint(x.checkpoint());
    if (x.has_outputs())
      warning_ = x.outputs().warning();
    if (x.outputs().is_removed())
      warning_.append(warning_.empty() ? "" : "; ")
        .append(removed_outputs_text);
    if (id_.empty())
      return x.outputs().has_tree() ? read(x.outputs().tree().id())
                                    : on_no_tree(x.outputs());
    if (x.read_files().objects_size() != 1)
      return fail(object_is_damaged(id_));
    auto& part = x.read_files().objects(0);
    data_ += part.data();
    if (data_.size() < part.size() && !part.data().empty())
      return {};
    if (!is_intact(id_, data_))
      return fail(object_is_damaged(id_));
    return on_object(std::exchange(data_, {}));
  }

protected:
  virtual uint32_t first_part() const = 0;

  virtual step on_no_tree(const proto::OutputsReply& x) = 0;

  virtual step on_tree() = 0;

  /// Gets a checkpoint that is stored in the shard's tables, not as a tree.
  virtual step on_small_checkpoint(std::string data) = 0;

  virtual step on_page(proto::FilePage& x) = 0;

  virtual step on_chunk(std::string) {
    return fail(object_is_damaged(id_));
  }

  step read(const std::string& id) {
    id_ = id;
    return {};
  }

  step fail(const error& why) const {
    if (has_begun_)
      return {std::nullopt, {}, true, {}, true};
    return {http::problem(why), {}, true};
  }

  /// Returns the path under which users know an entry of the tree.
  std::string shown_path(const std::string& x) const {
    return source_.checkpoint_of ? path_in_checkpoint(x) : x;
  }

  file_source source_;
  proto::FileTree tree_;

  /// See `FileList`.
  std::string warning_;

  /// Whether the response headers have been sent.
  bool has_begun_ = false;

private:
  step on_checkpoint(const proto::CheckpointReply& x) {
    auto& head = x.head();
    auto version = head.tree().empty() ? std::to_string(head.attempt()) + '.'
                                           + std::to_string(head.version())
                                       : head.tree();
    if (!source_.version.empty() && source_.version != version)
      return fail(
        {ec::conflict,
         "the task has saved a newer checkpoint meanwhile; try again"});
    if (x.is_old() && source_.checkpoint_of == 0u)
      warning_ = "the task has started from scratch since attempt "
                 + std::to_string(head.attempt()) + " saved this checkpoint";
    source_.version = version;
    source_.checkpoint_of = head.attempt();
    if (!head.tree().empty())
      return read(head.tree());
    data_ += x.data();
    return ++small_chunks_ < head.chunks()
             ? step{}
             : on_small_checkpoint(std::move(data_));
  }

  step on_object(std::string data) {
    if (is_object_id(id_, object_kind::chunk))
      return on_chunk(std::move(data));
    proto::FilePage page;
    auto is_tree = is_object_id(id_, object_kind::tree);
    if (is_tree ? !tree_.ParseFromString(data) : !page.ParseFromString(data))
      return fail(object_is_damaged(id_));
    return is_tree ? on_tree() : on_page(page);
  }

  step on_refusal(const error& why) {
    if (!has_begun_ || why.code == ec::not_found
        || ++failures_ == max_download_failures)
      return fail(why);
    return {std::nullopt, {}, false, download_retry_delay};
  }

  uint32_t small_chunks_ = 0;

  /// The object that is being read, and what has arrived of it.
  std::string id_;
  std::string data_;

  int failures_ = 0;
};

class file_list_stream : public outputs_stream {
public:
  file_list_stream(file_source source, uint32_t after)
    : outputs_stream(std::move(source)),
      after_(after) {
    // nop
  }

private:
  uint32_t first_part() const override {
    return after_;
  }

  step on_no_tree(const proto::OutputsReply& x) override {
    auto out = empty_list();
    *out.mutable_parts() = x.parts();
    out.set_next(x.next());
    return {json(out), {}, true};
  }

  step on_tree() override {
    return after_ < pages() ? read(tree_.pages(static_cast<int>(after_)))
                            : on_no_tree({});
  }

  step on_page(proto::FilePage& x) override {
    auto out = empty_list();
    for (auto& entry : *x.mutable_entries()) {
      entry.set_path(shown_path(entry.path()));
      if (!entry.path().empty())
        *out.add_files() = describe_file(entry);
    }
    out.set_next(after_ + 1 < pages() ? after_ + 1 : 0);
    return {json(out), {}, true};
  }

  step on_small_checkpoint(std::string data) override {
    auto out = empty_list();
    *out.add_files() = describe_file(small_checkpoint_entry(data.size()));
    return {json(out), {}, true};
  }

  proto::FileList empty_list() const {
    proto::FileList out;
    out.set_warning(warning_);
    out.set_attempt(source_.checkpoint_of.value_or(0));
    out.set_version(source_.version);
    return out;
  }

  uint32_t pages() const {
    return static_cast<uint32_t>(tree_.pages_size());
  }

  uint32_t after_;
};

class file_stream : public outputs_stream {
public:
  file_stream(file_source source, std::string path)
    : outputs_stream(std::move(source)),
      path_(std::move(path)) {
    // nop
  }

private:
  uint32_t first_part() const override {
    return 0;
  }

  step on_no_tree(const proto::OutputsReply& x) override {
    if (x.is_removed() && x.parts().empty())
      return fail({ec::not_found, removed_outputs_text});
    return fail(
      {ec::not_found, x.parts().empty()
                        ? "the task has no outputs, or has not succeeded"
                        : "the outputs belong to the task's jobs or pieces; "
                          "request the files of one of them"});
  }

  step on_tree() override {
    return page_ < tree_.pages_size() ? read(tree_.pages(page_++)) : begin();
  }

  step on_page(proto::FilePage& x) override {
    for (auto& entry : *x.mutable_entries())
      if (file_ && entry.path().empty())
        file_->mutable_chunks()->MergeFrom(entry.chunks());
      else if (file_ || (entry.path() > path_ && !source_.checkpoint_of))
        return begin();
      else if (shown_path(entry.path()) == path_)
        file_ = std::move(entry);
    return on_tree();
  }

  step on_small_checkpoint(std::string data) override {
    return path_ == checkpoint_entry ? step{head(), std::move(data), true}
                                     : begin();
  }

  step begin() {
    if (!file_ || file_->kind() != proto::FileEntry::FILE)
      return fail(
        {ec::not_found,
         std::string{"no "}
           + (source_.checkpoint_of ? "entry of the checkpoint" : "output")
           + " is a regular file with the path " + in_quotes(path_)});
    return file_->chunks().empty() ? step{head(), {}, true}
                                   : read(file_->chunks(0));
  }

  step on_chunk(std::string data) override {
    auto is_last = ++chunk_ == file_->chunks_size();
    if (!is_last)
      read(file_->chunks(chunk_));
    return {std::exchange(has_begun_, true) ? std::nullopt
                                            : std::optional{head()},
            std::move(data), is_last};
  }

  http::response head() const {
    auto out = download_head(path_);
    if (!warning_.empty())
      out.headers.emplace_back(
        "Coppice-Warning",
        encode_for(destination::url, warning_).value_or("incomplete"));
    return out;
  }

  std::string path_;
  std::optional<proto::FileEntry> file_;
  int page_ = 0;
  int chunk_ = 0;
};

result<file_source> outputs_in(const call& x) {
  auto id = task(x);
  return id ? result<file_source>{file_source{id.value()}} : id.error();
}

result<file_source> checkpoint_in(const call& x) {
  auto id = task(x);
  auto attempt = id ? number(x, "attempt", 1'000'000'000) : id.error();
  if (!attempt)
    return attempt.error();
  return file_source{id.value(), attempt.value(),
                     std::string{x.parameter("version").value_or("")}};
}

template <auto ReadSource>
result<stream_ptr> open_file_list(const call& x) {
  auto source = ReadSource(x);
  auto after = source ? number(x, "after", 1'000'000'000) : source.error();
  if (!after)
    return after.error();
  return stream_ptr{
    std::make_unique<file_list_stream>(source.value(), after.value())};
}

result<stream_ptr> open_file_of(const call& x, file_source source) {
  auto path = file_path(x);
  if (!path)
    return path.error();
  return stream_ptr{
    std::make_unique<file_stream>(std::move(source), std::move(path.value()))};
}

template <auto ReadSource>
result<stream_ptr> open_task_file(const call& x) {
  auto source = ReadSource(x);
  return source ? open_file_of(x, source.value()) : source.error();
}

result<stream_ptr> open_input_file(const call& x) {
  auto& tree = x.path.at("tree");
  if (!is_object_id(tree, object_kind::tree))
    return error{ec::invalid_argument,
                 in_quotes(tree) + " is not a tree from POST /v1/inputs"};
  return open_file_of(x, {.version = tree});
}

} // namespace

void add_file_routes(std::vector<route>& xs) {
  xs.push_back({"GET",
                "/v1/files/{id}",
                "listFiles",
                {{"after"}},
                body_use::none,
                streaming{open_file_list<outputs_in>}});
  xs.push_back({"GET",
                "/v1/files/{id}/content",
                "getFile",
                {{"path"}},
                body_use::none,
                streaming{open_task_file<outputs_in>}});
  xs.push_back({"GET",
                "/v1/checkpoints/{id}",
                "listCheckpoint",
                {{"attempt"}, {"version"}, {"after"}},
                body_use::none,
                streaming{open_file_list<checkpoint_in>},
                proto::OPERATOR});
  xs.push_back({"GET",
                "/v1/checkpoints/{id}/content",
                "getCheckpointFile",
                {{"path"}, {"attempt"}, {"version"}},
                body_use::none,
                streaming{open_task_file<checkpoint_in>},
                proto::OPERATOR});
  xs.push_back({"GET",
                "/v1/inputs/{tree}/content",
                "getInputFile",
                {{"path"}},
                body_use::none,
                streaming{open_input_file}});
}

} // namespace coppice::api
