// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// `fork` would copy the launcher's page tables only for the exec to drop them.
// `vfork` would block the launcher until the exec, which can hang on a dead
// network mount. So the child is cloned with shared memory, and runs
// concurrently with the launcher. It must not call the C library, since even
// `errno` is shared.

#include "apps/launcher/command_child.hpp"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <utility>

// Sanitizers keep per-thread state that the child must not share.
#if defined(__x86_64__) && !defined(__SANITIZE_ADDRESS__)                      \
  && !defined(__SANITIZE_THREAD__) && !defined(COPPICE_SANITIZE_ADDRESS)       \
  && !defined(COPPICE_SANITIZE_THREAD)
#  define COPPICE_CHILD_SHARES_MEMORY
#endif

namespace coppice {

namespace {

/// Makes a system call. Returns its result, or a negated `errno`.
long call_kernel(long number, long a = 0, long b = 0, long c = 0, long d = 0,
                 long e = 0) {
#ifdef COPPICE_CHILD_SHARES_MEMORY
  asm volatile("mov %4, %%r10; mov %5, %%r8; syscall"
               : "+a"(number)
               : "D"(a), "S"(b), "d"(c), "r"(d), "r"(e)
               : "rcx", "r8", "r10", "r11", "memory");
  return number;
#else
  auto out = syscall(number, a, b, c, d, e);
  return out == -1 ? -errno : out;
#endif
}

long address_of(const void* x) {
  return reinterpret_cast<long>(x);
}

/// Size of the kernel's set of signals.
constexpr long signal_set_bytes = 8;

/// Returns the signals whose action is not the default one. Resetting all
/// signals would be most of a child's system calls.
std::vector<long> find_changed_signals() {
  std::vector<long> out;
  for (long i = 1; i < NSIG; ++i)
    if (std::array<uint64_t, 4> action{};
        call_kernel(SYS_rt_sigaction, i, 0, address_of(&action),
                    signal_set_bytes)
          != 0
        || action[0] != 0)
      out.push_back(i);
  return out;
}

void reset_signals(const child_setup& x) {
  // The default action, and the empty set.
  static constexpr std::array<uint64_t, 4> zeros{};
  for (auto i : x.changed_signals)
    call_kernel(SYS_rt_sigaction, i, address_of(&zeros), 0, signal_set_bytes);
  call_kernel(SYS_rt_sigprocmask, SIG_SETMASK, address_of(&zeros), 0,
              signal_set_bytes);
}

/// Makes the kernel kill the command if the launcher dies, since no other
/// process would.
long die_with_launcher(const child_setup& x) {
  call_kernel(SYS_prctl, PR_SET_PDEATHSIG, SIGKILL);
  // The launcher may have died before the prctl.
  return call_kernel(SYS_getppid) == x.launcher ? 0 : -ESRCH;
}

long become_user(const child_setup& x) {
  auto& [uid, gid, groups] = *x.user;
  auto done = call_kernel(SYS_setgroups, static_cast<long>(groups.size()),
                          address_of(groups.data()));
  if (done == 0)
    done = call_kernel(SYS_setresgid, gid, gid, gid);
  if (done == 0)
    done = call_kernel(SYS_setresuid, uid, uid, uid);
  // Changing the user clears the parent-death signal, so set it again.
  return done == 0 ? die_with_launcher(x) : done;
}

long mount_at(const char* source, const char* target, const char* type,
              long flags, const char* options = nullptr) {
  return call_kernel(SYS_mount, address_of(source), address_of(target),
                     address_of(type), flags, address_of(options));
}

void cover_file(const private_file& x) {
  auto* scratch = x.scratch_path.c_str();
  auto file = call_kernel(SYS_openat, AT_FDCWD, address_of(scratch),
                          O_WRONLY | O_CREAT | O_EXCL, 0644);
  if (file < 0)
    return;
  auto size = static_cast<long>(x.text.size());
  if (call_kernel(SYS_write, file, address_of(x.text.data()), size) == size
      && call_kernel(SYS_fchmod, file, 0644) == 0)
    mount_at(scratch, x.path.c_str(), nullptr, MS_BIND);
  call_kernel(SYS_close, file);
}

/// The files are in a tmpfs that is mounted only for a moment, so they need no
/// disk and no clean-up.
long mount_private_files(const child_setup& x) {
  if (x.private_files.empty()
      || mount_at("coppice", "/proc", "tmpfs", MS_NOSUID | MS_NODEV) != 0)
    return 0;
  for (auto& file : x.private_files)
    cover_file(file);
  return call_kernel(SYS_umount2, address_of("/proc"), MNT_DETACH);
}

/// Gives the child a mount namespace, which still receives the machine's
/// mounts.
long set_up_mounts(const child_setup& x) {
  if ((x.private_files.empty() && !x.hides_other_users)
      || call_kernel(SYS_unshare, CLONE_NEWNS) != 0
      || mount_at(nullptr, "/", nullptr, MS_REC | MS_SLAVE) != 0)
    return 0;
  auto done = mount_private_files(x);
  // Kernels before 5.8, whose mounts of /proc share their options, do not know
  // this name for hidepid=2.
  if (x.hides_other_users)
    mount_at("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC,
             "hidepid=invisible");
  return done;
}

/// Gives the child its own session, and descriptors 0 to 3.
long set_up_child(const child_setup& x) {
  reset_signals(x);
  auto done = die_with_launcher(x);
  if (done >= 0)
    done = call_kernel(SYS_setsid);
  long to = 0;
  for (auto from : {x.input, x.log, x.errors, x.progress})
    if (done >= 0)
      done = call_kernel(SYS_dup3, from, to++);
  if (done >= 0 && x.has_terminal)
    done = call_kernel(SYS_ioctl, 0, TIOCSCTTY);
  if (done >= 0)
    done = set_up_mounts(x);
  if (x.niceness)
    call_kernel(SYS_setpriority, PRIO_PROCESS, 0, *x.niceness);
  return done;
}

/// Does what execvp does. Returns the `errno` if that fails.
int execute_child(child_setup& x) {
  auto environment = address_of(x.environment.pointers.data());
  auto reason = ENOENT;
  for (auto& file : x.candidates.words) {
    auto failed = -call_kernel(SYS_execve, address_of(file.c_str()),
                               address_of(x.argv.pointers.data()), environment);
    if (failed == ENOEXEC) {
      x.shell_argv[1] = file.c_str();
      failed = -call_kernel(SYS_execve, address_of(x.shell_argv[0]),
                            address_of(x.shell_argv.data()), environment);
    }
    if (reason != EACCES)
      reason = static_cast<int>(failed);
    if (failed != ENOENT && failed != EACCES && failed != ENOTDIR
        && failed != ESTALE && failed != ENODEV && failed != ETIMEDOUT)
      return static_cast<int>(failed);
  }
  return reason;
}

child_failure become_command(child_setup& x) {
  using enum child_failure::step;
  if (auto done = set_up_child(x); done < 0)
    return {set_up, static_cast<int>(-done)};
  if (x.group >= 0)
    if (auto done = call_kernel(SYS_write, x.group, address_of("0"), 1);
        done < 0)
      return {enter_group, static_cast<int>(-done)};
  if (x.user)
    if (auto done = become_user(x))
      return {change_user, static_cast<int>(-done)};
  if (!x.folder.empty())
    if (auto done = call_kernel(SYS_chdir, address_of(x.folder.c_str())))
      return {enter_folder, static_cast<int>(-done)};
  for (auto& limit : x.limits)
    if (auto done = call_kernel(SYS_prlimit64, 0, limit.resource,
                                address_of(&limit.value)))
      return {set_limits, static_cast<int>(-done)};
  return {execute, execute_child(x)};
}

/// Returns the exit code of a child that could not become the command.
int run_child(void* setup) {
  auto& x = *static_cast<child_setup*>(setup);
  auto failure = become_command(x);
  call_kernel(SYS_write, x.status, address_of(&failure), sizeof(failure));
  return 127;
}

} // namespace

void exec_words::assign(std::vector<std::string> xs) {
  words = std::move(xs);
  pointers.clear();
  for (auto& x : words)
    pointers.push_back(x.c_str());
  pointers.push_back(nullptr);
}

pid_t create_child(child_setup& x) {
  // The launcher sets its signals before it starts any command.
  static const auto changed_signals = find_changed_signals();
  x.changed_signals = changed_signals;
#ifdef COPPICE_CHILD_SHARES_MEMORY
  // Valgrind aborts the program for these flags, instead of refusing them.
  static const auto is_in_valgrind = [] {
    auto* preloaded = std::getenv("LD_PRELOAD");
    return preloaded && std::strstr(preloaded, "vgpreload_core");
  }();
  if (!is_in_valgrind) {
    auto shared = clone(run_child, x.stack.data() + x.stack.size(),
                        CLONE_VM | SIGCHLD, &x);
    // Emulators and sandboxes may reject these clone flags; then fall back to
    // fork.
    if (shared >= 0 || errno == EAGAIN || errno == ENOMEM)
      return shared;
  }
#endif
  auto pid = fork();
  if (pid == 0)
    _exit(run_child(&x));
  return pid;
}

} // namespace coppice
