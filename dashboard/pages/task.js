// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What is it doing, why did it fail, and what ran where?
import { html, useEffect, useRef, useState } from '../base.js';
import { stream, useLive, usePolled } from '../api.js';
import { Action, Ago, Bar, Section, State, Title, Trouble } from '../parts.js';
import { bytes, count, date, hasEnded, shownState, took, visible } from '../words.js';

// Maximum length of the output on a page.
const most = 200_000;

/// Shows the output as text: control sequences for colours or the cursor are made visible.
function Output({ id, attempt, running }) {
  const box = useRef();
  const [why, setWhy] = useState(null);
  const isLost = Boolean(useLive().trouble);
  useEffect(() => {
    if (isLost) return undefined; // What was read stays until the gateway is back.
    const over = new AbortController();
    const x = box.current;
    let timer = 0;
    const add = (text) => {
      setWhy(null);
      const atEnd = x.scrollHeight - x.scrollTop - x.clientHeight < 30;
      x.append(visible(text));
      while (x.textContent.length > most && x.childNodes.length > 1) x.firstChild.remove();
      if (atEnd) x.scrollTop = x.scrollHeight;
    };
    const read = async () => {
      x.textContent = '';
      try {
        await stream(`v1/tasks/${id}/logs?attempt=${attempt}&follow=${running}`, over.signal, add);
      } catch (y) {
        if (y.name === 'AbortError') return;
        setWhy(y);
        // The node of the attempt, or the leader, may be back soon.
        if (!(y.status < 500 && y.status >= 400)) timer = setTimeout(read, 2000);
      }
    };
    read();
    return () => {
      over.abort();
      clearTimeout(timer);
    };
  }, [id, attempt, isLost]);
  return html`<${Trouble} why=${why} /><pre class="output" ref=${box} tabindex="0" aria-label="Output"></pre>`;
}

const quoted = (x) => (/^[\w@%+=:,./-]+$/.test(x) ? x : `'${x.replaceAll("'", "'\\''")}'`);

/// Returns the title used in lists, without the folder of the program, which says little.
const titleOf = ({ spec, kind }) => spec?.name || (spec?.exec?.script && 'script')
  || spec?.exec?.argv?.map(quoted).join(' ').replace(/^\S*\//, '') || kind;

const Stages = ({ stages }) => html`<div class="stages">${stages.map((x) => html`
  <span key=${x.name} style=${{ flexGrow: x.weight ?? 1 }}>
    <${Bar} percent=${x.percent} state=${x.percent >= 100 ? 'SUCCEEDED' : 'RUNNING'} label=${x.name} />
    <small>${x.name} ${Math.floor(x.percent ?? 0)}%</small></span>`)}</div>`;

const Actions = ({ id, task, again }) => {
  const path = `v1/tasks/${id}`;
  if (hasEnded(task.state)) {
    return task.state !== 'SUCCEEDED' && html`<${Action} name="Try again" path="${path}/retry" done=${again}
      what="It is queued again under the same id, and resumes from its last checkpoint if it has one." />`;
  }
  return html`${task.paused
    ? html`<${Action} name="Resume" path="${path}/resume" done=${again}
        what="It continues as soon as a node has a free slot." />`
    : html`<${Action} name="Pause" path="${path}/pause" done=${again}
        what="No new attempt starts until it is resumed. A running one continues." />`}
    <${Action} name="Cancel" danger path="${path}/cancel" done=${again}
      what="Its command gets SIGTERM, and SIGKILL if it has not ended 10 s later. Its checkpoints are kept." />`;
};

const Attempt = ({ x, choose }) => html`<tr>
  <td><button class="link" onClick=${() => choose(x.number)} title="Show its output">${x.number}</button></td>
  <td><${State} state=${x.outcome} /></td><td><a href="#/nodes/${x.node}">${x.node}</a></td>
  <td title=${date(x.leasedMs)}><${Ago} ms=${x.leasedMs} /> ago</td>
  <td>${took((Number(x.endedMs) || Date.now()) - x.leasedMs)}</td>
  <td class="wide soft">${x.resumedBytes > 0 ? `checkpoint, ${bytes(x.resumedBytes)}` : 'start'}</td>
  <td class="soft">${x.error?.message}</td></tr>`;

/// Describes the state of a task in sentences.
function Story({ task, reasons }) {
  const percent = task.state === 'SUCCEEDED' ? 100 : task.progress?.percent ?? 0;
  const stages = task.progress?.stages ?? [];
  return html`<section><div class="why">
      <p><${State} state=${shownState(task)} />${task.node
        && html` on <a href="#/nodes/${task.node}">${task.node}</a>`}
        ${percent > 0 && `, ${Math.floor(percent)}%`}${task.progress?.message && html`, ${task.progress.message}`}</p>
      ${task.error && html`<p>${task.error.message}</p>`}
      ${(task.state === 'WAITING' || task.queued) && reasons?.lines?.map((x) => html`<p class="soft">${x}</p>`)}
      ${task.result && html`<p>Result: ${task.result}</p>`}
      ${task.resultLost && html`<p>The result is lost: ${task.resultLost}</p>`}
      ${task.parent && html`<p>It is part of <a href="#/tasks/${task.parent}">${task.parent}</a>.</p>`}
      ${task.jobs && html`<p><a href="#/flows/${task.id}">Show its jobs as a graph</a></p>`}</div>
    ${stages.length ? html`<${Stages} stages=${stages} />`
    : percent > 0 && html`<div class="inside"><${Bar} percent=${percent} state=${task.state} /></div>`}</section>`;
}

export function Task({ name: id }) {
  const [task, why, again] = usePolled(`v1/tasks/${id}`, 1000);
  const [reasons] = usePolled(task?.state === 'WAITING' || task?.queued ? `v1/tasks/${id}/explain` : null, 2000);
  const [chosen, choose] = useState(0);
  if (!task) return html`<main><${Trouble} why=${why} /></main>`;
  const attempts = task.attempts ?? [];
  const attempt = chosen || task.attempt;
  const over = hasEnded(task.state);
  const allowed = task.spec?.retry?.attempts;
  return html`<main>
    <${Title} sub=${html`${id} of ${task.product}, submitted <${Ago} ms=${task.submittedMs} /> ago`}
      actions=${html`<${Actions} id=${id} task=${task} again=${again} />`}>${titleOf(task)}<//>
    <${Trouble} why=${why} /><${Story} task=${task} reasons=${reasons} />
    <${Section} title="Attempts" more=${html`<span>${count(task.tries)}${allowed && ` of ${allowed}`} used</span>`}>
      <div class="wrap"><table><thead><tr><th>No.</th><th>Outcome</th><th>Node</th><th>Started</th><th>Took</th>
        <th class="wide">Resumed from</th><th>Why it ended</th></tr></thead>
      <tbody>${attempts.map((x) => html`<${Attempt} key=${x.number} x=${x} choose=${choose} />`)}</tbody></table></div>
    <//>
    ${attempts.length > 0 && !task.jobs && html`
      <${Section} title="Output of attempt ${attempt}" more=${html`<span>${over ? 'complete' : 'live'}</span>`}>
        <${Output} key=${attempt} id=${id} attempt=${attempt} running=${!over} /><//>`}
    <${Section} title="Specification"><pre class="output">${JSON.stringify(task.spec, null, 2)}</pre><//>
  </main>`;
}
