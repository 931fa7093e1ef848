// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The output of a task or service, with search and download.
import { html, useLayoutEffect, useMemo, useRef, useState } from './base.js';
import { download } from './api.js';
import { useServiceOutput, useTaskOutput } from './output_sources.js';
import { Section, Trouble } from './parts.js';
import { patternOf, withMatches } from './terminal.js';
import { count } from './words.js';

/** @typedef {import('./terminal.js').Line} Line */
/** @typedef {import('./words.js').Json} Json */

// Lines are drawn in blocks, and only blocks that have changed are drawn again.
const blockLines = 200;
// If more lines than this match, only the matches near the current one are highlighted.
const maxHighlightedLines = 1000;
// With more lines, the browser lays out only those near the view.
const maxLaidOutLines = 15_000;

/** @param {Line} line @param {RegExp | null} pattern @param {boolean} isCurrent */
function drawLine(line, pattern, isCurrent) {
  const spans = (pattern ? withMatches(line, pattern) : line.spans)
    .map(({ text, style }) => (style ? html`<span class=${style}>${text}</span>` : text));
  return isCurrent ? [html`<span class="current">${spans}</span>`, '\n'] : [...spans, '\n'];
}

/** @param {{lines: Line[], pattern: RegExp | null, current?: number}} props */
function Block({ lines, pattern, current }) {
  const stamps = lines.reduce((n, x) => n + x.stamp, 0);
  const draw = () => (pattern || lines.some((x) => x.spans.some((y) => y.style))
    ? lines.flatMap((x) => drawLine(x, pattern, x.number === current))
    : `${lines.map((x) => x.text).join('\n')}\n`);
  // The browser lays out a block only when it is near the view, and assumes this height until then.
  const style = { containIntrinsicBlockSize: `auto ${1.5 * lines.length}em` };
  return useMemo(() => html`<div style=${style}>${draw()}</div>`, [lines[0], lines.length, stamps, pattern, current]);
}

/** @param {number} line */
const blockOf = (line) => Math.floor(line / blockLines);

/** @param {Line[]} lines */
function inBlocks(lines) {
  /** @type {Map<number, Line[]>} */
  const blocks = new Map();
  for (const x of lines) {
    if (!blocks.get(blockOf(x.number))?.push(x)) blocks.set(blockOf(x.number), [x]);
  }
  return [...blocks];
}

/** Searches the lines for a text, and steps through the matches. @param {Line[]} lines */
function useSearch(lines) {
  const [{ text, from }, set] = useState({ text: '', from: 0 });
  const pattern = useMemo(() => (text ? patternOf(text) : null), [text]);
  const hits = useMemo(() => (pattern ? lines.filter((x) => x.text.search(pattern) >= 0) : []), [lines, pattern]);
  const index = Math.max(0, hits.findIndex((x) => x.number >= from));
  return {
    text, pattern, index, found: hits.length, current: hits.at(index)?.number,
    type: (/** @type {string} */ x) => set({ text: x, from: 0 }),
    step: (/** @type {number} */ n) => set({ text, from: hits.at((index + n) % hits.length)?.number ?? 0 }),
  };
}

/** @typedef {ReturnType<typeof useSearch>} Search */

/** @param {{search: Search}} props */
const SearchField = ({ search: { text, found, index, type, step } }) => html`
  <input type="search" placeholder="Search" aria-label="Search the output" value=${text}
    onInput=${(/** @type {Json} */ e) => type(e.target.value)}
    onKeyDown=${(/** @type {KeyboardEvent} */ e) => e.key === 'Enter' && step(e.shiftKey ? -1 : 1)} />
  ${text && html`<span role="status">${found ? `${count(index + 1)} of ${count(found)}` : 'not found'}</span>
    <button aria-label="Previous match" disabled=${!found} onClick=${() => step(-1)}>↑</button>
    <button aria-label="Next match" disabled=${!found} onClick=${() => step(1)}>↓</button>`}`;

