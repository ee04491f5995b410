// The views of all batches and of one batch.

import { read, readSubject } from './console.actuator.js';
import { actionCell, command, commandsColumn } from './console.commands.js';
import { h, s } from './console.dom.js';
import {
  badge,
  cell,
  chips,
  code,
  empty,
  facts,
  figure,
  folded,
  link,
  longCell,
  pages,
  percent,
  rowHeader,
  section,
  table,
  toneOf,
  withoutStore,
} from './console.parts.js';
import { batchUrl, taskUrl, url } from './console.route.js';
import { failedChildren, hasFailures, innerFailures } from './console.task.js';
import { duration, isoMillis, moment, number, since } from './console.text.js';

const PAGE = 20;
const COLUMNS = ['Batch', 'State', 'Progress', 'Started', '#Time'];
const FILTERS = [
  ['All', undefined],
  ['Unfinished', 'STAGING,RUNNING,CANCELLING'],
  ['Failed', 'FAILED'],
  ['Failed children', undefined, 'failed'],
];

export const batchesView = {
  title: () => 'Batches',
  load: ({ state, children, after }) => read('/batches', { state, children, after, limit: PAGE }),
  render: ({ data, params, now }) => (data === null ? withoutStore('batches') : data && list(data, params, now)),
};

export const batchView = {
  title: ({ id }) => id,
  parent: () => ({ href: url('batches'), text: 'Batches' }),
  load: ({ id, after }) => readSubject(`/batches/${encodeURIComponent(id)}`, { after }),
  tools: ({ data }) => data && [stateOf(data.batch), batchCommands(data.batch, data), deleteCommand(data)],
  render({ data, params, now }) {
    if (data === null) {
      return empty('There is no batch with this id. A finished batch is deleted when its retention ends.');
    }
    return data && [details(data.batch, now), failedChildren(data, now, params.after), inner(data, now)];
  },
};

function rowsOf(batches, now) {
  return batches.map(batch =>
    h(
      'tr',
      { 'data-key': batch.id },
      rowHeader(
        link(batchUrl(batch.id), batch.parent && `${batch.parent} `, `→ ${batch.then}`),
        h('small', { class: 'id' }, batch.id),
        batch.outerBatchId && h('small', { class: 'id' }, `in ${batch.outerBatchId}`),
      ),
      cell('State', stateOf(batch), batch.round > 1 && h('small', null, `round ${batch.round}`)),
      longCell('Progress', progress(batch)),
      cell('Started', moment(batch.createdAt, now)),
      figure('Time', time(batch, now)),
      actionCell(batchCommands(batch)),
    ),
  );
}

function list({ batches, next }, { state, children, after }, now) {
  const rows = rowsOf(batches, now);
  const extent = children && (next ? '. Older batches were not searched.' : '. No older batch matches.');
  return section(
    { id: 'batches', title: 'Stored batches', note: ['The newest first', extent] },
    chips(
      'Filter',
      FILTERS.map(([text, states, outcome]) => ({
        text,
        href: url('batches', { state: states, children: outcome }),
        current: states === state && outcome === children,
      })),
    ),
    rows.length > 0
      ? table('Batches', [...COLUMNS, commandsColumn], rows)
      : state === 'FAILED'
        ? empty('No batch has failed in its then task. See also Failed children.')
        : empty(
            next
              ? 'None of the searched batches matches.'
              : state || children || after
                ? 'No batch matches.'
                : 'No batch is stored. A durable task with the attribute then starts a batch, and so does HaTasks.batch.',
          ),
    pages(after, next, position => url('batches', { state, children, after: position }), [
      'Newest',
      children ? 'Search older batches' : 'Older',
    ]),
  );
}

function inner({ innerBatches = [], hasMoreInnerBatches }, now) {
  const note = [
    'Those with failures first.',
    hasMoreInnerBatches && ` Only ${number(innerBatches.length)} were read, so further batches may have failures.`,
  ];
  return (
    innerBatches.length > 0 &&
    section(
      { id: 'inner', title: 'Inner batches', note },
      folded('Inner batches', [...COLUMNS, commandsColumn], rowsOf(innerBatches, now)),
    )
  );
}

