// Renders the statistics of calls and the limits for the view Tasks.

import { actionCell, command, commandsColumn } from './console.commands.js';
import { h, s } from './console.dom.js';
import {
  cell,
  countsNote,
  empty,
  facts,
  failed,
  figure,
  folded,
  link,
  longCell,
  rowHeader,
  section,
  table,
  unknown,
} from './console.parts.js';
import { rateCurve } from './console.rates.js';
import { url } from './console.route.js';
import { counted, duration, isoMillis, number, plural, rate } from './console.text.js';

const PROMISES = {
  EXACTLY_ONCE: 'commits exactly once',
  EXACTLY_ONCE_IF_COMPLETE: 'commits exactly once with a completed future',
  AT_LEAST_ONCE: 'at least once',
  AT_MOST_ONCE: 'at most once',
};

/** Renders the statistics of some of the report's tasks, optionally with the totals of all tasks. */
export function calls(report, tasks, withTotals) {
  const { scope, silent } = scopeOf(report);
  const { calls: all, perSecond, failures } = report.totals;
  const totals =
    withTotals && !silent && `${plural(all, 'call', 'calls')}, ${rate(perSecond)}, ${number(failures)} failed, `;
  return section(
    {
      id: 'calls',
      title: 'Calls',
      note: [totals, silent ? `The calls of ${silent} are not known at present` : `on ${scope}`],
    },
    tasks.length === 0
      ? empty('This application has no tasks. Put @HaTask on a method of a bean.')
      : table(
          'Calls',
          ['Task', 'Role', '#Calls', 'Rate', '#Median', '#99 %', '#Failed', '#Retries', '#Executed', 'On'],
          tasks.map(task => callRow(task, Boolean(silent))),
        ),
  );
}

/** Renders the facts of the table of calls that also apply to a stored task. */
export function declaration(task) {
  return section(
    { id: 'declaration', title: 'Declaration' },
    facts({ Role: task.role, Promise: PROMISES[task.promise], Nodes: nodesOf(task) }),
  );
}

function nodesOf({ nodes, missingOn }) {
  const missing = Object.entries(missingOn);
  const all = nodes.length + missing.length;
  return [
    all === 0 ? unknown('none known') : `${nodes.length} of ${all}`,
    missing.length > 0 && h('small', null, missing.map(([node, lack]) => `${node} ${lack}`).join(', ')),
  ];
}

/** Describes the nodes that the statistics cover, and names the `silent` ones that should have responded. */
function scopeOf({ members, node: self }) {
  const linksOff = members.some(node => node.id === self.id && node.links === 'NONE');
  const missing = members.filter(node => !node.totals);
  const silent = missing.filter(node => !linksOff && node.links === 'BOTH').map(node => node.id);
  return {
    scope: linksOff ? 'this node since its start' : `all ${missing.length > 0 ? 'linked ' : ''}nodes since their start`,
    silent: self.state === 'JOINING' ? 'the other nodes' : silent.join(', '),
  };
}

function callRow(task, isPartial) {
  const count = value => (value === 0 && isPartial ? unknown('not known') : number(value));
  // Stored tasks and scheduled runs are no calls, so a zero would deny their failures.
  const ofCalls = value => (task.stored && task.calls === 0 ? unknown() : count(value));
  return h(
    'tr',
    { 'data-key': task.task },
    rowHeader(link(url('tasks', { task: task.task }), task.task)),
    cell('Role', task.role, h('small', null, PROMISES[task.promise])),
    figure('Calls', ofCalls(task.calls)),
    cell(
      'Rate',
      task.perSecond === 0 && isPartial ? count(0) : h('span', { class: 'rate' }, rate(task.perSecond)),
      task.calls > 0 && sparkline(rateCurve(task.task)),
    ),
    figure('Median', time(task.p50Millis)),
    figure('99 %', time(task.p99Millis)),
    figure(
      'Failed',
      task.failures === 0 ? ofCalls(0) : failed(`${number(task.failures)} (${share(task.failures / task.calls)})`),
    ),
    figure('Retries', ofCalls(task.retries)),
    figure('Executed', count(task.executed)),
    cell('On', nodesOf(task), byNode(task)),
  );
}

