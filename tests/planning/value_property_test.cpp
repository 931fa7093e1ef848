// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests that a placeholder's value arrives unchanged from every source at every
// destination, or else that the job that uses it fails with an explanation.

#include "config/definitions/toml_value.hpp"
#include "planning/runs/run_ends.hpp"
#include "runtime/event/event_data.hpp"
#include "runtime/flow/job_maker.hpp"
#include "runtime/json/proto_json.hpp"
#include "runtime/os/line_cutter.hpp"
#include "runtime/progress/progress_digest.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/trigger/firing.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <google/protobuf/struct.pb.h>

#include <array>
#include <functional>
#include <map>
#include <random>
#include <string>
#include <vector>

using namespace coppice;
using namespace std::string_literals;

namespace {

struct sample_value {
  std::string text;
  /// `text` as a literal that is valid in both JSON and TOML.
  std::string written;
};

sample_value any_value(std::minstd_rand& rng) {
  static const std::array numbers{"12345.67"s, "3.10"s, "1e3"s, "-0.50"s,
                                  "1234567890123456789"s};
  static const std::array parts{
    "a"s,          " "s,    "\n"s,       "\r"s,        "\t"s,
    "\\"s,         "\\n"s,  "\""s,       "'"s,         "{"s,
    "{{"s,         "}}"s,   "{{item}}"s, "{{brace}}"s, "{{date - 1d}}"s,
    "%2F"s,        "&"s,    ","s,        "]"s,         "\u00FC"s,
    "\U0001F600"s, "\x01"s, "007"s,      "\0"s};
  if (rng() % 4 == 0) {
    auto& x = numbers[rng() % numbers.size()];
    return {x, x};
  }
  sample_value out;
  for (auto n = rng() % 6; n > 0; --n)
    out.text += parts[rng() % parts.size()];
  if (rng() % 16 == 0)
    out.text.append(max_result + 1, 'x');
  out.written
    = '"' + encode_for(destination::json_string, out.text).value() + '"';
  return out;
}

/// A run with the jobs "a", which has succeeded, and "b", which uses a value.
struct value_run {
  value_run() {
    trigger.set_flow("p/f");
    flow.set_name("p/f");
    (*flow.mutable_parameters())["p"] = "unused";
    flow.add_jobs()->set_name("a");
    flow.mutable_jobs(0)->mutable_task()->set_kind("noop");
    flow.add_jobs()->set_name("b");
    b().add_after("a");
    b().mutable_task()->set_kind("exec");
    inner.set_name("p/inner");
    (*inner.mutable_parameters())["q"] = "unused";
    inner.add_jobs()->set_name("c");
    inner.mutable_jobs(0)->mutable_task()->set_text("{{q}}");
  }

  /// Returns the second job of the flow, which runs after job "a".
  proto::FlowJob& b() {
    return *flow.mutable_jobs(1);
  }

  /// Lets "a" report a result, as `coppice result` does.
  void report(const std::string& text) {
    std::vector<line_cutter::line> lines;
    line_cutter{}.append(result_protocol_line(text) + "\n", lines);
    progress_digest digest;
    for (auto& x : lines)
      digest.add(x, 0);
    a = {proto::SUCCEEDED, digest.last_result().text,
         digest.last_result().lost};
  }

  result<proto::TaskSpec> start() const {
    auto find = [this](auto& name) { return name == "p/f" ? &flow : &inner; };
    return given.empty() ? make_firing(trigger, 0, find, event)
                         : start_flow(flow, given, {}, find);
  }

  /// Returns a reader that reports `a` as the end of any job.
  job_end_reader reader() const {
    return [this](uint32_t, bool) { return a; };
  }

  /// Returns the spec of the job at index *place* of *run*.
  result<proto::TaskSpec> make(const result<proto::TaskSpec>& run,
                               uint32_t place) const {
    if (!run)
      return run;
    size_t work = 0;
    auto made
      = job_maker{run.value(), "1.1.1", 1 << 20}.make(place, reader(), work);
    if (!made)
      return made.error();
    return made.value().value();
  }

