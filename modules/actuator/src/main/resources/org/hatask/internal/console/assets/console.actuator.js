// Sends requests to the actuator with the browser's session cookie or Basic credentials.
// On WebFlux, responses omit the fields that are null. So compare a field with == null, which also matches a missing one.

import { query } from './console.route.js';

const REPORT_TIMEOUT = 3000;
/** Long, because the node continues a store query even after the browser has aborted the request. */
const STORE_TIMEOUT = 60_000;
const COMMAND_TIMEOUT = 60_000;

const endpoint = meta('ha-endpoint').content;
const token = meta('ha-token');

/** Whether the endpoint accepts commands. The application's security rules decide which users may send them. */
export const commands = meta('ha-commands').content === 'true';

/** Whether the endpoint shows and searches the values of tasks. */
export const showsValues = meta('ha-values').content === 'true';

/** The template for the link from an attempt to its log lines, or an empty text. The node has checked the template. */
export const logUrl = meta('ha-log-url').content;

export const exposed = endpoint !== '';

function meta(name) {
  return document.querySelector(`meta[name="${name}"]`);
}

/** The latest request to the store. */
let lastRead = Promise.resolve();

/** Returns the node's report. Like `read`, fails with a message for the user. */
export async function readReport() {
  return bodyOf(await send('', { signal: AbortSignal.timeout(REPORT_TIMEOUT) }));
}

/**
 * Returns the JSON at a path that queries the task store, or null if the section or the subject does not exist. The
 * request waits for the previous one, so that a page never has two open requests to the store.
 */
export function read(path, params = {}) {
  const request = async () => {
    const response = await send(path + query(params), { signal: AbortSignal.timeout(STORE_TIMEOUT) });
    return response.status === 404 ? null : bodyOf(response);
  };
  lastRead = lastRead.then(request, request);
  return lastRead;
}

/** Reads one task or batch. Throws if this node has no access to the task store, because null would mean that the subject does not exist. */
export async function readSubject(path, params) {
  const subject = await read(path, params);
  if (subject === null && (await read('/batches', { limit: 1 })) === null) {
    throw new Error('This node does not process durable tasks at present. Open the console of another node.');
  }
  return subject;
}

async function bodyOf(response) {
  if (!response.ok) {
    throw new Error(await problem(response));
  }
  return response.json();
}

/** Sends a command and never throws. The result is the response with a message, and `done` if the command is done or in progress. */
export async function sendCommand(path, command) {
  try {
    const headers = { 'Content-Type': 'application/json' };
    if (token.dataset.header) {
      headers[token.dataset.header] = token.content;
    }
    const response = await send(path, {
      method: 'POST',
      headers,
      body: JSON.stringify(command),
      signal: AbortSignal.timeout(COMMAND_TIMEOUT),
    });
    if (!response.ok) {
      return { done: false, message: await problem(response) };
    }
    const body = await response.json();
    return { ...body, done: true, message: body.message ?? 'The command is in progress.' };
  } catch (error) {
    return { done: false, message: `${error.message} The command may or may not have been executed.` };
  }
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

async function problem(response) {
  const body = await response.json().catch(() => null);
  if (response.type === 'opaqueredirect' || response.status === 401) {
    return 'You are not logged in. Reload this page.';
  } else if (response.status === 403 && !body?.loginRequired) {
    return 'Access is denied. If you have logged in again in the meantime, reload this page.';
  } else if (body?.message && !body.error) {
    // Spring Boot's own error responses have the field error, and a message that does not help.
    return body.message;
  } else if (response.status === 404) {
    return 'The endpoint was not found.';
  }
  return `The node responded with status ${response.status}.`;
}
