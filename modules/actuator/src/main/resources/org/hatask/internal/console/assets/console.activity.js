// Loads and draws the last hour of tasks: throughput, failures, backlog and durations, with one bar for each minute.

import { read } from './console.actuator.js';
import { h, s } from './console.dom.js';
import { percent } from './console.parts.js';
import { counted, duration, moment, number, plural, sum } from './console.text.js';

/** A read covers the figures of all nodes for an hour, so the page repeats it only at this interval. */
const MAX_AGE = 10_000;
const MINUTE = 60_000;
const MINUTES = 60;
const FEWEST_MINUTES = 5;

let cached = null;

/** Returns the last hour of one task name or of all names, or null if the node keeps no history. */
export async function loadActivity(name) {
  if (!cached || cached.name !== name || Date.now() - cached.at > MAX_AGE) {
    cached = { name, at: Date.now(), activity: await read('/activity', { task: name }) };
  }
  return cached.activity;
}

/** Renders the charts for the sum of all names in the activity, and the durations of the given name. They start at the first minute with work. */
export function charts(activity, now, name) {
  const hour = ['succeeded', 'failed', 'retried', 'backlog'].map(series =>
    Array.from({ length: MINUTES }, (_, minute) =>
      sum(Object.values(activity.tasks).map(task => task[series][minute])),
    ),
  );
  const firstBusy = hour[0].findIndex((_, minute) => hour.some(values => values[minute] > 0));
  const first = Math.min(Math.max(0, firstBusy), MINUTES - FEWEST_MINUTES);
  const [succeeded, failed, retried, backlog] = hour.map(values => values.slice(first));
  const failedAttempts = failed.map((count, minute) => count + retried[minute]);
  const start = `${MINUTES - first} min ago${activity.cutOff ? ', incomplete' : ''}`;
  const peak = values => `peak ${number(Math.max(...values))}/min`;
  // Successes and failures share one scale, so that the heights of their bars can be compared.
  const mostAttempts = Math.max(...succeeded, ...failedAttempts);
  const chart = (title, total, detail, values, tone, format = number) =>
    h(
      'figure',
      { 'data-key': title },
      h('figcaption', null, h('b', null, `${title} ${total}`), h('span', null, detail)),
      bars(
        values,
        tone,
        56,
        minute => `${moment(Date.parse(activity.from) + (first + minute) * MINUTE, now)}: ${format(values[minute])}`,
        tone === 'quiet' ? Math.max(...values) : mostAttempts,
      ),
      h('div', { class: 'axis' }, h('span', null, start), h('span', null, 'now')),
    );
  const due = count => counted([count], activity.countCap);
  const means = name && activity.tasks[name]?.meanMicros?.slice(first).map(micros => micros / 1000);
  return h(
    'div',
    { class: 'charts', 'data-key': 'charts' },
    chart('Succeeded', number(sum(succeeded)), peak(succeeded), succeeded, 'ok'),
    chart(
      'Failed attempts',
      number(sum(failedAttempts)),
      `${number(sum(failed))} without a retry`,
      failedAttempts,
      'bad',
    ),
    // The current minute may have no sample yet, so the caption shows only the peak.
    chart('Backlog', '', `peak ${due(Math.max(...backlog))} due`, backlog, 'quiet'),
    means && chart('Mean duration', '', `peak ${duration(Math.max(...means))}`, means, 'quiet', duration),
  );
}

/** Renders the throughput of one name for a table cell. */
export function smallChart({ succeeded, failed, retried }) {
  const failures = sum(failed) + sum(retried);
  return [
    bars(succeeded, 'ok', 18),
    h(
      'small',
      null,
      `${number(sum(succeeded))} succeeded, `,
      h('span', { class: failures > 0 && 'failed' }, plural(failures, 'failed attempt', 'failed attempts')),
    ),
  ];
}

function bars(values, tone, height, describe, most = Math.max(...values)) {
  return s(
    'svg',
    { class: `bars ${tone}`, width: '100%', height, 'aria-hidden': 'true' },
    values.map((value, minute) => {
      const size = Math.max(2, (value / most) * height);
      return (
        value > 0 &&
        s(
          'rect',
          { x: percent(minute / values.length), y: height - size, width: percent(0.8 / values.length), height: size },
          describe && s('title', null, describe(minute)),
        )
      );
    }),
  );
}
