// The console's main module: follows the URL, polls the node and renders the current view.
//
// A view is an object with these members. Only title and render are required.
//   title(params)   returns the heading. A change of the title counts as a new page, and other changes as a filter
//   parent(params)  returns the href and the text of a link above the heading
//   load(params)    returns a promise of the view's data from the task store
//   interval        is the time between two loads in milliseconds, if the usual time is too short
//   tools(context)  renders badges and commands next to the heading
//   render(context) renders the sections
// The context has the report, the params of the URL, the time by the node's clock, the report's age, and the data.
// The data is undefined while it is not known, and a view must then show no empty list and no zero in its place.
// While the report or the data is old, the time and the age stand still.

import { exposed, readReport, showsValues } from './console.actuator.js';
import { batchView, batchesView } from './console.batches.js';
import { $, h, markOld, show } from './console.dom.js';
import { groupView } from './console.groups.js';
import { nodesView } from './console.nodes.js';
import { overviewView } from './console.overview.js';
import { empty } from './console.parts.js';
import { sampleRates } from './console.rates.js';
import { currentRoute, url } from './console.route.js';
import { scheduleView, schedulesView } from './console.schedules.js';
import { searchView } from './console.search.js';
import { isReportOld, showStatus } from './console.status.js';
import { taskView } from './console.task.js';
import { tasksView } from './console.tasks.js';

const REPORT_INTERVAL = 1000;
/** Longer, because each poll costs a query or a ZooKeeper request. */
const STORE_INTERVAL = 3000;
const HIDDEN_INTERVAL = 10_000;
/** The displayed data is old when the request for newer data has been open for this time. */
const STORE_PATIENCE = 10_000;

const MENU = { overview: 'Overview', tasks: 'Tasks', schedules: 'Schedules', batches: 'Batches', nodes: 'Nodes' };
/** The first segment of a route is its entry in the menu. */
const VIEWS = new Map(
  Object.entries({
    overview: overviewView,
    tasks: tasksView,
    'tasks/search': searchView,
    'tasks/task': taskView,
    schedules: schedulesView,
    'schedules/schedule': scheduleView,
    batches: batchesView,
    'batches/batch': batchView,
    nodes: nodesView,
    'nodes/group': groupView,
  }),
);
const NOT_FOUND = { title: () => 'Not found', render: () => empty('The console has no view at this address.') };

/** The last report, its arrival time by the browser's clock, and why the latest request failed. */
const node = { report: null, receivedAt: null, problem: null };
/** The view and the parameters of the URL. A navigation replaces the object. */
let requested;
/** The displayed route with its data. After a change of a filter, this is the previous route until the new data arrives. */
let shown;

async function pollReport() {
  try {
    Object.assign(node, { report: await readReport(), receivedAt: Date.now(), problem: null });
    sampleRates(node.report, node.receivedAt);
  } catch (error) {
    node.problem = error.message;
  }
  render();
}

async function pollStore() {
  const route = requested;
  const patience = setTimeout(() => {
    if (shown.route.view.load) {
      shown.problem ??= 'The task store responds slowly.';
    }
  }, STORE_PATIENCE);
  let result;
  try {
    result = { route, data: await route.view.load?.(route.params), receivedAt: Date.now() };
  } catch (error) {
    result = { ...(shown.route === route && shown), route, problem: error.message, isRefused: error.refusal };
  }
  clearTimeout(patience);
  if (route === requested) {
    shown = result;
    render();
  }
}

/** Repeats a poll, never twice at the same time. Returns a function that starts the next poll as soon as possible. */
function repeat(poll, interval) {
  let wake;
  (async () => {
    for (;;) {
      const pause = new Promise(done => {
        wake = done;
      });
      await poll().catch(reportError);
      const timer = setTimeout(wake, Math.max(document.hidden ? HIDDEN_INTERVAL : 0, interval()));
      await pause;
      clearTimeout(timer);
    }
  })();
  return () => wake();
}

