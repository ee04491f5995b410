// Renders the buttons for operator commands, asks for confirmation, sends the commands and shows their results.

import { commands, read, sendCommand } from './console.actuator.js';
import { $, h, show } from './console.dom.js';
import { number, plural } from './console.text.js';

/** The running command for all matching tasks, or null. */
let bulk = null;

const HINTS_FOR_NO_MATCH = {
  Run: ' Tasks that are already due are left out.',
  Cancel: ' Dismissed and superseded tasks are left out, and so are tasks that were already asked to stop.',
  Dismiss: ' A task that halts an ordered key must be retried or cancelled.',
  Delete:
    ' The tasks of a batch are deleted with their batch. A task that is unfinished or halts an ordered key must be cancelled first.',
};

export { commandsColumn } from './console.actuator.js';

/** Without its coordination store, this node cannot carry out a command for a node or a group. */
export function isConnected({ coordination, node }) {
  return coordination.state === 'CONNECTED' && node.state !== 'JOINING';
}

export function actionCell(...buttons) {
  return commands && h('td', { class: 'actions', 'data-key': 'actions' }, buttons);
}

/**
 * Renders a button that sends a command after a confirmation. After an error, a dialog with a filled field opens again.
 *
 * @param verb the action, such as Drain
 * @param label the text of the button, if that is not the verb
 * @param effect describes the consequences, as the tooltip and in the dialog
 * @param detail a further line in the dialog, such as the id of the subject
 * @param fields the fields of the dialog, each with its `name` in the request, a `label` and an optional first `value`. The value of a
 *     field with `isCheckbox` is 'true' or null
 * @param nodes the node ids to choose from in the dialog; omitted for no choice
 * @param body returns the rest of the request besides the action, the reason and the fields, given the `node` of the dialog
 * @param action the name of the command in the endpoint, if that is not the verb
 * @param resultLink renders a link for the notice, given the successful response
 */
export function command({
  verb,
  label = verb,
  subject,
  effect,
  detail,
  fields,
  nodes,
  path = '',
  body,
  action = verb.toLowerCase(),
  resultLink,
}) {
  return button(verb, label, `${label}${label === verb ? '' : ':'} ${subject}`, effect, async () => {
    let rejected;
    do {
      const answer = await confirmed({ verb, subject, effect, detail, fields, nodes, rejected });
      if (!answer) {
        return;
      }
      notify('', `${verb} ${subject}: in progress …`);
      const response = await send(path, { action, why: answer.why, ...answer.values, ...body(answer) });
      notify(response.done ? 'done' : 'refused', [
        `${verb} ${subject}: ${response.message}`,
        response.done && resultLink && [' ', resultLink(response)],
      ]);
      rejected = !response.done && Object.values(answer.values).some(Boolean) && { ...answer, error: response.message };
    } while (rejected);
  });
}

/**
 * Renders a button that counts the tasks of a filter, asks for confirmation, and then changes the tasks chunk by chunk.
 *
 * @param label the text of the button, if the command applies to only one kind of the matching tasks
 * @param filter the parameters of the endpoint that select the tasks
 */
export function bulkCommand({ verb, label, effect, detail, filter }) {
  return button(verb, label ?? `${verb} all`, label ?? `${verb} all matching tasks`, effect, async () => {
    if (bulk) {
      $('notice-button').focus();
      return;
    }
    bulk = { stopped: false };
    let result;
    try {
      result = await changeAll(verb, effect, detail, { ...filter, action: verb.toLowerCase() });
    } catch (error) {
      result = ['refused', `${verb} all: ${error.message}`];
    }
    bulk = null;
    if (result) {
      notify(...result);
    }
  });
}

/** Returns the kind and the text of the final notice, or null if the operator has not confirmed the command. */
async function changeAll(verb, effect, detail, request) {
  const { count, asOf } = await countMatches(verb, request);
  if (count === 0 && !bulk.stopped) {
    return ['', `${verb} all: the command applies to no task of this filter.${HINTS_FOR_NO_MATCH[verb] ?? ''}`];
  }
  $('notice').hidden = true;
  const subject = plural(count, 'task', 'tasks');
  const answer = !bulk.stopped && (await confirmed({ verb, subject, effect, detail, focusesBack: true }));
  if (!answer) {
    return null;
  }
  let changed = 0;
  let leftOut = 0;
  let after;
  const status = () =>
    `${verb} ${subject}: ${plural(changed, 'was', 'were')} changed` +
    (leftOut > 0 ? `, and ${plural(leftOut, 'was', 'were')} left out` : '');
  do {
    notify('', `${status()} …`, changed / count);
    const chunk = await send('/durable', { ...request, asOf, after, atMost: String(count - changed), why: answer.why });
    if (!chunk.done) {
      return ['refused', `${status()}. ${chunk.message}`];
    }
    changed += chunk.changed;
    leftOut += chunk.conflicts;
    after = chunk.next;
  } while (after && !bulk.stopped);
  return after
    ? ['', `${status()}. Then you stopped the command.`]
    : ['done', `${status()}.${changed + leftOut < count ? ' The other tasks have changed in the meantime.' : ''}`];
}

