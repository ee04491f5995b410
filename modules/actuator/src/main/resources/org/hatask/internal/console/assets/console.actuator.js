// Sends requests to the actuator with the browser's session cookie or Basic credentials.
// On WebFlux, responses omit the fields that are null. So compare a field with == null, which also matches a missing one.

import { $, show } from './console.dom.js';
import { hiddenEventText } from './console.events.js';
import { query } from './console.route.js';

const REPORT_TIMEOUT = 3000;
/** Long, because the node continues a store query even after the browser has aborted the request. */
const STORE_TIMEOUT = 60_000;
const COMMAND_TIMEOUT = 60_000;

const endpoint = meta('ha-endpoint').content;
const token = meta('ha-token');

const hasCommands = meta('ha-commands').content === 'true';
const READ_ONLY = 'Commands are off. To turn them on, set management.endpoint.ha.access=unrestricted.';

/** Whether this user may send commands. Each report updates this value and the next two. */
export let commands = hasCommands;

/** The name of a table's last column. Like all buttons, the column is omitted for a user without commands. */
export let commandsColumn = commands && 'Commands';

/** Whether this user gets keys, error messages and other free texts. */
export let showsDetails = true;

/** Whether the endpoint shows and searches the values of tasks. */
export const showsValues = meta('ha-values').content === 'true';

/** The template for the link from an attempt to its log lines, or an empty text. The node has checked the template. */
export const logUrl = meta('ha-log-url').content;

export const exposed = endpoint !== '';

function meta(name, page = document) {
  return page.querySelector(`meta[name="${name}"]`);
}

/** The latest request to the store. */
let lastRead = Promise.resolve();

/** Returns the node's report. Like `read`, fails with a message for the user. */
export async function readReport() {
  const report = await bodyOf(await send('', { signal: AbortSignal.timeout(REPORT_TIMEOUT) }));
  followAccess(report);
  return report;
}

/** Says what this user lacks. Without details, the name of a concern or the kind of an event replaces its text. */
function followAccess({ detailsHidden, commandsRefused, status, events }) {
  commands = hasCommands && !commandsRefused;
  commandsColumn = commands && 'Commands';
  showsDetails = !detailsHidden;
  const missing = [detailsHidden, hasCommands ? commandsRefused : READ_ONLY].filter(Boolean).join(' ');
  $('access').hidden = !missing;
  show($('access'), missing);
  if (detailsHidden) {
    status.concerns.forEach(concern => {
      concern.text = [concern.runbook, concern.subject?.task ?? concern.subject?.component].filter(Boolean).join(': ');
      concern.remedy = null;
    });
    events.forEach(event => {
      event.text = hiddenEventText(event.kind);
    });
  }
}

/**
 * Returns the JSON at a path that queries the task store, or null if the section or the subject does not exist. The
 * request waits for the previous one, so that a page never has two open requests to the store.
 */
export function read(path, params = {}) {
  const request = async () => {
    const response = await send(path + query(params), { signal: AbortSignal.timeout(STORE_TIMEOUT) });
    // A page of text is the 404 of a proxy that has no node.
    const isAbsent = response.status === 404 && !response.headers.get('Content-Type')?.startsWith('text/');
    return isAbsent ? null : bodyOf(response);
  };
  lastRead = lastRead.then(request, request);
  return lastRead;
}

/** Like `read`, but returns null if the request needs details that this user does not get. */
export function readIfAllowed(path, params) {
  return read(path, params).catch(error => (error.refusal?.detailsHidden ? null : Promise.reject(error)));
}

/** Reads one task or batch. Throws if this node has no access to the task store, because null would mean that the subject does not exist. */
export async function readSubject(path, params) {
  const subject = await read(path, params);
  if (subject === null && (await read('/batches', { limit: 1 })) === null) {
    throw new Error('This node has no task store or no durable tasks. Open the console of another node.');
  }
  return subject;
}

/** The error has the body as its `refusal` if the request itself is wrong or forbidden, so that waiting does not help. */
async function bodyOf(response) {
  if (!response.ok) {
    const body = await errorBody(response);
    throw Object.assign(new Error(problem(response, body)), { refusal: [400, 403].includes(response.status) && body });
  }
  return response.json();
}

/** Sends a command and never throws. The result is the response with a message, and `done` if the command is done or in progress. */
export async function sendCommand(path, command) {
  try {
    let response = await post(path, command);
    // A login in another tab replaces the CSRF token. A refused command has changed nothing, so it can be repeated.
    if ([401, 403].includes(response.status) && (await renewToken())) {
      response = await post(path, command);
    }
    if (!response.ok) {
      return { done: false, message: problem(response, await errorBody(response)) };
    }
    const body = await response.json();
    return { ...body, done: true, message: body.message ?? 'The command is in progress.' };
  } catch (error) {
    return { done: false, message: `${error.message} The command may or may not have been executed.` };
  }
}

function post(path, command) {
  const headers = { 'Content-Type': 'application/json' };
  if (token.dataset.header) {
    headers[token.dataset.header] = token.content;
  }
  const signal = AbortSignal.timeout(COMMAND_TIMEOUT);
  return send(path, { method: 'POST', headers, body: JSON.stringify(command), signal });
}

/** Takes the CSRF token from a new copy of this page. Returns whether that copy has a token. */
async function renewToken() {
  const signal = AbortSignal.timeout(COMMAND_TIMEOUT);
  const headers = { Accept: 'text/html', 'X-Requested-With': 'XMLHttpRequest' };
  const html = await fetch(location.pathname, { headers, redirect: 'manual', cache: 'no-store', signal })
    .then(response => response.text())
    .catch(() => '');
  const renewed = meta('ha-token', new DOMParser().parseFromString(html, 'text/html'))?.content;
  token.content = renewed || token.content;
  return Boolean(renewed);
}

async function send(path, options) {
  try {
    // X-Requested-With makes applications respond with a status code instead of a login page.
    const headers = { Accept: 'application/json', 'X-Requested-With': 'XMLHttpRequest', ...options.headers };
    return await fetch(endpoint + path, { ...options, headers, redirect: 'manual', cache: 'no-store' });
  } catch (error) {
    throw new Error(error.name === 'TimeoutError' ? 'The node does not respond.' : 'The node cannot be reached.', {
      cause: error,
    });
  }
}

function errorBody(response) {
  return response.json().catch(() => null);
}

function problem(response, body) {
  if (response.type === 'opaqueredirect' || response.status === 401) {
    return 'You are not logged in. Reload this page.';
  } else if (response.status === 403 && !(body?.loginRequired || body?.detailsHidden || body?.commandsRefused)) {
    return 'Access is denied. Check that you are logged in, and that your user may send this request.';
  } else if (body?.message && !body.error) {
    // Spring Boot's own error responses have the field error, and a message that does not help.
    return body.message;
  } else if (response.status === 404) {
    return 'The endpoint was not found.';
  }
  return `The node responded with status ${response.status}.`;
}