/** Shows the route of the URL, and returns whether that is another page. */
function followUrl() {
  const { path, params } = currentRoute();
  const view = VIEWS.get(path) ?? NOT_FOUND;
  requested = { view, params };
  const isNewPage = shown?.route.view !== view || view.title(shown.route.params) !== view.title(params);
  if (isNewPage) {
    shown = { route: requested };
    show($('view'));
  }
  show(
    $('views'),
    Object.entries(MENU).map(([name, text]) =>
      h('a', { href: url(name), 'aria-current': name === path.split('/')[0] && 'page' }, text),
    ),
  );
  $('concerns').classList.toggle('brief', view !== overviewView);
  $('search').elements.q.value = params.q ?? '';
  render();
  return isNewPage;
}

function renderStatus() {
  const level = showStatus(node);
  document.title = `${shown.route.view.title(shown.route.params)} · ${level} · ${node.report?.cluster ?? 'HA Task'}`;
}

/** After a problem, a view keeps its old data and turns gray. The overview drops that data instead, because its report is still current. */
function shownData() {
  const { route, data, problem } = shown;
  return problem && (!data || route.view === overviewView) ? undefined : data;
}

function problemText() {
  const { problem, isRefused } = shown;
  const data = shownData();
  if (!problem || (isRefused && !data)) {
    return problem;
  }
  const text = `The content of the task store is not known at present${data ? ', so the data below may be old' : ''}.`;
  // If the node does not respond at all, the status line gives the reason.
  return node.problem === null ? `${text} ${problem}` : text;
}

function render() {
  let text = problemText();
  try {
    renderStatus();
    renderView();
  } catch (error) {
    reportError(error);
    text = `The response of the node cannot be shown (${error.message}). Reload this page, and check that no filter or proxy changes the JSON.`;
    show($('tools'));
    show($('view'));
  }
  $('problem').hidden = !text;
  show($('problem'), text);
}

function renderView() {
  const {
    route: { view, params },
    problem,
  } = shown;
  const data = shownData();
  const { report, receivedAt } = node;
  show($('title'), view.title(params));
  const parent = view.parent?.(params);
  show($('parent'), parent && h('a', { href: parent.href }, parent.text));
  $('view').ariaBusy = shown.route !== requested;
  if (report) {
    const isDataOld = Boolean(problem && data);
    const age = isReportOld(node) ? 0 : Date.now() - receivedAt;
    shown.stoppedAt = isDataOld ? (shown.stoppedAt ?? Date.parse(report.now) + shown.receivedAt - receivedAt) : null;
    markOld('old-data', isDataOld);
    const context = { report, params, now: shown.stoppedAt ?? Date.parse(report.now) + age, age, data };
    show($('cluster'), report.cluster);
    show($('tools'), view.tools?.(context));
    show($('view'), view.render(context) || (!problem && empty('Loading …')));
  }
}

if (exposed) {
  followUrl();
  const refreshReport = repeat(pollReport, () => REPORT_INTERVAL);
  const refreshStore = repeat(pollStore, () => requested.view.interval ?? STORE_INTERVAL);
  const refresh = () => [refreshReport, refreshStore].forEach(start => start());
  window.addEventListener('hashchange', () => {
    if (followUrl()) {
      window.scrollTo(0, 0);
      $('title').focus({ preventScroll: true });
    }
    refreshStore();
  });
  $('search').addEventListener('submit', event => {
    event.preventDefault();
    const wanted = url('tasks/search', { q: event.target.elements.q.value.trim(), task: requested.params.task });
    if (location.hash === wanted) {
      refreshStore();
    }
    location.hash = wanted;
  });
  if (showsValues) {
    Object.assign($('search').elements.q, {
      placeholder: 'Id, name, key or text',
      ariaLabel: 'Search tasks and schedules by id, name, key or text',
    });
  }
  document.addEventListener('visibilitychange', refresh);
  document.addEventListener('ha-command', refresh);
  // The timeline is drawn in pixels. Rendering in the callback would resize the observed element again.
  new ResizeObserver(() => requestAnimationFrame(render)).observe($('view'));
  // The report also grows old while a request is waiting for its response.
  setInterval(() => (isReportOld(node) ? render() : renderStatus()), REPORT_INTERVAL);
} else {
  showStatus({
    problem: 'The endpoint ha is not exposed over HTTP: add ha to management.endpoints.web.exposure.include.',
  });
}
