// The views of all schedules and of one schedule.

import { read } from './console.actuator.js';
import { actionCell, command, commandsColumn } from './console.commands.js';
import { h, s } from './console.dom.js';
import {
  badge,
  cell,
  chips,
  empty,
  facts,
  failed,
  figure,
  folded,
  link,
  longCell,
  pages,
  rowHeader,
  section,
  stateBadge,
  table,
  toneOf,
  unknown,
  withoutStore,
} from './console.parts.js';
import { batchUrl, failuresUrl, scheduleUrl, taskUrl, url } from './console.route.js';
import { attempts, failure } from './console.task.js';
import { calendarPeriod, duration, fullMoment, isoMillis, moment, number, plural, since } from './console.text.js';

const PAGE = 50;
const RUNS = 20;
const FILTERS = [
  ['All', undefined],
  ['Failed', 'failed'],
  ['Paused', 'paused'],
];
/** The marks below the bars of a strip, so that an outcome does not depend on color. */
const MARKS = { ok: '✓', bad: '✕', warn: '!', quiet: '–', info: '…', unknown: '?' };

export const schedulesView = {
  title: () => 'Schedules',
  load: ({ task, state, q, after }) => read('/schedules', { task, state, search: q, after, limit: PAGE }),
  render: ({ data, params, now }) => (data === null ? withoutStore('schedules') : data && list(data, params, now)),
};

export const scheduleView = {
  title: nameOf,
  parent: () => ({ href: url('schedules'), text: 'Schedules' }),
  async load({ task: name, id }) {
    const detail = await read(`/schedules/${encodeURIComponent(name)}`, { id });
    const isNamePaused = detail?.schedule.paused && (await read('/schedules', { limit: 1 })).pausedTasks.includes(name);
    return detail && { ...detail, isNamePaused };
  },
  tools: ({ data, params, now }) =>
    data && isDropped(data.schedule)
      ? Boolean(data.schedule.failedAt) && dismissCommand(data.schedule)
      : data
        ? [retryCommand(data), mainCommands(data.schedule, data.isNamePaused, now), furtherCommands(data.schedule)]
        : data === null && !params.id && dismissCommand({ task: params.task }),
  render({ data, params, now }) {
    if (data === null) {
      return empty(
        'This schedule is not stored, or this node has no durable tasks. If the schedule was removed, retry its ',
        link(failuresUrl(params.task), 'failed runs'),
        '. If the nodes run it without the task store, the log has its errors.',
      );
    }
    return (
      data && [
        details(data, now),
        durations(data.schedule, now),
        runs(data, now),
        data.record && failure(data.record),
        data.record && attempts(data.record, now),
      ]
    );
  },
};

function nameOf({ task, id }) {
  return id ? `${task}, ${id}` : task;
}

/** Returns whether no node declares this schedule of @Scheduled any more. */
function isDropped({ id, ended }) {
  return !id && ended;
}

/** Renders a link to each schedule. */
export function scheduleChips(schedules) {
  return chips(
    'Schedules',
    schedules.map(schedule => ({ text: nameOf(schedule), href: scheduleUrl(schedule.task, schedule.id) })),
  );
}

function list({ schedules, pausedTasks, next: nextPage }, { task: name, state, q, after }, now) {
  const rows = schedules.map(schedule =>
    h(
      'tr',
      { 'data-key': nameOf(schedule) },
      rowHeader(link(scheduleUrl(schedule.task, schedule.id), nameOf(schedule)), h('small', null, timings(schedule))),
      cell('Next', next(schedule, now)),
      cell('Last run', lastRun(schedule, now)),
      figure('Runs', totals(schedule, now)),
      longCell(
        'Recent runs',
        schedule.recentRuns.length > 0 ? strip(runsOf(schedule, now), now, 11, 24) : unknown(),
        schedule.last?.error && h('small', { class: 'failed' }, schedule.last.error),
      ),
      actionCell(isDropped(schedule) ? [] : mainCommands(schedule, pausedTasks.includes(schedule.task), now)),
    ),
  );
  const filters = chips(
    'Filter',
    FILTERS.map(([text, wanted]) => ({
      text,
      href: url('schedules', { task: name, q, state: wanted }),
      current: wanted === state?.toLowerCase(),
    })),
  );
  const none = after
    ? 'There are no further schedules.'
    : name || state || q
      ? 'No schedule matches.'
      : 'No schedule is stored. Put @Scheduled and @HaTask on a method, or create a schedule with HaSchedules.';
  return section(
    {
      id: 'schedules',
      title: name ? `Schedules of ${name}` : state || q ? 'Matching schedules' : 'All schedules',
      note: q && `whose name or id contains ${q}`,
      tools: filters,
    },
    rows.length === 0
      ? empty(none)
      : table('Schedules', ['Schedule', 'Next', 'Last run', '#Runs', 'Recent runs', commandsColumn], rows),
    pages(after, nextPage, position => url('schedules', { task: name, state, q, after: position }), ['First', 'Next']),
  );
}

