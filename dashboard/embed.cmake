# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# Writes the C++ file OUT, which contains all files in LIST.
file(READ "${LIST}" files)
set(type_of_.js "text/javascript")
set(type_of_.css "text/css")
set(type_of_.svg "image/svg+xml")
set(type_of_.html "text/html; charset=utf-8")

# Sets the variable OUT_NAME to the initializer of a web_content.
function(content_of file out_name)
  file(SHA256 "${file}" hash)
  string(SUBSTRING "${hash}" 0 16 hash)
  file(SIZE "${file}" size)
  file(READ "${file}" bytes HEX)
  string(REGEX REPLACE "(..)" "\\\\x\\1" bytes "${bytes}")
  set(${out_name} "{\"\\\"${hash}\\\"\", {\"${bytes}\", ${size}}}" PARENT_SCOPE)
endfunction()

get_filename_component(folder "${OUT}" DIRECTORY)
set(rows)
set(count 0)
foreach(entry IN LISTS files)
  string(REGEX MATCH "^([^=]*)=(.*)$" matched "${entry}")
  set(path "${CMAKE_MATCH_1}")
  file(READ "${CMAKE_MATCH_2}" text)
  if(path STREQUAL "/lib/hooks.js")
    # Browsers find modules only by path.
    string(REPLACE "\"preact\"" "\"./preact.js\"" text "${text}")
  endif()
  # The source maps are not served.
  string(REGEX REPLACE "\n//# sourceMappingURL=[^\n]*" "" text "${text}")
  set(copy "${folder}/file")
  file(WRITE "${copy}" "${text}")
  content_of("${copy}" plain)
  execute_process(COMMAND "${GZIP}" -9 -n -f "${copy}" COMMAND_ERROR_IS_FATAL ANY)
  content_of("${copy}.gz" gzipped)
  get_filename_component(ending "${path}" LAST_EXT)
  string(REGEX REPLACE "^/index.html$" "/" path "${path}")
  string(APPEND rows
    "  {\"${path}\", \"${type_of_${ending}}\",\n   ${plain},\n   ${gzipped}},\n")
  math(EXPR count "${count} + 1")
endforeach()
file(WRITE "${OUT}" "// Made by embed.cmake.
#include \"dashboard/files.hpp\"

#include <array>

namespace coppice {

std::span<const web_file> dashboard_files() {
  static constexpr std::array<web_file, ${count}> files{{
${rows}  }};
  return files;
}

} // namespace coppice
")
