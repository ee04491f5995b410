// The view of one durable task, and the table of tasks that other views share.

import { logUrl, read, readSubject } from './console.actuator.js';
import { actionCell, command, commandsColumn } from './console.commands.js';
import { h } from './console.dom.js';
import {
  badge,
  cell,
  code,
  empty,
  facts,
  failed,
  figure,
  link,
  longCell,
  pages,
  rowHeader,
  section,
  stateBadge,
  table,
  unknown,
} from './console.parts.js';
import { batchUrl, scheduleUrl, taskUrl, url } from './console.route.js';
import { indented, moment, number, plural, since } from './console.text.js';

/** Matches the classes of HA Task, of Spring's proxies, of reflection and of scoped values. */
const FRAMEWORK_CLASS =
  /org\.hatask\.(?:internal\.|[A-Z])|org\.springframework\.(?:aop|cglib|transaction\.interceptor)\.|\S*\$\$SpringCGLIB\$\$|jdk\.proxy\d|jdk\.internal\.(?:reflect|vm)\.|java\.lang\.(?:reflect\.|invoke\.|ScopedValue)/;
/** Matches several lines of such frames. A frame from another node starts with the id of that node. */
const FRAMEWORK_FRAMES = new RegExp(String.raw`((?:\tat (?:node \S+//)?(?:${FRAMEWORK_CLASS.source})[^\n]*\n){2,})`);

/** Widens the period of a link to the log, because the clocks of the database and of a node differ. */
const LOG_MARGIN = 60_000;
/** Stored values are not trusted. These characters cannot end a part of a URL or a quoted text, but dots alone could change a path. */
const SAFE_IN_URL = /^(?!\.+$)[A-Za-z0-9._:-]+$/;

export const taskView = {
  title: ({ id }) => id,
  parent: () => ({ href: url('tasks'), text: 'Tasks' }),
  async load({ id }) {
    const detail = await readSubject(`/durable/${encodeURIComponent(id)}`);
    const started = detail?.startedBatchId && (await read(`/batches/${encodeURIComponent(detail.startedBatchId)}`));
    const hasFailedChildren = started?.batch && (started.batch.failed > 0 || started.innerBatches?.some(hasFailures));
    return detail && { ...detail, startedBatch: started?.batch, failedBatch: hasFailedChildren && started };
  },
  tools: ({ data, now }) =>
    data && [
      stateBadge(data.task.state),
      data.failedBatch && badge('bad', 'CHILDREN FAILED'),
      taskCommands(data.task, now, data.hasCheckpoint),
      runAgainCommand(data),
      deleteCommand(data),
    ],
  render({ data, now }) {
    if (data === null) {
      return empty(
        'There is no stored task with this id. A finished task is deleted when its retention ends, or by an operator.',
      );
    }
    return (
      data && [
        details(data, now),
        failure(data),
        data.failedBatch && failedChildren(data.failedBatch, now),
        values(data),
        steps(data),
        attempts(data, now),
      ]
    );
  },
};

/** Returns whether the children or the then task of a batch have failed. */
export function hasFailures({ state, failed: count }) {
  return state === 'FAILED' || count > 0;
}

export function innerFailures(batches, mayBeMore) {
  return `${mayBeMore ? 'At least ' : ''}${plural(batches.length, 'inner batch has', 'inner batches have')} failures`;
}

/** Renders the failures of a batch. The node searches a part of all failed tasks, so a page can be empty although older children have failed. */
export function failedChildren({ batch, failures, innerBatches = [], hasMoreInnerBatches, next }, now, after) {
  const { id, thenId, failed: count, total } = batch;
  const inner = innerBatches.filter(hasFailures);
  const countedInner = inner.filter(each => each.state === 'FAILED' && each.outerBatchId === id && each.id !== thenId);
  const listed = failures.filter(task => task.id !== thenId).length + countedInner.length;
  const isComplete = !next && !after && !hasMoreInnerBatches;
  const none = next
    ? 'No failed child is on this page. Older pages may have some.'
    : after
      ? 'No older failed child is stored.'
      : inner.length === 0 && !hasMoreInnerBatches && 'No failed child is stored.';
  const notes = [
    failures.length === 0 && none,
    inner.length > 0 && [link(batchUrl(id), innerFailures(inner, hasMoreInnerBatches)), '.'],
    hasMoreInnerBatches
      ? 'Not all inner batches were read. The count includes the children whose inner batch has failed.'
      : countedInner.length > 0 &&
        `The count includes ${plural(countedInner.length, 'child', 'children')} whose inner batch has failed.`,
    isComplete && listed < count && 'The count may include children that were cancelled after their failure.',
  ].filter(Boolean);
  return section(
    {
      id: 'failures',
      title: 'Failed children',
      note: count > 0 && link(batchUrl(id), `${number(count)} of ${number(total)} in the batch`),
    },
    failures.length > 0 && taskTable(failures, now),
    notes.length > 0 && empty(notes.map(note => [note, ' '])),
    pages(after, next, position => url('batches/batch', { id, after: position })),
  );
}

