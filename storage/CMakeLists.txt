# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# libraft's header is C only: storage/consensus/raft_shim.c is its only user.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS "*.cpp" "*.c")
coppice_add_layer(storage ${sources})
set_source_files_properties(consensus/raft_shim.c PROPERTIES
  SKIP_PRECOMPILE_HEADERS ON SKIP_UNITY_BUILD_INCLUSION ON)
target_link_libraries(coppice_storage
  PUBLIC coppice::runtime lmdb::lmdb
  PRIVATE libraft::libraft xxhash::xxhash ZLIB::ZLIB)
