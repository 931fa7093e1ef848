// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/environment.hpp"

#include "runtime/files/file_object.hpp"
#include "runtime/spec/option_fields.hpp"
#include "runtime/spec/secret_names.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>

namespace coppice {

namespace {

error bad_environment(const char* key, const std::string& why) {
  return {ec::invalid_argument, key + (": " + why)};
}

constexpr auto docker_hub = "registry-1.docker.io";

bool drop_prefix(std::string_view& text, std::string_view prefix) {
  auto has = text.starts_with(prefix);
  text.remove_prefix(has ? prefix.size() : 0);
  return has;
}

result<> check_setup_files(const proto::Environment& x) {
  auto name = setup_name(x);
  if (name == "pyproject.toml")
    return bad_environment(
      "setup",
      "'pyproject.toml' does not say which "
      "versions to install; name its uv.lock, or export a requirements.txt");
  if (name.ends_with(".toml") || name.starts_with("Pipfile")
      || name == "poetry.lock" || name == "pixi.lock" || name == "setup.py"
      || name.ends_with(".json") || name == "Dockerfile")
    return bad_environment(
      "setup",
      in_quotes(name)
        + " is not supported; export a requirements.txt, or write a script");
  if (auto& tool = x.setup().tool();
      !tool.empty() && tool != "conda" && tool != "python")
    return bad_environment("setup", "its tool must be conda or python");
  if (x.inputs_size() > 64)
    return bad_environment("setup_input", "has more than 64 paths");
  for (auto* y : files_of(x))
    if (y->path().empty() || !y->job().empty()
        || (!y->tree().empty() && !is_object_id(y->tree(), object_kind::tree)))
      return bad_environment(key_of_file(x, *y),
                             "needs the path of a local file");
  return ok();
}

bool is_archive_name(std::string_view x) {
  return x.ends_with(".sif") || x.ends_with(".tar") || x.ends_with(".tar.gz")
         || x.ends_with(".tgz");
}

/// Returns the HOST[:PORT] at the beginning of an image's name, if it has one.
std::string_view host_in(std::string_view name) {
  auto first = name.substr(0, name.find('/'));
  auto is_host
    = first != name
      && (first.find_first_of(".:") != first.npos || first == "localhost");
  return is_host ? first : std::string_view{};
}

} // namespace

std::string_view setup_name(const proto::Environment& x) {
  std::string_view path = x.setup().path();
  return path.substr(path.rfind('/') + 1);
}

std::string_view tool_for(const proto::Environment& x) {
  auto name = setup_name(x);
  if (!x.has_setup())
    return "apptainer";
  if (!x.setup().tool().empty())
    return x.setup().tool();
  if (name == "uv.lock")
    return "uv";
  if (name.ends_with(".txt") || name.ends_with(".in")
      || (name.starts_with("requirements") && name.ends_with(".lock")))
    return "python";
  return name.ends_with(".yml") || name.ends_with(".yaml")
             || name.ends_with(".lock")
           ? "conda"
           : "sh";
}

std::vector<std::string> labels_for(const proto::Environment& x) {
  std::vector out{std::string{tool_label_prefix}.append(tool_for(x))};
  if (!x.login().empty())
    out.push_back(std::string{secret_label_prefix} + x.login());
  return out;
}

std::string describe_missing_tool(std::string_view label) {
  drop_prefix(label, tool_label_prefix);
  return "no connected worker has "
         + std::string{label == "conda"    ? "micromamba, mamba or conda"
                       : label == "python" ? "uv, or python3 with python3-venv,"
                                           : label}
         + " in its PATH; install that, and regenerate the node";
}

std::vector<const proto::FileInput*> files_of(const proto::Environment& x) {
  std::vector<const proto::FileInput*> out;
  if (x.has_setup() || x.has_archive())
    out.push_back(x.has_setup() ? &x.setup() : &x.archive());
  for (auto& y : x.inputs())
    out.push_back(&y);
  return out;
}

result<> set_image(proto::Environment& to, std::string_view text) {
  to.clear_archive();
  to.clear_image();
  if (!drop_prefix(text, "docker://")
      && (drop_prefix(text, "oci-archive:")
          || drop_prefix(text, "docker-archive:") || is_archive_name(text))) {
    to.mutable_archive()->set_path(std::string{text});
    return ok();
  }
  to.set_image(std::string{text});
  auto name = parse_image_name(text);
  return name || text == "none" ? result<>{ok()} : name.error();
}

result<> check_environment(const proto::Environment& x) {
  if (!x.has_setup() && !x.inputs().empty())
    return bad_environment("setup_input", "needs a setup");
  if (std::ranges::any_of(files_of(x), &proto::FileInput::is_readonly))
    return bad_environment("setup_input", "cannot be read-only");
  if (x.image().empty() && !x.login().empty())
    return bad_environment("image_login", "needs an image in a registry");
  if (x.has_setup() + x.has_archive() + !x.image().empty() != 1)
    return bad_environment("image", "a command has either a setup or an image");
  if (!x.login().empty() && !is_secret_name(x.login()))
    return bad_environment(
      "image_login",
      "must be the name of a file in worker.secrets that has USER:PASSWORD");
  if (!x.digest().empty() && !is_image_digest(x.digest()))
    return bad_environment("image", "its digest is invalid");
  if (auto name = parse_image_name(x.image()); !name && !x.image().empty())
    return bad_environment("image", name.error().message);
  return check_setup_files(x);
}

bool image_name::is_local() const {
  auto host = registry.substr(0, registry.find(':'));
  return host == "localhost" || host == "127.0.0.1";
}

bool image_name::is_docker_hub() const {
  return registry == docker_hub;
}

result<image_name> parse_image_name(std::string_view text) {
  image_name out{{}, {}, "latest"};
  auto whole = text;
  drop_prefix(text, "docker://");
  auto rest = text.substr(0, text.find('@'));
  auto digest = text.substr(rest.size());
  out.registry = host_in(rest);
  rest.remove_prefix(out.registry.empty() ? 0 : out.registry.size() + 1);
  if (out.registry.empty() || out.registry == "docker.io"
      || out.registry == "index.docker.io")
    out.registry = docker_hub;
  out.repository = rest.substr(0, rest.find(':'));
  if (out.repository != rest)
    out.version = rest.substr(out.repository.size() + 1);
  auto path = '/' + out.repository + '/';
  if (text == "none" || !is_name(out.registry, 255, ".-:_") || path.size() > 257
      || path.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789._-/")
           != path.npos
      || path.find("//") != path.npos || path.find("/.") != path.npos
      || !is_name(out.version, 128, "._-")
      || (!digest.empty() && !is_image_digest(digest.substr(1))))
    return error{
      ec::invalid_argument,
      in_quotes(whole)
        + " is neither [HOST/]NAME[:TAG][@DIGEST], with a name in lower case, "
          "nor a .sif, .tar or .tar.gz file"};
  if (out.is_docker_hub() && out.repository.find('/') == std::string::npos)
    out.repository.insert(0, "library/");
  if (!digest.empty())
    out.version = digest.substr(1);
  return out;
}

bool is_image_digest(std::string_view x) {
  return drop_prefix(x, "sha256:") && x.size() == 64
         && x.find_first_not_of("0123456789abcdef") == x.npos;
}

std::string
doubt_containers(const google::protobuf::RepeatedPtrField<std::string>& words,
                 std::string_view script) {
  std::string text{script};
  for (auto& word : words)
    text += ' ' + word;
  for (std::string call : {"docker run", "podman run", "docker container run",
                           "podman container run"})
    if (text.find(call + ' ') != text.npos)
      return "what " + in_quotes(call)
             + " starts is outside Coppice's control: it keeps running after a "
               "cancel, and ram does not limit it; use the option 'image'";
  return {};
}

} // namespace coppice
