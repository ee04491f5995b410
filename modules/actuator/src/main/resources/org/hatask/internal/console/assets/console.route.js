// Converts between routes and the fragment of the URL, such as #/tasks?task=mail.send&state=FAILED. The server never
// receives a fragment, so routes need no further mapping, proxy rule or security rule.

/** Returns the path of the view and the parameters. Ids are parameters too, because they may contain any character. */
export function currentRoute() {
  const [, path, search] = /^#?\/?([^?]*)\??(.*)$/.exec(location.hash);
  return { path: path || 'overview', params: Object.fromEntries(new URLSearchParams(search)) };
}

export function url(path, params = {}) {
  return `#/${path}${query(params)}`;
}

export const taskUrl = id => url('tasks/task', { id });
export const scheduleUrl = (name, id) => url('schedules/schedule', { task: name, id });
export const batchUrl = id => url('batches/batch', { id });
/** Returns the URL of the unresolved failures, for one name or for all names. */
export const failuresUrl = name => url('tasks', { task: name, state: 'FAILED,PARKED', unresolved: 'true' });

/** Returns a query string with its question mark. Parameters without a value are omitted. */
export function query(params) {
  const text = new URLSearchParams(Object.entries(params).filter(([, value]) => value)).toString();
  return text && `?${text.replaceAll('%2C', ',')}`;
}
