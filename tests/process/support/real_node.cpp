// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/process/support/real_node.hpp"

#include "runtime/os/process_info.hpp"
#include "runtime/os/unique_fd.hpp"
#include "tests/process/support/faketime_shared.hpp"
#include "tests/support/process_dump.hpp"

#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <sstream>
#include <stdexcept>
#include <thread>
#include <utility>

namespace coppice::test {

namespace {

/// Reserves ports for this test while it runs, so a killed node finds its own
/// port free again. They are below the range that the kernel uses for outgoing
/// connections. The locks are in /tmp, wherever a test keeps its own files.
class port_range {
public:
  port_range() {
    for (;; first_ = first_ + size < end ? first_ + size : begin) {
      auto lock = "/tmp/coppice-test-ports-" + std::to_string(first_);
      lock_ = unique_fd{
        ::open(lock.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR)};
      if (lock_.get() >= 0 && ::flock(lock_.get(), LOCK_EX | LOCK_NB) == 0)
        return;
    }
  }

  uint16_t next() {
    for (;;) {
      auto port = static_cast<uint16_t>(first_ + given_++ % size);
      unique_fd fd{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
      int yes = 1;
      ::setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes));
      sockaddr_in addr{};
      addr.sin_family = AF_INET;
      addr.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
      addr.sin_port = htons(port);
      if (::bind(fd.get(), reinterpret_cast<sockaddr*>(&addr), sizeof(addr))
          == 0)
        return port;
    }
  }

private:
  static constexpr int begin = 10'000;
  static constexpr int end = 32'000;
  static constexpr int size = 1'000;

  int first_ = begin;
  int given_ = 0;
  unique_fd lock_;
};

namespace fs = std::filesystem;

std::vector<char*> c_strings(const std::vector<std::string>& xs) {
  std::vector<char*> result;
  for (auto& x : xs)
    result.push_back(const_cast<char*>(x.c_str()));
  result.push_back(nullptr);
  return result;
}

/// Starts a program with its standard streams on the given descriptors.
/// @param net_namespace Descriptor of its network namespace; -1: this one.
/// @param more Added to the environment of this process.
pid_t start_program(const std::vector<std::string>& argv, int in, int out,
                    int err, int net_namespace = -1,
                    const std::vector<std::string>& more = {}) {
  auto args = c_strings(argv);
  auto environment = c_strings(more);
  environment.pop_back();
  for (auto x = environ; *x; ++x)
    environment.push_back(*x);
  environment.push_back(nullptr);
  auto pid = ::fork();
  if (pid != 0)
    return pid;
  ::setpgid(0, 0);
  // A test that aborts stops nothing, but its processes must not live on.
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (net_namespace >= 0 && ::setns(net_namespace, CLONE_NEWNET) != 0)
    ::_exit(126);
  ::dup2(in, 0);
  ::dup2(out, 1);
  ::dup2(err, 2);
  ::execve(args[0], args.data(), environment.data());
  ::_exit(127);
}

/// An unnamed file for the input or output of a program.
class scratch_file {
public:
  explicit scratch_file(const std::string& text = {})
    : fd_(::memfd_create("scratch", MFD_CLOEXEC)) {
    [[maybe_unused]] auto n = ::write(fd_, text.data(), text.size());
    ::lseek(fd_, 0, SEEK_SET);
  }

  ~scratch_file() {
    ::close(fd_);
  }

  scratch_file(const scratch_file&) = delete;
  scratch_file& operator=(const scratch_file&) = delete;

  int fd() const {
    return fd_;
  }

  std::string text() const {
    std::string result;
    char buf[4096];
    ::lseek(fd_, 0, SEEK_SET);
    for (ssize_t n; (n = ::read(fd_, buf, sizeof(buf))) > 0;)
      result.append(buf, static_cast<size_t>(n));
    return result;
  }

private:
  int fd_;
};

/// Returns whether *pid* is a node process that has not ended.
bool is_live_node(pid_t pid) {
  const std::string name = "(coppice-node) ";
  auto text = read_file("/proc/" + std::to_string(pid) + "/stat");
  auto at = text.find(name);
  if (at == std::string::npos)
    return false;
  auto state = text[at + name.size()];
  return state != 'Z' && state != 'X';
}

/// Sleeps until all threads of *pid* have ended, for at most *limit*. Returns
/// at once if the kernel has no process descriptors.
void sleep_while_alive(pid_t pid, std::chrono::milliseconds limit) {
  const unique_fd fd{static_cast<int>(::syscall(SYS_pidfd_open, pid, 0))};
  pollfd x{fd.get(), POLLIN, 0};
  if (fd)
    ::poll(&x, 1, static_cast<int>(limit.count()));
}

/// Waits for the child *pid* and sets *status*. Returns false after *limit*.
bool reap_child(pid_t pid, int& status, std::chrono::milliseconds limit) {
  return eventually(
    [&] {
      sleep_while_alive(pid, std::chrono::seconds{5});
      return ::waitpid(pid, &status, WNOHANG) == pid;
    },
    limit);
}

/// Returns the counter of this thread's calls of `run_program`.
size_t& programs_run() {
  thread_local size_t count = 0;
  return count;
}

} // namespace