/** Renders the latest error of a task with its stack trace. */
export function failure({ task, failedStep, stackTrace }) {
  const rootCause = stackTrace?.match(/^Caused by: .*$/gm)?.at(-1);
  return (
    Boolean(task.error || stackTrace) &&
    section(
      { id: 'failure', title: 'Latest error' },
      failedStep && h('p', { id: 'failed-step' }, 'In the step ', h('b', null, failedStep), ':'),
      h('p', { class: 'error' }, task.error),
      rootCause && h('p', { id: 'root-cause', class: 'error' }, rootCause),
      task.haltsKey && h('p', null, 'The later tasks of this key wait until you retry or cancel this task.'),
      stackTrace &&
        h(
          'div',
          { id: 'stack-trace', class: 'trace', tabindex: 0, role: 'region', 'aria-label': 'Stack trace' },
          foldFrames(stackTrace),
        ),
    )
  );
}

function foldFrames(stackTrace) {
  return stackTrace
    .split(FRAMEWORK_FRAMES)
    .map((lines, index) =>
      index % 2 === 0
        ? lines && h('pre', null, lines)
        : h(
            'details',
            null,
            h('summary', null, `${lines.split('\n').length - 1} frames of HA Task, proxies and reflection`),
            h('pre', null, lines),
          ),
    )
    .filter(Boolean);
}

/** Renders the attempts of a task, the newest first. */
export function attempts({ task, history }, now) {
  const hasTraces = history.some(attempt => attempt.traceId);
  const rows = [...history]
    .reverse()
    .map(({ number, node, epoch, startedAt, endedAt, outcome, error, traceId }) =>
      h(
        'tr',
        { 'data-key': `attempt-${number}` },
        h('th', { scope: 'row', 'data-label': 'Attempt' }, String(number)),
        cell('Outcome', stateBadge(outcome ?? 'RUNNING')),
        cell('Node', node, epoch > 0 && h('small', null, `epoch ${epoch}`)),
        cell('Started', moment(startedAt, now)),
        figure('Took', since(startedAt, endedAt ?? now)),
        longCell('Error', outcome === 'SNOOZED' ? error : error ? failed(error) : unknown()),
        hasTraces && longCell('Trace id', traceId ? code(traceId) : unknown()),
        logUrl !== '' && longCell('Log', logLink(task.id, { number, node, startedAt, endedAt }, now)),
      ),
    );
  return section(
    { id: 'attempts', title: 'Attempts', note: history.at(-1)?.number > history.length && 'the first and the latest' },
    rows.length === 0
      ? empty('No attempt has started yet.')
      : table(
          'Attempts',
          ['Attempt', 'Outcome', 'Node', 'Started', '#Took', 'Error', hasTraces && 'Trace id', logUrl && 'Log'],
          rows,
        ),
  );
}

function logLink(taskId, { number, node, startedAt, endedAt }, now) {
  const from = new Date(Date.parse(startedAt) - LOG_MARGIN);
  const to = new Date((endedAt ? Date.parse(endedAt) : now) + LOG_MARGIN);
  const values = {
    taskId,
    node,
    from: from.toISOString(),
    to: to.toISOString(),
    fromMillis: from.getTime(),
    toMillis: to.getTime(),
  };
  const used = Object.entries(values).filter(([name]) => logUrl.includes(`{${name}}`));
  if (!used.every(([, value]) => SAFE_IN_URL.test(value))) {
    return unknown();
  }
  const href = used.reduce((address, [name, value]) => address.replaceAll(`{${name}}`, value), logUrl);
  return h(
    'a',
    { href, target: '_blank', rel: 'noreferrer', 'aria-label': `Log lines of attempt ${number}` },
    'Log lines',
  );
}

function values({ values }) {
  if (!values) {
    return section(
      { id: 'values', title: 'Values' },
      empty('The arguments, the result and the checkpoint are hidden. Set ha.console.show-values=true to show them.'),
    );
  }
  return (
    Object.keys(values).length > 0 &&
    section(
      { id: 'values', title: 'Values' },
      facts({ Arguments: value(values.arguments), Result: value(values.result), Checkpoint: value(values.checkpoint) }),
    )
  );
}

function value(json) {
  return json && h('code', { class: 'value' }, indented(json));
}

