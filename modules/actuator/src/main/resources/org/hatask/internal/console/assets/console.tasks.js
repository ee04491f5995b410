// The view Tasks: all names, or the tasks that a filter selects. The filter is in the parameters of the URL: task, state
// (comma-separated, or all), key, error (the id or the type of a group), unresolved, failedFrom and failedBefore (ISO-8601 times), and
// after (the page).

import { charts, loadActivity, smallChart } from './console.activity.js';
import { read } from './console.actuator.js';
import { calls, declaration, limits } from './console.calls.js';
import { bulkCommand, command } from './console.commands.js';
import { h } from './console.dom.js';
import {
  badge,
  cell,
  chips,
  countsNote,
  empty,
  failed,
  figure,
  folded,
  link,
  longCell,
  pages,
  rowHeader,
  section,
  unknown,
  withoutStore,
} from './console.parts.js';
import { taskUrl, url } from './console.route.js';
import { taskTable } from './console.task.js';
import { browserZone, counted, duration, isoMillis, localMinute, moment, number, plural } from './console.text.js';

const PAGE = 20;
/** Fewer, because the table of names follows the list of all names. */
const INDEX_PAGE = 10;
/** Few, because the errors precede the list. */
const ERRORS_SHOWN = 3;
/** The node stops counting the unresolved failures of a name at this number. */
const FAILURE_CAP = 1000;

export const WAITING = 'PENDING,RETRY_WAIT';
const RETRYING = 'RETRY_WAIT';
const RUNNING = 'RUNNING';
export const FAILED = 'FAILED,PARKED';
const UNFINISHED = `${WAITING},${RUNNING},PARKED`;
const OPEN_OR_FAILED = `${UNFINISHED},FAILED`;
const ALL = `${OPEN_OR_FAILED},SUCCEEDED,CANCELLED`;
const COLUMNS = { Waiting: WAITING, Running: RUNNING, Failed: FAILED, Succeeded: 'SUCCEEDED', Cancelled: 'CANCELLED' };

export const tasksView = {
  title: params => params.task || (isFiltered(params) ? 'Stored tasks' : 'Tasks'),
  parent: params => isFiltered(params) && { href: url('tasks'), text: 'Tasks' },
  async load(params) {
    const filter = filterOf(params);
    const durable = await read('/durable', {
      ...filter,
      after: params.after,
      limit: isFiltered(params) ? PAGE : INDEX_PAGE,
    });
    return !durable
      ? {}
      : {
          durable,
          errors: hasOnlyFailures(filter) && (await read('/errors', filter)),
          retries:
            showsRetries(params, durable) &&
            (await read('/errors', { task: filter.task, key: filter.key, error: filter.error, state: RETRYING })),
          activity: (params.task ? !params.error : !isFiltered(params)) && (await loadActivity(params.task)),
          limits: !isFiltered(params) && (await read('/limits')),
        };
  },
  tools: ({ params: { task: name }, data }) => name && data?.durable && nameTools(name, data.durable),
  render({ report, params, data, now }) {
    const { durable, errors, retries, activity, limits: limited } = data ?? {};
    const isIndex = !isFiltered(params);
    const declared = report.tasks.filter(task => isIndex || task.task === params.task);
    // The figures of a stored task come from the task store. Only a scheduled method can also be called directly.
    const stored = declared.filter(task => task.stored && task.calls === 0 && (durable || !data));
    const called = declared.filter(task => !stored.includes(task));
    // A name that was never stored belongs to direct calls or a schedule. Old counts may lack a name that is stored now.
    const mayBeStored = durable && (params.task in durable.byTask || (stored.length > 0 && countsNote(durable)));
    const hasList = durable && (!params.task || mayBeStored || durable.tasks.length > 0 || params.state);
    // The list belongs on the first screen. Only the errors precede the list, because they filter it.
    const sections = [
      errors?.groups?.length > 0 && errorGroups(errors, params, now),
      retries?.groups?.length > 0 &&
        errorGroups(retries, { task: params.task, key: params.key, state: RETRYING }, now, true),
      hasList &&
        list(
          durable,
          [errors, retries].flatMap(found => found?.groups ?? []),
          params,
          now,
        ),
      durable && fullSlots(durable, params.task),
      isIndex && durable && names(durable, stored, activity),
      params.task &&
        activity &&
        section(
          { id: 'activity', title: 'Last hour', note: 'on all nodes, per minute' },
          charts(activity, now, params.task),
        ),
      !isIndex && durable && stored.length > 0 && declaration(stored[0]),
      (called.length > 0 || (isIndex && declared.length === 0)) && calls(report, called, isIndex),
      limited?.limits?.length > 0 && limits(limited),
    ].filter(Boolean);
    if (sections.length > 0 || !data) {
      return sections.length > 0 && sections;
    }
    return durable ? empty('This node has no such tasks.') : withoutStore('tasks');
  },
};

