// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The routes for the working folders that attempts have on their nodes.

#include "gateway/api/handlers.hpp"
#include "gateway/api/stream.hpp"
#include "gateway/http/problem.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/files/manifest.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/utf8.hpp"

#include <memory>
#include <optional>

namespace coppice::api {

namespace {

result<proto::Request> ask_folder(const call& x) {
  auto id = task(x);
  auto attempt = id ? number(x, "attempt", 1'000'000'000) : id.error();
  if (!attempt)
    return attempt.error();
  proto::Request out;
  auto& folder = *out.mutable_folder();
  folder.set_id(id.value());
  folder.set_attempt(attempt.value());
  folder.set_path(tidy_path(x.parameter("path").value_or("")));
  folder.set_after(std::string{x.parameter("after").value_or("")});
  return out;
}

http::response answer_folder(const call&, const proto::Reply& x) {
  auto& folder = x.folder();
  proto::FileList out;
  out.set_attempt(folder.attempt());
  for (auto& entry : folder.entries())
    if (is_valid_utf8(entry.path()))
      *out.add_files() = describe_file(entry);
    else
      out.set_warning("files whose names are not UTF-8 are left out; 'coppice "
                      "get' fetches them");
  if (folder.has_more() && !out.files().empty()) {
    auto& last = out.files().rbegin()->path();
    out.set_next_name(last.substr(last.rfind('/') + 1));
  }
  return json(out);
}

/// Sends a file part by part, as long as it stays the same.
class folder_file_stream : public stream {
public:
  explicit folder_file_stream(proto::Request x) : request_(std::move(x)) {
    request_.mutable_folder()->set_offset(0);
  }

  proto::Request next() override {
    return request_;
  }

  step on_reply(const proto::Reply& x) override {
    auto& wanted = *request_.mutable_folder();
    auto& entries = x.folder().entries();
    auto is_file
      = entries.size() == 1 && entries[0].kind() == proto::FileEntry::FILE;
    step out;
    if (!file_ && !is_file)
      return {x.has_error()
                ? refused(x.error())
                : http::problem({ec::not_found, in_quotes(wanted.path())
                                                  + " is not a regular file"}),
              {},
              true};
    if (!file_) {
      file_ = entries[0];
      out.head = download_head(wanted.path());
      wanted.set_attempt(x.folder().attempt());
    }
    out.part = x.folder().data().substr(0, file_->size() - wanted.offset());
    wanted.set_offset(wanted.offset() + out.part.size());
    out.cut = !is_file || entries[0].size() != file_->size()
              || entries[0].written_ns() != file_->written_ns()
              || (out.part.empty() && wanted.offset() < file_->size());
    out.ends = out.cut || wanted.offset() == file_->size();
    return out;
  }

private:
  proto::Request request_;
  /// The file as it was at the first part.
  std::optional<proto::FileEntry> file_;
};

result<stream_ptr> open_folder_file(const call& x) {
  auto path = file_path(x);
  auto request = path ? ask_folder(x) : path.error();
  if (!request)
    return request.error();
  return stream_ptr{
    std::make_unique<folder_file_stream>(std::move(request.value()))};
}

} // namespace

void add_folder_routes(std::vector<route>& xs) {
  xs.push_back({"GET",
                "/v1/folders/{id}",
                "listFolder",
                {{"attempt"}, {"path"}, {"after"}},
                body_use::none,
                question{ask_folder, answer_folder},
                proto::OPERATOR});
  xs.push_back({"GET",
                "/v1/folders/{id}/content",
                "getFolderFile",
                {{"path"}, {"attempt"}},
                body_use::none,
                streaming{open_folder_file},
                proto::OPERATOR});
}

} // namespace coppice::api