/** Returns the recent runs, the newest first. A run that has started a batch lasts as long as the batch, and has the batch's outcome. */
function runsOf({ recentRuns, batches = {}, startsBatch }, now) {
  return recentRuns.map((run, i) => {
    const batch = run.outcome === 'SUCCEEDED' && batches[i];
    const { tone, outcome } = batch
      ? outcomeOf(batch)
      : run.outcome === 'SUCCEEDED' && startsBatch
        ? { tone: 'unknown', outcome: 'BATCH UNKNOWN' }
        : { tone: toneOf(run.outcome), outcome: run.outcome };
    const { endedAt } = batch || run;
    const millis = (endedAt ? Date.parse(endedAt) : now) - Date.parse(run.startedAt);
    return {
      ...run,
      outcome,
      batch,
      millis: Math.max(0, millis),
      tone: tone === 'ok' && run.attempts > 1 ? 'warn' : tone,
    };
  });
}

function outcomeOf({ state, failed: failures, cancelled, endedAt }) {
  if (!endedAt) {
    return { tone: 'info', outcome: 'BATCH RUNNING' };
  }
  if (state === 'SUCCEEDED' && failures + cancelled > 0) {
    return failures > 0 ? { tone: 'bad', outcome: 'CHILDREN FAILED' } : { tone: 'warn', outcome: 'CHILDREN CANCELLED' };
  }
  return { tone: toneOf(state), outcome: state };
}

function durations(schedule, now) {
  const recentRuns = runsOf(schedule, now);
  const longest = Math.max(...recentRuns.map(run => run.millis));
  return section(
    {
      id: 'durations',
      title: 'Durations',
      half: true,
      note: recentRuns.length > 0 && `The oldest first. The highest bar is ${duration(longest)}`,
    },
    recentRuns.length === 0 ? empty('No run has finished yet.') : strip(recentRuns, now, 28, 120),
  );
}

/** Renders the recent runs, the newest first. A run has a link until its task is deleted. */
function runs({ schedule, recentTasks = {} }, now) {
  const rows = runsOf(schedule, now).map((run, i) => {
    const task = recentTasks[i];
    const time = moment(run.scheduledTime, now);
    // Each retry by an operator adds a run for the same task.
    const isRetried = task?.attempts > run.attempts;
    const isResolved = task?.state === 'FAILED' && !task.failedAt;
    const resolution = isRetried ? 'retried' : isResolved && (task.superseded ? 'superseded' : 'dismissed');
    return h(
      'tr',
      { 'data-key': `run-${run.startedAt}-${run.attempts}` },
      rowHeader(task ? link(taskUrl(task.id), time) : [time, h('small', null, 'no longer stored')]),
      cell('Outcome', badge(run.tone, run.outcome), resolution && h('small', null, resolution)),
      cell('Started', moment(run.startedAt, now)),
      cell('Node', run.node),
      figure('Took', duration(run.millis)),
      figure('Attempts', number(run.attempts)),
      longCell('Message', run.error ? failed(run.error) : unknown()),
    );
  });
  return (
    rows.length > 0 &&
    section(
      { id: 'runs', title: 'Recent runs', note: 'The newest first' },
      folded('Recent runs', ['Scheduled for', 'Outcome', 'Started', 'Node', '#Took', '#Attempts', 'Message'], rows),
    )
  );
}

/** Draws a bar for each run, the oldest first. The height is the duration. */
function strip(newestFirst, now, step, height) {
  const longest = Math.max(1, ...newestFirst.map(run => run.millis));
  const failures = newestFirst.filter(run => run.tone === 'bad').length;
  const label = `${plural(newestFirst.length, 'run', 'runs')}, ${number(failures)} failed, the longest took ${duration(longest)}`;
  const markSize = Math.min(step, 20);
  return s(
    'svg',
    {
      class: 'strip',
      width: RUNS * step,
      viewBox: `0 0 ${RUNS * step} ${height + markSize + 3}`,
      role: 'img',
      'aria-label': label,
    },
    [...newestFirst].reverse().map((run, i) => {
      const size = Math.max(2, (run.millis / longest) * height);
      const effort = duration(run.millis) + (run.attempts > 1 ? ` and ${number(run.attempts)} attempts` : '');
      return s(
        'g',
        { class: run.tone },
        s(
          'title',
          null,
          `${run.outcome} at ${moment(run.startedAt, now)} on ${run.node} after ${effort}${run.error ? `: ${run.error}` : ''}`,
        ),
        s('rect', { x: (i + 0.1) * step, y: height - size, width: 0.8 * step, height: size, rx: 1.5 }),
        s('text', { x: (i + 0.5) * step, y: height + markSize, 'font-size': markSize }, MARKS[run.tone]),
      );
    }),
  );
}