// -- helpers ------------------------------------------------------------------

bool holds_within(const std::function<bool()>& condition,
                  std::chrono::milliseconds limit) {
  using namespace std::chrono;
  auto begin = steady_clock::now();
  auto programs_before = programs_run();
  while (!condition()) {
    auto waited = duration_cast<milliseconds>(steady_clock::now() - begin);
    if (waited > limit)
      return condition();
    auto is_costly = programs_run() != programs_before;
    std::this_thread::sleep_for(is_costly
                                  ? std::clamp(waited / 2, 50ms, 500ms)
                                  : std::clamp(waited / 50, 5ms, 200ms));
  }
  return true;
}

bool eventually(const std::function<bool()>& condition,
                std::chrono::milliseconds limit) {
  if (holds_within(condition, limit))
    return true;
  dump_processes();
  return false;
}

temp_folder::temp_folder() {
  auto pattern = (fs::temp_directory_path() / "coppice-test-XXXXXX").string();
  if (!::mkdtemp(pattern.data()))
    throw std::runtime_error{"cannot make a temporary folder"};
  path_ = pattern;
}

temp_folder::~temp_folder() {
  std::error_code err;
  if (!std::getenv("COPPICE_KEEP"))
    fs::remove_all(path_, err);
}

uint16_t free_port() {
  static port_range ours;
  return ours.next();
}

command_result run_program(const std::vector<std::string>& argv,
                           const std::string& input) {
  scratch_file in{input};
  scratch_file out;
  scratch_file err;
  auto pid = start_program(argv, in.fd(), out.fd(), err.fd());
  auto status = 0;
  ++programs_run();
  if (!reap_child(pid, status, std::chrono::minutes{3})) {
    ::kill(pid, SIGKILL);
    ::waitpid(pid, &status, 0);
    return {-1, out.text(), err.text() + "\n(did not end in time)"};
  }
  return {WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status),
          out.text(), err.text()};
}

command_result run_coppice(const std::vector<std::string>& args,
                           const std::string& input) {
  std::vector<std::string> argv{COPPICE_BINARY};
  argv.insert(argv.end(), args.begin(), args.end());
  return run_program(argv, input);
}

std::string read_file(const fs::path& file) {
  std::ifstream in{file, std::ios::binary};
  std::ostringstream text;
  text << in.rdbuf();
  return text.str();
}

// -- real_node ----------------------------------------------------------------

real_node::real_node(const fs::path& folder, std::string name,
                     std::map<std::string, std::string> settings,
                     std::string binary, node_place place)
  : folder_(folder),
    data_(folder / name),
    name_(std::move(name)),
    binary_(std::move(binary)),
    place_(std::move(place)),
    port_(free_port()) {
  settings.try_emplace("node.id", name_);
  settings.try_emplace("node.listen", address());
  if (!is_loopback(listens_at()))
    settings.try_emplace("node.insecure", "yes");
  if (settings.contains("http.listen"))
    settings.try_emplace("http.dashboard", "127.0.0.1:0");
  settings.try_emplace("data.dir", data_.string());
  settings.try_emplace("storage.reserve", "1MiB");
  settings.try_emplace("keeper.max_restarts", "10000");
  settings.try_emplace("keeper.backoff_min", "20ms");
  settings.try_emplace("keeper.min_uptime", "500ms");
  settings.try_emplace("keeper.backoff_max", "200ms");
  std::ofstream out{folder_ / (name_ + ".conf")};
  for (auto& [key, value] : settings)
    out << key << " = " << value << '\n';
}

real_node::~real_node() {
  kill_both();
}

void real_node::set(const std::string& key, const std::string& value) {
  std::ofstream out{folder_ / (name_ + ".conf"), std::ios::app};
  out << key << " = " << value << '\n';
}

void real_node::set_environment(const std::string& key,
                                const std::string& value) {
  std::erase_if(environment_,
                [&](auto& x) { return x.starts_with(key + "="); });
  environment_.push_back(key + "=" + value);
}

void real_node::become(std::string binary, std::vector<std::string> more) {
  binary_ = std::move(binary);
  more_ = std::move(more);
}