function steps({ steps: finished, stepCount, failedStep, values }) {
  // A later attempt may have finished the step of the latest error.
  const hasFailed = failedStep && !finished.some(({ name }) => name === failedStep);
  const all = [
    ...finished.map(step => ({ ...step, state: 'SUCCEEDED' })),
    ...(hasFailed ? [{ name: failedStep, state: 'FAILED' }] : []),
  ];
  const first = stepCount - finished.length + 1;
  return (
    all.length > 0 &&
    section(
      {
        id: 'steps',
        title: 'Steps',
        note: first > 1 && `the latest ${finished.length} of ${stepCount} finished steps`,
      },
      table(
        'Steps',
        ['Step', 'Outcome', Boolean(values) && 'Result'],
        all.map(({ name, state, result }, index) =>
          h(
            'tr',
            { 'data-key': `step-${first + index}` },
            rowHeader(name),
            cell('Outcome', stateBadge(state)),
            Boolean(values) && longCell('Result', value(result) ?? unknown()),
          ),
        ),
      ),
    )
  );
}

function details(
  { task, user, nodeDeaths, cancelRequested, hasCheckpoint, batchId, startedBatchId, scheduleId, scheduledTime },
  now,
) {
  const keyLink = key => key && link(url('tasks', { key, state: 'all' }), key);
  return section(
    { id: 'details', title: 'Details' },
    facts({
      Name: link(url('tasks', { task: task.task }), task.task),
      Schedule: scheduleId !== undefined && link(scheduleUrl(task.task, scheduleId), scheduleId || task.task),
      'Scheduled for': scheduledTime && moment(scheduledTime, now),
      Submitted: `${moment(task.submittedAt, now)} by ${task.submittedBy}`,
      User: user,
      Due: task.unreadable ? 'when a node can read it' : !task.endedAt && moment(task.dueAt, now),
      'Waits for': task.haltedBy
        ? ['an operator: ', haltingTask(task), ' halts this key until you retry or cancel it']
        : task.waitsForResume
          ? 'an operator: the name of this task is paused'
          : task.waitsBehind
            ? firstOfKey(task.waitsBehind, now)
            : task.waitsAsSuspect
              ? 'a node: this task is suspected of crashing nodes, and each node runs another suspected task'
              : task.waitsForSlot && 'a slot: the slots are full',
      Snoozed: task.snoozeReason,
      Expires: task.expiresAt && moment(task.expiresAt, now),
      Finished: task.endedAt && moment(task.endedAt, now),
      Failure: resolution(task),
      Attempts: attemptCount(task),
      Progress: task.progress,
      Key: keyLink(task.key),
      'Idempotency key': keyLink(task.idempotencyKey),
      Priority: task.priority !== 0 && String(task.priority),
      'In batch': batchId && link(batchUrl(batchId), code(batchId)),
      'Started batch': startedBatchId && link(batchUrl(startedBatchId), code(startedBatchId)),
      'Lost nodes': nodeDeaths > 0 && String(nodeDeaths),
      Checkpoint: hasCheckpoint && 'saved',
      Cancellation: cancelRequested && 'requested',
    }),
  );
}

/** Renders tasks with links to their views. Without `withNames`, the page already shows the common name of the tasks. */
export function taskTable(tasks, now, withNames = true) {
  return table(
    'Durable tasks',
    ['Task', 'State', 'Submitted', 'Node', '#Attempts', 'Message', commandsColumn],
    tasks.map(task =>
      h(
        'tr',
        { 'data-key': task.id },
        rowHeader(
          link(taskUrl(task.id), titleOf(task, withNames)),
          (withNames || task.arguments !== undefined) && h('small', { class: 'id' }, task.id),
          task.key !== undefined && h('small', { class: 'id' }, `key ${task.key}`),
          task.priority !== 0 && h('small', null, `priority ${task.priority}`),
        ),
        cell(
          'State',
          stateBadge(task.state),
          task.haltsKey && h('small', { class: 'failed' }, 'halts its key'),
          isWaiting(task) &&
            h(
              'small',
              null,
              task.haltedBy ? ['waits, because ', haltingTask(task), ' halts its key'] : waitText(task, now),
            ),
          task.failedAt && h('small', null, `failed ${moment(task.failedAt, now)}`),
          resolution(task) && h('small', null, resolution(task)),
        ),
        cell('Submitted', moment(task.submittedAt, now), h('small', null, `by ${task.submittedBy}`)),
        cell('Node', task.node ?? unknown()),
        figure('Attempts', attemptCount(task)),
        longCell('Message', task.error ? failed(task.error) : (task.snoozeReason ?? task.progress ?? unknown())),
        actionCell(taskCommands(task, now)),
      ),
    ),
  );
}

/** Returns why a failed task no longer needs an operator, or false. */
function resolution({ state, failedAt, superseded }) {
  return state === 'FAILED' && !failedAt && (superseded ? 'superseded' : 'dismissed');
}