function isFiltered({ task, state, key, error, unresolved, ...others }) {
  return Boolean(task || state || key || error || unresolved) || hasPeriod(others);
}

function hasPeriod({ failedFrom, failedBefore }) {
  return Boolean(failedFrom || failedBefore);
}

/** Converts the parameters of the URL into the filter of the endpoint. */
function filterOf({ task, state, key, error, unresolved, failedFrom, failedBefore }) {
  return {
    task,
    state: state === 'all' ? ALL : state?.toUpperCase() || OPEN_OR_FAILED,
    key,
    error,
    unresolved,
    failedFrom,
    failedBefore,
  };
}

function hasOnlyFailures(filter) {
  return common(filter.state, FAILED) === filter.state || hasPeriod(filter);
}

/** A list of failures also shows the errors of waiting retries, because these tasks fail only after their last attempt. */
function showsRetries(params, durable) {
  const filter = filterOf(params);
  return (
    isFiltered(params) &&
    !hasPeriod(params) &&
    (hasOnlyFailures(filter) || common(filter.state, RETRYING) !== '') &&
    countOf(durable, RETRYING, params.task) !== '0'
  );
}

/** Returns the states that are in both comma-separated lists. */
function common(states, others) {
  return states
    .split(',')
    .filter(state => others.split(',').includes(state))
    .join(',');
}

/** Formats the number of tasks in the states, for one name or for all names. */
export function countOf({ byTask, countCap }, states, name) {
  const counts = name ? [byTask[name] ?? {}] : Object.values(byTask);
  return counted(
    counts.flatMap(byState => states.split(',').map(state => byState[state] ?? 0)),
    countCap,
  );
}

export function unresolvedCount({ failures }) {
  return counted(
    failures.map(failure => failure.count),
    FAILURE_CAP,
  );
}

// ---- Names

function nameTools(name, { byTask, pausedTasks }) {
  const forName = (verb, effect) =>
    command({ verb, subject: name, effect, path: '/durable', body: () => ({ task: name }) });
  return [
    link(url('schedules', { task: name }), 'Schedules of this name'),
    pausedTasks.includes(name)
      ? [
          badge('warn', 'PAUSED'),
          forName(
            'Resume',
            'The waiting tasks of this name start again. Its schedules catch up on missed times at once, unless you first skip those times in the list of schedules.',
          ),
        ]
      : name in byTask &&
        forName(
          'Pause',
          'After about a second, no task or scheduled run of this name starts until you resume the name. Running tasks continue, and new tasks are stored.',
        ),
  ];
}

function names(durable, declared, activity) {
  const inUse = [...durable.pausedTasks, ...Object.keys(durable.byTask)].sort();
  // Names without stored tasks come last, so that they are folded first.
  const all = [...new Set([...inUse, ...declared.map(({ task }) => task).sort()])];
  const rows = all.map(name =>
    h(
      'tr',
      { 'data-key': name },
      rowHeader(
        link(url('tasks', { task: name }), name),
        durable.pausedTasks.includes(name) && [' ', badge('warn', 'PAUSED')],
      ),
      Object.entries(COLUMNS).map(([column, state]) => {
        const count = countOf(durable, state, name);
        return figure(
          column,
          count === '0'
            ? unknown('0')
            : h(
                'a',
                {
                  href: url('tasks', { task: name, state }),
                  class: state === FAILED ? 'failed' : null,
                  'aria-label': `${count} ${column.toLowerCase()} of ${name}`,
                },
                count,
              ),
        );
      }),
      activity && longCell('Last hour', activity.tasks[name] ? smallChart(activity.tasks[name]) : unknown()),
    ),
  );
  return section(
    { id: 'names', title: 'Durable tasks by name', note: storeNote(durable) },
    rows.length === 0
      ? empty('No task is stored. Tasks with delivery = DURABLE appear here when they are called.')
      : folded(
          'Durable tasks by name',
          ['Name', ...Object.keys(COLUMNS).map(column => `#${column}`), activity && 'Last hour'],
          rows,
        ),
  );
}

