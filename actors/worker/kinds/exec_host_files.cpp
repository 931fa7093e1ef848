// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the EXEC_HOST that moves the files of commands.

#include "actors/worker/kinds/exec_host.hpp"
#include "actors/worker/kinds/small_file.hpp"
#include "files/copies/work_disk.hpp"
#include "files/folder_reader.hpp"
#include "runtime/files/manifest.hpp"
#include "runtime/lease/attempt_end.hpp"
#include "runtime/os/folder_walk.hpp"
#include "runtime/os/spare_threads.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/text/size_text.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <system_error>
#include <thread>
#include <tuple>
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
void run_transfer(const caf::actor_addr& host, uint64_t id,
                  transfer_retries retries, file_access how,
                  const attempt_place& at,
                  const exec_host_state::transfer_work& work) {
  how.on_progress = [&](uint64_t done, uint64_t all) {
    retries.progress(done);
    if (done > 0)
      send_if_alive(host, transfer_news{id, render_bytes(done) + " of "
                                              + render_bytes(all)});
  };
  how.on_stage = [&](auto& text) {
    send_if_alive(host, transfer_news{id, text, false, true});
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
    send_if_alive(host, transfer_news{id, done.error().message, true,
                                      out.lacks_environment});
    for (auto until = transfer_clock::now() + *pause;
         transfer_clock::now() < until && !how.is_cancelled();)
      std::this_thread::sleep_for(std::chrono::milliseconds{50});
  }
  send_if_alive(host, std::move(out));
}

/// Fetches the inputs, and the first of the checkpoints *trees* that is intact.
/// Better to start over than not at all.
result<> fetch_all(const file_access& how, const attempt_place& at,
                   const proto::TaskSpec& spec,
                   const std::vector<std::string>& trees, transfer_done& out) {
  out.notes.clear();
  for (size_t i = 0;; ++i) {
    out.spec = std::make_shared<proto::TaskSpec>(spec);
    out.lacks_checkpoint = i > 0 && i == trees.size();
    auto done = fetch_inputs(how, at, *out.spec, i < trees.size());
    if (!done || i == trees.size())
      return done;
    done = fetch_checkpoint(how, at, trees[i]);
    if (done || may_pass(done.error()))
      return done;
    remove_folder(resumes(spec.exec()) ? at.working_folder
                                       : at.folder / checkpoint_entry);
    out.notes.push_back((i + 1 < trees.size()
                           ? "it starts from the checkpoint before its last: "
                           : "it starts without its checkpoint: ")
                        + done.error().message);
  }
}

/// Stores the outputs, and marks the folder for as long as the store lacks any.
result<> store_marked(const file_access& how, const attempt_place& at,
                      const proto::TaskFiles& files, transfer_done& out) {
  auto mark = at.folder / unstored_entry;
  auto note = files;
  note.clear_inputs();
  // On a full disk the upload matters more.
  std::ignore = write_small_file(mark, note.SerializeAsString());
  auto done = store_outputs(how, at, files, out.notes);
  if (std::error_code ignored; !done && !leaves_unstored(done.error()))
    std::filesystem::remove(mark, ignored);
  return done;
}

proto::FinishCommand::Item end_without_inputs(const error& why,
                                              bool is_of_files) {
  auto text = (is_of_files ? "cannot fetch its files: " : "") + why.message;
  return may_pass(why)
           ? refused_by_node(text)
           : failed(is_of_files ? "bad_input" : "bad_environment", text);
}

result<> prepare_environment(preparation x, const file_access& how,
                             const attempt_place& at, transfer_done& out) {
  x.order.user = at.folder;
  x.serve(at.key, how);
  auto folder = x.run(how);
  out.lacks_environment = !folder;
  if (!folder)
    return error{folder.error().code,
                 "preparing its environment: " + folder.error().message};
  out.environment = folder.value();
  return ok();
}

/// Turns the end of a command that has succeeded into a failure.
void lose_outputs(proto::FinishCommand::Item& end, const task_id& id,
                  const error& why) {
  auto text = why.message;
  if (is_beyond_limits(why))
    text += "; 'coppice get " + to_string(id) + "' fetches them from the node";
  auto failure = is_missing_output(why)
                   ? failed("missing_output", text)
                   : failed("bad_output", "cannot store its outputs: " + text);
  failure.set_is_final(is_beyond_limits(why));
  failure.set_result(end.result());
  failure.set_peak_memory_bytes(end.peak_memory_bytes());
  failure.set_cpu_ms(end.cpu_ms());
  end = std::move(failure);
}

} // namespace

void exec_host_state::fetch(exec_attempt& x) {
  auto& exec = x.start.spec->exec();
  if (exec.files().inputs().empty() && !exec.has_runs_in() && !resumes(exec)
      && !x.start.spec->has_split() && x.start.checkpoint_trees.empty()) {
    // An item may have led an output out of the folder.
    auto okay = check_files(exec);
    if (okay)
      return launch(x);
    x.end = failed("bad_input", okay.error().message);
    return go_on(x);
  }
  begin_transfer(x, transfer_kind::inputs,
                 [spec = x.start.spec, trees = x.start.checkpoint_trees,
                  first = preparation_of(x)](auto& how, auto& at, auto& out) {
                   auto done
                     = first ? prepare_environment(*first, how, at, out) : ok();
                   if (done)
                     done = fetch_all(how, at, *spec, trees, out);
                   if (done && resumes(spec->exec())) {
                     out.resume = std::make_shared<resume_files>(
                       at, out.spec->exec().files());
                     out.resume->note_start();
                   }
                   return done;
                 });
}

