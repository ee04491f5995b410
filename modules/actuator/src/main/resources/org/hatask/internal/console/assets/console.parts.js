// Renders the elements that several views share.

import { h, s } from './console.dom.js';
import { duration, isoMillis, number } from './console.text.js';

const ROWS_SHOWN = 10;
const OLD_COUNTS = 2000;

/** Renders a card. On a wide screen, two cards with `half` share a row. */
export function section({ id, title, note, tools, half }, ...content) {
  return h(
    'section',
    { id, class: half ? 'half' : null, 'aria-labelledby': `${id}-title` },
    h('div', { class: 'head' }, h('h3', { id: `${id}-title` }, title), h('p', { id: `${id}-note` }, note), tools),
    content,
  );
}

export function link(href, ...content) {
  return needsDetails(href) ? h('span', null, content) : h('a', { href }, content);
}

/** Returns whether a parameter of the address is a text that the endpoint has hidden, so that the page would be refused. */
function needsDetails(href) {
  return href.includes('=%28hidden%29');
}

export function empty(...content) {
  return h('p', { class: 'empty', 'data-key': 'empty' }, content);
}

/** Stands in for a list that could not be read. The subject has its verb: "The members are". */
export function notKnown(subject) {
  return empty(`${subject} not known at present.`);
}

/** Names the nodes for which the report lacks this field. Returns an empty text if it lacks none. */
export function nodesWithout(field, { node: self, members }) {
  const missing = members.filter(node => node[field] == null && !node.client).map(node => node.id);
  return self.state === 'JOINING' ? 'the other nodes' : missing.join(', ');
}

/** Returns the age of the counts in a response, or false for counts that are about as new as the rest of that response. */
export function countsNote({ countsAge }) {
  return isoMillis(countsAge) >= OLD_COUNTS && `counted ${duration(isoMillis(countsAge))} ago`;
}

/** Stands in for a list of the task store, if this node never reads that store. */
export function withoutStore(subject) {
  return empty(`This node cannot show stored ${subject}, because it has no task store or no durable tasks.`);
}

/** Renders a table. A column whose name starts with # holds figures, and a column that is false is omitted. */
export function table(caption, columns, rows) {
  return h(
    'table',
    { 'data-key': caption },
    h('caption', null, caption),
    h(
      'thead',
      null,
      h(
        'tr',
        null,
        columns.filter(Boolean).map(column => {
          const isFigure = column.startsWith('#');
          return h('th', { scope: 'col', class: isFigure ? 'figure' : null }, isFigure ? column.slice(1) : column);
        }),
      ),
    ),
    h('tbody', null, rows),
  );
}

/** Renders a table whose rows beyond the first ones are collapsed. */
export function folded(caption, columns, rows, most = ROWS_SHOWN, others = 'more') {
  return [
    table(caption, columns, rows.slice(0, most)),
    rows.length > most &&
      h(
        'details',
        { 'data-key': `${caption}, ${others}` },
        h('summary', null, `${number(rows.length - most)} ${others}`),
        table(`${caption}, ${others}`, columns, rows.slice(most)),
      ),
  ];
}

export function rowHeader(...content) {
  return h('th', { scope: 'row' }, content);
}

const cellOf =
  kind =>
  (label, ...content) =>
    h('td', { 'data-label': label, class: kind }, h('div', null, content));

export const cell = cellOf(null);
export const figure = cellOf('figure');
/** Renders a cell that gets its own line on a phone. */
export const longCell = cellOf('long');

/** Renders pairs of a label and a value. Pairs without a value are omitted. */
export function facts(pairs) {
  return h(
    'dl',
    { class: 'facts' },
    Object.entries(pairs)
      .filter(([, value]) => value)
      .map(([label, value]) => h('div', { 'data-key': label }, h('dt', null, label), h('dd', null, value))),
  );
}

/** Renders links that select a filter. Each choice has a text, an href, an optional count, and whether it is current. */
export function chips(label, choices) {
  return h(
    'div',
    { class: 'chips', role: 'group', 'aria-label': label, 'data-key': label },
    choices
      .filter(({ href }) => !needsDetails(href))
      .map(({ text, href, count, current }) =>
        h(
          'a',
          { href, 'data-key': `chip-${text}`, 'aria-current': current && 'true' },
          text,
          count && h('b', null, count),
        ),
      ),
  );
}

/** Renders the links to the first and the next page. `urlOf` returns the URL of the page after a position. */
export function pages(after, next, urlOf, [first, further] = ['Newest', 'Older']) {
  return (
    Boolean(after || next) &&
    h(
      'p',
      { class: 'chips pages', 'data-key': 'pages' },
      after && h('a', { href: urlOf(null), 'data-key': 'newest' }, first),
      next && !needsDetails(urlOf(next)) && h('a', { href: urlOf(next), 'data-key': 'older' }, further),
    )
  );
}

export function unknown(text = '–') {
  return h('span', { class: 'unknown' }, text);
}

export function failed(...content) {
  return h('span', { class: 'failed' }, content);
}

export function code(text) {
  return h('span', { class: 'id' }, text);
}

export function badge(tone, text) {
  return h('span', { class: `badge ${tone}` }, text);
}

const TONES = {
  SUCCEEDED: 'ok',
  FAILED: 'bad',
  PARKED: 'bad',
  LOST: 'bad',
  TIMED_OUT: 'bad',
  RETRY_WAIT: 'warn',
  INTERRUPTED: 'warn',
  RUNNING: 'info',
};

/** Returns the style for the state of a task or the outcome of an attempt. */
export function toneOf(state) {
  return TONES[state] ?? 'quiet';
}

export function stateBadge(state) {
  return badge(toneOf(state), state);
}

export function meter(part, tone) {
  return s(
    'svg',
    { class: `meter ${tone}`, width: 72, height: 6, 'aria-hidden': 'true' },
    s('rect', { class: 'track', width: 72, height: 6, rx: 3 }),
    s('rect', { class: 'fill', width: (72 * Math.max(0, Math.min(1, part))).toFixed(1), height: 6, rx: 3 }),
  );
}

export function percent(part) {
  return `${(part * 100).toFixed(2)}%`;
}