function storeNote(durable) {
  return [
    countsNote(durable),
    durable.oldestDue && `the oldest due task has waited for ${duration(isoMillis(durable.oldestDue))}`,
    ...durable.unrunnable.map(
      some => `${counted([some.waiting], durable.countCap)} × ${some.task} cannot be executed: ${some.why}`,
    ),
    durable.unreadable > 0 && `${plural(durable.unreadable, 'record', 'records')} could not be read`,
    durable.superseded > 0 && `${plural(durable.superseded, 'late result was', 'late results were')} dropped`,
  ]
    .filter(Boolean)
    .join(' · ');
}

function fullSlots({ waitingForSlots }, name) {
  const waiting = waitingForSlots.filter(task => !name || task === name);
  const tools = link(url('tasks', { state: RUNNING }), 'Show the running tasks');
  return (
    waiting.length > 0 &&
    section(
      { id: 'slots', title: 'The slots are full', tools },
      h(
        'p',
        null,
        `Due tasks of ${waiting.join(', ')} wait for a slot. To run more at a time, raise the slots of the task or ha.durable.slots, or add nodes.`,
      ),
      h(
        'small',
        null,
        'This node counts only its own slots exactly. For another node, it compares the running tasks with its own number of slots.',
      ),
    )
  );
}

// ---- Errors

function errorGroups({ groups, types, omitted, next }, params, now, areRetries) {
  const urlOf = error => url('tasks', { ...params, error, after: null });
  const count = value => number(value) + (next ? '+' : '');
  const part = (value, kind) => value > 0 && h('small', null, `${number(value)} ${kind}`);
  const rows = groups.map(group =>
    h(
      'tr',
      { 'data-key': group.id },
      rowHeader(link(urlOf(group.id), group.pattern || group.type), h('small', { class: 'id' }, group.type)),
      figure(
        'Tasks',
        failed(count(group.count)),
        part(group.superseded, 'superseded'),
        !areRetries && part(group.count - group.unresolved - group.superseded, 'dismissed'),
      ),
      cell('First', moment(group.first, now)),
      cell('Last', moment(group.last, now)),
      longCell('Latest task', link(taskUrl(group.examples[0].id), group.examples[0].id)),
    ),
  );
  const [id, title, kind] = areRetries
    ? ['retries', 'Errors of waiting retries', 'Waiting']
    : ['errors', 'Errors', 'Failed'];
  return section(
    {
      id,
      title,
      note: next
        ? `of the newest ${kind.toLowerCase()} tasks; older tasks are not counted`
        : `${kind} tasks with the same kind of error`,
    },
    folded(title, ['Error', '#Tasks', 'First', 'Last', 'Latest task'], rows, ERRORS_SHOWN),
    omitted > 0 && [
      h(
        'p',
        { class: 'empty' },
        `${plural(omitted, 'further task has', 'further tasks have')} rarer errors. Select them by the type of the error:`,
      ),
      chips(
        `Types of ${title.toLowerCase()}`,
        Object.entries(types).map(([type, tasks]) => ({ text: type, href: urlOf(type), count: count(tasks) })),
      ),
    ],
  );
}

// ---- List

function list(durable, groups, params, now) {
  const { task: name, key, after } = params;
  const { state: current } = filterOf(params);
  // The store counts only by name and state.
  const hasCounts = !key && !params.error && !params.unresolved && !hasPeriod(params);
  const choices = [['Open or failed', OPEN_OR_FAILED], ...Object.entries(COLUMNS), ['All', ALL]].map(
    ([text, state]) => ({
      text,
      current: state === current,
      href: url('tasks', { task: name, key, state: state === ALL ? 'all' : state }),
      count: hasCounts && countOf(durable, state, name),
    }),
  );
  const conditions = conditionsOf(params, groups, now);
  const hasTasks = durable.tasks.length > 0 || Boolean(durable.next);
  const tools = h(
    'div',
    { class: 'tools' },
    hasTasks && isFiltered(params) && !hasPeriod(params) && bulkCommands(params, conditions),
  );
  const note = [
    hasPeriod(params) ? 'Only unresolved failures, the latest first' : 'The newest first',
    hasCounts && countsNote(durable) && ` · the numbers were ${countsNote(durable)}`,
  ];
  return section(
    { id: 'durable', title: isFiltered(params) ? 'Matching tasks' : 'Open or failed tasks', note, tools },
    chips('Filter by state', choices),
    hasOnlyFailures(filterOf(params)) && periodForm(params),
    conditions.length > 0 &&
      chips(
        'Remove a condition',
        conditions.map(([param, text]) => ({
          text: `${text} ×`,
          current: true,
          href: url('tasks', { ...params, [param]: null, after: null }),
        })),
      ),
    durable.tasks.length > 0
      ? taskTable(durable.tasks, now, !name)
      : empty(durable.next ? 'No task on this page matches. Older tasks may match.' : 'No task matches.'),
    pages(after, durable.next, position => url('tasks', { ...params, after: position })),
  );
}

