// Renders the status line and the concerns, which every view shows.

import { $, h, show } from './console.dom.js';
import { link } from './console.parts.js';
import { batchUrl, failuresUrl, scheduleUrl, taskUrl, url } from './console.route.js';
import { duration, moment, plural, since } from './console.text.js';

/** A report older than this is marked as stale. */
const STALE_AFTER = 3500;

/** Shows the status of the last report, or why the report is old. Returns the displayed level. */
export function showStatus({ report, receivedAt, problem }) {
  const age = Date.now() - receivedAt;
  const now = Date.parse(report?.now) + age;
  const isOld = Boolean(problem || (report && age > STALE_AFTER && !document.hidden));
  document.documentElement.classList.toggle('old', isOld);
  if (isOld) {
    const detail = report
      ? `The data below is ${duration(age)} old, from ${moment(report.now, now)}.`
      : 'No data has been received.';
    line(report ? 'OLD DATA' : 'NO DATA', `${problem ?? 'The node does not respond.'} ${detail}`);
  } else if (report) {
    line(report.status.level, summary(report, now));
  }
  if (report) {
    show(
      $('concerns'),
      report.status.concerns.map(concern => item(concern, now)),
    );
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

function summary({ status, master, members }, now) {
  const lasting = start => `since ${moment(start, now)} (${since(start, now)})`;
  return status.level === 'OUTAGE' || !master
    ? status.summary + (status.since ? ` · ${lasting(status.since)}` : '')
    : `${master.id} is master in epoch ${master.epoch} ${lasting(master.since)} · ${plural(members.length, 'node', 'nodes')}`;
}

function item(concern, now) {
  return h(
    'li',
    {
      class: concern.severity.toLowerCase(),
      'data-key': JSON.stringify([concern.runbook, concern.node, concern.subject]),
    },
    concern.node && [h('b', null, concern.node), ' '],
    concern.text,
    concern.since && h('span', { class: 'since' }, ` (for ${since(concern.since, now)})`),
    concern.remedy && h('span', { class: 'remedy' }, `. ${concern.remedy}.`),
    ' ',
    subjectLink(concern),
  );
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
