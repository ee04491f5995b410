// Words the entries of the command history, and the events whose texts are hidden.
// The history also has refused commands, so a section or an action may be unknown, and any parameter may be missing.

import { list, plural } from './console.text.js';

const HIDDEN = '(hidden)';
const ACTIONS = {
  groups: ['promote', 'demote', 'drain', 'resume'],
  durable: ['run', 'cancel', 'retry', 'restart', 'rerun', 'dismiss', 'delete', 'pause', 'resume'],
  schedules: ['run', 'cancel', 'dismiss', 'pause', 'resume', 'change', 'restore'],
  batches: ['cancel', 'retry', 'delete'],
  limits: ['change', 'restore'],
};
const HIDDEN_EVENTS = {
  JOINED: 'was seen as a member',
  LEFT: 'left the cluster',
  STATE: 'changed its state',
  MASTER: 'was seen as master',
  NO_MASTER: 'stopped being master',
  HEALTH: 'had a change of its health',
  ROUTING: 'began or ceased to be avoided',
  TASK_MOVED: 'left a durable task unfinished',
  TASK_INTERRUPTED: 'interrupted a running task',
};

/** Returns what follows the id of the node, for a user without details. */
export function hiddenEventText(kind) {
  return HIDDEN_EVENTS[kind] ?? 'had an event whose text is hidden';
}

/** Returns the sentences for an entry of the history: who has asked for what, and with which result. */
export function commandText(command) {
  const { by, why } = command;
  const user = by === HIDDEN ? 'A user' : by === 'anonymous' ? 'An anonymous user' : by;
  return `${user} ${request(command)}${why && why !== HIDDEN ? ` (${why})` : ''}. ${outcome(command)}`;
}

function request({ kind, node, section, parameters = {} }) {
  const verb = kind.toLowerCase();
  if (section == null) {
    return `asked to ${verb} ${named('node', node)}`;
  }
  if (!Object.hasOwn(ACTIONS, section) || !ACTIONS[section].includes(verb)) {
    return `sent ${verb ? `the command "${verb}"` : 'a command without an action'} to the section "${section}"`;
  }
  const describe = { groups: forGroup, durable: forTasks, schedules: forSchedule, batches: forBatch, limits: forLimit };
  return `asked to ${describe[section](verb, parameters)}`;
}

function named(kind, name) {
  return name ? `${kind} ${name}` : `a ${kind}`;
}

function forGroup(verb, { node, group }) {
  return `${verb} ${named('node', node)} for ${named(group?.includes('/') ? 'partition' : 'group', group)}`;
}

function forTasks(verb, parameters) {
  const tasks = parameters.id ? `task ${parameters.id}` : selection(parameters);
  const special = { run: `run ${tasks} now`, rerun: `run ${tasks} again`, dismiss: `dismiss the failures of ${tasks}` };
  return special[verb] ?? `${verb} ${tasks}`;
}

function selection({ task, state, key, error, unresolved }) {
  const conditions = list([
    task && `the name ${task}`,
    state && `the state ${state.toUpperCase().replaceAll(/ *, */g, ' or ')}`,
    key && (key === HIDDEN ? 'a hidden key' : `the key "${key}"`),
    error && `the error ${error}`,
    unresolved === 'true' && 'an unresolved failure',
  ]);
  return conditions ? `tasks with ${conditions}` : 'tasks';
}

function forSchedule(verb, { task, id, cron, zone, scheduledTime, skipMissed }) {
  const schedule = task ? `${id ? `schedule "${id}"` : 'the schedule'} of ${task}` : 'a schedule';
  const special = {
    run: `run ${schedule} ${scheduledTime ? `for the time ${scheduledTime}` : 'now'}`,
    cancel: `cancel the current run of ${schedule}`,
    dismiss: `dismiss the failures of ${task && !id ? `all schedules of ${task}` : schedule}`,
    change: `change ${schedule}${cron ? ` to "${cron}"` : ''}${zone ? ` in the time zone ${zone}` : ''}`,
    resume: `resume ${schedule}${skipMissed === 'true' ? ' and to skip its missed times' : ''}`,
    restore: `restore the declared timing of ${schedule}`,
  };
  return special[verb] ?? `${verb} ${schedule}`;
}

function forBatch(verb, { id }) {
  return `${verb === 'retry' ? 'retry the failed tasks of' : verb} ${named('batch', id)}`;
}

function forLimit(verb, { name, concurrency, rate }) {
  const values = list([concurrency && `a concurrency of ${concurrency}`, rate && `a rate of ${rate}`]);
  return verb === 'restore'
    ? `restore the declared values of ${named('limit', name)}`
    : `change ${named('limit', name)}${values && ` to ${values}`}`;
}

function outcome({ section, parameters = {}, result, count, message }) {
  const reason = message && message !== HIDDEN ? ` ${message}` : '';
  const changed = section === 'durable' && !parameters.id && count != null && plural(count, 'task', 'tasks');
  switch (result) {
    case 'DONE':
      return parameters.copy
        ? `The copy is task ${parameters.copy}.`
        : changed
          ? `The command changed ${changed}.`
          : count === 0
            ? 'The command changed nothing.'
            : 'The command was carried out.';
    case 'REFUSED':
      return `The command was refused.${reason}`;
    case 'FAILED':
      return `The command ended with an error.${reason}`;
    default:
      // The entry keeps this result if the operator stops a command for many tasks, or if the node dies.
      return changed ? `The command has changed ${changed} so far.` : 'No result is recorded yet.';
  }
}