void real_node::set_clock(const std::string& much) {
  std::string library;
  for (auto& x : std::filesystem::directory_iterator{"/usr/lib"})
    if (auto file = x.path() / "faketime/libfaketimeMT.so.1";
        ::access(file.c_str(), R_OK) == 0)
      library = file;
  if (library.empty())
    throw std::runtime_error{"the package faketime is missing"};
  set_environment("LD_PRELOAD", much.empty() ? "" : library);
  set_environment("FAKETIME_DONT_FAKE_MONOTONIC", "1");
  set_environment("NO_FAKE_STAT", "1");
  static const faketime_shared shared;
  set_environment("FAKETIME_SHARED", shared.names());
  set_environment("FAKETIME", much);
}

void real_node::start() {
  auto in = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
  auto log = ::open((folder_ / (name_ + ".log")).c_str(),
                    O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  std::vector<std::string> words{binary_, "node", "--config",
                                 (folder_ / (name_ + ".conf")).string()};
  words.insert(words.end(), more_.begin(), more_.end());
  keeper_
    = start_program(words, in, log, log, place_.net_namespace, environment_);
  ::close(in);
  ::close(log);
}

int real_node::stop() {
  if (keeper_ <= 0)
    return -1;
  ::kill(keeper_, SIGTERM);
  return wait();
}

int real_node::wait() {
  auto status = 0;
  auto pid = std::exchange(keeper_, -1);
  if (!reap_child(pid, status, patience)) {
    keeper_ = pid;
    kill_both();
    return -1;
  }
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

std::optional<pid_t> real_node::node_pid() const {
  for (auto pid : children_of(keeper_))
    if (is_live_node(pid))
      return pid;
  return std::nullopt;
}

std::optional<pid_t> real_node::signal_node(int signal) {
  auto pid = node_pid();
  if (pid)
    ::kill(*pid, signal);
  return pid;
}

void real_node::kill_both() {
  if (keeper_ <= 0)
    return; // It is not running, and -1 would mean every process.
  auto node = node_pid();
  ::kill(keeper_, SIGKILL);
  if (node) {
    ::kill(*node, SIGKILL);
    // A dying node still holds its ports and files.
    sleep_while_alive(*node, patience);
  }
  ::waitpid(keeper_, nullptr, 0);
  keeper_ = -1;
}

std::string real_node::log() const {
  return read_file(folder_ / (name_ + ".log"));
}

// -- clients ------------------------------------------------------------------

std::unique_ptr<client> connect(const real_node& node,
                                std::vector<host_port> others) {
  client_options options;
  options.address = node.listens_at();
  options.is_named = true;
  options.others = std::move(others);
  options.patience = patience;
  options.persistence = patience;
  return std::make_unique<client>(options);
}

proto::Reply ask(client& c, const proto::Request& x) {
  auto reply = c.ask(x);
  if (!reply)
    throw std::runtime_error{to_string(reply.error())};
  if (reply.value().has_error())
    throw std::runtime_error{"refused: " + reply.value().error().message()};
  return std::move(reply.value());
}

std::vector<std::string> submit(client& c,
                                const std::vector<proto::TaskSpec>& specs) {
  proto::Request request;
  for (auto x : specs) {
    if (x.idempotency_key().empty())
      x.set_idempotency_key(make_idempotency_key());
    request.mutable_submit()->add_specs(x.SerializeAsString());
  }
  std::vector<std::string> ids;
  auto reply = ask(c, request);
  for (auto& item : reply.submit().items()) {
    if (item.has_error())
      throw std::runtime_error{"refused: " + item.error().message()};
    ids.push_back(item.id());
  }
  return ids;
}

proto::Task get_task(client& c, const std::string& id) {
  proto::Request request;
  request.mutable_get()->add_ids(id);
  request.mutable_get()->set_full(true);
  auto reply = ask(c, request);
  auto& item = reply.get().items(0);
  if (item.has_error())
    throw std::runtime_error{"refused: " + item.error().message()};
  return item.task();
}

proto::Node find_node(client& c, const std::string& name) {
  proto::Request request;
  request.mutable_nodes();
  auto reply = ask(c, request);
  for (auto& x : reply.nodes().nodes())
    if (x.name() == name)
      return x;
  return {};
}

bool takes_tasks(const proto::Node& x) {
  return x.state() == "healthy" && x.connected() && x.slots() > 0;
}

bool has_ended(const proto::Task& x) {
  return x.state() >= proto::SUCCEEDED;
}

proto::Task await_end(client& c, const std::string& id) {
  proto::Task task;
  auto ended = eventually([&] { return has_ended(task = get_task(c, id)); });
  if (!ended)
    throw std::runtime_error{"task " + id
                             + " does not end: " + task.ShortDebugString()};
  return task;
}

} // namespace coppice::test
