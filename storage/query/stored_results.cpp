// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/stored_results.hpp"

#include "storage/rows/codec.hpp"
#include "storage/rows/file_rows.hpp"
#include "storage/rows/task_tables.hpp"

namespace coppice {

namespace {

/// Stands for the rows of a task or piece, including the end of its output.
constexpr uint64_t assumed_task_bytes = 4'096;

constexpr size_t max_measured_rows = 2'000;

class results_meter {
public:
  explicit results_meter(const table_view& view) : view_(view) {
    out_.space.tasks = 1;
  }

  void add_task(const task_id& id, const proto::TaskRow& row) {
    auto parts = parts_of(id, row);
    add_range({id, 1});
    if (!row.job().flow())
      return add_range(parts);
    for (uint32_t i = 0; i < parts.count && may_read(); ++i)
      if (auto job = get_task(view_, parts.at(i)))
        add_task(parts.at(i), *job);
  }

  const stored_results& total() const {
    return out_;
  }

private:
  bool may_read() {
    out_.exist |= out_.rows_read >= max_measured_rows;
    return out_.rows_read++ < max_measured_rows;
  }

  /// Calls *size_of* for the rows of *ids* in a table, and returns the sum.
  template <class Row, class F>
  uint64_t sum(table where, const id_range& ids, F size_of) {
    uint64_t out = 0;
    table_cursor cursor{view_, where};
    for (auto row = cursor.seek(row_codec::to_bytes(ids.first)); row;
         row = cursor.next()) {
      auto id = task_id_from_key(row->first);
      if (!ids.contains(id))
        break;
      if (auto x
          = row_codec::decode<Row>(view_, where, row->first, row->second))
        out += size_of(*x);
      if (!may_read())
        return out / (id.sequence - ids.first.sequence + 1) * ids.count;
    }
    return out;
  }

  void add_range(const id_range& ids) {
    if (ids.count == 0)
      return;
    auto& space = out_.space;
    space.row_bytes += ids.count * assumed_task_bytes;
    space.file_bytes
      += sum<proto::TaskFilesRow>(table::task_files, ids, [&](auto& x) {
           out_.exist |= x.has_outputs();
           space.with_inputs |= x.inputs().empty() ? 0U : 1U;
           auto bytes = x.outputs().bytes();
           for (auto& log : x.logs())
             bytes += log.tree().bytes();
           return bytes;
         });
    space.file_bytes
      += sum<proto::CheckpointHead>(table::checkpoint, ids, [&](auto& x) {
           out_.exist = true;
           space.row_bytes += x.tree().empty() ? x.size() : 0;
           return x.tree().empty() ? 0 : x.size() + x.before().size();
         });
  }

  const table_view& view_;

  stored_results out_;
};

} // namespace

task_space& task_space::operator+=(const task_space& x) {
  file_bytes += x.file_bytes;
  row_bytes += x.row_bytes;
  tasks += x.tasks;
  with_inputs += x.with_inputs;
  return *this;
}

stored_results measure_results(const table_view& view, const task_id& id,
                               const proto::TaskRow& row) {
  results_meter meter{view};
  meter.add_task(id, row);
  return meter.total();
}

} // namespace coppice
