# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

# The fibers switch millions of times, so they are optimised in every preset.
file(GLOB sources CONFIGURE_DEPENDS os/*.cpp)
add_library(simulated_os OBJECT ${sources})
set_target_properties(simulated_os PROPERTIES UNITY_BUILD OFF)
target_link_libraries(simulated_os PRIVATE coppice::options)
target_compile_options(simulated_os PRIVATE -O2)

file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_executable(simulation ${sources})
target_link_libraries(simulation PRIVATE simulated_os coppice::actors spdlog::spdlog)
# memory.cpp replaces memory_meter::measure.
target_link_options(simulation PRIVATE
  LINKER:--wrap=_ZN7coppice12memory_meter7measureERKSt6vectorINS0_7commandESaIS2_EE)
coppice_link_product_first(simulation)
coppice_use_headers(simulation)
coppice_add_test(cluster.simulation FILES ${sources} COMMAND simulation)