function isWaiting({ state, unreadable }) {
  return ['PENDING', 'RETRY_WAIT'].includes(state) && !unreadable;
}

function haltingTask({ haltedBy }) {
  return link(taskUrl(haltedBy), 'a failed task');
}

function firstOfKey({ id, state, dueAt }, now) {
  const due = `${state === 'RETRY_WAIT' ? 'whose retry' : 'which'} is due ${moment(dueAt, now)}`;
  const condition = state === 'RUNNING' ? 'which is running' : isWaiting({ state }) ? due : `which is ${state}`;
  return [link(taskUrl(id), 'the first task of its key'), `, ${condition}`];
}

function waitText({ state, dueAt, snoozeReason, waitsForResume, waitsBehind, waitsForSlot, waitsAsSuspect }, now) {
  const prefix = snoozeReason !== undefined ? 'snoozed until' : state === 'RETRY_WAIT' ? 'retry due' : 'due';
  const reason = [
    waitsForResume && ', waits because its name is paused',
    waitsBehind && [', waits for ', firstOfKey(waitsBehind, now)],
    waitsAsSuspect && ', waits because it is suspected of crashing nodes',
    waitsForSlot && ', waits for a slot',
  ].find(Boolean);
  return [`${prefix} ${moment(dueAt, now)}`, reason];
}

/** Returns the call if the endpoint shows the arguments, and otherwise the name or the id. */
function titleOf({ id, task, arguments: values }, withName) {
  if (values === undefined) {
    return withName ? task : id;
  }
  return [withName ? task : task.split('.').at(-1), h('span', { class: 'arguments' }, `(${values})`)];
}

/** A snooze or a retry by an operator grants further attempts, so the count can exceed the maximum. */
function attemptCount(task) {
  return task.attempts > task.maxAttempts || task.snoozeReason
    ? `${task.attempts}`
    : `${task.attempts} of ${task.maxAttempts}`;
}

function runAgainCommand({ task: { id, task }, user, allowsRerun }) {
  return (
    allowsRerun &&
    command({
      verb: 'Run again',
      action: 'rerun',
      subject: task,
      path: '/durable',
      body: () => ({ id }),
      detail: `Task ${id}, submitted ${user ? `by the user ${user}` : 'without a user'}`,
      effect:
        'A copy with the same arguments, key and context is submitted. The copy runs as the original user, and repeats all effects, such as a mail or a payment. A task gets only one copy: for a further run, repeat the copy.',
      resultLink: response => link(taskUrl(response.task.id), 'Show the copy'),
    })
  );
}

function deleteCommand({ task: { id, task, endedAt, haltsKey }, batchId, startedBatch }) {
  const isNeededByBatch = Boolean(batchId || (startedBatch && !startedBatch.endedAt));
  return (
    Boolean(endedAt) &&
    !haltsKey &&
    !isNeededByBatch &&
    command({
      verb: 'Delete',
      subject: task,
      detail: `Task ${id}`,
      path: '/durable',
      body: () => ({ id }),
      effect:
        'The task is deleted with its arguments, result and errors, and its idempotency key becomes free. The task of a failure handler stays. This cannot be undone.',
    })
  );
}

function taskCommands({ id, task, state, haltsKey, failedAt, unreadable, dueAt }, now, hasCheckpoint = false) {
  const allowsRetry = ['FAILED', 'PARKED'].includes(state) || unreadable;
  const isDueLater = isWaiting({ state, unreadable }) && Date.parse(dueAt) > now;
  const forTask = (verb, effect, label) =>
    command({ verb, label, subject: task, effect, detail: `Task ${id}`, path: '/durable', body: () => ({ id }) });
  return [
    isDueLater &&
      forTask(
        'Run',
        'The task stops waiting for its time and becomes due now. Its attempts, its limit and the order of its key still apply.',
        'Run now',
      ),
    allowsRetry &&
      forTask(
        'Retry',
        'The task runs again with all its attempts. It keeps its checkpoint and skips its finished steps.',
      ),
    allowsRetry &&
      hasCheckpoint &&
      forTask('Restart', 'The task runs again from its start. It loses its checkpoint and repeats its finished steps.'),
    (haltsKey || ['PENDING', 'RETRY_WAIT', 'RUNNING', 'PARKED'].includes(state)) &&
      forTask(
        'Cancel',
        haltsKey
          ? 'The failed task does not run again, and the later tasks of its key continue.'
          : 'The task gets no further attempt. A running attempt is asked to stop, but may still succeed.',
      ),
    Boolean(failedAt) &&
      !haltsKey &&
      forTask(
        'Dismiss',
        state === 'FAILED'
          ? 'The status stops reporting this failure. The task stays stored, and does not run again.'
          : 'The status stops reporting the earlier failure. The task keeps its state.',
      ),
  ];
}
