// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Terminal, patternOf, withMatches } from '../../dashboard/terminal.js';

function linesOf(...chunks) {
  const x = new Terminal();
  chunks.forEach((y) => x.write(Buffer.from(y)));
  return x.lines();
}

const drawSpans = (spans) => spans.map((x) => (x.style ? `{${x.style}|${x.text}}` : x.text)).join('');
const draw = (lines) => lines.map((x) => drawSpans(x.spans)).join('\n');

const cases = {
  'plain text': [['a\n\nb\n', 'a\n\nb'], ['a\r\nb', 'a\nb'], ['\tä€😀', '\tä€😀'], ['', '']],
  'colours': [
    ['\x1b[1;31mno\x1b[22m,\x1b[m yes', '{in red bold|no}{in red|,} yes'],
    ['\x1b[92ma\nb\x1b[39mc', '{in green|a}\n{in green|b}c'],
    ['\x1b[38;5;33ma\x1b[38;2;255;200;0;4mb\x1b[24;38:2::200:0:200mc', '{in blue|a}{in yellow under|b}{in magenta|c}'],
    ['\x1b[7;32ma\x1b[0;41;37mb\x1b(B\x1b[m\x0fc', '{on green|a}{on red|b}c'],
  ],
  'no colour hides text': [
    ['\x1b[8ma\x1b[30mb\x1b[97mc\x1b[31;41md', 'a{in grey|b}c{on red|d}'],
    ['\x1b[38;5;999999ma\x1b[0;38;2mb\x1b[0;38mc', 'a{in grey|b}c'],
  ],
  'progress bars': [
    ['10%\r20%\r100%\ndone', '100%\ndone'], ['long text\rnew', 'newg text'], ['long text\rnew\x1b[K', 'new'],
    ['long\x1b[2K\x1b[1Gnew', 'new'], ['abcd\x1b[2D\x1b[1K', '   d'], ['|\b/\b-', '-'], ['😀😀\rx', 'x😀'],
    ['a 0\nb 0\n\x1b[2Aa 1\nb 1\n', 'a 1\nb 1'], ['a\nb\nc\x1b[2F\x1b[Jx', 'x'], ['a\x1b[2Cb', 'a  b'],
    ['\x1b[31mold\r\x1b[32mn', '{in green|n}{in red|ld}'],
  ],
  'titles, links and modes do nothing': [
    ['\x1b]0;title\x07a', 'a'], ['\x1b]8;;javascript:x\x1b\\a\x1b]8;;\x1b\\', 'a'], ['\x1b[?25la\x1b[>4;1mb', 'ab'],
    ['a\n\x1b[2J\x1b[H\x1bcb\x07', 'a\nb'], ['<b onclick="x">&lt;', '<b onclick="x">&lt;'],
  ],
  'broken sequences swallow nothing': [
    ['\x1b]0;open\nnext', '\\x1b]0;open\nnext'], ['\x1b[31\nnext', '\\x1b[31\nnext'], ['\x1b\x1b[1ma', '\\x1b{bold|a}'],
    [`\x1b[${'1'.repeat(70)}m`, `\\x1b[${'1'.repeat(70)}m`], ['\0\x9b\u202e', '\\x00\\x9b\\x202e'],
    [[0x61, 0xff, 0xe2, 0x82, 0x62], 'a\ufffd\ufffdb'],
  ],
  'the cursor stays on the screen': [
    ['a\x1b[999999999Bb\x1b[999999999Ac', 'abc'], ['\x1b[99999999999999999999Ca', `${' '.repeat(300)}a`],
    ['\b\x1b[9Da', 'a'],
  ],
};

for (const [name, pairs] of Object.entries(cases)) {
  test(`${name}, wherever the output is cut`, () => {
    for (const [written, shown] of pairs) {
      const bytes = Buffer.from(written);
      assert.equal(draw(linesOf(...[...bytes].map((x) => [x]))), shown);
      for (let at = 0; at <= bytes.length; ++at) {
        assert.equal(draw(linesOf(bytes.subarray(0, at), bytes.subarray(at))), shown);
      }
    }
  });
}

test('only lines that changed get a new stamp', () => {
  const x = new Terminal();
  x.write(Buffer.from('done\n10%'));
  const before = x.lines();
  x.write(Buffer.from('\r20%'));
  assert.deepEqual(x.lines().map((y, i) => y.stamp === before[i].stamp), [true, false]);
});

test('nothing carries over a gap', () => {
  const x = new Terminal();
  x.write(Buffer.from('\x1b[31mbefore\x1b[3'));
  x.gap('left out');
  x.write(Buffer.from('2m\x1b[9A after'));
  assert.equal(draw(x.lines()), '{in red|before}\n{gap|left out}\n2m after');
});

test('floods keep their end, in bounded space', () => {
  for (const unit of ['\n', 'a line\n', 'x', '\x1b[31ma\x1b[32mb', '\x1b[300Cx\n', '\x1b[2K\x1b[300Cx', '\x1b]']) {
    const lines = linesOf(unit.repeat(300_000 / unit.length), '\n\x1b[mthe end');
    assert.equal(lines.at(-1).text, 'the end');
    assert.ok(lines.flatMap((x) => x.spans).filter((x) => x.style).length < 50_000, JSON.stringify(unit));
    assert.ok(lines.reduce((n, x) => n + x.text.length, 0) < 2_500_000, JSON.stringify(unit));
    assert.ok(lines.every((x, i) => x.number === lines[0].number + i && x.text.length <= 40_000));
  }
  const empty = linesOf('\n'.repeat(800_000));
  assert.ok(empty.length < 750_000 && empty.at(-1).number === 799_999);
});

test('a MiB of short lines is kept whole', () => {
  assert.equal(linesOf('1\n'.repeat(2 ** 19))[0].number, 0);
});

test('search takes its text literally, in any case and across colours', () => {
  const [line] = linesOf('a.\x1b[31mB a.b\x1b[m axb (');
  assert.equal(drawSpans(withMatches(line, patternOf('a.b'))), '{found|a.}{found|B}{in red| }{found|a.b} axb (');
  assert.equal(drawSpans(withMatches(line, patternOf('('))), 'a.{in red|B a.b} axb {found|(}');
});
