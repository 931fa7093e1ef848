// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// A node whose own code crashes and hangs on demand. The text of a task of the
// kind "fault" names what goes wrong, and so does the path of a request to the
// service "tally". The file that $FAULTS names stands for a bad version
// of the program: it is read at the start, and names a function and its fault.

#include "sdk/coppice.hpp"

#include <sys/resource.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <stdexcept>
#include <thread>

using namespace std::chrono_literals;

namespace {

std::string bad_function;
std::string its_fault;

size_t overflow_stack(size_t depth) {
  const volatile size_t frame = depth;
  return depth == 0 ? 0 : overflow_stack(depth + 1) + frame;
}

void commit(std::string_view fault) {
  if (fault == "crash")
    std::raise(SIGSEGV);
  if (fault == "abort")
    std::abort();
  if (fault == "exit")
    std::exit(0);
  if (fault == "overflow")
    overflow_stack(1);
  if (fault == "throw")
    throw std::runtime_error{"this version cannot read that"};
  while (fault == "hang")
    std::this_thread::sleep_for(1s);
}

/// Counts POST requests.
class tally : public coppice::native_service {
public:
  coppice::service_effect
  handle(const coppice::service_request& x) const override {
    commit(x.target.substr(1));
    coppice::service_effect out;
    if (x.method == "POST")
      out.events.push_back(x.body);
    out.reply.body = std::to_string(count_ + out.events.size());
    return out;
  }

  void apply(std::string_view) override {
    commit(bad_function == "apply" ? its_fault : "");
    ++count_;
  }

  std::string save() const override {
    commit(bad_function == "save" ? its_fault : "");
    return std::to_string(count_);
  }

  coppice::result<> load(std::string_view state) override {
    count_ = std::stoul(std::string{state});
    return coppice::ok();
  }

private:
  size_t count_ = 0;
};

} // namespace

int main(int argc, char** argv) {
  const rlimit no_core{};
  ::setrlimit(RLIMIT_CORE, &no_core);
  if (auto* file = std::getenv("FAULTS"))
    std::ifstream{file} >> bad_function >> its_fault;
  coppice::node_app app;
  app.service<tally>("tally");
  app.task("fault", [](coppice::task_context& x) {
    commit(x.spec().text());
    return coppice::task_result{};
  });
  app.task("await", [](coppice::task_context& x) {
    while (!std::filesystem::exists(x.spec().text()))
      if (!x.sleep_for(50ms))
        throw coppice::task_stopped{};
    return coppice::task_result{};
  });
  return app.run(argc, argv);
}
