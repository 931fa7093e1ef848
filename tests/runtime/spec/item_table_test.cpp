// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/item_table.hpp"

#include "runtime/spec/split_spec.hpp"
#include "runtime/text/user_text.hpp"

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
std::string rows_in(const std::string& text, const column_names& wanted = {},
                    std::optional<bool> comments = {}) {
  auto x = read_table(read_user_text(text, "").value(), {wanted, comments});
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

CAF_TEST(comments and other sections are no rows) {
  for (const auto& text : std::vector<std::string>{
         "# note\n\na,b\n# about x, y, z\nx,1\n# end\n",
         "# note,,\n#,,\na,b,\nx,1,\n", "# one, two, \"three\na,b\nx,1\n",
         "## made by\n#A\tb\n#q2:types\tnumeric\nx\t1\n",
         "a,b" + std::string(5'000, ',') + "\nx,1\n",
         "[Header],\na,2\n[Data],\na,b\nx,1\n,\n[Settings],\nTrim,1\n",
         "\"[Data]\",\na,b\n\"#q2:types\",x\nx,1\n\"[More]\",\ny,2\n",
         "[Reads]\n151\n[BCL_Data]\na;b\nx;1\n[Cloud_Data]\na;c\nx;2\n"})
    for (auto& columns : {column_names{}, {"a"}})
      CAF_CHECK_EQUAL(rows_in(text, columns), R"({"a":"x","b":"1"})");
  CAF_CHECK_EQUAL(rows_in("# one, two\na,b\n\"#x\",1\n", {"a"}),
                  R"({"a":"#x","b":"1"})");
  CAF_CHECK_EQUAL(rows_in("[A_Data]\na,b\nx,1\n[B_Data]\na,c\nx,2\n", {"c"}),
                  R"({"a":"x","c":"2"})");
}

CAF_TEST(the user decides whether a row with a hash sign is a comment) {
  auto text = "# a,b\n#x,y\nc,d\ne,f\n";
  CAF_CHECK(rows_in(text, {"a"}).contains("--table-comments"));
  CAF_CHECK_EQUAL(rows_in(text, {"a"}, true),
                  R"({"a":"c","b":"d"} {"a":"e","b":"f"})");
  CAF_CHECK(rows_in(text, {}, false).starts_with(R"({"a":"#x","b":"y"} )"));
  CAF_CHECK_EQUAL(rows_in("# a,b\nc,d\n#x,y\ne,f\n", {}, true),
                  R"({"c":"e","d":"f"})");
}

CAF_TEST(reading stops at the row that exceeds the limit) {
  auto text = "a\nx\ny\n\"";
  auto x = read_table(text, {.max_bytes = 17});
  CAF_CHECK(x.error().message.starts_with("line 3 is beyond the limit"));
  x = read_table(text, {.max_bytes = 18});
  CAF_CHECK(x.error().message.starts_with("line 4 has a quote"));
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
         {"a,b\nstring,int\nx,1\n", "", "line 2 looks like a row of types"},
         {"a,b\nx,1\n#y,2\n", "", "line 3 begins with '#'"},
         {"# one, two\na,b\nx,1\n", "", "line 1 begins with '#'"},
         {"#a,old\na,b\nx,1\n", "a", "line 1 begins with '#'"},
         {"a,b\nx,1\n[More],\ny,2\n", "", "line 3 may begin another section"},
         {"[Data]\na,b\nx,1\n[Data]\na,b\ny,2\n", "", "line 5 repeats the"},
         {"a,b\nx" + std::string(5'000, ',') + "y", "",
          "line 2 has more than 1000 cells"},
         {"1,2\n3,4\n", "", "line 1 has numbers"},
         {"a,b;c\n1,2;3\n", "", "line 1 can be split at several"},
         {"a|b\n1|2\n", "", "line 1 has '|'"},
         {"a,b\n1,\xE9\n", "", "line 2 is not UTF-8"},
         {"PK\x03\x04", "", "is a workbook"},
         {"sample,b\n1,2\n", "smaple", "line 1 has no column 'smaple'; did"},
         {"r 1,r-2\n1,2\n", "r_2",
          "line 1 has no column 'r_2'; did you mean 'r-2'"},
         {"kind,b\nx,sample\n1,2\n", "sample", "line 1 is as wide as"}}) {
    auto x = read_table(
      text, {column.empty() ? column_names{} : column_names{column}});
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
  table_options how;
  why = add_wanted_columns(echo_of("{{item.Sample ID}}"), how).error().message;
  CAF_CHECK(why.ends_with("write '{{item.sample_id}}'"));
}
