// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Turns the output of a program into lines of styled text, as a terminal would. Pure, and it makes no markup: a
// style is a list of class names from this file. Time and memory are bounded, whatever the program writes.
import { visible } from './words.js';

/** @typedef {{text: string, style: string}} Span */
/** @typedef {{number: number, stamp: number, text: string, spans: Span[]}} Line `stamp` changes with the content. */
/** @typedef {{characters: string[], styles: string[], line: Line | null}} Row A line that may still change. */
/** @typedef {{ink?: string, paper?: string, bold?: boolean, faint?: boolean, italic?: boolean, under?: boolean,
 *   inverse?: boolean}} Pen */

// Limits for cursor movement: how many rows it can go up, and how many columns it can go right without writing.
const screen = { rows: 50, columns: 300 };
// A longer line continues on the next one, and further colours of a line are ignored.
const maxLineLength = 10_000;
const maxSpansPerLine = 500;
// The oldest lines are dropped once the total `costOf` the history exceeds this.
const maxHistoryCost = 2_200_000;

/** Estimates the work of showing a line. A MiB of plain lines fits, even of one character each. @param {Line} x */
const costOf = (x) => 3 + x.text.length + 100 * x.spans.filter((y) => y.style).length;

/* eslint-disable no-control-regex */
// A control sequence with its parameters and command; a title, link or other string; any other escape sequence.
const sequence = new RegExp('\x1b(?:\\[([0-?]{0,64})[ -/]{0,4}([@-~])'
  + '|[\\]PX^_][^\x07\x1b\n]{0,2048}(?:\x07|\x1b\\\\)|[ -/]{1,4}[0-~]|[0-OQ-WYZ\\\\`-~])', 'y');
// An incomplete escape sequence at the end of the text.
const unfinished = /\x1b(?:\[[0-?]{0,64}[ -/]{0,4}|[\]PX^_][^\x07\x1b\n]{0,2048}\x1b?|[ -/]{0,4})$/y;
/* eslint-enable no-control-regex */

// Black and white become colours that can be read in both themes.
const hues = ['grey', 'red', 'green', 'yellow', 'blue', 'magenta', 'cyan', 'plain'];

/** Returns the entry of `hues` that is closest to a colour. @param {number[]} rgb */
function hueOfRgb(rgb) {
  const [lowest, highest] = [Math.min(...rgb), Math.max(...rgb)];
  if (!(highest - lowest > 40)) return highest > 190 ? 'plain' : 'grey';
  return hues[rgb.reduce((n, x, i) => (x > (lowest + highest) / 2 ? n + (1 << i) : n), 0)];
}

/** @param {number} n One of the 256 colours of xterm. */
function hueOfIndex(n) {
  if (n < 16) return hues[n % 8];
  if (n > 231) return n > 250 ? 'plain' : 'grey';
  return hueOfRgb([36, 6, 1].map((x) => 51 * (Math.floor((n - 16) / x) % 6)));
}

/** Takes the arguments of "38" or "48" from *codes*. @param {number[]} codes */
function takeHue(codes) {
  const form = codes.shift();
  if (form === 5) return hueOfIndex(codes.shift() ?? 0);
  return form === 2 ? hueOfRgb(codes.splice(0, 3)) : undefined;
}

/** Style changes by SGR code. Blinking and concealed text are ignored on purpose. @type {Record<number, Pen>} */
const penChanges = {
  1: { bold: true }, 2: { faint: true }, 3: { italic: true }, 4: { under: true }, 7: { inverse: true },
  22: { bold: false, faint: false }, 23: { italic: false }, 24: { under: false }, 27: { inverse: false },
  39: { ink: undefined }, 49: { paper: undefined },
};

/** @param {Pen} before @param {string} parameters Parameters of an SGR ("m") sequence. @returns {Pen} */
function changePen(before, parameters) {
  let pen = { ...before };
  // "38:2::R:G:B" has an empty field that "38;2;R;G;B" lacks.
  const codes = parameters.replaceAll('::', ':').replace(/\b4:[1-5]/g, '4').split(/[;:]/).map(Number);
  for (let code = codes.shift(); code !== undefined; code = codes.shift()) {
    const tens = code % 10 < 8 ? Math.floor(code / 10) : 0;
    if (code === 0) pen = {};
    else if (code === 38) pen.ink = takeHue(codes);
    else if (code === 48) pen.paper = takeHue(codes);
    else if (code === 58) takeHue(codes);
    else if (tens === 3 || tens === 9) pen.ink = hues[code % 10];
    else if (tens === 4 || tens === 10) pen.paper = hues[code % 10];
    else Object.assign(pen, penChanges[code]);
  }
  return pen;
}

