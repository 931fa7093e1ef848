// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Lists the output files of a task, or its jobs and pieces that have output files.
import { html, useState } from '../base.js';
import { download, usePolled } from '../api.js';
import { Section, Trouble } from '../parts.js';
import { Table } from '../table.js';
import { bytes, count, hasEnded } from '../words.js';

/** @typedef {import('../words.js').Json} Json */

// How many rows are shown until the user asks for all.
const shownAtFirst = 20;

/** @param {{id: string, x: Json, onDownloadError: (why: Error | null) => void}} props */
function FileName({ id, x, onDownloadError }) {
  const [isBusy, setBusy] = useState(false);
  const save = () => {
    setBusy(true);
    download(`v1/files/${id}/content?path=${encodeURIComponent(x.path)}`, x.path.replace(/.*\//s, ''))
      .then(() => null, (why) => why).then((why) => { onDownloadError(why); setBusy(false); });
  };
  return x.kind === 'LINK' ? `${x.path} → ${x.target}`
    : html`<button class="link" disabled=${isBusy} onClick=${save} title="Download">${x.path}</button>`;
}

/** @param {{x: Json, of: Json}} props */
const PartName = ({ x, of }) => html`<a href="#/tasks/${x.id}">${of.pieces ? `piece ${x.name}` : x.name}</a>
  ${x.tree && html`<span class="soft">${` ${count(x.tree.files)} ${x.tree.files === '1' ? 'file' : 'files'}`}</span>`}`;

/** @param {{task: Json}} props */
function FilePages({ task }) {
  const [after, setAfter] = useState(0);
  const [showsAll, setShowsAll] = useState(false);
  const [downloadError, setDownloadError] = useState(null);
  const [page, why] = usePolled(`v1/files/${task.id}?after=${after}`, hasEnded(task.state) ? 30_000 : 5000);
  const rows = [...(page?.files ?? []).filter((/** @type {Json} */ x) => x.kind !== 'FOLDER'), ...page?.parts ?? []];
  /** @type {import('../table.js').Column[]} */
  const columns = [
    ['', (x) => (x.id ? html`<${PartName} x=${x} of=${task} />`
      : html`<${FileName} id=${task.id} x=${x} onDownloadError=${setDownloadError} />`), 'long-text'],
    ['', (x) => (x.id ? x.tree && bytes(x.tree.bytes) : x.kind !== 'LINK' && bytes(x.size)), 'num'],
  ];
  if (!why && !after && !rows.length) return null;
  const isCut = !showsAll && rows.length > shownAtFirst;
  return html`<${Section} title="Files" class="files" more=${html`<span>all of them: coppice get ${task.id}</span>`}>
    <${Trouble} why=${downloadError ?? why} />
    <${Table} columns=${columns} rows=${isCut ? rows.slice(0, shownAtFirst) : rows}
      keyOf=${(/** @type {Json} */ x) => x.id ?? x.path} />
    ${(isCut || after > 0 || page?.next) && html`<footer class="tabs">
      ${after > 0 && html`<button class="link" onClick=${() => setAfter(0)}>First page</button>`}
      ${isCut ? html`<button class="link" onClick=${() => setShowsAll(true)}>Show more</button>`
    : page?.next && html`<button class="link" onClick=${() => setAfter(page.next)}>Next page</button>`}</footer>`}<//>`;
}

/** @param {{task: Json}} props */
export function Files({ task }) {
  const mayHave = task.jobs || (task.spec?.exec && (task.pieces || task.state === 'SUCCEEDED'));
  return mayHave && html`<${FilePages} key="${task.id} ${task.state}" task=${task} />`;
}
