// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "files/s3/protocol.hpp"

#include "runtime/files/file_object.hpp"
#include "runtime/files/file_paths.hpp"
#include "runtime/text/base64url.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/user_text.hpp"
#include "runtime/text/utf8.hpp"

#include <boost/algorithm/hex.hpp>
#include <boost/property_tree/ptree.hpp>
#include <boost/property_tree/xml_parser.hpp>

#include <algorithm>
#include <map>
#include <sstream>

namespace coppice::s3 {

namespace {

using xml_tree = boost::property_tree::ptree;

/// Returns an empty tree if *text* is not XML.
xml_tree parse_xml(const std::string& text) {
  // Limit the nesting depth, because the parser is recursive. The number of
  // tags is no guide: a page of 1,000 keys has up to 25,000.
  auto depth = 0;
  for (auto at = text.find('<'); at != text.npos; at = text.find('<', at + 1)) {
    auto end = text.find('>', at);
    if (end == text.npos || depth > 32)
      return {};
    depth += text[at + 1] == '/' ? -1 : text[end - 1] == '/' ? 0 : 1;
    depth = std::max(depth, 0);
  }
  xml_tree out;
  std::istringstream in{text};
  try {
    boost::property_tree::read_xml(in, out);
  } catch (const boost::property_tree::ptree_error&) {
    out.clear();
  }
  return out;
}

std::string trim_and_unquote(std::string_view text) {
  text = trim(text, ascii_white_space);
  if (text.size() > 1 && text.front() == text.back()
      && (text.front() == '"' || text.front() == '\''))
    text = text.substr(1, text.size() - 2);
  return std::string{text};
}

} // namespace

result<access_keys> parse_keys(std::string_view text, std::string_view bucket) {
  std::map<std::string, access_keys, std::less<>> sections;
  std::string section = "default";
  std::istringstream lines{convert_old_line_ends(text)};
  for (std::string line; std::getline(lines, line);) {
    line = trim(line, ascii_white_space);
    if (line.starts_with('[') && line.ends_with(']'))
      section = trim_and_unquote(line.substr(1, line.size() - 2));
    auto equals = std::min(line.find('='), line.size());
    auto key = to_lower(trim_and_unquote(line.substr(0, equals)));
    auto rest = line.substr(std::min(equals + 1, line.size()));
    auto value = trim_and_unquote(rest);
    if (auto style = to_lower(value); key == "addressing_style"
                                      && style != "virtual" && style != "path"
                                      && style != "auto")
      return error{ec::invalid_argument,
                   "addressing_style must be virtual, path or auto"};
    if (key == "aws_access_key_id")
      sections[section].id = value;
    else if (key == "aws_secret_access_key")
      sections[section].secret = value;
    else if (key == "aws_session_token")
      sections[section].token = value;
    else if (key == "ca_bundle")
      sections[section].ca_bundle = value;
    else if (key == "addressing_style")
      sections[section].is_virtual_host = to_lower(value) == "virtual";
    else if (key == "credential_process") // Its quotes are for the shell.
      sections[section].process = trim(rest, ascii_white_space);
  }
  auto own = sections.find(bucket);
  auto& out = own != sections.end() ? own->second : sections["default"];
  if (!out.id.empty() && !out.secret.empty())
    out.process.clear();
  else if (out.process.empty())
    return error{ec::invalid_argument,
                 "it needs aws_access_key_id and aws_secret_access_key, or "
                 "credential_process, in [default] or in a section with the "
                 "name of the bucket"};
  return out;
}

result<proto::Bucket> parse_store(std::string_view text) {
  if (auto folder = tidy_path(text); text.starts_with('/')
                                     && is_inner_path(folder)
                                     && folder == to_valid_utf8(folder)) {
    proto::Bucket out;
    out.set_folder('/' + folder);
    return out;
  }
  constexpr std::string_view scheme = "s3://";
  auto path = text.starts_with(scheme) ? tidy_path(text.substr(scheme.size()))
                                       : std::string{};
  if (!is_name(path, 512, "._-/") || !is_inner_path(path))
    return error{ec::invalid_argument,
                 in_quotes(text)
                   + " is not s3://BUCKET/PREFIX, of A-Z a-z 0-9 . _ - /, nor "
                     "the absolute path of a folder"};
  path += '/';
  proto::Bucket out;
  out.set_name(path.substr(0, path.find('/')));
  out.set_prefix(path.substr(path.find('/') + 1));
  return out;
}

std::string describe_store(const proto::Bucket& x) {
  return x.folder().empty() ? "s3://" + x.name() + '/' + x.prefix()
                            : x.folder();
}

result<std::string> parse_endpoint(std::string_view text) {
  auto url = text.substr(0, text.find_last_not_of('/') + 1);
  auto is_http = url.starts_with("http://") || url.starts_with("https://");
  if (!is_http || !is_name(url.substr(url.find('/') + 2), 300, "._-:[]"))
    return error{ec::invalid_argument,
                 in_quotes(text) + " is not a URL such as https://HOST:PORT"};
  return std::string{url};
}

std::string url_of(const proto::Bucket& x, bool is_virtual_host) {
  if (auto url = x.endpoint() + '/'; !x.endpoint().empty())
    return is_virtual_host ? url.insert(url.find('/') + 2, x.name() + '.')
                           : url + x.name() + '/';
  auto host = "s3." + x.region() + ".amazonaws.com/";
  // Amazon's certificate does not cover names with dots.
  return x.name().find('.') == std::string::npos
           ? "https://" + x.name() + '.' + host
           : "https://" + host + x.name() + '/';
}

std::string folder_of(const proto::Bucket& x) {
  return x.prefix() + x.owner() + '/';
}

std::string key_of(const proto::Bucket& bucket, const proto::FileObject& x) {
  return folder_of(bucket) + chunk_name(x);
}

std::optional<proto::FileObject> parse_key(const proto::Bucket& bucket,
                                           std::string_view key) {
  auto out = parse_chunk_name(key.substr(key.rfind('/') + 1));
  return out && key_of(bucket, *out) == key ? out : std::nullopt;
}

std::string list_query(const proto::Bucket& x, std::string_view next,
                       std::string_view within) {
  std::vector<std::string> parts{
    "list-type=2", "prefix=" + percent_encode(folder_of(x).append(within))};
  if (!next.empty())
    parts.emplace_back(next);
  // Older versions of libcurl sign the query as it is.
  std::ranges::sort(parts);
  return '?' + join(parts, "&");
}

result<key_page> parse_key_page(const std::string& xml) {
  auto tree = parse_xml(xml);
  auto list = tree.get_child_optional("ListBucketResult");
  const error unreadable{ec::unreachable, "S3 sent a list that cannot be read",
                         error_cause::bucket};
  if (!list)
    return unreadable;
  key_page out;
  for (auto& [tag, x] : *list)
    if (tag == "Contents")
      out.keys.push_back(x.get("Key", ""));
  if (list->get("IsTruncated", "") != "true")
    return out;
  // libcurl 8.14 to 8.18 signs the '+' in Amazon's tokens wrongly, so only a
  // page without keys is continued by its token.
  auto position = out.keys.empty() ? list->get("NextContinuationToken", "")
                                   : out.keys.back();
  if (position.empty())
    return unreadable;
  out.next = (out.keys.empty() ? "continuation-token=" : "start-after=")
             + percent_encode(position);
  return out;
}

std::string checksum_header(std::string_view hash) {
  std::string bytes;
  boost::algorithm::unhex(hash, std::back_inserter(bytes));
  return "x-amz-checksum-sha256: " + to_base64(bytes);
}

failure read_failure(long status, const std::string& body) {
  auto tree = parse_xml(body);
  failure out;
  out.code = clean_utf8(tree.get("Error.Code", ""), 64);
  out.text = "status " + std::to_string(status);
  for (auto& part : {out.code, clean_utf8(tree.get("Error.Message", ""), 300)})
    out.text += part.empty() ? "" : ": " + part;
  if (status / 100 == 3 || out.code == "AuthorizationHeaderMalformed")
    out.text += "; check files.region and files.endpoint";
  out.may_pass = (status >= 500 && status != 501) || status == 408
                 || status == 409 || status == 429
                 || out.code == "RequestTimeout"
                 || out.code == "XAmzContentSHA256Mismatch";
  return out;
}

} // namespace coppice::s3
