# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

file(GLOB_RECURSE sources CONFIGURE_DEPENDS "*.cpp")
coppice_add_layer(files ${sources})
# libcurl is loaded at its first use; see files/s3/curl_library.hpp.
target_include_directories(coppice_files SYSTEM PRIVATE ${CURL_INCLUDE_DIRS})
target_link_libraries(coppice_files PUBLIC coppice::runtime PRIVATE ${CMAKE_DL_LIBS})
