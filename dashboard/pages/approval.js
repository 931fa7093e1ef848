// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The buttons for a job that waits for approval.
import { html, useState } from '../base.js';
import { may, mayStop, myName } from '../api.js';
import { Action } from '../parts.js';

/** @typedef {import('../words.js').Json} Json */

/** @param {{job: Json, owner: Json, done?: () => void}} props *owner* is the job itself, or its run. */
export function Approval({ job, owner, done }) {
  const [reason, setReason] = useState('');
  const approvers = job.approval?.approvers;
  const isAllowed = approvers ? may('ADMIN') || approvers.includes(myName()) : mayStop(owner);
  const path = `v1/tasks/${job.id}`;
  return html`<${Action} name="Approve ${job.name}" path="${path}/approve" done=${done} isAllowed=${isAllowed}
      what="'${job.name}' starts, and the run continues after it." />
    <${Action} name="Reject ${job.name}" danger path="${path}/reject?reason=${encodeURIComponent(reason)}"
      done=${done} isAllowed=${isAllowed} what="'${job.name}' does not run, nor do the jobs that need its success.">
      <label>Reason <input value=${reason} maxlength="250"
        onInput=${(/** @type {{target: HTMLInputElement}} */ x) => setReason(x.target.value)} /></label><//>`;
}
