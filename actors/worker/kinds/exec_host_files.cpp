// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the EXEC_HOST that moves the files of commands.

#include "actors/worker/kinds/exec_host.hpp"
#include "runtime/lease/attempt_end.hpp"
#include "runtime/os/own_thread.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/text/size_text.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <system_error>
#include <thread>
#include <utility>

namespace coppice {

namespace {

using transfer_clock = std::chrono::steady_clock;

const char* describe_transfer(transfer_kind x) {
  return x == transfer_kind::inputs    ? "fetching its files"
         : x == transfer_kind::outputs ? "storing its outputs"
                                       : "storing its checkpoint";
}

/// The thread of a transfer.
void run_transfer(const caf::actor_addr& host, uint64_t id, transfer_kind kind,
                  file_access how, const attempt_place& at,
                  const exec_host_state::transfer_work& work) {
  transfer_retries retries{kind};
  how.on_progress = [&](uint64_t done, uint64_t all) {
    retries.progress(done);
    if (done > 0)
      send_if_alive(host, transfer_news{id, render_bytes(done) + " of "
                                              + render_bytes(all)});
  };
  transfer_done out{id};
  for (;;) {
    auto done = work(how, at, out);
    out.failure = done ? std::nullopt : std::optional{done.error()};
    auto pause = done || how.is_cancelled()
                   ? std::nullopt
                   : retries.failed(done.error(), transfer_clock::now());
    if (!pause)
      break;
    send_if_alive(host, transfer_news{id, done.error().message, true});
    for (auto until = transfer_clock::now() + *pause;
         transfer_clock::now() < until && !how.is_cancelled();)
      std::this_thread::sleep_for(std::chrono::milliseconds{50});
  }
  send_if_alive(host, std::move(out));
}

/// Better to start over than not at all.
result<>
fetch_checkpoint_if_intact(const file_access& how, const attempt_place& at,
                           const std::string& tree, transfer_done& out) {
  auto done = fetch_checkpoint(how, at, tree);
  if (done || may_pass(done.error()))
    return done;
  std::error_code ignored;
  std::filesystem::remove_all(at.folder / checkpoint_entry, ignored);
  out.lacks_checkpoint = true;
  out.notes = {"it starts without its checkpoint: " + done.error().message};
  return ok();
}

proto::FinishCommand::Item end_without_inputs(const error& why) {
  auto text = "cannot fetch its files: " + why.message;
  return may_pass(why) ? refused_by_node(text) : failed("bad_input", text);
}

/// Turns the end of a command that has succeeded into a failure.
void lose_outputs(proto::FinishCommand::Item& end, const error& why) {
  auto failure
    = is_missing_output(why)
        ? failed("missing_output", why.message)
        : failed("bad_output", "cannot store its outputs: " + why.message);
  failure.set_peak_memory_bytes(end.peak_memory_bytes());
  failure.set_cpu_ms(end.cpu_ms());
  end = std::move(failure);
}

} // namespace

void exec_host_state::fetch(exec_attempt& x) {
  auto& tree = x.start.checkpoint_tree;
  if (x.start.spec->exec().files().inputs().empty()
      && !x.start.spec->has_split() && tree.empty()) {
    // An item may have led an output out of the folder.
    auto okay = check_files(x.start.spec->exec());
    if (okay)
      return launch(x);
    x.end = failed("bad_input", okay.error().message);
    return go_on(x);
  }
  begin_transfer(x, transfer_kind::inputs,
                 [spec = x.start.spec, tree](auto& how, auto& at, auto& out) {
                   out.spec = std::make_shared<proto::TaskSpec>(*spec);
                   auto done = fetch_inputs(how, at, *out.spec);
                   return done && !tree.empty()
                            ? fetch_checkpoint_if_intact(how, at, tree, out)
                            : done;
                 });
}

void exec_host_state::store_large_checkpoint(
  exec_attempt& x, const std::filesystem::path& from) {
  if (x.end && x.end->outcome() == proto::SUCCEEDED && !x.is_stopped)
    return;
  begin_transfer(x, transfer_kind::checkpoint,
                 [from](auto& how, auto& at, auto& out) -> result<> {
                   auto tree = store_checkpoint(how, at, from);
                   if (!tree)
                     return tree.error();
                   out.tree = std::move(tree.value());
                   return ok();
                 });
}

void exec_host_state::store_outputs_of(exec_attempt& x) {
  x.owes_outputs = false;
  begin_transfer(x, transfer_kind::outputs,
                 [spec = x.start.spec](auto& how, auto& at, auto& out) {
                   return store_outputs(how, at, spec->exec().files(),
                                        out.notes);
                 });
}

void exec_host_state::begin_transfer(exec_attempt& x, transfer_kind kind,
                                     transfer_work work) {
  auto id = x.start.launch_id;
  x.transfer = kind;
  x.cancel = std::make_shared<std::atomic<bool>>(x.gives_up(kind));
  if (!x.start.has_store || !options.cluster)
    return self->send(
      self,
      transfer_done{id, error{ec::invalid_argument,
                              "what a node starts by itself can only save "
                              "a file of up to 16 MiB"}});
  if (!line)
    line.emplace(self->system(), options.cluster, options.files);
  attempt_place at{x.start.key,
                   x.start.folder,
                   working_folder_of(x.start),
                   {},
                   x.process.at_ms()};
  if (auto& user = options.commands.rights.user)
    at.owner = {user->ids.uid(), user->ids.gid()};
  on_transfer_news({id, ""});
  auto run
    = [=, host = self->address(), how = line->access(x.cancel),
       work = std::move(work)] { run_transfer(host, id, kind, how, at, work); };
  if (!run_in_own_thread(run))
    self->send(self, transfer_done{id, no_thread_for_files()});
}

void exec_host_state::on_transfer_news(const transfer_news& news) {
  auto* x = find(news.id);
  if (!x || !x->transfer)
    return;
  auto text = clean_utf8(describe_transfer(*x->transfer)
                           + (news.text.empty() ? "" : ": " + news.text),
                         1'024);
  options.troubles->with([&](auto& all) {
    if (!news.is_trouble)
      all.erase(news.id);
    else
      all[news.id]
        = "task " + to_string(x->start.key.task) + " is held up " + text;
  });
  // A command that goes on beside its checkpoint can still stall.
  if (x->transfer != transfer_kind::checkpoint || x->end)
    say(*x,
        run_transfers{std::move(text), x->transfer == transfer_kind::outputs,
                      x->transfer == transfer_kind::checkpoint});
}

void exec_host_state::on_transfer_done(transfer_done& done) {
  options.troubles->with([&](auto& all) { all.erase(done.id); });
  auto* x = find(done.id);
  if (!x || !x->transfer)
    return;
  auto kind = *std::exchange(x->transfer, std::nullopt);
  say(*x, run_transfers{});
  for (size_t i = 0; i < std::min<size_t>(done.notes.size(), 10); ++i)
    note_in_log(*x, done.notes[i]);
  if (kind == transfer_kind::inputs && !done.failure && !x->is_stopped) {
    x->start.spec = std::move(done.spec);
    x->lacks_checkpoint = done.lacks_checkpoint;
    if (done.lacks_checkpoint)
      x->start.checkpoint_tree.clear();
    return launch(*x);
  }
  if (kind == transfer_kind::inputs) {
    x->end = done.failure ? end_without_inputs(*done.failure)
                          : refused_by_node("it was stopped");
  } else if (kind == transfer_kind::outputs) {
    if (done.failure)
      lose_outputs(*x->end, *done.failure);
  } else if (!done.failure) {
    say(*x, run_checkpoint{{}, x->progress, std::move(done.tree)});
  } else if (!*x->cancel) {
    note_unsaved(*x, done.failure->message);
    say(*x, run_unsaved{clean_utf8(done.failure->message, 1'024)});
  }
  go_on(*x);
}

} // namespace coppice