function byNode(task) {
  const nodes = Object.entries(task.byNode);
  return (
    nodes.length > 0 &&
    h(
      'details',
      { 'data-key': 'by-node' },
      h('summary', null, 'by node'),
      nodes.map(([node, its]) =>
        h(
          'small',
          null,
          h('b', null, node),
          ` executed ${number(its.executed)}, ${number(its.failedExecutions)} failed`,
          ` · sent ${plural(its.calls, 'call', 'calls')}, ${rate(its.perSecond)}, ${number(its.failures)} with an error`,
        ),
      ),
    )
  );
}

function time(millis) {
  return millis == null ? unknown() : duration(millis);
}

function share(part) {
  return part < 0.001 ? '< 0.1 %' : part >= 0.1 ? `${Math.round(part * 100)} %` : `${(part * 100).toFixed(1)} %`;
}

function sparkline(points) {
  const most = Math.max(...points, 1e-9);
  const path = points.map(
    (value, i) => `${((i * 80) / Math.max(1, points.length - 1)).toFixed(1)},${(17 - (value / most) * 15).toFixed(1)}`,
  );
  return s(
    'svg',
    { class: 'spark', width: 80, height: 18, 'aria-hidden': 'true' },
    points.length > 1 && s('polyline', { points: path.join(' ') }),
  );
}

export function limits(response) {
  const { limits: all, countCap } = response;
  const note = ['Running and due tasks in the whole cluster', countsNote(response)].filter(Boolean).join(' · ');
  return section(
    { id: 'limits', title: 'Limits', note },
    folded(
      'Limits',
      ['Limit', 'Allows', '#Running', '#Waiting', '#Oldest', commandsColumn],
      all.map(limit =>
        h(
          'tr',
          { 'data-key': `limit-${limit.name}-${limit.perKey}` },
          rowHeader(limit.name, h('small', null, limit.tasks.join(', '))),
          longCell(
            'Allows',
            allowed(limit.effective, limit),
            !limit.declared
              ? h('small', { class: 'failed' }, 'overridden, but no running node declares this limit')
              : limit.overridden &&
                  h('small', null, `overridden; the application declares ${allowed(limit.declared, limit)}`),
            limit.nodesDisagree &&
              h('small', { class: 'failed' }, 'the nodes declare different values; the strictest apply'),
          ),
          figure('Running', counted([limit.running], countCap)),
          figure('Waiting', counted([limit.waiting], countCap)),
          figure('Oldest', limit.oldestDue ? duration(isoMillis(limit.oldestDue)) : unknown()),
          actionCell(limitCommands(limit)),
        ),
      ),
    ),
  );
}

function allowed({ concurrency, rate: starts }, { perKey, ordered }) {
  const scope = perKey ? ' per key' : '';
  return [
    concurrency && `${number(concurrency)} at a time${scope}`,
    starts && `rate ${starts}${scope}`,
    ordered && 'each key in order',
  ]
    .filter(Boolean)
    .join(', ');
}

function limitCommands({ name, declared, overridden, effective }) {
  const change = (field, label) =>
    command({
      verb: 'Change',
      label: `Change ${field}`,
      subject: `the ${field} of ${name}`,
      path: '/limits',
      fields: [{ name: field, label, value: effective[field] }],
      effect: `This ${field} overrides the declared one in the whole cluster, also after restarts. Running tasks continue.`,
      body: () => ({ name }),
    });
  return [
    declared && [
      change('concurrency', 'Tasks at a time, at least 1'),
      change('rate', 'Starts per period, such as 100/1m'),
    ],
    overridden &&
      command({
        verb: 'Restore',
        subject: `the limit ${name}`,
        path: '/limits',
        effect: 'The limit uses the values that the application declares.',
        body: () => ({ name }),
      }),
  ];
}
