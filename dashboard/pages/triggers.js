// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Did everything fire, and what fires next?
import { html } from '../base.js';
import { usePolled } from '../api.js';
import { Action, Empty, Mark, Section, Trouble, look } from '../parts.js';
import { date, shownState, spanOf, stateWord, took, until } from '../words.js';

const most = 200;

/// Returns the trigger of a definition; that of a flow has the flow's name.
const triggerOf = ({ trigger, flow }) => trigger ?? { name: flow.name, schedule: flow.trigger, flow: flow.name };

function whenOf({ cron = [], every, at = [], on = [], zone }) {
  const clockwise = [...cron, every && `every ${took(spanOf(every))}`, ...at].filter(Boolean).join(', ');
  const events = on.length > 0 && `on ${on.join(', ')}`;
  return { text: [clockwise, events].filter(Boolean).join('; '), zone: clockwise && zone !== 'UTC' ? zone : '' };
}

const doesOf = (x) => (x.flow ? `flow ${x.flow}` : x.task?.exec?.script ?? x.task?.exec?.argv?.join(' ')
  ?? x.task?.kind);

/// Returns the outcome of a firing: of its run, of one run per node, or that it was missed.
function outcomeOf(x) {
  if (x.run) return shownState(x.run) ?? 'SUCCEEDED';
  if (x.state) return x.state;
  const states = (x.nodes ?? []).map((y) => y.state);
  if (!states.length) return 'MISSED';
  return states.find((y) => ['FAILED', 'TIMED_OUT'].includes(y)) ?? states[0];
}

const Past = ({ name }) => {
  const [reply] = usePolled(`v1/triggers/${name}/history?limit=12`, 15_000);
  const past = [...(reply?.firings ?? [])].reverse();
  return html`<span class="runs">${past.map((x) => {
    const outcome = outcomeOf(x);
    const missed = outcome === 'MISSED';
    return html`<a key=${x.dueMs} class=${missed ? 'bad' : look(outcome)} href=${x.run ? `#/tasks/${x.run.id}` : null}
      title="${date(x.dueMs)}: ${missed ? 'missed' : stateWord(outcome)}${x.note ? `: ${x.note}` : ''}"
      style=${{ height: missed ? '20px' : '12px' }}></a>`;
  })}</span>`;
};

function Row({ item, again }) {
  const { definition, nextMs, trouble } = item;
  const trigger = triggerOf(definition);
  const { name, schedule = {} } = trigger;
  const when = whenOf(schedule);
  const path = `v1/triggers/${name}`;
  const next = Number(nextMs) ? html`<span title=${date(nextMs)}>${until(nextMs)}</span>`
    : html`<span class="soft">${trouble ? '' : 'on its event'}</span>`;
  return html`<tr><td><b>${name}</b>${trouble && html`<div class="soft">${trouble}</div>`}</td>
    <td class="whole"><code>${when.text}</code> <span class="soft">${when.zone}</span></td>
    <td class="soft cut">${doesOf(trigger)}</td>
    <td class="wide soft whole">${schedule.where || 'any node'}</td>
    <td><${Past} name=${name} /></td>
    <td class="whole">${definition.paused ? html`<span class="state"><${Mark} state="off" />paused</span>` : next}</td>
    <td class="buttons">
      ${definition.paused
    ? html`<${Action} name="Resume" path="${path}/resume" done=${again} what="It is due again from now on." />`
    : html`<${Action} name="Pause" path="${path}/pause" done=${again}
        what="It does not start anything until it is resumed." />`}
      <${Action} name="Fire" path="${path}/fire" done=${again} what="It fires once now, in addition to its schedule." />
    </td></tr>`;
}

function summaryOf(all) {
  const due = all.filter((x) => !x.definition.paused && Number(x.nextMs)).sort((a, b) => a.nextMs - b.nextMs)[0];
  const paused = all.filter((x) => x.definition.paused).length;
  const next = due ? `The next one is ${triggerOf(due.definition).name}, ${until(due.nextMs)}.`
    : 'None is due at a known time.';
  return paused ? `${next} ${paused} paused.` : next;
}

export function Triggers() {
  const [reply, why, again] = usePolled('v1/triggers', 5000);
  const all = reply?.triggers ?? [];
  return html`<main><${Trouble} why=${why} />
    ${all.length > 0 && html`<section class="why"><p>${summaryOf(all)}</p></section>`}
    <${Section} title="Triggers" more=${html`<span>tall and red: missed</span>`}>
      ${reply && !all.length && html`<${Empty}>There are none. 'coppice apply FILE' defines them.<//>`}
      <div class="wrap"><table><thead><tr><th>Trigger</th><th>When</th><th>Does</th><th class="wide">Where</th>
        <th>Last firings</th><th>Next</th><th></th></tr></thead>
      <tbody>${all.slice(0, most).map((x) => html`
        <${Row} key=${triggerOf(x.definition).name} item=${x} again=${again} />`)}</tbody></table></div>
      ${all.length > most && html`<p class="empty">and more: 'coppice trigger list' lists all</p>`}<//></main>`;
}
