// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The dialog that changes the time limit and the priority of a task.
import { html, useState } from '../base.js';
import { mayEdit } from '../api.js';
import { Action } from '../parts.js';
import { spanOf, took } from '../words.js';

/** @typedef {import('../words.js').Json} Json */

/** Sends only the fields that were filled in. @param {{task: Json, done?: () => void}} props */
export function Change({ task, done }) {
  const [timeout, setLimit] = useState('');
  const [priority, setPriority] = useState('');
  const limit = spanOf(task.spec?.timeouts?.total);
  const body = {
    ...(timeout.trim() ? { timeouts: { total: timeout.trim() } } : {}),
    ...(priority ? { priority: Number(priority) } : {}),
  };
  const finish = () => { setLimit(''); setPriority(''); done?.(); };
  return html`<${Action} name="Change" path="v1/tasks/${task.id}/change" body=${body} done=${finish}
      isAllowed=${mayEdit(task)}
      what="Both apply at once, also to a running attempt. An empty field stays as it is, and 0s is no limit.">
    <label><span>Time limit, such as 36h</span>
      <input name="timeout" value=${timeout} placeholder=${limit ? took(limit) : 'none'}
        onInput=${(/** @type {Json} */ e) => setLimit(e.target.value)} /></label>
    <label><span>Priority, -9 to 9</span>
      <input name="priority" type="number" min="-9" max="9" value=${priority} placeholder=${task.spec?.priority ?? 0}
        onInput=${(/** @type {Json} */ e) => setPriority(e.target.value)} /></label><//>`;
}
