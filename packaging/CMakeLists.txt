# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# What `cmake --install` installs, and scripts/package packs.
include(GNUInstallDirs)

# -- the program ------------------------------------------------------------------

set(texts "${CMAKE_CURRENT_BINARY_DIR}/texts")
set(made "${texts}/coppice.1" "${texts}/coppice.bash" "${texts}/_coppice" "${texts}/coppice.fish")
add_custom_command(
  OUTPUT ${made}
  COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/describe.py" $<TARGET_FILE:coppice> "${texts}"
  DEPENDS describe.py coppice
  VERBATIM)
add_custom_target(coppice_texts ALL DEPENDS ${made})

install(TARGETS coppice RUNTIME COMPONENT program)
# Not in the PATH, where they would hide a real Slurm.
set(slurm_links "${CMAKE_CURRENT_BINARY_DIR}/slurm")
file(MAKE_DIRECTORY "${slurm_links}")
foreach(name sacct sacctmgr salloc sbatch scancel scontrol sinfo squeue srun sshare)
  file(CREATE_LINK ../../../bin/coppice "${slurm_links}/${name}" SYMBOLIC)
endforeach()
install(DIRECTORY "${slurm_links}" DESTINATION lib/coppice COMPONENT program)
install(FILES "${texts}/coppice.1" DESTINATION "${CMAKE_INSTALL_MANDIR}/man1" COMPONENT program)
install(FILES "${texts}/coppice.bash" DESTINATION share/bash-completion/completions RENAME coppice
  COMPONENT program)
install(FILES "${texts}/_coppice" DESTINATION share/zsh/vendor-completions COMPONENT program)
install(FILES "${texts}/coppice.fish" DESTINATION share/fish/vendor_completions.d COMPONENT program)
install(FILES coppice.service DESTINATION lib/systemd/system COMPONENT program)
install(PROGRAMS coppice-generator DESTINATION lib/systemd/system-generators COMPONENT program)
install(FILES node.conf DESTINATION share/coppice COMPONENT program)
install(FILES "${PROJECT_SOURCE_DIR}/LICENSE" DESTINATION share/doc/coppice RENAME copyright COMPONENT program)
install(FILES "${PROJECT_SOURCE_DIR}/README.md" "${PROJECT_SOURCE_DIR}/CHANGELOG.md"
  DESTINATION share/doc/coppice COMPONENT program)
install(DIRECTORY "${PROJECT_SOURCE_DIR}/docs" "${PROJECT_SOURCE_DIR}/examples"
  DESTINATION share/doc/coppice USE_SOURCE_PERMISSIONS COMPONENT program PATTERN __pycache__ EXCLUDE)
file(GLOB samples "${PROJECT_SOURCE_DIR}/config/*.conf")
install(FILES ${samples} DESTINATION share/doc/coppice/config COMPONENT program)
install(DIRECTORY "${PROJECT_SOURCE_DIR}/config/cluster-3" DESTINATION share/doc/coppice/config COMPONENT program)

# -- the SDK ----------------------------------------------------------------------

# One archive of all that is ours, and of what Debian has as an archive only.
set(parts ${coppice_libraries})
list(REMOVE_ITEM parts options)
set(script "CREATE libcoppice.a\n")
foreach(part IN LISTS parts)
  string(APPEND script "ADDLIB $<TARGET_FILE:coppice_${part}>\n")
endforeach()
string(APPEND script "ADDLIB $<TARGET_FILE:libraft::libraft>\n")
get_property(allocator GLOBAL PROPERTY COPPICE_ALLOCATOR)
if(allocator)
  string(APPEND script "ADDLIB ${allocator}\n")
endif()
string(APPEND script "SAVE\nEND\n")
set(archive "${CMAKE_CURRENT_BINARY_DIR}/libcoppice.a")
file(GENERATE OUTPUT "${CMAKE_CURRENT_BINARY_DIR}/archive.mri" CONTENT "${script}")
list(TRANSFORM parts PREPEND coppice_)
add_custom_command(
  OUTPUT "${archive}"
  COMMAND "${CMAKE_AR}" -M <archive.mri
  COMMAND "${CMAKE_STRIP}" --strip-debug "${archive}"
  DEPENDS ${parts}
  WORKING_DIRECTORY "${CMAKE_CURRENT_BINARY_DIR}")
add_custom_target(coppice_archive ALL DEPENDS "${archive}")

install(FILES "${archive}" DESTINATION lib COMPONENT sdk)
get_property(headers GLOBAL PROPERTY COPPICE_PUBLIC_HEADERS)
foreach(header IN LISTS headers)
  get_filename_component(folder "${header}" DIRECTORY)
  install(FILES "${PROJECT_SOURCE_DIR}/${header}" DESTINATION "include/coppice/${folder}" COMPONENT sdk)
endforeach()
get_property(schema GLOBAL PROPERTY COPPICE_SCHEMA)
list(FILTER schema INCLUDE REGEX "\\.h$")
install(FILES ${schema} DESTINATION include/coppice/proto COMPONENT sdk)
include(CMakePackageConfigHelpers)
write_basic_package_version_file("${CMAKE_CURRENT_BINARY_DIR}/coppice-config-version.cmake"
  COMPATIBILITY SameMajorVersion)
install(FILES coppice-config.cmake "${CMAKE_CURRENT_BINARY_DIR}/coppice-config-version.cmake"
  DESTINATION lib/cmake/coppice COMPONENT sdk)
