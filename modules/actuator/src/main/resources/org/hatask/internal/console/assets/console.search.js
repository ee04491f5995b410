// The view that shows which task or batch has the search text as its id or key, and which names, schedules, arguments and errors contain
// the text. The view also shows the partitions that the text has as a key.
// This view has no commands for all matches, because a text must not select the tasks of a command.
// The parameter task restricts the search for keys, texts and schedules to one name.

import { read, readIfAllowed, showsDetails, showsValues } from './console.actuator.js';
import { isConnected } from './console.commands.js';
import { h } from './console.dom.js';
import { groupMatches } from './console.groups.js';
import {
  badge,
  cell,
  chips,
  empty,
  folded,
  link,
  pages,
  rowHeader,
  section,
  unknown,
  withoutStore,
} from './console.parts.js';
import { batchUrl, url } from './console.route.js';
import { scheduleChips } from './console.schedules.js';
import { taskTable } from './console.task.js';
import { FAILED, WAITING } from './console.tasks.js';
import { moment, plural } from './console.text.js';

const PAGE = 20;
/** The endpoint refuses to search for a longer key or text. */
const MAX_LENGTH = 200;
/** Long, because each search for a text reads up to 8 MB from the task store. */
const INTERVAL = 15_000;
const STATES = [
  ['All', undefined],
  ['Waiting', WAITING],
  ['Failed', FAILED],
];
/** Web servers refuse some other texts as a segment of a path. */
const PATH_SEGMENT = /^\w[\w-]{0,99}$/;

export const searchView = {
  title: ({ q = '', task }) => `Search for ${q}${task ? ` in ${task}` : ''}`,
  parent: ({ task }) => ({ href: url('tasks', { task }), text: task || 'Tasks' }),
  tools: ({ params: { q, task, state } }) =>
    Boolean(task) && link(url('tasks/search', { q, state }), 'Search all names'),
  interval: showsValues ? INTERVAL : undefined,
  load: async ({ q, task, state, after }) =>
    !q
      ? {}
      : {
          byId: await read('/durable', { id: q }),
          byKey: q.length <= MAX_LENGTH && (await readIfAllowed('/durable', { key: q, task, limit: PAGE })),
          byText:
            q.length <= MAX_LENGTH &&
            showsValues &&
            (await readIfAllowed('/durable', { search: q, task, state, after, limit: PAGE })),
          groups: q.length <= MAX_LENGTH && (await readIfAllowed('/groups', { key: q })),
          scheduled: await readIfAllowed('/schedules', { search: q, task, limit: PAGE }),
          batch: PATH_SEGMENT.test(q) && (await read(`/batches/${q}`)),
        },
  render: ({ report, params, data, now }) => data && results(report, params, data, now),
};

function results(report, params, { byId, byKey, byText, groups, scheduled, batch }, now) {
  const text = params.q ?? '';
  const names = [...new Set([...report.tasks.map(task => task.task), ...Object.keys(byId?.byTask ?? {})])]
    .filter(name => name.toLowerCase().includes(text.toLowerCase()))
    .sort();
  const sections = [
    batch && section({ id: 'by-batch', title: 'Batch with this id' }, link(batchUrl(batch.batch.id), batch.batch.id)),
    byId?.tasks.length > 0 && section({ id: 'by-id', title: 'Task with this id' }, taskTable(byId.tasks, now)),
    names.length > 0 &&
      section(
        { id: 'by-name', title: 'Names' },
        chips(
          'Names',
          names.map(name => ({ text: name, href: url('tasks', { task: name }) })),
        ),
      ),
    text !== '' && groupMatches(report, text),
    scheduled?.schedules.length > 0 &&
      section(
        {
          id: 'by-schedule',
          title: 'Schedules',
          tools: link(url('schedules', { q: text, task: params.task }), 'All matching schedules'),
        },
        scheduleChips(scheduled.schedules),
      ),
    byKey?.tasks?.length > 0 &&
      section(
        {
          id: 'by-key',
          title: 'Tasks with this key',
          tools: link(url('tasks', { key: text, task: params.task, state: 'all' }), 'All tasks with this key'),
        },
        taskTable(byKey.tasks, now),
      ),
    byText && textMatches(byText, params, now),
  ].filter(Boolean);
  const notSearched = !showsValues
    ? 'The arguments and errors of tasks were not searched. To search them, set ha.console.show-values=true.'
    : text.length > MAX_LENGTH &&
      `The arguments and errors of tasks were not searched, because the text has more than ${MAX_LENGTH} characters.`;
  // Each text has a partition, so a partition is no sign that the operator has entered the right text.
  // Beside the name of a partition, the partition of that text would look like the answer.
  const namesPartition = text.includes('/') && groupMatches(report, text);
  const partitions = !namesPartition && groups?.partitions && keyPartitions(groups.partitions, report, now);
  return [
    sections,
    partitions,
    byId === null
      ? withoutStore('tasks, batches and schedules')
      : sections.length === 0 &&
        empty(
          `Nothing ${partitions ? 'else ' : ''}matches. Enter a complete id, a complete key or idempotency key, or a part of a name or of the id of a schedule.`,
        ),
    showsDetails
      ? notSearched && empty(notSearched)
      : empty('Keys, texts and schedules were not searched, because the details are hidden.'),
  ];
}

function keyPartitions(byGroup, report, now) {
  const rows = Object.entries(byGroup).map(([name, { number, master, next, since }]) =>
    h(
      'tr',
      { 'data-key': `group-${name}` },
      rowHeader(link(url('nodes/group', { name, partition: String(number) }), `${name}/${number}`)),
      isConnected(report)
        ? [
            cell('Master', master ?? badge('bad', 'NO MASTER'), next && ` → ${next}`),
            cell('Since', master ? moment(since, now) : unknown()),
          ]
        : [cell('Master', unknown('not known at present')), cell('Since', unknown())],
    ),
  );
  return (
    rows.length > 0 &&
    section(
      {
        id: 'by-partition',
        title: 'Partitions of this key',
        note: 'A call with exactly this key goes to the master of its partition',
      },
      folded('Partitions of this key', ['Partition', 'Master', 'Since'], rows),
    )
  );
}

function textMatches({ tasks, searched, next }, { q, task, state, after }, now) {
  const extent =
    `Searched ${plural(searched.tasks, 'task', 'tasks')}${after ? ' after the previous page' : ''}` +
    (searched.oldest ? `, back to ${moment(searched.oldest, now)}.` : '.') +
    (next ? ' Older tasks were not searched.' : ' There are no older tasks.') +
    (searched.skipped > 0
      ? ` The arguments of ${plural(searched.skipped, 'task', 'tasks')} were too large or unreadable.`
      : '');
  const title = searched.field
    ? `Tasks with exactly this value in ${searched.field}`
    : 'Tasks with this text in their arguments or errors';
  return section(
    { id: 'by-text', title, note: extent },
    chips(
      'Filter by state',
      STATES.map(([text, states]) => ({
        text,
        href: url('tasks/search', { q, task, state: states }),
        current: states === state,
      })),
    ),
    tasks.length > 0 ? taskTable(tasks, now) : empty('None of these tasks matches.'),
    h(
      'small',
      null,
      searched.field
        ? 'To find the whole text in arguments and errors, put it in double quotes.'
        : 'To find the exact value of a parameter or field, enter its name too: orderId=14',
    ),
    pages(after, next, position => url('tasks/search', { q, task, state, after: position }), [
      'Newest',
      'Search older tasks',
    ]),
  );
}