/** Returns CSS classes. Text with a background keeps the default colour, so it stays readable. @param {Pen} x */
function styleOf(x) {
  const paper = x.inverse ? x.ink ?? 'plain' : x.paper;
  const ink = x.ink ?? (x.faint ? 'grey' : 'plain');
  const colour = paper ? `on ${paper}` : ink !== 'plain' && `in ${ink}`;
  return [colour, x.bold && 'bold', x.italic && 'italic', x.under && 'under'].filter(Boolean).join(' ');
}

/** @param {Row} row @returns {Span[]} */
function spansOf({ characters, styles }) {
  const spans = [];
  for (let from = 0, to = 0; from < characters.length; from = to) {
    while (to < characters.length && styles[to] === styles[from]) ++to;
    if (spans.length === maxSpansPerLine) to = characters.length;
    spans.push({ text: visible(characters.slice(from, to).join('')), style: styles[from] });
  }
  return spans;
}

/** @returns {Row} */
const emptyRow = () => ({ characters: [], styles: [], line: null });

export class Terminal {
  /** Lines that have left the screen. @type {Line[]} */
  #history = [];
  #historyCost = 0;
  #rows = [emptyRow()];
  /** Number of the first row, counted from the first line. */
  #top = 0;
  #cursor = { row: 0, column: 0 };
  /** @type {Pen} */
  #pen = {};
  #style = '';
  #decoder = new TextDecoder();
  #unfinished = '';
  #stamps = 0;

  /** Processes output, which may end inside a character or escape sequence. @param {Uint8Array} bytes */
  write(bytes) {
    const text = this.#unfinished + this.#decoder.decode(bytes, { stream: true });
    this.#unfinished = '';
    for (let at = 0; at < text.length;) {
      at = text[at] === '\x1b' ? this.#escape(text, at) : this.#character(text, at);
    }
    let dropped = 0;
    while (this.#historyCost > maxHistoryCost) this.#historyCost -= costOf(this.#history[dropped++]);
    this.#history.splice(0, dropped);
  }

  /** Inserts a line that marks missing output, and resets the decoder and style. @param {string} text */
  gap(text) {
    this.#decoder = new TextDecoder();
    this.#unfinished = '';
    this.#cursor = { row: this.#rows.length - 1, column: 0 };
    if (this.#rows[this.#cursor.row].characters.length) this.#lineFeed();
    this.#style = 'gap';
    [...text].forEach((x) => this.#put(x));
    this.#lineFeed();
    while (this.#rows.length > 1) this.#scroll();
    this.#pen = {};
    this.#style = '';
  }

  /** Returns the last lines. The number of the first says how many were dropped. @returns {Line[]} */
  lines() {
    const rows = this.#rows.at(-1)?.characters.length ? this.#rows : this.#rows.slice(0, -1);
    return this.#history.concat(rows.map((_, i) => this.#lineAt(i)));
  }

  /** @param {number} index */
  #lineAt(index) {
    const row = this.#rows[index];
    if (row.line) return row.line;
    const spans = spansOf(row);
    row.line = { number: this.#top + index, stamp: ++this.#stamps, text: spans.map((x) => x.text).join(''), spans };
    return row.line;
  }

  /** @param {string} text @param {number} at @returns {number} Where to go on. */
  #character(text, at) {
    const x = String.fromCodePoint(text.codePointAt(at) ?? 0);
    if (x === '\n') this.#lineFeed();
    else if (x === '\r') this.#cursor.column = 0;
    else if (x === '\b') this.#cursor.column = Math.max(0, this.#cursor.column - 1);
    // A terminal shows nothing for the bell and the shifts, which 'tput sgr0' writes.
    else if (!'\x07\x0e\x0f'.includes(x)) this.#put(x);
    return at + x.length;
  }

  /** @param {string} text @param {number} at @returns {number} Where to go on. */
  #escape(text, at) {
    sequence.lastIndex = at;
    unfinished.lastIndex = at;
    const [whole, parameters, command] = sequence.exec(text) ?? [];
    if (command && !/[<-?]/.test(parameters)) this.#runControlSequence(command, parameters);
    if (whole) return at + whole.length;
    if (!unfinished.test(text)) return this.#character(text, at);
    this.#unfinished = text.slice(at);
    return text.length;
  }

  /** Handles colours, cursor movement and erasing. @param {string} command @param {string} parameters */
  #runControlSequence(command, parameters) {
    const n = parseInt(parameters, 10) || 0;
    const steps = n || 1;
    const { row, column } = this.#cursor;
    switch (command) {
      case 'A': return this.#move(row - steps, column);
      case 'B': return this.#move(row + steps, column);
      case 'C': return this.#move(row, column + steps);
      case 'D': return this.#move(row, column - steps);
      case 'E': return this.#move(row + steps, 0);
      case 'F': return this.#move(row - steps, 0);
      case 'G': return this.#move(row, steps - 1);
      case 'J': return n === 0 ? this.#eraseBelow() : undefined;
      case 'K': return this.#eraseInRow(n);
      case 'm': return this.#changePen(parameters);
      default: return undefined;
    }
  }

  /** @param {string} parameters */
  #changePen(parameters) {
    this.#pen = changePen(this.#pen, parameters);
    this.#style = styleOf(this.#pen);
  }

