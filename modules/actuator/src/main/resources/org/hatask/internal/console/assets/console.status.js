// Renders the status line and the concerns, which every view shows.

import { $, h, markOld, show } from './console.dom.js';
import { candidates, drainProgress, masterWord } from './console.nodes.js';
import { link } from './console.parts.js';
import { batchUrl, failuresUrl, scheduleUrl, taskUrl, url } from './console.route.js';
import { duration, moment, plural, since } from './console.text.js';

/** A report older than this is marked as stale. */
const STALE_AFTER = 3500;
/** The concerns of these runbooks tell of an event, and not of a state. */
const EVENT_RUNBOOKS = ['node-gone', 'failed-after-commit', 'store-went-back'];

/** Returns whether the node has stopped sending reports. */
export function isReportOld({ report, receivedAt, problem }) {
  return Boolean(problem || (report && Date.now() - receivedAt > STALE_AFTER && !document.hidden));
}

/** Shows the status of the last report, or why the report is old. Returns the displayed level. */
export function showStatus({ report, receivedAt, problem }) {
  const age = Date.now() - receivedAt;
  const isOld = isReportOld({ report, receivedAt, problem });
  const now = Date.parse(report?.now) + (isOld ? 0 : age);
  markOld('old', isOld);
  if (isOld) {
    const detail = report
      ? `The data below is ${duration(age)} old, from ${moment(report.now, now + age)}.`
      : 'No data has been received.';
    line(report ? 'OLD DATA' : 'NO DATA', `${problem ?? 'The node does not respond.'} ${detail}`);
  } else if (report) {
    line(report.status.level, summary(report, now));
  }
  if (report) {
    show($('concerns'), items(concernsWithProgress(report), now));
    $('concerns').dataset.level = report.status.level;
    $('concerns').hidden = report.status.concerns.length === 0;
    show($('age'), `${report.node.id} · ${isOld ? 'no response' : 'refreshed every second'}`);
  }
  return $('level').textContent;
}

function line(level, text) {
  $('state').dataset.level = level;
  show($('level'), level);
  show($('summary'), text);
}

function summary(report, now) {
  const { status, master } = report;
  const lasting = start => `since ${moment(start, now)} (${since(start, now)})`;
  const overall = status.summary + (status.since ? ` · ${status.level.toLowerCase()} ${lasting(status.since)}` : '');
  if (status.level === 'OUTAGE' || !master) {
    return overall;
  }
  const mastership = `${master.id} is ${masterWord(report)} in epoch ${master.epoch}`;
  return status.level === 'OK'
    ? `${mastership} ${lasting(master.since)} · ${size(report)}`
    : `${overall} · ${mastership}`;
}

function size(report) {
  if (masterWord(report) !== 'primary') {
    return plural(report.members.length, 'node', 'nodes');
  }
  const backups = candidates(report).filter(({ id }) => id !== report.master.id).length;
  return backups === 0 ? 'no backup can take over' : plural(backups, 'backup', 'backups');
}

/** Returns the concerns. Those about a drained member also say whether it is safe to stop. */
function concernsWithProgress(report) {
  return report.status.concerns.map(concern => {
    const member = concern.runbook === 'node-drained' && report.members.find(({ id }) => id === concern.node);
    const isItsDrain = member?.drained && member.drained.at === concern.since;
    return isItsDrain ? { ...concern, progress: drainProgress(member, report) } : concern;
  });
}

/** Renders the concerns. Those with the same remedy become one list, and so do those about failures of tasks. */
function items(concerns, now) {
  const kind = concern =>
    isFailure(concern) ? 'failures' : `${concern.severity} ${concern.runbook} ${concern.remedy}`;
  return groupBy(concerns, kind).map(([key, group]) =>
    group.length > 1 && group[0].remedy
      ? list(key, group, now)
      : group.map(concern => item(concern, now, concern.remedy)),
  );
}

function isFailure({ runbook, severity }) {
  return severity === 'WARNING' && (runbook === 'task-failing' || runbook === 'tasks-failed');
}

/** Renders a list with one advice. A task that keeps failing has one line, in which its failed runs are only a link. */
function list(key, concerns, now) {
  const failing = concerns.filter(concern => concern.runbook === 'task-failing');
  const others = concerns.filter(concern => !failing.includes(concern));
  const ofSameTask = (among, { subject }) => among.find(other => other.subject?.task === subject?.task);
  const tasks = new Set(concerns.filter(isFailure).map(concern => concern.subject.task));
  const rows = [
    failing.map(concern => item(concern, now, null, ofSameTask(others, concern))),
    others.filter(concern => !ofSameTask(failing, concern)).map(concern => item(concern, now)),
  ];
  return h(
    'li',
    { class: 'group', 'data-key': key },
    tasks.size > 1 && h('b', null, `${tasks.size} tasks have failures`),
    h('ul', null, rows),
    h('p', { class: 'remedy' }, advice([...failing, ...others])),
  );
}

/** Returns one remedy for each runbook. */
function advice(concerns) {
  const byRunbook = groupBy(concerns, concern => concern.runbook);
  return byRunbook.map(([, [first]]) => `${first.remedy}.`).join(' ');
}

function item(concern, now, remedy, linked = concern) {
  return h(
    'li',
    {
      class: concern.severity.toLowerCase(),
      'data-key': JSON.stringify([concern.runbook, concern.node, concern.subject]),
    },
    concern.node && [h('b', null, concern.node), ' '],
    concern.text,
    concern.since && h('span', { class: 'since' }, ` (${formatAge(concern, now)})`),
    concern.progress && `. ${concern.progress}.`,
    remedy && h('span', { class: 'remedy' }, `. ${remedy}.`),
    ' ',
    subjectLink(linked),
  );
}

/** Says how long a state has lasted, or how long ago an event happened. A concern with a progress tells of a drain command. */
function formatAge(concern, now) {
  const isEvent = concern.progress || EVENT_RUNBOOKS.includes(concern.runbook);
  return isEvent ? `${since(concern.since, now)} ago` : `for ${since(concern.since, now)}`;
}

/** Returns pairs of a key and its values, in the order of the first values. */
function groupBy(values, keyOfValue) {
  const groups = new Map();
  values.forEach(value => groups.set(keyOfValue(value), [...(groups.get(keyOfValue(value)) ?? []), value]));
  return [...groups];
}

/** Renders the link to the view that shows the subject of a concern. */
function subjectLink({ runbook, node, subject }) {
  const { task, taskId, scheduleId, batchId } = subject ?? {};
  if (batchId) {
    return link(batchUrl(batchId), 'Show the batch');
  } else if (taskId) {
    return link(taskUrl(taskId), 'Show the task');
  } else if (typeof scheduleId === 'string') {
    return link(scheduleUrl(task, scheduleId), 'Show the schedule');
  } else if (task && runbook !== 'node-sick') {
    return runbook === 'tasks-failed' || runbook === 'key-halted'
      ? link(failuresUrl(task), 'Show the failures')
      : link(url('tasks', { task }), 'Show the tasks');
  }
  return (node || /master|component/.test(runbook)) && link(url('nodes'), 'Show the nodes');
}
