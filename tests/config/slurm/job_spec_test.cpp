// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/slurm/job_spec.hpp"

#include "config/slurm/batch_script.hpp"
#include "config/slurm/job_step.hpp"
#include "config/slurm/job_variables.hpp"
#include "runtime/spec/kind_table.hpp"
#include "runtime/spec/spec_check.hpp"

#include <caf/test/unit_test.hpp>

#include <string>

using namespace coppice;
using namespace coppice::slurm;

namespace {

struct fixture {
  fixture() {
    add_node("small", 4, 0).add_labels("partition=cpu");
    auto& large = add_node("large", 64, 8);
    for (auto* label : {"partition=gpu", "gpu=a100", "avx=yes"})
      large.add_labels(label);
    who.folder = "/home/a";
    who.unique_key = "key";
    who.find_tasks = [](auto&) { return words{"1.1.7"}; };
  }

  proto::Node& add_node(const std::string& name, uint32_t slots,
                        uint32_t gpus) {
    auto& x = *cluster.add_nodes();
    x.set_name(name);
    x.set_worker(true);
    x.set_slots(slots);
    x.mutable_resources()->set_ram_bytes(uint64_t{slots} << 30);
    x.mutable_resources()->set_gpus(gpus);
    return x;
  }

  result<translated_job> translate(const std::string& line,
                                   const words& given = {}) {
    const job_script script{"job.sh", "#!/bin/sh\n#SBATCH " + line + "\n", {}};
    auto options
      = combine_options(read_directives(script.text).value(), who.environment,
                        parse_options(given, sbatch_options()).value());
    return options ? translate_job(options.value(), script, who, cluster)
                   : options.error();
  }

