// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The buttons for actions, and the one dialog that confirms them. The dialog keeps what its button offered at the
// moment of the click, whatever happens to the page.
import { html, useEffect, useLayoutEffect, useRef, useState } from './base.js';
import { act, isRefusal, may, newKey, notify, reload } from './api.js';
import { Trouble } from './parts.js';

/** @typedef {import('./words.js').Json} Json */
/** @typedef {Record<string, string>} Values The fields that the user has changed, by name. */

/**
 * @typedef {object} Field
 * @property {string} name @property {string} label @property {string} [value] @property {string} [hint]
 * @property {'text' | 'lines' | 'flag'} [type] @property {boolean} [required] @property {boolean} [disabled]
 * @property {(value: string) => string} [check] Returns what is wrong with a value.
 * @property {boolean} [afterConflict] It appears once the server has answered 409.
 */

/**
 * @typedef {object} Plan What an action does.
 * @property {(string | false | undefined)[]} [what] Sentences that name its effects, and what is lost.
 * @property {string} [path] @property {string} [method] @property {Json} [body]
 * @property {string} [version] The server refuses the action if its object has another one.
 * @property {Field[]} [fields] @property {(values: Values) => Plan} [request] Overrides by the fields' values.
 * @property {() => Promise<Plan>} [preview] Overrides that the server must be asked for.
 * @property {boolean} [isPointless] There is nothing to do.
 * @property {(reply: Json) => string | void} [done] Returns what the user should know.
 */

/** @typedef {Plan & {name: string, danger?: boolean, role?: string}} Offer *role* is the lowest that sees it. */

/** @type {(x: Offer) => void} */
let open = () => {};

/** @param {Offer} offer */
export const Action = (offer) => may(offer.role ?? 'MEMBER') && html`
  <button class=${offer.danger ? 'danger' : ''} onClick=${() => open(offer)}>${offer.name}</button>`;

/** @param {{field: Field, value: string, onChange: (x: string) => void}} props */
function Input({ field, value, onChange }) {
  const onInput = (/** @type {{target: HTMLInputElement}} */ { target }) => {
    target.setCustomValidity(field.check?.(target.value) ?? '');
    onChange(field.type === 'flag' ? (target.checked ? 'true' : '') : target.value);
  };
  const { name, label, hint, required, disabled } = field;
  const common = { name, required, disabled, onInput, placeholder: hint };
  if (field.type === 'flag') {
    return html`<label class="flag"><input type="checkbox" checked=${Boolean(value)} ...${common} />${label}</label>`;
  }
  return html`<label><span>${label}</span>
    <${field.type === 'lines' ? 'textarea' : 'input'} value=${value} ...${common} /></label>`;
}

/** @param {{offer: Offer, onClose: () => void}} props */
function Confirmation({ offer, onClose }) {
  const box = useRef();
  const [key] = useState(newKey);
  const [plan, setPlan] = useState(offer.preview ? null : offer);
  const [values, setValues] = useState(/** @type {Values} */ ({}));
  const [state, set] = useState(/** @type {Json} */ ({}));
  useLayoutEffect(() => box.current.showModal(), []);
  useEffect(() => {
    offer.preview?.().then((x) => setPlan({ ...offer, ...x }), (why) => set({ why }));
  }, []);
  const fields = (plan?.fields ?? []).filter((x) => !x.afterConflict || state.hadConflict);
  const go = async (/** @type {Event} */ event) => {
    event.preventDefault();
    const changed = fields.filter((x) => Object.hasOwn(values, x.name) && values[x.name] !== (x.value ?? ''))
      .map((x) => [x.name, values[x.name]]);
    const { path = '', done, ...rest } = { ...plan, ...plan?.request?.(Object.fromEntries(changed)) };
    set({ ...state, why: null, isBusy: true });
    try {
      const reply = await act({ ...rest, path, key });
      box.current?.close();
      notify(done?.(reply) || reply.warning || null);
    } catch (/** @type {any} */ why) {
      const isUnsure = state.isUnsure || (!isRefusal(why) && why.status !== 503);
      set({ why, isUnsure, hadConflict: state.hadConflict || why.status === 409 });
    }
    reload();
  };
  return html`<dialog ref=${box} aria-label=${offer.name} onClose=${onClose}><form onSubmit=${go}>
    ${plan ? plan.what?.map((x) => x && html`<p>${x}</p>`) : !state.why && html`<p class="soft">Loading…</p>`}
    <fieldset disabled=${state.isUnsure}>${fields.map((x) => html`<${Input} key=${x.name} field=${x}
      value=${values[x.name] ?? x.value ?? ''}
      onChange=${(/** @type {string} */ value) => setValues((old) => ({ ...old, [x.name]: value }))} />`)}</fieldset>
    <${Trouble} why=${state.why} />
    ${state.isUnsure && html`<p class="soft">
      Your first request may have taken effect. Repeating it unchanged is safe.</p>`}
    <footer><button type="button" onClick=${() => box.current.close()}>Leave it</button>
      <button class="go ${offer.danger ? 'danger' : ''}"
        disabled=${!plan || plan.isPointless || state.isBusy || state.why?.status === 412}>${offer.name}</button>
    </footer></form></dialog>`;
}

export function Dialog() {
  const [offer, set] = useState(/** @type {Offer | null} */ (null));
  useLayoutEffect(() => {
    open = set;
    const close = () => set(null);
    addEventListener('hashchange', close);
    return () => removeEventListener('hashchange', close);
  }, []);
  return offer && html`<${Confirmation} offer=${offer} onClose=${() => set(null)} />`;
}