/** Returns the number of matches, and the time of the count. The command leaves out tasks that match only later. */
async function countMatches(verb, request) {
  let count = 0;
  let page = {};
  do {
    notify('', `${verb} all: counting, ${number(count)} so far …`);
    page = await read('/matches', { ...request, asOf: page.asOf, after: page.next });
    if (!page) {
      throw new Error('This node has no task store or no durable tasks.');
    }
    count += page.count;
  } while (page.next && !bulk.stopped);
  return { count, asOf: page.asOf };
}

function button(verb, label, description, effect, onclick) {
  return (
    commands &&
    h(
      'button',
      {
        type: 'button',
        'data-key': label,
        'data-action': verb.toLowerCase(),
        'aria-label': description,
        title: effect,
        onclick,
      },
      label,
    )
  );
}

async function send(path, request) {
  const answer = await sendCommand(path, request);
  document.dispatchEvent(new Event('ha-command'));
  return answer;
}

/**
 * Shows the confirmation dialog. Returns the user's input, or null if the user declines.
 *
 * @param rejected the previous input with its `error`, to be corrected
 */
async function confirmed({ verb, subject, effect, detail, fields = [], nodes = [], focusesBack, rejected }) {
  const dialog = $('confirm');
  if (dialog.open) {
    // A count has finished while the dialog asks about another command.
    return null;
  }
  const [reason, choice] = [$('confirm-why').querySelector('input'), dialog.querySelector('select')];
  show($('confirm-title'), `${verb} ${subject}?`);
  show($('confirm-text'), effect, detail && h('small', null, detail));
  // A button that is only named Cancel or Dismiss seems to close the dialog.
  show($('confirm-yes'), `Yes, ${verb.toLowerCase()}`);
  show($('confirm-error'), rejected?.error);
  const inputs = fields.map(({ name, value, isCheckbox }) =>
    isCheckbox
      ? h('input', { type: 'checkbox', name, value: 'true', checked: Boolean(rejected?.values[name]) })
      : h('input', { type: 'text', name, autocomplete: 'off', value: rejected ? rejected.values[name] : value }),
  );
  $('confirm-fields').replaceChildren(...inputs.map((input, i) => h('label', null, fields[i].label, ' ', input)));
  reason.value = rejected?.why ?? '';
  $('confirm-node').hidden = nodes.length === 0;
  choice.replaceChildren(...nodes.map(id => h('option', null, id)));
  dialog.returnValue = '';
  // A dialog that opens after a count must not be confirmed by a key press that was meant for something else.
  $('confirm-no').autofocus = Boolean(focusesBack);
  dialog.showModal();
  // After an error, a key press must not replace a field that was right.
  inputs[0]?.[rejected ? 'focus' : 'select']();
  await new Promise(closed => dialog.addEventListener('close', closed, { once: true }));
  const values = Object.fromEntries(
    inputs.map(input => [input.name, input.type === 'checkbox' && !input.checked ? null : input.value.trim() || null]),
  );
  return dialog.returnValue === 'yes' ? { values, why: reason.value.trim() || null, node: choice.value } : null;
}

/** Shows the state of a command. `progress` is from 0 to 1, and is omitted for no bar. */
function notify(kind, text, progress) {
  $('notice').dataset.kind = kind;
  $('notice').hidden = false;
  show($('notice-text'), text);
  Object.assign($('notice-progress'), { hidden: progress === undefined, value: progress ?? 0 });
  show($('notice-button'), bulk ? 'Stop' : 'Close');
}

window.addEventListener('hashchange', () => {
  $('notice').hidden ||= $('notice').dataset.kind === 'done';
});

$('notice-button').addEventListener('click', () => {
  if (bulk) {
    bulk.stopped = true;
  } else {
    $('notice').hidden = true;
  }
});