  proto::TaskSpec spec_of(const std::string& line, const words& given = {}) {
    auto job = translate(line, given);
    auto okay = job ? check_spec(job.value().spec, 0, 1'000, built_in_kinds())
                    : job.error();
    CAF_REQUIRE_EQUAL(okay ? "" : okay.error().message, "");
    return job.value().spec;
  }

  proto::NodesReply cluster;
  submitter who;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(job_spec_tests, fixture)

CAF_TEST(resources multiply) {
  auto x = spec_of("-n 4 -c2 --mem-per-cpu=1G --gpus-per-task=1");
  CAF_CHECK(x.weight() == 8 && x.exec().resources().gpus() == 4);
  CAF_CHECK(x.exec().resources().ram_bytes() == uint64_t{8} << 30);
  x = spec_of("-p cpu --exclusive --mem=0");
  CAF_CHECK(x.weight() == 4);
  CAF_CHECK(x.exec().resources().ram_bytes() == uint64_t{4} << 30);
}

CAF_TEST(a job on several nodes asks for the resources of one) {
  for (auto* line : {"-N2 -n7", "-n8 --ntasks-per-node=4", "-w small,large -c4",
                     "-N2-5 --ntasks-per-node=2 -c2"}) {
    auto x = spec_of(line);
    CAF_CHECK(x.exec().nodes() == 2 && x.weight() == 4);
    CAF_CHECK(x.exec().ends_with_first_rank());
  }
  CAF_CHECK(spec_of("-N1 -n8").exec().nodes() == 0);
  CAF_CHECK(translate("-N3 -n2").value().warnings.at(0).ends_with("to 2"));
  CAF_CHECK(translate("-n70").error().message.ends_with("suffice either"));
}

CAF_TEST(a node of unknown size is the last choice and causes a warning) {
  cluster.mutable_nodes(0)->clear_resources();
  auto warning = [&](const char* line) {
    return join_list(translate(line).value().warnings);
  };
  CAF_CHECK(warning("-p cpu --mem=0").ends_with("reserves no memory"));
  CAF_CHECK(warning("--mem=1T").ends_with("too large to start"));
  CAF_CHECK(warning("-p cpu").empty() && warning("--mem=0").empty());
  CAF_CHECK(spec_of("-p cpu,gpu --gpus=1").labels(0) == "partition=gpu");
}

CAF_TEST(partitions and features become labels of a node that fits) {
  auto x = spec_of("-p cpu,gpu --gres=gpu:A100:2 -C 'sse|avx'");
  CAF_CHECK(join_list({x.labels().begin(), x.labels().end()})
            == "partition=gpu,gpu=a100,avx=yes");
}

CAF_TEST(variables override the script and the command line overrides both) {
  CAF_CHECK(spec_of("-J first --job-n 'a b' # c").name() == "a b");
  who.environment["SBATCH_JOB_NAME"] = "variable";
  CAF_CHECK(spec_of("-J script").name() == "variable");
  CAF_CHECK(spec_of("-J script", {"-Jline"}).name() == "line");
}

CAF_TEST(the variables of the submitter are private) {
  who.environment = {{"TOKEN", "secret"}, {"SLURM_NTASKS", "9"}};
  auto x = spec_of("-J a");
  CAF_CHECK(x.exec().env().count("TOKEN") == 0);
  CAF_CHECK(x.exec().private_env().size() == 1);
  CAF_CHECK(spec_of("--export=NONE").exec().private_env().empty());
}

CAF_TEST(an array keeps braces and limits its running elements) {
  auto x = spec_of("-a 1-5:2%2 -o '{{x}}.out' -d afternotok:10000007");
  CAF_CHECK(x.split().items_size() == 3 && x.split().keep_going());
  CAF_CHECK(x.pools(0).ends_with(":2") && x.after_failure(0) == "1.1.7");
}

CAF_TEST(options without effect get one warning or note) {
  auto job = translate("-A lab --qos=high --hint=x --mail-type=END").value();
  CAF_CHECK(job.warnings == words{"--hint has no effect on Coppice"});
  CAF_REQUIRE(job.notes.size() == 2);
  CAF_CHECK(job.notes[0].starts_with("--account, --qos have"));
  CAF_CHECK(job.spec.exec().env().at(notes_variable)
            == join_list(job.notes, "\n"));
}

CAF_TEST(a job inherits no variable that describes the job that submits it) {
  auto x = spec_of("-n4 -c2 -A a -q b --wckey=c --gpus-per-task=1 -G4 -O "
                   "--gpu-bind=none --mem=1G -a 1-2 -d afterok:10000007");
  variables job{x.exec().env().begin(), x.exec().env().end()};
  job.merge(instance_variables({{1, 1, 1}, "host", 1}, job));
  job["CUDA_VISIBLE_DEVICES"] = "0,1,2,3";
  auto options = parse_options({"true"}, srun_options()).value();
  job["SLURM_NTASKS"] = "1";
  job = task_environment(options, job, plan_step(options, job).value(), {}, 0);
  job["SLURM_TMPDIR"] = job["CUDA_DEVICE_ORDER"] = "own";
  std::erase_if(job, [](auto& y) { return is_set_for_each_job(y.first); });
  CAF_CHECK(job.erase("ENVIRONMENT") + job.erase("TMPDIR")
              + job.erase("SLURM_TMPDIR")
            == 3);
  CAF_CHECK_EQUAL(job.empty() ? "" : job.begin()->first, "");
}

CAF_TEST(the chosen limits of the submitter are passed on) {
  who.limits = {{"NOFILE", "9"}, {"STACK", "8"}};
  auto limits = [&](const char* line) {
    return spec_of(line).exec().env().at(limits_variable);
  };
  CAF_CHECK_EQUAL(limits("-c1"), "NOFILE=9,STACK=8");
  CAF_CHECK_EQUAL(limits("--propagate=stack"), "STACK=8");
  CAF_CHECK_EQUAL(limits("--propagate=NONE"), "");
}

CAF_TEST(only a shell with a login option is a login shell) {
  for (auto* x : {"/bin/bash -l", "/bin/sh -le", "/bin/env -S zsh --login"})
    CAF_CHECK(starts_login_shell(split_list(x, " ")));
  for (auto* x : {"/bin/bash", "/bin/bash --noprofile", "/usr/bin/perl -l"})
    CAF_CHECK(!starts_login_shell(split_list(x, " ")));
}

CAF_TEST(a script must have line feeds) {
  CAF_CHECK(!check_script("#!/bin/sh\rtrue\r"));
  CAF_CHECK(check_script("#!/bin/sh\nprintf 'a\rb'\n"));
}

CAF_TEST(what no node can do is refused) {
  for (auto* line :
       {"-N3", "-n 6 --ntasks-per-node=2", "-N2 -c5", "-N2 -a 1-2", "-c 65",
        "-p cpu --gpus=1", "-p none", "-C sse", "--gres=gpu:h100", "--bogus",
        "--container=x", "-x small,large", "-d aftercorr:10000001", "-t 2h",
        "--mem=1G --mem-per-cpu=1G", "--signal=LOUD", "-a 5-1", "stray"})
    if (translate(line))
      CAF_ERROR("accepted: " << line);
}

CAF_TEST(a job waits if a fleet may bring a larger node) {
  cluster.add_fleets();
  CAF_CHECK(translate("-c 65").value().warnings.size() == 1);
}

CAF_TEST(a directive that does not count gets a warning) {
  for (auto* text : {"true\n#SBATCH -c2", " #SBATCH -c2", "#PBS -l x"}) {
    auto found = read_directives(text).value();
    CAF_CHECK(found.sbatch.empty() && found.warnings.size() == 1);
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
