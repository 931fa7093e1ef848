// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/service_calls.hpp"

#include <exception>

namespace coppice {

result<> call_guarded(const std::string& doing,
                      const std::function<result<>()>& f) {
  try {
    return f();
  } catch (const std::exception& why) {
    return error{ec::corrupt_store, doing + ": " + why.what()};
  } catch (...) {
    return error{ec::corrupt_store,
                 doing + ": it threw something other than a std::exception"};
  }
}

result<std::unique_ptr<native_service>>
instantiate(const service_classes::mapped_type& make) {
  std::unique_ptr<native_service> out;
  COPPICE_TRY(call_guarded("its class cannot be instantiated", [&] {
    out = make();
    return ok();
  }));
  return out;
}

result<std::string> save_and_verify(std::unique_ptr<native_service> x,
                                    const service_classes::mapped_type& make) {
  std::string state;
  COPPICE_TRY(call_guarded("its state cannot be saved", [&] {
    state = x->save();
    return ok();
  }));
  x.reset(); // Frees its memory for the next object.
  auto loaded
    = call_guarded("load() failed", [&] { return make()->load(state); });
  if (!loaded)
    return error{ec::corrupt_store, "it cannot load the state that it saves: "
                                      + loaded.error().message};
  return state;
}

} // namespace coppice
