// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Did everything fire, and what fires next?
import { html, useEffect, useRef } from '../base.js';
import { mayChange, usePolled } from '../api.js';
import { Action, CauseRow, Empty, LastRunCells, Mark, Section, Trouble, look } from '../parts.js';
import { date, hasFailed, plural, shownState, spanOf, stateWord, took, until } from '../words.js';

/** @typedef {import('../words.js').Json} Json */

const most = 200;

/// Returns the trigger of a definition; that of a flow has the flow's name.
const triggerOf = ({ trigger, flow }) => trigger ?? { name: flow.name, schedule: flow.trigger, flow: flow.name };

function whenOf({ cron = [], every, at = [], on = [], zone }) {
  const clockwise = [...cron, every && `every ${took(spanOf(every))}`, ...at].filter(Boolean).join(', ');
  const events = on.length > 0 && `on ${on.join(', ')}`;
  return { text: [clockwise, events].filter(Boolean).join('; '), zone: clockwise && zone !== 'UTC' ? zone : '' };
}

/** @param {Json} x */
const doesOf = (x) => (x.flow ? html`<a href="#/flows/${x.flow}">flow ${x.flow}</a>`
  : x.task?.exec?.script ?? x.task?.exec?.argv?.join(' ') ?? x.task?.kind);

/// Returns the outcome of a firing: of its run, of one run per node, or that it was missed.
function outcomeOf(x) {
  if (x.run) return shownState(x.run) ?? 'SUCCEEDED';
  if (x.state) return x.state;
  const states = (x.nodes ?? []).map((y) => y.state);
  if (!states.length) return 'MISSED';
  return states.find(hasFailed) ?? states[0];
}

const Past = ({ name }) => {
  const [reply] = usePolled(`v1/triggers/${name}/history?limit=12`, 15_000);
  const past = [...(reply?.firings ?? [])].reverse();
  return html`<span class="runs">${past.map((x) => {
    const outcome = outcomeOf(x);
    const missed = outcome === 'MISSED';
    const note = x.run?.cause ?? x.note;
    return html`<a key=${x.dueMs} class=${missed ? 'bad' : look(outcome)} href=${x.run ? `#/tasks/${x.run.id}` : null}
      title="${date(x.dueMs)}: ${missed ? 'missed' : stateWord(outcome)}${note ? `: ${note}` : ''}"
      style=${{ height: missed ? '20px' : '12px' }}></a>`;
  })}</span>`;
};

