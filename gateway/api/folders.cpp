// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The routes for the working folders that attempts have on their nodes.

#include "gateway/api/conversation_stream.hpp"
#include "gateway/api/handlers.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/files/manifest.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/utf8.hpp"

namespace coppice::api {

namespace {

result<proto::Request> ask_folder(const call& x) {
  auto id = COPPICE_TRY(task(x));
  auto attempt = COPPICE_TRY(number(x, "attempt", 1'000'000'000));
  proto::Request out;
  auto& folder = *out.mutable_folder();
  folder.set_id(id);
  folder.set_attempt(attempt);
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
answering send_folder_file(stream::step& out, proto::Request request) {
  auto& wanted = *request.mutable_folder();
  wanted.set_offset(0);
  auto* part = &(co_await granted{request}).folder();
  auto is_file = [](auto& x) {
    return x.entries_size() == 1
           && x.entries(0).kind() == proto::FileEntry::FILE;
  };
  if (!is_file(*part))
    co_return error{ec::not_found,
                    in_quotes(wanted.path()) + " is not a regular file"};
  auto file = part->entries(0);
  out.head = download_head(wanted.path());
  wanted.set_attempt(part->attempt());
  for (;;) {
    out.part = part->data().substr(0, file.size() - wanted.offset());
    wanted.set_offset(wanted.offset() + out.part.size());
    out.cut = !is_file(*part) || part->entries(0).size() != file.size()
              || part->entries(0).written_ns() != file.written_ns()
              || (out.part.empty() && wanted.offset() < file.size());
    if (out.cut || wanted.offset() == file.size())
      co_return ok();
    part = &(co_await granted{request}).folder();
  }
}

result<stream_ptr> open_folder_file(const call& x) {
  COPPICE_TRY(file_path(x));
  return stream_of(send_folder_file, COPPICE_TRY(ask_folder(x)));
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