  /** @param {number} row @param {number} column */
  #move(row, column) {
    this.#cursor = {
      row: Math.max(0, Math.min(row, this.#rows.length - 1)), column: Math.max(0, Math.min(column, screen.columns)),
    };
  }

  /** @param {number} part 0: from the cursor on; 1: up to the cursor; 2: all. */
  #eraseInRow(part) {
    const row = this.#rows[this.#cursor.row];
    if (part > 0) this.#move(this.#cursor.row, this.#cursor.column);
    const { column } = this.#cursor;
    row.line = null;
    if (part === 1) {
      row.characters.fill(' ', 0, column + 1);
      row.styles.fill('', 0, column + 1);
    } else {
      row.characters.splice(part ? 0 : column);
      row.styles.splice(part ? 0 : column);
    }
  }

  #eraseBelow() {
    this.#eraseInRow(0);
    this.#rows.splice(this.#cursor.row + 1);
  }

  /** @param {string} character */
  #put(character) {
    if (this.#cursor.column === maxLineLength) this.#lineFeed();
    const row = this.#rows[this.#cursor.row];
    const column = this.#cursor.column++;
    while (row.characters.length < column) {
      row.characters.push(' ');
      row.styles.push('');
    }
    row.characters[column] = character;
    row.styles[column] = this.#style;
    row.line = null;
  }

  #lineFeed() {
    this.#cursor.column = 0;
    if (++this.#cursor.row === this.#rows.length) this.#rows.push(emptyRow());
    if (this.#rows.length > screen.rows) this.#scroll();
  }

  #scroll() {
    const line = this.#lineAt(0);
    this.#history.push(line);
    this.#historyCost += costOf(line);
    this.#rows.shift();
    ++this.#top;
    --this.#cursor.row;
  }
}

/** Returns a pattern that finds *text* in any case. @param {string} text */
export const patternOf = (text) => new RegExp(text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'), 'gi');

/**
 * Returns the spans of a line, cut so that the first matches of *pattern* have the style "found".
 * @param {Line} line @param {RegExp} pattern @returns {Span[]}
 */
export function withMatches(line, pattern) {
  const edges = [...line.text.matchAll(pattern)].slice(0, 20).flatMap((x) => [x.index, x.index + x[0].length]);
  const out = [];
  let edge = 0;
  let at = 0;
  for (const { text, style } of line.spans) {
    for (const end = at + text.length; at < end;) {
      while (edges[edge] <= at) ++edge;
      const to = Math.min(end, edges[edge] ?? end);
      out.push({ text: line.text.slice(at, to), style: edge % 2 ? 'found' : style });
      at = to;
    }
  }
  return out;
}