function details({ schedule, record }, now) {
  return section(
    { id: 'details', title: 'Details', half: true },
    facts({
      When: timings(schedule),
      Next: next(schedule, now),
      'Last run': lastRun(schedule, now),
      Runs: totals(schedule, now),
      'Misfire policy': schedule.misfire,
      Progress: record?.task.progress,
      'Started batch': record?.startedBatchId && link(batchUrl(record.startedBatchId), record.startedBatchId),
      'This name': [
        link(url('tasks', { task: schedule.task }), 'Last hour and tasks'),
        ' · ',
        link(url('schedules', { task: schedule.task }), 'Schedules'),
        ' · ',
        link(failuresUrl(schedule.task), 'Failures'),
      ],
    }),
  );
}

function timings({ timings: effective, declared, defaultZone }) {
  const describe = all => all.map(each => timing(each, zoneOf(each, defaultZone))).join(', ');
  return describe(effective) + (declared ? ` (overridden; the application declares ${describe(declared)})` : '');
}

function zoneOf({ zone }, defaultZone) {
  const id = zone ?? defaultZone;
  return id === 'Z' ? 'UTC' : id;
}

function timing({ cron, rate, delay, period, first, start, end }, zone) {
  const repetition = cron
    ? `${cron} ${zone}`
    : period
      ? `every ${calendarPeriod(period)} in ${zone}`
      : rate
        ? `every ${duration(isoMillis(rate))}`
        : `${duration(isoMillis(delay))} after each run`;
  const origin = first && first !== start ? `, counted from ${fullMoment(first)},` : '';
  return repetition + origin + (start ? ` from ${fullMoment(start)}` : '') + (end ? ` until ${fullMoment(end)}` : '');
}

function next({ id, paused, ended, state, dueAt, missedTimes, batches = {} }, now) {
  if (ended && state === 'PENDING' && !dueAt) {
    return [badge('quiet', 'ENDED'), !id && h('small', null, 'no running node declares it')];
  }
  const waits = Object.values(batches).some(batch => !batch.endedAt);
  return paused
    ? [badge('warn', 'PAUSED'), missedTimes && h('small', null, `${countOf(missedTimes)} missed`)]
    : state !== 'PENDING'
      ? stateBadge(state)
      : !dueAt
        ? unknown('never')
        : [
            moment(dueAt, now),
            h(
              'small',
              null,
              waits ? 'not before the batch has finished' : Date.parse(dueAt) > now ? `in ${since(now, dueAt)}` : 'due',
            ),
          ];
}

function lastRun(schedule, now) {
  const { last } = schedule;
  const [run] = runsOf(schedule, now);
  if (run?.batch && last.outcome === 'SUCCEEDED') {
    return [
      badge(run.tone, run.outcome),
      h('small', null, link(batchUrl(run.batch.id), `${moment(run.startedAt, now)}, ${duration(run.millis)}`)),
    ];
  }
  if (run?.tone === 'unknown' && last.outcome === 'SUCCEEDED') {
    return [
      badge(run.tone, run.outcome),
      h('small', null, `${moment(run.startedAt, now)}, the batch is no longer stored`),
    ];
  }
  return !last
    ? unknown('none yet')
    : [
        stateBadge(last.outcome ?? 'RUNNING'),
        h(
          'small',
          null,
          `${moment(last.startedAt, now)} on ${last.node}, ${since(last.startedAt, last.endedAt ?? now)}`,
        ),
      ];
}

function totals({ totals: { runs: all, failed: failures, missed, missedFrom } }, now) {
  return [
    number(all),
    failures > 0 && h('small', null, failed(`${number(failures)} failed`)),
    missed > 0 &&
      h('small', null, failed(`${number(missed)} missed in all, the latest since ${moment(missedFrom, now)}`)),
  ];
}

function scheduleCommand(schedule, options) {
  const { task, id } = schedule;
  return command({
    subject: nameOf(schedule),
    path: '/schedules',
    ...options,
    body: () => ({ task, id }),
  });
}