/** @param {{item: Json, isNamed?: boolean, again: () => void}} props */
function Row({ item, isNamed, again }) {
  const { definition, nextMs, trouble, last } = item;
  const backlog = Number(item.backlog ?? 0);
  const row = useRef();
  useEffect(() => { if (isNamed) row.current.scrollIntoView({ block: 'center' }); }, [isNamed]);
  const trigger = triggerOf(definition);
  const { name, schedule = {} } = trigger;
  const when = whenOf(schedule);
  const path = `v1/triggers/${name}`;
  const next = Number(nextMs) ? html`<span title=${date(nextMs)}>${until(nextMs)}</span>`
    : html`<span class="soft">${trouble ? '' : 'on its event'}</span>`;
  return html`<tr ref=${row} aria-current=${isNamed ? 'true' : null}>
    <td><b>${name}</b>${trouble && html`<div class="soft">${trouble}</div>`}
      ${backlog > 0 && html`<div class="soft">${plural(backlog, 'event')} in its backlog</div>`}</td>
    <td class="wide soft">${definition.owner}</td>
    <${LastRunCells} last=${last} href=${last?.id && `#/tasks/${last.id}`} />
    <td class="whole"><code>${when.text}</code> <span class="soft">${when.zone}</span></td>
    <td class="soft cut">${doesOf(trigger)}</td>
    <td class="wide soft whole">${schedule.where || 'any node'}</td>
    <td><${Past} name=${name} /></td>
    <td class="whole">${definition.paused ? html`<span class="state"><${Mark} state="off" />paused</span>` : next}</td>
    <td class="buttons">
      ${mayChange(definition) && (definition.paused
    ? html`<${Action} name="Resume" path="${path}/resume" done=${again}
        what="It is due again from now on, and fires for the events in its backlog." />
      ${backlog > 0 && html`<${Action} name="Discard and resume" path="${path}/resume?discard=true" done=${again}
        what="It drops the ${plural(backlog, 'event')} in its backlog, and is due again from now on." />`}`
    : html`<${Action} name="Pause" path="${path}/pause" done=${again}
        what="It does not start anything until it is resumed. Emitted events wait in its backlog." />`)}
      <${Action} name="Fire" path="${path}/fire" done=${again} what="It fires once now, in addition to its schedule." />
    </td></tr><${CauseRow} of=${last} columns=${11} />`;
}

/** @param {{items: Json[], isNamed?: (x: Json) => boolean, again: () => void}} props */
const Table = ({ items, isNamed, again }) => html`
  <div class="wrap"><table><thead><tr><th>Trigger</th><th class="wide">Owner</th>
    <th>Last run</th><th>Started</th><th class="num">Took</th>
    <th>When</th><th>Does</th><th class="wide">Where</th><th>Last firings</th><th>Next</th><th></th>
  </tr></thead>
  <tbody>${items.map((x) => html`
    <${Row} key=${triggerOf(x.definition).name} item=${x} isNamed=${isNamed?.(x)} again=${again} />`)}</tbody>
  </table></div>`;

/** The triggers that start a flow, or that have its name. @param {{flow: string}} props */
export function Schedule({ flow }) {
  const [reply, why, again] = usePolled('v1/triggers', 5000);
  const items = (reply?.triggers ?? []).filter((/** @type {Json} */ x) => {
    const trigger = triggerOf(x.definition);
    return (trigger.flow || trigger.name) === flow;
  });
  return html`<${Trouble} why=${why} />${reply && html`<${Section} title="Schedule">${items.length
    ? html`<${Table} items=${items.slice(0, most)} again=${again} />`
    : html`<${Empty}>No trigger starts it.<//>`}<//>`}`;
}

/** @param {Json[]} all */
function summaryOf(all) {
  const due = all.filter((x) => !x.definition.paused && Number(x.nextMs)).sort((a, b) => a.nextMs - b.nextMs)[0];
  const paused = all.filter((x) => x.definition.paused).length;
  const next = due ? `The next one is ${triggerOf(due.definition).name}, ${until(due.nextMs)}.`
    : 'None is due at a known time.';
  const bad = all.filter((x) => hasFailed(x.last?.state) || x.last?.state === 'SKIPPED').length;
  return [bad && `${plural(bad, 'trigger')} failed or missed last time.`, next, paused && `${paused} paused.`]
    .filter(Boolean).join(' ');
}

/** @param {{name: string}} props The trigger to point out, even if the list is too long for it. */
export function Triggers({ name }) {
  const [reply, why, again] = usePolled('v1/triggers', 5000);
  /** @type {Json[]} */
  const all = reply?.triggers ?? [];
  const isNamed = (/** @type {Json} */ x) => triggerOf(x.definition).name === name;
  return html`<main><${Trouble} why=${why} />
    ${all.length > 0 && html`<section class="why"><p>${summaryOf(all)}</p></section>`}
    <${Section} title="Triggers" more=${html`<span>tall and red: missed</span>`}>
      ${reply && !all.length && html`<${Empty}>There are none. 'coppice apply FILE' defines them.<//>`}
      <${Table} items=${all.filter((x, i) => i < most || isNamed(x))} isNamed=${isNamed} again=${again} />
      ${all.length > most && html`<p class="empty">and more: 'coppice trigger list' lists all</p>`}<//></main>`;
}
