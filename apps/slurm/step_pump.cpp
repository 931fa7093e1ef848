// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/slurm/step_pump.hpp"

#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>

namespace coppice::slurm {

namespace {

constexpr size_t step_chunk_bytes = 65'536;

bool is_transient_failure(ssize_t n) {
  return n < 0 && (errno == EAGAIN || errno == EINTR);
}

} // namespace

void step_pump::connect(unique_fd socket) {
  socket_ = std::move(socket);
  channel.reconnect();
}

void step_pump::turn(int wake, std::chrono::milliseconds timeout) {
  auto sink = awaited_sink();
  auto wanted
    = static_cast<short>(POLLIN | (channel.output().empty() ? 0 : POLLOUT));
  std::vector<pollfd> fds{
    {wake, POLLIN, 0}, {socket_.get(), wanted, 0}, {sink, POLLOUT, 0}};
  std::vector<uint32_t> streams;
  for (auto& [stream, fd] : sources)
    if (!channel.is_full()) {
      fds.push_back({fd.get(), POLLIN, 0});
      streams.push_back(stream);
    }
  // A message that is not data waits for the caller.
  auto is_due = sink < 0 && channel.next();
  if (poll(fds.data(), fds.size(),
           is_due ? 0 : static_cast<int>(timeout.count()))
      <= 0)
    return;
  if (fds[2].revents != 0)
    write_to_sink();
  for (size_t i = 0; i < streams.size(); ++i)
    if (fds[i + 3].revents != 0 && !read_source(streams[i]))
      sources.erase(streams[i]);
  if (fds[1].revents != 0)
    use_socket(fds[1].revents);
}

int step_pump::awaited_sink() {
  for (auto* x = channel.next(); x && x->has_data(); x = channel.next()) {
    auto sink = sinks.find(x->data().stream());
    if (sink != sinks.end() && !x->data().bytes().empty())
      return sink->second.get();
    sinks.erase(x->data().stream());
    channel.pop();
  }
  return -1;
}

void step_pump::write_to_sink() {
  auto& data = *channel.next()->mutable_data();
  auto& bytes = *data.mutable_bytes();
  // A pipe takes this much at once. Whole lines do not mix with other nodes'.
  auto part = std::string_view{bytes}.substr(0, PIPE_BUF);
  if (auto end = part.rfind('\n');
      part.size() < bytes.size() && end != std::string_view::npos)
    part = part.substr(0, end + 1);
  auto n = write(sinks.at(data.stream()).get(), part.data(), part.size());
  if (n < 0 && !is_transient_failure(n)) {
    sinks.erase(data.stream());
    has_broken_sink_ = true;
  }
  if (n > 0 && bytes.erase(0, static_cast<size_t>(n)).empty())
    channel.pop();
}

bool step_pump::read_source(uint32_t stream) {
  std::string bytes(step_chunk_bytes, '\0');
  auto n = read(sources.at(stream).get(), bytes.data(), bytes.size());
  if (is_transient_failure(n))
    return true;
  bytes.resize(static_cast<size_t>(std::max<ssize_t>(n, 0)));
  proto::StepFrame x;
  x.mutable_data()->set_stream(stream);
  x.mutable_data()->set_bytes(std::move(bytes));
  channel.send(std::move(x));
  return n > 0;
}

void step_pump::close_sources() {
  for (auto& [stream, fd] : sources) {
    auto left = 0;
    // A process that the tasks have left behind may keep writing.
    for (ioctl(fd.get(), FIONREAD, &left); left > 0;
         left -= static_cast<int>(step_chunk_bytes))
      read_source(stream);
  }
  sources.clear();
}

void step_pump::use_socket(short events) {
  auto& output = channel.output();
  if ((events & POLLOUT) != 0)
    if (auto n = send(socket_.get(), output.data(), output.size(),
                      MSG_DONTWAIT | MSG_NOSIGNAL);
        n > 0)
      output.erase(0, static_cast<size_t>(n));
  if ((events & ~POLLOUT) == 0)
    return;
  std::array<char, step_chunk_bytes> buffer{};
  auto n = recv(socket_.get(), buffer.data(), buffer.size(), MSG_DONTWAIT);
  has_received_ |= n > 0;
  if (!is_transient_failure(n)
      && (n <= 0 || !channel.receive({buffer.data(), static_cast<size_t>(n)})))
    socket_ = {};
}

} // namespace coppice::slurm