std::optional<preparation>
exec_host_state::preparation_of(const exec_attempt& x) {
  auto& exec = x.start.spec->exec();
  if (!exec.has_runs_in())
    return std::nullopt;
  if (!builds)
    builds.emplace(self->system(), options.launcher);
  return preparation{
    exec.runs_in(),   std::string{effective_product(*x.start.spec)},
    exec.secrets(),   options.commands.rights,
    x.start.log_file, options.environments,
    builds->runner()};
}

void exec_host_state::store_large_checkpoint(
  exec_attempt& x, const std::filesystem::path& from) {
  if (x.end && x.end->outcome() == proto::SUCCEEDED && !x.is_stopped())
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
                   return store_marked(how, at, spec->exec().files(), out);
                 });
}

void exec_host_state::leave_disk(const exec_attempt& x) {
  auto& exec = x.start.spec->exec();
  if (!options.room)
    return;
  options.room->release(x.start.folder);
  // Until its end is durable, the next incarnation would store the outputs
  // again.
  auto is_success = !x.is_stopped() && x.end->outcome() == proto::SUCCEEDED;
  if (has_files(exec) && (!is_success || exec.files().outputs().empty()))
    options.room->spares.take_back(working_folder_of(x.start), is_success);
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
  on_transfer_news({id, ""});
  const transfer_retries retries{kind, x.end.has_value()};
  // The next attempt may be waiting for a folder with inputs.
  auto gathers = x.start.spec->exec().files().inputs().empty();
  auto run = [=, host = self->address(), how = access_for(x.cancel, gathers),
              at = place_of(x), work = std::move(work)] {
    run_transfer(host, id, retries, how, at, work);
  };
  if (!run_in_spare_thread(run))
    self->send(self, transfer_done{id, no_thread_for_files()});
}

file_access exec_host_state::access_for(cancel_flag cancel, bool gathers) {
  if (!line)
    line.emplace(self->system(), options.cluster, options.files);
  return line->access(std::move(cancel), gathers);
}

attempt_place exec_host_state::place_of(const exec_attempt& x) const {
  attempt_place out{x.start.key, x.start.folder,    working_folder_of(x.start),
                    {},          x.process.at_ms(), options.room};
  if (auto& user = options.commands.rights.user)
    out.owner = {user->ids.uid(), user->ids.gid()};
  return out;
}

void exec_host_state::show_trouble(const exec_attempt& x) {
  auto text
    = x.held_up.empty() ? describe_overdue(x) : "is held up " + x.held_up;
  options.troubles->with([&](auto& all) {
    if (text.empty())
      all.erase(x.start.launch_id);
    else
      all[x.start.launch_id]
        = "task " + to_string(x.start.key.task) + ' ' + text;
  });
}

void exec_host_state::on_transfer_news(const transfer_news& news) {
  auto* x = find(news.id);
  if (!x || !x->transfer)
    return;
  auto text = clean_utf8(news.is_stage
                           ? news.text
                           : describe_transfer(*x->transfer)
                               + (news.text.empty() ? "" : ": " + news.text),
                         1'024);
  x->held_up = news.is_trouble ? text : "";
  show_trouble(*x);
  // A command that goes on beside its checkpoint can still stall.
  if (x->transfer != transfer_kind::checkpoint || x->end)
    say(*x, run_transfers{std::move(text),
                          x->transfer == transfer_kind::checkpoint});
}

void exec_host_state::on_transfer_done(transfer_done& done) {
  auto* x = find(done.id);
  if (!x || !x->transfer)
    return;
  auto kind = *std::exchange(x->transfer, std::nullopt);
  say(*x, run_transfers{});
  for (size_t i = 0; i < std::min<size_t>(done.notes.size(), 10); ++i)
    note_in_log(*x, done.notes[i]);
  if (kind == transfer_kind::checkpoint)
    on_checkpoint_done(*x, done);
  x->held_up.clear();
  show_trouble(*x);
  if (kind == transfer_kind::inputs)
    return on_inputs_done(*x, done);
  if (kind == transfer_kind::outputs && done.failure) {
    if (x->is_stopped())
      x->end = stopped(x->stop, {});
    else
      lose_outputs(*x->end, x->start.key.task, *done.failure);
  }
  go_on(*x);
}

void exec_host_state::on_inputs_done(exec_attempt& x, transfer_done& done) {
  if (done.failure || x.is_stopped()) {
    x.end = done.failure
              ? end_without_inputs(*done.failure, !done.lacks_environment)
              : refused_by_node("it was stopped");
    return go_on(x);
  }
  x.start.spec = std::move(done.spec);
  x.start.environment = std::move(done.environment);
  x.lacks_checkpoint = done.lacks_checkpoint;
  if (done.lacks_checkpoint)
    x.start.checkpoint_trees.clear();
  if (done.resume)
    x.resume = {.files = std::move(done.resume),
                .has_copy = !x.start.checkpoint_trees.empty()};
  launch(x);
}

void exec_host_state::on_checkpoint_done(exec_attempt& x, transfer_done& done) {
  if (x.resume)
    note_copy(x, done);
  if (done.tree) {
    say(x, run_checkpoint{{}, x.progress, std::move(done.tree)});
  } else if (done.failure && !*x.cancel) {
    report_unsaved(x, done.failure->message);
  }
}

} // namespace coppice