/** Renders the fields for the time of the failures. They have the browser's time zone, and the URL has UTC. */
function periodForm(params) {
  const field = (label, name) =>
    h(
      'label',
      null,
      label,
      ' ',
      h('input', {
        type: 'datetime-local',
        name,
        min: '1970-01-02T00:00',
        max: '9999-01-01T00:00',
        value: params[name] && localMinute(params[name]),
      }),
    );
  const onsubmit = event => {
    event.preventDefault();
    const times = [...new FormData(event.target).values()].map(time => time && new Date(time).toISOString());
    const [failedFrom, failedBefore] = times.every(Boolean) ? times.sort() : times;
    location.hash = url('tasks', { ...params, failedFrom, failedBefore, after: null });
  };
  // The key keeps typed times during a refresh, and replaces them when the URL has another period.
  return h(
    'form',
    { class: 'chips period', 'data-key': `period ${params.failedFrom} ${params.failedBefore}`, onsubmit },
    field('Failed from', 'failedFrom'),
    field('Failed before', 'failedBefore'),
    h('span', null, `in ${browserZone}`),
    h('button', { type: 'submit' }, 'Filter'),
  );
}

/** Returns the parameter and the description of each condition besides name and state. */
function conditionsOf({ key, error, unresolved, failedFrom, failedBefore }, groups, now) {
  const group = groups.find(({ id }) => id === error);
  return [
    key && ['key', `key: ${key}`],
    error && ['error', `error: ${group ? group.pattern || group.type : error}`],
    unresolved && ['unresolved', 'unresolved'],
    failedFrom && ['failedFrom', `failed from ${moment(failedFrom, now)}`],
    failedBefore && ['failedBefore', `failed before ${moment(failedBefore, now)}`],
  ].filter(Boolean);
}

function cancelEffect(states) {
  const includes = some => common(states, some) !== '';
  return [
    includes(WAITING) && 'Waiting tasks are cancelled.',
    includes(RUNNING) && 'Running tasks are asked to stop, but may still succeed.',
    includes(FAILED)
      ? 'Failed tasks are cancelled, so they cannot be retried. The keys that they halt continue.'
      : 'Halted keys stay halted.',
    'This cannot be undone.',
  ]
    .filter(Boolean)
    .join(' ');
}

function bulkCommands(params, conditions) {
  const filter = filterOf(params);
  const forStates = (verb, allowed, effect, label) => {
    const state = common(filter.state, allowed);
    const scope = [params.task || 'all names', state.replaceAll(',', ', '), ...conditions.map(([, text]) => text)].join(
      ' · ',
    );
    return (
      state !== '' && bulkCommand({ verb, label, filter: { ...filter, state }, effect, detail: `Filter: ${scope}` })
    );
  };
  return [
    forStates(
      'Run',
      'RETRY_WAIT',
      'Each task that waits after a failure or a snooze becomes due now. Attempts, limits and the order of keys still apply.',
      'Run all retries',
    ),
    // The application has chosen these delays, so they have their own button.
    common(filter.state, WAITING) === filter.state &&
      forStates(
        'Run',
        'PENDING',
        'Each task that was submitted for a later time becomes due now. This cannot be undone.',
        'Run all delayed',
      ),
    forStates(
      'Retry',
      FAILED,
      `Each task runs again with all its attempts, and skips its finished steps. This ${filter.unresolved === 'false' ? 'includes' : 'leaves out'} dismissed and superseded tasks.`,
    ),
    forStates('Cancel', OPEN_OR_FAILED, cancelEffect(filter.state)),
    forStates(
      'Dismiss',
      FAILED,
      'The status stops reporting these failures. No task runs again. A failure that halts an ordered key stays.',
    ),
    // A list of open work must not offer to delete its failures.
    filter.state !== OPEN_OR_FAILED &&
      forStates(
        'Delete',
        'FAILED,SUCCEEDED,CANCELLED',
        'The tasks are deleted with their data, and their idempotency keys become free. A task stays if it is unfinished, belongs to a batch or halts a key. This cannot be undone.',
      ),
  ];
}
