// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/item_table.hpp"

#include "runtime/spec/split_spec.hpp"

#include <caf/test/unit_test.hpp>

#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/replace.hpp>

#include <array>
#include <string>
#include <vector>

using namespace coppice;

namespace {

using column_names = std::vector<std::string>;

/// Returns the rows, or the error.
std::string rows_in(const std::string& text, const column_names& wanted = {}) {
  auto x = read_table(text, wanted);
  return x ? boost::join(x.value().rows(), " ") : x.error().message;
}

std::string as_utf16(const std::string& ascii) {
  std::string out = "\xFF\xFE";
  for (auto c : ascii)
    out += {c, '\0'};
  return out;
}

proto::TaskSpec echo_of(const std::string& word) {
  proto::TaskSpec out;
  out.set_kind("exec");
  out.mutable_exec()->add_argv("/bin/echo");
  out.mutable_exec()->add_argv(word);
  return out;
}

} // namespace

CAF_TEST(every way to save a sheet gives the same rows) {
  const std::string wanted
    = R"({"sample_id":"007","dose":"0,5"} {"sample_id":"a;\"b\"","dose":""})";
  // | stands for the separator.
  for (std::string title : {"", "Plate 1\n", "Plate 1|\n|\n", "\n\"A, B\"\n\n"})
    for (std::string header : {"sample_id|dose", " Sample ID |\"DOSE\"|"})
      for (std::string separator : {",", ";", "\t"})
        for (std::string end : {"\n", "\r\n", "\r"}) {
          auto text
            = title + header + "\n007|\"0,5\"\n|\n\"a;\"\"b\"\"\" |\n\n";
          boost::replace_all(text, "|", separator);
          boost::replace_all(text, "\n", end);
          for (auto& bytes : {text, "\xEF\xBB\xBF" + text, as_utf16(text)})
            for (auto& columns : {column_names{}, {"Sample_id"}})
              if (auto rows = rows_in(bytes, columns); rows != wanted)
                CAF_FAIL(text << " gives " << rows);
        }
}

CAF_TEST(other separators may be in cells and titles) {
  for (const auto& [text, column, wanted] :
       std::vector<std::array<std::string, 3>>{
         {"a;b\n1,5;2\n", "", R"({"a":"1,5","b":"2"})"},
         {"Samples, March\na;b\n1;2\n", "", R"({"a":"1","b":"2"})"},
         {"sep=;\na,x;b\n1,2;3\n", "", R"({"a_x":"1,2","b":"3"})"},
         {"name\nSmith, J\nDoe, K\n", "name",
          R"({"name":"Smith, J"} {"name":"Doe, K"})"},
         {"Title\nname\n1\n", "name", R"({"name":"1"})"},
         {"Run,7\na,b,c\n1,2,3\n", "b", R"({"a":"1","b":"2","c":"3"})"},
         {",a\n0,\"x\r\ny\"\n", "", R"({"column_1":"0","a":"x\ny"})"},
         {"GRÖßE\n1\n", "größe", R"({"größe":"1"})"}}) {
    auto rows
      = rows_in(text, column.empty() ? column_names{} : column_names{column});
    CAF_CHECK_EQUAL(rows, wanted);
  }
}

CAF_TEST(a file that is not clear gets an error with its line) {
  for (const auto& [text, column, wanted] :
       std::vector<std::array<std::string, 3>>{
         {"\n,\n", "", ""},
         {"a,b\n", "", "line 1 is a header without rows"},
         {"a,b\n\"1\n2\",2\n1,2,3\n", "", "line 4 has 3 cells"},
         {"a;b\n1;2\nTotal\n", "", "line 3 has 1 cell,"},
         {"a,b\n1,\"2\n3,4\n", "", "line 2 has a quote"},
         {"a,b\n1,2\na,b\n", "", "line 3 repeats the header"},
         {"a, A\n1,2\n", "", "line 1 has two columns named 'a'"},
         {"a,,c\n1,2,3\n", "", "line 2 has a cell in column 2"},
         {"a,b\nx,1\nTotal:,1\n", "", "line 3 looks like a row of totals"},
         {"a,b\n,mg\nx,1\ny,2\n", "", "line 2 looks like a row of units"},
         {"name\nA\nSmith, J\nDoe, K\n", "", "line 1 may be a title"},
         {"1,2\n3,4\n", "", "line 1 has numbers"},
         {"a,b;c\n1,2;3\n", "", "line 1 can be split at several"},
         {"a|b\n1|2\n", "", "line 1 has '|'"},
         {"a,b\n1,\xE9\n", "", "line 2 is not UTF-8"},
         {"PK\x03\x04", "", "is a workbook"},
         {"sample,b\n1,2\n", "smaple", "line 1 has no column 'smaple'; did"},
         {"kind,b\nx,sample\n1,2\n", "sample", "line 1 is as wide as"}}) {
    auto x = read_table(text,
                        column.empty() ? column_names{} : column_names{column});
    if (x || !x.error().message.starts_with(wanted))
      CAF_FAIL(text << " gives " << (x ? "rows" : x.error().message));
  }
}

CAF_TEST(a placeholder is a field of the item) {
  auto spec = echo_of("{{item.sample_id}}/{{ item.n }}");
  spec.mutable_split()->add_items(R"({"Sample ID":"{{piece}}","n":1.50})");
  CAF_CHECK(check_split(spec, 1'000).has_value());
  CAF_CHECK(split_spec{spec}.piece(0).exec().argv(1) == "{{piece}}/1.50");
  spec.mutable_split()->add_items(R"({"sample_id":"b"})");
  auto why = check_split(spec, 1'000).error().message;
  CAF_CHECK(why.find("items[1]") != why.npos
            && why.find("{{item.n}}") != why.npos);
  CAF_CHECK(!give_item(spec, "plain"));
  why = read_table_for(echo_of("{{item.Sample ID}}"), "Sample ID\n1\n")
          .error()
          .message;
  CAF_CHECK(why.ends_with("write '{{item.sample_id}}'"));
}
