# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

file(GLOB_RECURSE sources CONFIGURE_DEPENDS "*.cpp")
coppice_add_layer(runtime ${sources})
target_link_libraries(coppice_runtime
  PUBLIC coppice::proto Boost::headers spdlog::spdlog
  PRIVATE cctz::cctz OpenSSL::Crypto xxhash::xxhash)

# Their tests compute days of samples, which takes minutes without the optimiser.
if(COPPICE_SANITIZE)
  file(GLOB numeric "health/ageing/*.cpp")
  set_source_files_properties(${numeric} PROPERTIES
    COMPILE_OPTIONS -O1 SKIP_PRECOMPILE_HEADERS ON)
endif()
