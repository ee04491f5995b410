// The view Overview: the nodes, the master, the work and the latest events.

import { charts, loadActivity } from './console.activity.js';
import { read } from './console.actuator.js';
import { h } from './console.dom.js';
import { commandText } from './console.events.js';
import { lossesNote, membersInBrief } from './console.nodes.js';
import {
  cell,
  countsNote,
  empty,
  figure,
  folded,
  link,
  longCell,
  meter,
  nodesWithout,
  notKnown,
  rowHeader,
  section,
  table,
  unknown,
} from './console.parts.js';
import { failuresUrl, url } from './console.route.js';
import { WAITING, countOf, unresolvedCount } from './console.tasks.js';
import { duration, moment, number, rate, sum } from './console.text.js';
import { mastership, timeline } from './console.timeline.js';

/** A task is marked if it runs this many times longer than usual. */
const SLOW = 3;
const CHANGES_SHOWN = 2;
const RUNNING_SHOWN = 15;

export const overviewView = {
  title: () => 'Overview',
  async load() {
    const durable = await read('/durable', { limit: 1 });
    return { durable, activity: durable && (await loadActivity()) };
  },
  render: ({ report, now, age, data }) => [
    section(
      { id: 'nodes', title: 'Nodes', note: lossesNote(report, now), half: true, tools: link(url('nodes'), 'Details') },
      membersInBrief(report, now),
    ),
    masters(report, now),
    work(report, data, now),
    running(report, age),
    events(report, now),
  ],
};

function work(report, data, now) {
  const { durable, activity } = data ?? {};
  const tile = (href, value, text, isBad) =>
    h(
      'a',
      { href, 'data-key': text, class: isBad ? 'bad' : null },
      value ? h('b', null, value) : h('b', { class: 'unknown' }, 'not known at present'),
      text,
    );
  const [noCalls, noHeartbeat] = [nodesWithout('totals', report), nodesWithout('inFlight', report)];
  const { perSecond } = report.totals;
  const inFlight = sum(report.members.map(node => node.inFlight ?? 0));
  const scope = noCalls || noHeartbeat ? `calls without ${noCalls || noHeartbeat}` : 'of the whole cluster';
  return section(
    { id: 'work', title: 'Work', note: [scope, durable && countsNote(durable)].filter(Boolean).join(' · ') },
    h(
      'div',
      { class: 'tiles' },
      tile(url('tasks'), (perSecond > 0 || !noCalls) && rate(perSecond), 'calls'),
      tile(url('nodes'), (inFlight > 0 || !noHeartbeat) && number(inFlight), 'in flight'),
      (durable || (!data && report.tasks.some(task => task.stored))) && [
        tile(url('tasks', { state: WAITING }), durable && countOf(durable, WAITING), 'stored and waiting'),
        tile(failuresUrl(), durable && unresolvedCount(durable), 'unresolved failures', durable?.failures.length > 0),
      ],
    ),
    activity && charts(activity, now),
  );
}

function masters(report, now) {
  const history = mastership(report, now);
  return section(
    { id: 'mastership', title: 'Mastership', half: true, tools: link(url('nodes'), 'All changes') },
    timeline(history, report.members, undefined, now),
    h(
      'ol',
      { class: 'last-changes' },
      history.terms
        .slice(-CHANGES_SHOWN)
        .reverse()
        .map(({ epoch, node, begin, gapMillis, cause }) =>
          h(
            'li',
            { 'data-key': epoch },
            h('b', null, node),
            ` became master at ${moment(begin, now)}`,
            gapMillis > 0 && `, after ${duration(gapMillis)} without a master`,
            h('small', null, cause),
          ),
        ),
    ),
  );
}

/** Returns the running tasks from the last heartbeats, longest first. */
function runningTasks(report) {
  return report.members
    .flatMap(node => (node.running ?? []).map(task => ({ ...task, node: node.id })))
    .sort((a, b) => b.runningMillis - a.runningMillis);
}

function running(report, age) {
  const usual = new Map(report.tasks.map(task => [task.task, task.usualMillis ?? task.p50Millis]));
  const missing = nodesWithout('running', report);
  const rows = runningTasks(report)
    .slice(0, RUNNING_SHOWN)
    .map(({ task, taskId, node, runningMillis }) =>
      h(
        'tr',
        { 'data-key': `${node} ${taskId}` },
        rowHeader(link(url('tasks', { task }), task), h('small', { class: 'id' }, taskId)),
        cell('Node', node),
        figure('For', duration(runningMillis + age)),
        cell(
          'Usual time',
          usual.get(task) ? comparedToUsual(runningMillis + age, usual.get(task)) : unknown('not known yet'),
        ),
      ),
    );
  return section(
    {
      id: 'running',
      title: 'Running now',
      note: `the ${RUNNING_SHOWN} longest on all nodes, as of their last heartbeat`,
      half: true,
    },
    h('div', { id: 'blocked' }, report.blocked.length > 0 && blocked(report.blocked, age)),
    rows.length > 0 && table('Running tasks', ['Task', 'Node', '#For', 'Usual time'], rows),
    missing ? notKnown(`The running tasks of ${missing} are`) : rows.length === 0 && empty('No task is running.'),
  );
}

/** Renders the calls that are waiting for a node or for a free slot. That is normal in a fan-out, and the concerns show real problems. */
function blocked(all, age) {
  return folded(
    'Waiting calls',
    ['Waiting for a node', '#Calls', '#For', 'Reason'],
    all.map(({ task, node, calls, longestMillis, reason }) =>
      h(
        'tr',
        { 'data-key': `${node} ${task}` },
        rowHeader(task, h('small', null, `on ${node}`)),
        figure('Calls', number(calls)),
        figure('For', duration(longestMillis + age)),
        longCell('Reason', reason),
      ),
    ),
  );
}

function comparedToUsual(elapsed, usual) {
  const times = elapsed / usual;
  const slow = times > SLOW;
  return [
    meter(Math.min(1, times / SLOW), slow ? 'bad' : 'ok'),
    h(
      'small',
      { class: slow ? 'slow' : null },
      times < 1
        ? `usually ${duration(usual)}`
        : `${times < 10 ? times.toFixed(1) : number(Math.round(times))} × the usual ${duration(usual)}`,
    ),
  ];
}

function events(report, now) {
  const commands = report.actions.map(action => ({ at: action.at, kind: 'COMMAND', text: commandText(action) }));
  const all = [...report.events, ...commands].sort((a, b) => Date.parse(b.at) - Date.parse(a.at));
  const note = `seen by ${report.node.id} since its start at ${moment(report.node.since, now)}, and operator commands`;
  return section(
    { id: 'events', title: 'Recent events', note, half: true },
    h(
      'div',
      { class: 'events', tabindex: 0, role: 'region', 'aria-label': 'Events, the newest first' },
      all.length === 0
        ? empty('Nothing has happened yet.')
        : h(
            'ol',
            null,
            all.map(({ at, kind, node, text, count }) =>
              h(
                'li',
                { class: `event ${kind.toLowerCase()}`, 'data-key': `${at} ${node} ${text}` },
                h('time', { datetime: at }, moment(at, now)),
                h(
                  'span',
                  null,
                  node && [h('b', null, node), ' '],
                  text,
                  count > 1 && h('span', { class: 'tag' }, `${number(count)} times`),
                ),
              ),
            ),
          ),
    ),
  );
}