  /// Builds the task of the job "b", or its first piece, and returns the field
  /// that *at* selects.
  template <class F>
  result<std::string> extract(F at) const {
    auto made = make(start(), 1);
    if (!made)
      return made.error();
    auto& x = made.value();
    return at(x.has_split() ? split_spec{x}.piece(0) : x);
  }

  proto::Trigger trigger;
  proto::Flow flow;
  proto::Flow inner;
  /// The parameters of a start by hand. If empty, the trigger fires instead.
  flow_parameters given;
  std::string event;
  /// How job "a" has ended.
  job_end a{proto::SUCCEEDED};
};

/// Puts a value into a run, and returns the placeholder that stands for it.
using value_source
  = std::function<std::string(value_run&, const sample_value&)>;

const std::map<std::string, value_source> value_sources{
  {"parameter",
   [](value_run& x, const sample_value& value) {
     x.given["p"] = value.text;
     return "{{p}}";
   }},
  {"TOML",
   [](value_run& x, const sample_value& value) {
     x.given["p"]
       = parse_toml("p = " + value.written, "f").value().items[0].text;
     return "{{ p }}";
   }},
  {"event",
   [](value_run& x, const sample_value& value) {
     x.event = R"({"o": {"v": )" + value.written + "}}";
     return "{{event.o.v}}";
   }},
  {"with of a trigger",
   [](value_run& x, const sample_value& value) {
     x.event = R"({"v": )" + value.written + "}";
     (*x.trigger.mutable_with())["p"] = "{{event.v}}";
     return "{{p}}";
   }},
  {"result",
   [](value_run& x, const sample_value& value) {
     x.report(value.text);
     return "{{a.result}}";
   }},
  {"end of a run",
   [](value_run& x, const sample_value& value) {
     proto::RunEnd end;
     end.set_result(value.text);
     x.event = data_of_end(end, "p/other");
     return "{{event.result}}";
   }},
  {"list in a result",
   [](value_run& x, const sample_value& value) {
     x.report("[\n" + value.written + ", 2]");
     x.b().set_split("{{a.result}}");
     return "{{item}}";
   }},
  {"list in an event",
   [](value_run& x, const sample_value& value) {
     x.event = R"({"all": [)" + value.written + "]}";
     x.b().set_split("{{event.all}}");
     return "{{item}}";
   }},
};

std::string percent_decoded(const std::string& x) {
  std::string out;
  for (size_t i = 0; i < x.size(); i += x[i] == '%' ? 3 : 1)
    out += x[i] == '%'
             ? static_cast<char>(std::stoi(x.substr(i + 1, 2), nullptr, 16))
             : x[i];
  return out;
}

/// Puts a placeholder into one field of a run, and returns the value that the
/// field gets.
using value_use
  = std::function<result<std::string>(value_run&, const std::string&)>;

const std::map<std::string, value_use> uses_in_tasks{
  {"argument",
   [](value_run& x, const std::string& name) {
     x.b().mutable_task()->mutable_exec()->add_argv(name);
     return x.extract([](const auto& y) { return y.exec().argv(0); });
   }},
  {"variable",
   [](value_run& x, const std::string& name) {
     (*x.b().mutable_task()->mutable_exec()->mutable_env())["V"] = name;
     return x.extract([](const auto& y) { return y.exec().env().at("V"); });
   }},
  {"text of a piece",
   [](value_run& x, const std::string& name) {
     if (x.b().split().empty())
       x.b().set_split("2");
     x.b().mutable_task()->set_text(name);
     return x.extract([](const auto& y) { return y.text(); });
   }},
  {"query",
   [](value_run& x, const std::string& name) {
     x.b().mutable_task()->mutable_request()->set_path("/s/w?" + name);
     return x.extract([](const auto& y) {
       return percent_decoded(y.request().path().substr(5));
     });
   }},
  {"JSON body",
   [](value_run& x, const std::string& name) {
     x.b().mutable_task()->mutable_request()->set_body(R"({"v": ")" + name
                                                       + "\"}");
     return x.extract([](const auto& y) {
       google::protobuf::Struct body;
       CAF_CHECK(from_json(y.request().body(), body));
       return body.fields().at("v").string_value();
     });
   }},
};

