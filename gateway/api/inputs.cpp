// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The routes that store the input files of tasks.

#include "gateway/api/body_types.hpp"
#include "gateway/api/handlers.hpp"
#include "gateway/api/stream.hpp"
#include "gateway/http/problem.hpp"
#include "runtime/files/file_object.hpp"
#include "runtime/files/input_files.hpp"
#include "runtime/files/store_requests.hpp"
#include "runtime/json/proto_json.hpp"
#include "runtime/spec/item_table.hpp"
#include "runtime/text/user_text.hpp"

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace coppice::api {

namespace {

/// Sends requests to the store, one after the other.
class store_stream : public stream {
public:
  /// @pre *xs* is not empty.
  store_stream(std::vector<proto::Request> xs, std::string product)
    : product_(std::move(product)) {
    send(std::move(xs));
  }

  proto::Request next() final {
    auto out = requests_.back();
    out.mutable_store_files()->mutable_uploader()->set_product(product_);
    return out;
  }

  step on_reply(const proto::Reply& x) final {
    if (x.has_error())
      return {refused(x.error()), {}, true};
    for (auto& id : x.store_files().missing())
      answer_.add_missing(id.substr(id.empty() ? 0 : 1));
    requests_.pop_back();
    return requests_.empty() ? on_last_reply(x.store_files()) : step{};
  }

protected:
  virtual step on_last_reply(const proto::StoreFilesReply&) {
    return {json(answer_), {}, true};
  }

  void send(std::vector<proto::Request> xs) {
    requests_ = std::move(xs);
    std::ranges::reverse(requests_);
  }

  proto::StoredInput answer_;

private:
  std::string product_;

  /// Requests not yet answered, in reverse order.
  std::vector<proto::Request> requests_;
};

/// Checks that the store has the chunks of some files, and if so stores their
/// tree.
class input_stream : public store_stream {
public:
  input_stream(manifest files, bool only_checks, std::string product)
    : store_stream(touch_requests(only_checks ? ids{} : chunks_of(files)),
                   std::move(product)),
      files_(std::move(files)),
      only_checks_(only_checks) {
    // nop
  }

private:
  using ids = std::vector<std::string>;

  static ids chunks_of(const manifest& xs) {
    std::set<std::string> out;
    for (auto& x : xs)
      out.insert(x.chunks().begin(), x.chunks().end());
    return {out.begin(), out.end()};
  }

  step on_last_reply(const proto::StoreFilesReply& x) override {
    if (auto okay = check_size(files_, x); !okay)
      return {http::problem(okay.error()), {}, true};
    if (only_checks_ || answer_.missing_size() > 0 || !answer_.tree().empty())
      return store_stream::on_last_reply(x);
    auto pages = encode_tree(files_);
    if (!pages)
      return {http::problem(pages.error()), {}, true};
    answer_.set_tree(pages.value().back().id());
    send(store_requests(std::move(pages.value()), false));
    return {};
  }

  manifest files_;

  /// Whether to only report missing chunks, without storing the file list.
  bool only_checks_;
};

/// Returns the product whose quota the upload counts against. The store
/// validates the name.
std::string charged_product(const call& x) {
  return std::string{x.parameter("product").value_or("")};
}

result<stream_ptr> open_input(const call& x) {
  proto::InputFiles body;
  if (auto read = from_json(x.body, body); !read)
    return error{ec::invalid_argument,
                 "not a list of files in JSON: " + read.error().message};
  auto check = COPPICE_TRY(flag(x, "check"));
  auto files = COPPICE_TRY(read_input_files(body, !check));
  return stream_ptr{std::make_unique<input_stream>(std::move(files), check,
                                                   charged_product(x))};
}

constexpr std::string_view raw_chunks_type = "application/octet-stream";

/// Reads chunks that each follow their size, which has four bytes with the most
/// significant first.
result<> read_raw_chunks(std::string_view body, proto::InputChunks& out) {
  constexpr size_t size_bytes = 4;
  // The caller refuses a chunk too many.
  while (!body.empty()
         && std::cmp_less_equal(out.chunks_size(), max_message_objects)) {
    size_t size = 0;
    for (auto c : body.substr(0, size_bytes))
      size = size << 8 | static_cast<unsigned char>(c);
    if (body.size() < size_bytes + size)
      return error{ec::invalid_argument, "the last chunk is cut off"};
    out.add_chunks(std::string{body.substr(size_bytes, size)});
    body.remove_prefix(size_bytes + size);
  }
  return ok();
}

result<stream_ptr> open_chunks(const call& x) {
  proto::InputChunks body;
  if (has_content_type(x.headers, raw_chunks_type))
    COPPICE_TRY(read_raw_chunks(x.body, body));
  else if (auto read = from_json(x.body, body); !read)
    return error{ec::invalid_argument,
                 "not a list of chunks in JSON: " + read.error().message};
  auto fits
    = [](auto& y) { return !y.empty() && y.size() <= max_message_data; };
  if (body.chunks().empty()
      || static_cast<size_t>(body.chunks_size()) > max_message_objects
      || !std::ranges::all_of(body.chunks(), fits))
    return error{ec::invalid_argument,
                 "there must be 1 to 1000 chunks, each of 1 byte to 256 KiB"};
  std::vector<proto::FileObject> chunks;
  for (auto& data : *body.mutable_chunks())
    chunks.push_back(make_object(object_kind::chunk, std::move(data)));
  return stream_ptr{std::make_unique<store_stream>(
    store_requests(std::move(chunks), true), charged_product(x))};
}

http::response answer_table(const call& x) {
  proto::TableFile file;
  auto read = from_json(x.body, file);
  auto text = read
                ? read_user_text(std::move(*file.mutable_data()), "the table")
                : std::string{};
  if (!text)
    return http::problem(text.error());
  table_options how{.wanted = {file.columns().begin(), file.columns().end()},
                    .max_bytes = max_inline_table_bytes};
  if (file.has_table_comments())
    how.comments = file.table_comments();
  auto table = read ? read_table(text.value(), how) : read.error();
  if (table)
    return json(table.value());
  auto& why = table.error().message;
  auto subject = why.starts_with("line ") ? "" : "the table ";
  return http::problem(
    {ec::invalid_argument, (read ? subject : "not a table in JSON: ") + why});
}

} // namespace

bool has_raw_body(const route& what, const http::header_list& headers) {
  auto* how = std::get_if<streaming>(&what.serve);
  return how && how->open == open_chunks
         && has_content_type(headers, raw_chunks_type);
}

void add_input_routes(std::vector<route>& xs) {
  auto add = [&](auto path, auto operation, streaming serve) -> route& {
    return xs.emplace_back(route{
      "POST", path, operation, {}, body_use::required, serve, proto::OPERATOR});
  };
  add("/v1/inputs", "storeInput", {open_input}).parameters
    = {{"check"}, {"product"}};
  add("/v1/inputs/chunks", "storeChunks", {open_chunks}).parameters
    = {{"product"}};
  xs.push_back({"POST",
                "/v1/tables",
                "readTable",
                {},
                body_use::required,
                own_answer{answer_table},
                proto::OPERATOR});
}

} // namespace coppice::api