/** Shows the current match, or the end unless the user has scrolled away. @param {{lines: Line[], search: Search}} x */
function Lines({ lines, search: { pattern, found, current } }) {
  const box = useRef();
  const isAtEnd = useRef(true);
  // Uses the event's target, because the last scroll event may arrive after the box was unmounted.
  const onScroll = (/** @type {Json} */ { currentTarget: x }) => {
    isAtEnd.current = x.scrollHeight - x.scrollTop - x.clientHeight < 30;
  };
  useLayoutEffect(() => {
    if (isAtEnd.current && !found) box.current.scrollTop = box.current.scrollHeight;
  }, [lines]);
  useLayoutEffect(() => {
    const match = box.current.querySelector('.current .found');
    if (match) box.current.scrollTop = match.offsetTop - box.current.clientHeight / 2;
  }, [current, pattern]);
  const near = blockOf(current ?? -1);
  const blocks = useMemo(() => inBlocks(lines).map(([n, xs]) => html`<${Block} key=${n} lines=${xs}
    current=${n === near ? current : undefined}
    pattern=${found && (found <= maxHighlightedLines || n === near) ? pattern : null} />`), [lines, pattern, current]);
  return html`<div class="output ${lines.length > maxLaidOutLines ? 'huge' : ''}" ref=${box} onScroll=${onScroll}
      tabindex="0" role="region" aria-label="Output">
    ${lines[0]?.number > 0 && html`<div class="gap">Earlier lines are left out here: the download has them</div>`}
    ${blocks}</div>`;
}

/** @type {Line[]} */
const noLines = [];

/**
 * @param {{title: unknown, shown: import('./output_sources.js').Shown, path: string, file: string,
 *   children?: unknown}} props *path* has the whole output, which is saved as *file*.
 */
function Output({ title, shown: { lines, why }, path, file, children }) {
  const search = useSearch(lines ?? noLines);
  const [saving, setSaving] = useState({ busy: false, why: null });
  const save = () => {
    setSaving({ busy: true, why: null });
    download(path, file).then(() => null, (x) => x).then((x) => setSaving({ busy: false, why: x }));
  };
  return html`<${Section} title=${title} class="log" more=${html`<div class="tools">${children}
      <${SearchField} search=${search} />
      <button disabled=${saving.busy} onClick=${save}>${saving.busy ? 'Downloading…' : 'Download'}</button></div>`}>
    <${Trouble} why=${saving.why ?? why} />
    ${lines?.length ? html`<${Lines} lines=${lines} search=${search} />`
    : !why && html`<p class="empty">${lines ? 'Nothing was written.' : 'Loading…'}</p>`}<//>`;
}

/** @param {{id: string, attempt?: number, isLive?: boolean, title: unknown}} props Attempt 0 is the latest. */
export function TaskOutput({ id, attempt = 0, isLive = false, title }) {
  const path = `v1/tasks/${id}/logs?attempt=${attempt}`;
  return html`<${Output} title=${title} shown=${useTaskOutput(path, isLive)} path=${path}
    file="${id}${attempt ? `-${attempt}` : ''}.log">${isLive && html`<span>live</span>`}<//>`;
}

/** The output of the part that made a run or a distributed job fail. @param {{of?: Json}} props */
export const CauseOutput = ({ of }) => of?.causeId && html`<${TaskOutput} key="${of.causeId} ${of.changedMs}"
  id=${of.causeId} title=${html`Output of <a href="#/tasks/${of.causeId}">${of.causePath || of.causeId}</a>`} />`;

/** @param {{name: string, instance: number, children?: unknown}} props */
export function ServiceOutput({ name, instance, children }) {
  const path = `v1/services/${name}/logs?instance=${instance}`;
  return html`<${Output} title="Output" shown=${useServiceOutput(path)} path=${path}
    file="${name}-${instance}.log">${children}<//>`;
}