/// Passes the placeholder *name* to a nested flow, and returns the text that
/// its job receives.
result<std::string> use_in_inner_flow(value_run& x, const std::string& name) {
  x.b().clear_task();
  x.b().set_flow("p/inner");
  if (name.starts_with("{{event"))
    x.inner.mutable_jobs(0)->mutable_task()->set_text(name);
  else
    (*x.b().mutable_with())["q"] = name;
  auto made = x.make(x.make(x.start(), 1), 0);
  if (!made)
    return made.error();
  return made.value().text();
}

/// Uses at the level of a flow, where `{{item}}` is not available.
const std::map<std::string, value_use> uses_in_flows{
  {"inner flow", use_in_inner_flow},
  {"item",
   [](value_run& x, const std::string& name) {
     x.b().set_split("[\"" + name + "\"]");
     x.b().mutable_task()->mutable_exec()->add_argv("true");
     return x.extract(
       [](const auto& y) { return y.exec().env().at("COPPICE_ITEM"); });
   }},
  {"result of the run",
   [](value_run& x, const std::string& name) {
     x.flow.set_result(name);
     return job_maker{x.start().value(), "1.1.1", 1 << 20}.result_of_run(
       x.reader());
   }},
};

/// Describes the first pair of source and destination that alters *value*;
/// empty if there is none.
std::string find_corruption(const sample_value& value) {
  for (auto& [from, source] : value_sources)
    for (auto* uses : {&uses_in_tasks, &uses_in_flows})
      for (auto& [to, use] : *uses) {
        value_run run;
        auto name = source(run, value);
        if (name == "{{item}}" && uses == &uses_in_flows)
          continue;
        auto got = use(run, name);
        auto is_right
          = got ? got.value() == value.text
                : value.text.size() > max_result
                    && got.error().message.find("16 KiB") != std::string::npos;
        if (!is_right)
          return from + " to " + to + ": " + value.written.substr(0, 80);
      }
  return {};
}

} // namespace

CAF_TEST(a missing field of an event fails each use but a condition) {
  for (auto* uses : {&uses_in_tasks, &uses_in_flows})
    for (auto& [to, use] : *uses)
      for (auto* event : {"", R"({"o": 1})"})
        for (auto* name : {"{{event.o.v}}", "{{p}}"}) {
          CAF_MESSAGE(to << ' ' << event << ' ' << name);
          value_run run;
          run.event = event;
          (*run.trigger.mutable_with())["p"] = "a/{{event.o.v}}";
          auto got = use(run, name);
          CAF_CHECK(!got && got.error().code == ec::invalid_argument
                    && got.error().message.ends_with(
                      "field 'o.v'; if it is optional, write "
                      "'{{event.o.v:-DEFAULT}}'"));
        }
  value_run run;
  (*run.trigger.mutable_with())["p"] = "{{event.v}}";
  run.b().add_when("{{event.v}} == '' && {{p}} == '' && {{event.v:-2}} > 1");
  CAF_CHECK(run.make(run.start(), 1));
  // The condition has not given the command a value.
  CAF_CHECK(!uses_in_tasks.at("argument")(run, "{{event.v}}"));
}

CAF_TEST(a default replaces a field that is missing or null or empty) {
  auto argument = [](const char* event, const char* name) {
    value_run run;
    run.event = event;
    return uses_in_tasks.at("argument")(run, name).value();
  };
  for (auto* event : {"", "{}", R"({"v": null})", R"({"v": ""})"}) {
    CAF_CHECK(argument(event, "{{event.v:-a: b}}") == "a: b");
    CAF_CHECK(argument(event, "<{{ event.v :- }}>") == "<>");
  }
  CAF_CHECK(argument(R"({"v": 0})", "{{event.v:-a}}") == "0");
  CAF_CHECK(argument(R"({"v": "null"})", "{{event.v:-a:raw}}") == "null");
  CAF_CHECK(argument(R"({"v": ""})", "<{{event.v}}>") == "<>");
}

CAF_TEST(a value arrives unchanged or its job fails) {
  for (auto seed : test::seeds(100)) {
    std::minstd_rand rng{seed};
    rng.discard(2);
    if (auto way = find_corruption(any_value(rng)); !way.empty())
      CAF_FAIL("COPPICE_SEED=" << seed << ": " << way);
  }
}
