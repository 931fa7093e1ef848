// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/service_owners.hpp"

#include "runtime/access/people.hpp"

#include <algorithm>

namespace coppice {

namespace {

template <class T>
T remaining_below_cap(T cap, T taken) {
  return cap - std::min(cap, taken);
}

} // namespace

proto::Room resources_of_services(const std::vector<proto::ServiceRow>& all,
                                  const std::string& product) {
  proto::Room out;
  for (auto& row : all) {
    auto& x = row.spec();
    if (x.run_as().member() == 0 || x.run_as().product() != product
        || row.removed() || row.stopped())
      continue;
    auto n = std::max(x.instances(), 1u);
    out.set_slots(out.slots() + n * std::max(x.resources().cpus(), 1u));
    out.set_ram_mib(out.ram_mib() + n * (x.resources().ram_bytes() >> 20));
    out.set_gpus(out.gpus() + n * x.resources().gpus());
  }
  return out;
}

proto::ProductLimits minus_services(proto::ProductLimits x,
                                    const proto::Room& taken) {
  if (x.has_max_slots())
    x.set_max_slots(remaining_below_cap(x.max_slots(), taken.slots()));
  if (x.has_max_ram_bytes())
    x.set_max_ram_bytes(
      remaining_below_cap(x.max_ram_bytes(), taken.ram_mib() << 20));
  if (x.has_max_gpus())
    x.set_max_gpus(remaining_below_cap(x.max_gpus(), taken.gpus()));
  return x;
}

void adapt_to_owner(const proto::PersonRow& owner, proto::ServiceSpec& x) {
  x.clear_run_as();
  if (!runs_apart(owner))
    return;
  *x.mutable_run_as() = run_as_for(owner);
  if (!owner.products().empty())
    x.mutable_run_as()->set_product(owner.products(0));
}

result<> check_member_service(const proto::ServiceSpec& x,
                              std::vector<proto::ServiceRow> all,
                              const proto::ProductLimits& caps) {
  std::erase_if(all, [&](auto& y) { return y.spec().name() == x.name(); });
  *all.emplace_back().mutable_spec() = x;
  auto& product = x.run_as().product();
  auto booked = resources_of_services(all, product);
  if ((caps.has_max_slots() && booked.slots() > caps.max_slots())
      || (caps.has_max_ram_bytes()
          && booked.ram_mib() << 20 > caps.max_ram_bytes())
      || (caps.has_max_gpus() && booked.gpus() > caps.max_gpus()))
    return error{ec::forbidden, "with " + x.name()
                                  + ", the services of product " + product
                                  + " would exceed its caps; 'coppice "
                                    "products' shows them"};
  return ok();
}

} // namespace coppice
