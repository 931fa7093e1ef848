// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/launcher/keeper_line.hpp"

#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstring>

namespace coppice {

namespace {

/// The buffers that sendmsg and recvmsg need for one message.
struct line_packet {
  line_packet() {
    header.msg_iov = &part;
    header.msg_iovlen = 1;
    header.msg_control = control.data();
    header.msg_controllen = control.size();
  }

  keeper_opcode word = keeper_opcode::closed;
  iovec part{&word, 1};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control{};
  msghdr header{};
};

} // namespace

bool send_keeper_opcode(int line, keeper_opcode x, int passed) {
  line_packet packet;
  packet.word = x;
  auto* rights = CMSG_FIRSTHDR(&packet.header);
  rights->cmsg_level = SOL_SOCKET;
  rights->cmsg_type = SCM_RIGHTS;
  rights->cmsg_len = CMSG_LEN(sizeof(passed));
  std::memcpy(CMSG_DATA(rights), &passed, sizeof(passed));
  if (passed < 0)
    packet.header.msg_controllen = 0;
  return sendmsg(line, &packet.header, MSG_DONTWAIT | MSG_NOSIGNAL) == 1;
}

std::optional<keeper_message> receive_keeper_opcode(int line) {
  line_packet packet;
  auto n = recvmsg(line, &packet.header, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
  if (n < 0 && (errno == EAGAIN || errno == EINTR))
    return std::nullopt;
  if (n <= 0)
    return keeper_message{};
  auto passed = -1;
  if (auto* rights = CMSG_FIRSTHDR(&packet.header))
    std::memcpy(&passed, CMSG_DATA(rights), sizeof(passed));
  return keeper_message{packet.word, unique_fd{passed}};
}

} // namespace coppice