function details(batch, now) {
  const task = (name, id) => (id ? link(taskUrl(id), name) : name);
  return section(
    { id: 'details', title: 'Progress' },
    h('div', { class: 'batch-progress' }, progress(batch)),
    facts({
      Parent: task(batch.parent, batch.parentId),
      Then: task(batch.then, batch.thenId),
      'Outer batch': batch.outerBatchId && link(batchUrl(batch.outerBatchId), code(batch.outerBatchId)),
      Round: batch.round > 1 && String(batch.round),
      'Scheduled for': batch.scheduledTime && moment(batch.scheduledTime, now),
      Started: moment(batch.createdAt, now),
      Time: time(batch, now),
    }),
  );
}

function stateOf({ state, failed, endedAt }) {
  return badge(state === 'SUCCEEDED' && failed > 0 ? 'warn' : endedAt ? toneOf(state) : 'info', state);
}

function time({ createdAt, endedAt, remaining }, now) {
  return [
    since(createdAt, endedAt ?? now),
    remaining && h('small', null, `about ${duration(isoMillis(remaining))} left`),
  ];
}

function progress(batch) {
  const outcomes = ['succeeded', 'failed', 'cancelled'].filter(outcome => batch[outcome] > 0);
  let finished = 0;
  const bars = outcomes.map(outcome => {
    finished += batch[outcome];
    return s('rect', {
      class: outcome,
      x: percent((finished - batch[outcome]) / batch.total),
      width: percent(batch[outcome] / batch.total),
      height: 12,
    });
  });
  return [
    s(
      'svg',
      {
        class: 'progress',
        width: '100%',
        height: 12,
        role: 'progressbar',
        'aria-label': 'Finished children',
        'aria-valuemax': batch.total,
        'aria-valuenow': finished,
      },
      bars,
    ),
    h(
      'small',
      null,
      h('b', { class: 'part' }, `${number(finished)} of ${number(batch.total)}`),
      outcomes.map(outcome => [' ', h('span', { class: `part ${outcome}` }, `${number(batch[outcome])} ${outcome}`)]),
    ),
    batch.problem && h('small', { class: 'failed' }, batch.problem),
  ];
}

function deleteCommand({ batch: { id, parent, then }, allowsDelete }) {
  return (
    allowsDelete &&
    command({
      verb: 'Delete',
      subject: `the batch of ${parent ?? then}`,
      path: '/batches',
      body: () => ({ id }),
      effect: `The batch is deleted with its children and with ${then}. Its parent and its inner batches stay. This cannot be undone.`,
    })
  );
}

/** Without `innerBatches`, as in a list, the dialog cannot name the inner batches. */
function batchCommands(
  { id, parent, then, state, failed, startedAt },
  { innerBatches = [], hasMoreInnerBatches } = {},
) {
  const retried = innerBatches.filter(
    batch => hasFailures(batch) && ['RUNNING', 'SUCCEEDED', 'FAILED'].includes(batch.state),
  );
  const names = [...new Set(retried.map(batch => `${batch.parent} → ${batch.then}`))].join(', ');
  const common = {
    subject: `the batch of ${parent ?? then}`,
    detail: `The children are followed by ${then}.`,
    path: '/batches',
    body: () => ({ id }),
  };
  const isRunning = state === 'RUNNING';
  return [
    isRunning &&
      command({
        ...common,
        verb: 'Cancel',
        effect:
          'After about a second, no further child starts. Running children are asked to stop. The task that follows the children does not run, or is stopped. This cannot be undone.',
      }),
    (state === 'FAILED' ||
      (failed + retried.length > 0 && Boolean(startedAt) && (isRunning || state === 'SUCCEEDED'))) &&
      command({
        ...common,
        verb: 'Retry',
        label: 'Retry failed',
        effect:
          'The failed and parked children run again, except the dismissed ones. Then the task that follows the children runs, even if it has run before. If no child has failed, only that task runs again. The same happens in each inner batch with an unresolved failure.',
        detail: [
          common.detail,
          retried.length > 0 &&
            ` ${innerFailures(retried, hasMoreInnerBatches)}: ${names}. An inner batch is left out if all its failures are dismissed.`,
        ],
      }),
  ];
}