function retryCommand({ schedule, failedTaskId: id }) {
  return (
    Boolean(id) &&
    command({
      verb: 'Retry',
      subject: `the failed run of ${nameOf(schedule)}`,
      detail: `Task ${id}`,
      path: '/durable',
      body: () => ({ id }),
      effect:
        'The run is repeated for its scheduled time, with all its attempts. It keeps its checkpoint and skips its finished steps.',
    })
  );
}

function mainCommands(schedule, isNamePaused, now) {
  return [
    // Runs do not overlap.
    schedule.state !== 'RUNNING' &&
      scheduleCommand(schedule, {
        verb: 'Run',
        label: 'Run now',
        effect:
          'The task runs now, in addition to its scheduled times. To repeat a failed run, use Retry on the page of the schedule instead.',
        fields: [{ name: 'scheduledTime', label: 'For a past time, such as 2026-03-01T02:00:00Z (optional)' }],
      }),
    schedule.paused
      ? resumeCommands(schedule, isNamePaused, now)
      : scheduleCommand(schedule, {
          verb: 'Pause',
          effect:
            'No scheduled run starts until the schedule is resumed. A run that has started finishes, and Run now still works.',
        }),
  ];
}

/** If the whole name is paused, that pause must end first, so skipping needs a command of its own. */
function resumeCommands(schedule, isNamePaused, now) {
  const { task, state, missedTimes: missed } = schedule;
  const canSkip = missed?.runs > 0;
  const start = state === 'PENDING' ? 'at once' : 'after the current run';
  const catchUp = !missed
    ? 'No time has been missed so far.'
    : `${missedText(missed, now)} ${
        missed.runs === 0
          ? 'The misfire policy starts no late run.'
          : missed.runs === 1
            ? `Unless you skip, one run starts ${start}, for ${moment(missed.first[0], now)}.`
            : `Unless you skip, each of them gets a run, and the first starts ${start}.`
      }`;
  if (!isNamePaused) {
    return scheduleCommand(schedule, {
      verb: 'Resume',
      effect: `The pause ends. ${catchUp}`,
      fields: canSkip ? [{ name: 'skipMissed', label: 'Skip the missed times', isCheckbox: true }] : [],
    });
  }
  return [
    scheduleCommand(
      { task },
      {
        verb: 'Resume',
        path: '/durable',
        effect: `All schedules and durable tasks of the name ${task} continue, except schedules with a pause of their own.`,
        detail: `When this schedule continues: ${catchUp}${canSkip ? ' To skip, use Skip missed times first.' : ''}`,
      },
    ),
    canSkip &&
      command({
        verb: 'Skip',
        label: 'Skip missed times',
        action: 'resume',
        subject: `the missed times of ${nameOf(schedule)}`,
        path: '/schedules',
        effect: `${missedText(missed, now)} No run makes up for that. The name stays paused, but a pause of only this schedule ends.`,
        body: () => ({ task, id: schedule.id, skipMissed: 'true' }),
      }),
  ];
}

function missedText(missed, now) {
  const times = missed.first.map(time => moment(time, now)).join('; ');
  return `The schedule has missed ${countOf(missed)}: ${times}${missed.count > missed.first.length ? ' and later ones' : ''}.`;
}

function countOf({ count, hasMore }) {
  return `${hasMore ? 'more than ' : ''}${plural(count, 'time', 'times')}`;
}

function furtherCommands(schedule) {
  const current = schedule.timings.find(({ cron }) => cron) ?? schedule.timings[0] ?? {};
  return [
    scheduleCommand(schedule, {
      verb: 'Change',
      effect:
        'This cron expression overrides the declared timing in the whole cluster. A declared start and end still apply, and missed times stay due.',
      detail: `It replaces ${timings({ ...schedule, declared: null })}.`,
      fields: [
        { name: 'cron', label: 'Second, minute, hour, day, month, weekday', value: current.cron },
        { name: 'zone', label: 'Time zone, such as Europe/Berlin', value: zoneOf(current, schedule.defaultZone) },
      ],
    }),
    schedule.declared &&
      scheduleCommand(schedule, {
        verb: 'Restore',
        effect: 'The schedule uses the timing that the application declares.',
      }),
    schedule.state !== 'PENDING' &&
      scheduleCommand(schedule, {
        verb: 'Cancel',
        label: 'Cancel the run',
        subject: `the current run of ${nameOf(schedule)}`,
        effect: 'A running attempt is asked to stop. The schedule continues with its next time.',
      }),
    schedule.failedAt && dismissCommand(schedule),
  ];
}

function dismissCommand(schedule) {
  const scope = schedule.id ? '' : ` This applies to all schedules of the name ${schedule.task}.`;
  return scheduleCommand(schedule, {
    verb: 'Dismiss',
    effect: `The status stops reporting the failed run. The run is not repeated.${scope}`,
  });
}
