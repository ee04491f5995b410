// Draws the history of masters: a lane for each node, a bar for each epoch, and a band for each period without a master.

import { $, h, s } from './console.dom.js';
import { duration, list, moment } from './console.text.js';

const LANE = 30;
const AXIS = 24;
const LABEL = 160;
const LETTER = 8;
const NARROWEST_BAND = 3;
const DOT = 11;
const SHOWN_AT_LEAST = 6;
const MINUTE = 60_000;
const STEPS = [1, 5, 10, 15, 30, 60, 120, 240, 480, 720, 1440, 2880, 10_080].map(minutes => minutes * MINUTE);

/**
 * Converts the history into terms of masters and gaps between the terms.
 *
 * @param {object} report the endpoint's report
 * @param {number} now the time by the node's clock, in milliseconds like all timestamps here
 * @return {{terms: object[], gaps: object[], groups: object[]}} terms and gaps have begin and end; the current term ends now
 */
export function mastership(report, now) {
  const terms = [];
  const gaps = [];
  report.history.forEach((change, i) => {
    const begin = Date.parse(change.since);
    if (i > 0 && change.gapMillis > 0) {
      gaps.push({ begin: begin - change.gapMillis, end: begin, cause: change.cause, epoch: change.epoch });
    }
    const next = report.history[i + 1];
    const end = next ? Math.max(begin, Date.parse(next.since) - (next.gapMillis ?? 0)) : null;
    terms.push({ ...change, begin, end });
  });
  const last = terms.at(-1);
  if (last && last.end === null) {
    const over = report.masterless ? Math.max(last.begin, Date.parse(report.masterless.since)) : now;
    last.end = over;
    last.ongoing = !report.masterless;
  }
  if (report.masterless) {
    gaps.push({ begin: Date.parse(report.masterless.since), end: now, ongoing: true });
  }
  return { terms, gaps, groups: report.groups ?? [] };
}

/**
 * Renders the history in the width that its container had in the previous rendering.
 *
 * @param {string} [span] the seconds to show, or 'all'; by default the last changes
 */
export function timeline(history, members, span, now) {
  const width = $('timeline')?.clientWidth;
  return h(
    'div',
    { id: 'timeline', class: 'timeline' },
    width > 0 &&
      drawing(
        history,
        members.map(node => node.id),
        beginOf(span, history.terms, now),
        now,
        width,
      ),
  );
}

/** Returns the first timestamp to show. */
function beginOf(span, terms, now) {
  if (Number(span) > 0) {
    return now - Number(span) * 1000;
  }
  const first = (span === 'all' ? terms : terms.slice(-SHOWN_AT_LEAST))[0]?.begin ?? now;
  // Add a margin, so that the start of the first bar is visible.
  return Math.min(now - 2 * MINUTE, first - (now - first) * 0.04);
}

function drawing({ terms, gaps, groups }, members, begin, now, width) {
  const lanes = [...new Set([...members, ...terms.filter(term => term.end >= begin).map(term => term.node)])].sort();
  const height = lanes.length * LANE + AXIS;
  const left = Math.min(Math.max(0, ...lanes.map(node => node.length)) * LETTER + 16, LABEL, width / 4);
  const x = at => left + (width - left - 4) * Math.max(0, Math.min(1, (at - begin) / (now - begin)));
  const y = node => lanes.indexOf(node) * LANE;
  return s(
    'svg',
    { width, height, viewBox: `0 0 ${width} ${height}`, role: 'img', 'aria-label': ariaLabel(terms, gaps) },
    lanes.map(node => [
      s('line', { class: 'lane', x1: left, x2: width, y1: y(node) + LANE / 2, y2: y(node) + LANE / 2 }),
      s('text', { class: 'lane-name', x: 0, y: y(node) + LANE / 2 + 4 }, short(node, left)),
    ]),
    ticks(begin, now, x, height, width),
    terms.filter(term => term.end >= begin).map(term => bar(term, x, y(term.node), now)),
    gaps.filter(gap => gap.end >= begin).map(gap => band(gap, x, height - AXIS)),
    dots(groups, begin, x)
      .filter(({ node }) => lanes.includes(node))
      .map(({ node, at, names, cause }) =>
        s(
          'circle',
          { class: 'got', cx: x(at), cy: y(node) + LANE - 5, r: names.length > 1 ? 5 : 3.5 },
          s(
            'title',
            null,
            `${node} became master of ${list([...names.slice(0, 10), names.length > 10 && `${names.length - 10} more`])}` +
              ` at ${moment(at, now)} (${cause}).`,
          ),
        ),
      ),
  );
}

/** Returns the latest group assignments as dots. Assignments at about the same time share a dot, so that hundreds fit. */
function dots(groups, begin, x) {
  const all = new Map();
  for (const { name, masters } of groups) {
    for (const { id: node, since, cause } of masters) {
      const at = Date.parse(since);
      const key = `${node} ${Math.round(x(at) / DOT)}`;
      if (at >= begin) {
        all.set(key, { node, at, cause, names: [...(all.get(key)?.names ?? []), name] });
      }
    }
  }
  return [...all.values()];
}

function bar(term, x, y, now) {
  const from = x(term.begin);
  const wide = Math.max(2, x(term.end) - from);
  return s(
    'g',
    { class: `term${term.ongoing ? ' goes-on' : ''}` },
    s(
      'title',
      null,
      `${term.node} became master of epoch ${term.epoch} at ${moment(term.begin, now)} (${term.cause}). ` +
        `The epoch ${term.ongoing ? 'has lasted' : 'lasted'} ${duration(term.end - term.begin)}.`,
    ),
    s('rect', { x: from, y: y + 6, width: wide, height: LANE - 12, rx: Math.min(4, wide / 2) }),
    wide > 34 && s('text', { x: from + 7, y: y + LANE / 2 + 4 }, String(term.epoch)),
  );
}

function band(gap, x, height) {
  const wide = Math.max(NARROWEST_BAND, x(gap.end) - x(gap.begin));
  return s(
    'g',
    { class: 'gap' },
    s('title', null, gapText(gap)),
    s('rect', { x: x(gap.end) - wide, y: 0, width: wide, height }),
  );
}

function gapText({ begin, end, cause, ongoing }) {
  return ongoing
    ? `There has been no master for ${duration(end - begin)}.`
    : `There was no master for ${duration(end - begin)} (${cause}).`;
}

function ticks(begin, now, x, height, width) {
  const most = Math.max(2, Math.floor(width / 150));
  const step = STEPS.find(each => (now - begin) / each <= most) ?? Math.ceil((now - begin) / most);
  const all = [];
  const zone = new Date(now).getTimezoneOffset() * MINUTE;
  for (let at = Math.ceil((begin - zone) / step) * step + zone; at < now; at += step) {
    const label = moment(at, now, step < MINUTE);
    // Skip a label that would overflow the right edge.
    if (x(at) < width - label.length * LETTER) {
      all.push(
        s(
          'g',
          { class: 'tick' },
          s('line', { x1: x(at), x2: x(at), y1: 0, y2: height - AXIS + 4 }),
          s('text', { x: x(at) + 4, y: height - 6 }, label),
        ),
      );
    }
  }
  return all;
}

function short(name, width) {
  const most = Math.floor(width / LETTER);
  return name.length > most ? `${name.slice(0, most - 1)}…` : name;
}

function ariaLabel(terms, gaps) {
  const last = terms.at(-1);
  const open = gaps.find(gap => gap.ongoing);
  return open ? gapText(open) : last ? `${last.node} is master of epoch ${last.epoch}` : 'No master is known yet';
}
