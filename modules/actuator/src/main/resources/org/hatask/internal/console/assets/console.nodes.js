// The view Nodes: the members with their commands, the history of masters, groups and components.

import { actionCell, command, commandsColumn, isConnected } from './console.commands.js';
import { h } from './console.dom.js';
import { components, groups, handOver, takeOver } from './console.groups.js';
import {
  badge,
  cell,
  chips,
  empty,
  figure,
  folded,
  longCell,
  meter,
  notKnown,
  rowHeader,
  section,
  table,
  unknown,
} from './console.parts.js';
import { url } from './console.route.js';
import { duration, megabytes, moment, number, plural, rate, since } from './console.text.js';
import { mastership, timeline } from './console.timeline.js';

const CHANGES_SHOWN = 5;
const TASKS_NAMED = 3;
const DEPARTURE_TEXT = { IN_ORDER: ', gracefully', VANISHED: ', unexpectedly' };
const BACKUP_ROLES = { MASTER: 'PRIMARY', WORKER: 'BACKUP' };
const HEALTH_TONES = {
  UP: 'ok',
  OVERLOADED: 'info',
  AVOIDED: 'info',
  UNREACHABLE: 'bad',
  SICK: 'bad',
  UNFIT: 'bad',
  FAILING: 'bad',
  SLOW: 'bad',
};
const SPANS = [
  [undefined, 'last changes'],
  ['600', '10 minutes'],
  ['3600', '1 hour'],
  ['86400', '1 day'],
  ['all', 'full history'],
];

export const nodesView = {
  title: () => 'Nodes',
  render: ({ report, now, params }) => [
    section({ id: 'nodes', title: 'Members', note: membersNote(report, now) }, members(report, now)),
    masters(report, now, params.span),
    report.groups && groups(report, now),
    report.components && components(report, now),
  ],
};

/** Each node keeps its own list of departures. */
export function lossesNote({ node }, now) {
  return `Nodes lost before ${node.id} started at ${moment(node.since, now)} may not be listed`;
}

function membersNote(report, now) {
  return `${report.architecture.executes}. ${lossesNote(report, now)}.${commandsColumn && !isConnected(report) ? ' This node is not connected to the cluster, so it offers no commands here.' : ''}`;
}

/** Returns the name of the master's role in this topology. */
export function masterWord({ topology }) {
  return topology === 'primary-backup' ? 'primary' : 'master';
}

/** Returns the reachable members that may be master. */
export function candidates({ members: all }) {
  return all.filter(
    node => node.state === 'UP' && node.masterEligible && node.acceptsTasks && node.health.status !== 'UNREACHABLE',
  );
}

/** Returns a sentence that says whether a drained member is safe to stop, or what remains. */
export function drainProgress({ safeToStop, remaining }, report) {
  if (safeToStop) {
    return 'Safe to stop';
  }
  if (!remaining) {
    return 'Whether it is safe to stop is not known at present';
  }
  const { master, partitions, components: beans, tasks, calls } = remaining;
  const parts = [
    master && `is ${masterWord(report)}`,
    partitions > 0 && `owns ${plural(partitions, 'partition', 'partitions')}`,
    beans > 0 && `runs ${plural(beans, 'component', 'components')}`,
    tasks > 0 && `has ${plural(tasks, 'unfinished task', 'unfinished tasks')}`,
    calls > 0 && `waits for ${plural(calls, 'call', 'calls')} of its own`,
  ].filter(Boolean);
  return `Not safe to stop yet: it ${new Intl.ListFormat('en').format(parts) || 'has work'}`;
}

function members(report, now) {
  if (report.members.length === 0) {
    return notKnown('The members are');
  }
  const hasReasons = report.members.some(node => reason(node, now));
  const rows = report.members.map(node =>
    memberRow(
      node,
      report,
      figure('Up for', since(node.since, now)),
      hasReasons && longCell('Reason', reason(node, now) || unknown()),
      ...workCells(node),
      figure('Calls sent', node.totals ? rate(node.totals.perSecond) : unknown()),
      figure('Load', node.load?.system?.toFixed(2) ?? unknown()),
      cell('Heap', node.load ? heap(node.load) : unknown()),
      actionCell(isConnected(report) && nodeCommands(node, report)),
    ),
  );
  const departed = report.departed.map(node =>
    departedRow(
      node,
      now,
      hasReasons ? 9 : 8,
      actionCell(
        isConnected(report) &&
          nodeCommand(
            'Dismiss',
            node,
            'The status stops reporting that the node has left. If the node was drained, it may work again when it returns.',
          ),
      ),
    ),
  );
  return table(
    'Nodes',
    [
      'Node',
      'Role',
      'State',
      '#Up for',
      hasReasons && 'Reason',
      '#Executed',
      '#In flight',
      '#Calls sent',
      '#Load',
      'Heap',
      commandsColumn,
    ],
    [rows, departed],
  );
}

/** Renders the short table of members for the overview. */
export function membersInBrief(report, now) {
  if (report.members.length === 0) {
    return notKnown('The members are');
  }
  return table(
    'Nodes',
    ['Node', 'Role', 'State', '#Executed', '#In flight'],
    [
      report.members.map(node => memberRow(node, report, workCells(node))),
      report.departed.map(node => departedRow(node, now, 4)),
    ],
  );
}

function memberRow(node, report, ...cells) {
  const isSelf = node.id === report.node.id;
  const role = roleOf(node, report);
  const mayBePrimary = masterWord(report) === 'primary' && node.masterEligible && node.acceptsTasks;
  const details = [
    node.version && `version ${node.version}`,
    node.zone && `zone ${node.zone}`,
    node.labels?.length && `labels ${node.labels.join(', ')}`,
    node.links !== 'BOTH' && 'accepts no links',
  ];
  return h(
    'tr',
    { 'data-key': node.id, class: role === 'MASTER' ? 'is-master' : null },
    rowHeader(
      !isSelf && node.links === 'BOTH' && hasWebServer(node) && isAtOwnAddress(report)
        ? h('a', { href: `${node.uri}/ha`, rel: 'noreferrer' }, node.id)
        : node.id,
      isSelf && h('span', { class: 'tag' }, 'this node'),
      h('small', null, details.filter(Boolean).join(' · ')),
    ),
    cell(
      'Role',
      h('span', { class: `role ${role.toLowerCase()}` }, (mayBePrimary && BACKUP_ROLES[role]) || role),
      !node.acceptsTasks && h('small', null, 'only calls'),
      ownedGroups(node.leads),
    ),
    cell('State', condition(node, report)),
    cells,
  );
}

/** Returns the role of a member. For this node, the lease decides. */
function roleOf(node, report) {
  return node.id === report.node.id ? report.node.role : node.role;
}

/** Returns whether this page is served at the node's published address. Only then can links to other consoles be derived. */
function isAtOwnAddress(report) {
  const own = new URL(`${report.node.uri}/ha`);
  return own.port === location.port && own.pathname === location.pathname && own.protocol === location.protocol;
}

/** Renders what the node executes, whichever node has made the calls. */
function workCells({ totals, inFlight }) {
  return [
    figure(
      'Executed',
      totals ? number(totals.executed) : unknown(),
      totals?.failedExecutions > 0 && h('small', { class: 'failed' }, `${number(totals.failedExecutions)} failed`),
    ),
    figure(
      'In flight',
      inFlight == null ? unknown() : number(inFlight),
      totals?.queued > 0 && h('small', null, `${number(totals.queued)} queued`),
    ),
  ];
}

function departedRow(node, now, columns, ...cells) {
  return h(
    'tr',
    { 'data-key': `gone-${node.id}`, class: 'gone' },
    rowHeader(node.id),
    h(
      'td',
      { colspan: columns },
      node.how === 'VANISHED' ? badge('bad', 'GONE') : badge('quiet', 'LEFT'),
      ` ${since(node.at, now)} ago${DEPARTURE_TEXT[node.how] ?? ''}`,
    ),
    cells,
  );
}

function healthOf(node, report) {
  // A healthy node can get the mark FAILING, or be SLOW by chance. Both are faults only if the status blames the node.
  const isBlamed = report.status.concerns.some(concern => concern.runbook === 'node-sick' && concern.node === node.id);
  return ['FAILING', 'SLOW'].includes(node.health.status) && !isBlamed ? 'AVOIDED' : node.health.status;
}

function condition(node, report) {
  const status = healthOf(node, report);
  const kind = HEALTH_TONES[status] ?? 'warn';
  return [
    node.state !== 'UP' && badge('warn', node.state),
    (node.state === 'UP' || status !== 'UP') && badge(kind, status),
    node.drained && h('small', null, drainProgress(node, report)),
  ];
}

/** Returns why a node is drained or unhealthy, or an empty string. */
function reason({ drained, health }, now) {
  return [
    drained && `drained by ${drained.by} at ${moment(drained.at, now)}${drained.why ? `: ${drained.why}` : ''}`,
    health.reason &&
      `${health.status === 'FAILING' ? 'marked FAILING: ' : ''}${health.reason}, for ${since(health.since, now)}`,
  ]
    .filter(Boolean)
    .join('; ');
}

function heap({ heapUsed, heapMax }) {
  return [
    meter(heapMax ? heapUsed / heapMax : 0, 'quiet'),
    h('small', null, heapMax ? `${megabytes(heapUsed)} of ${megabytes(heapMax)}` : megabytes(heapUsed)),
  ];
}

/** Renders the groups of which a node is master. */
function ownedGroups(leads = {}) {
  const all = Object.entries(leads);
  return (
    all.length > 0 &&
    h(
      'small',
      null,
      all.length > 3
        ? `master of ${number(all.length)} groups`
        : `master of ${all.map(([group, partitions]) => (partitions > 1 ? `${group} (${number(partitions)})` : group)).join(', ')}`,
    )
  );
}

/** Omits the commands that the class CommandRules refuses, as far as the report shows the reason. */
function nodeCommands(node, report) {
  const { master, appointed, architecture, members: all } = report;
  const isMaster = roleOf(node, report) === 'MASTER';
  const isManual = architecture.election === 'manual';
  const word = masterWord(report);
  const others = all.filter(other => other.id !== node.id && other.state === 'UP' && other.acceptsTasks);
  const hasSuccessor = others.some(other => other.masterEligible);
  const mustStayMaster = isManual ? appointed?.node === node.id : isMaster && !hasSuccessor;
  return [
    !isMaster &&
      node.state === 'UP' &&
      node.masterEligible &&
      node.acceptsTasks &&
      nodeCommand(
        'Promote',
        node,
        `The node becomes ${word}. ${takeOver(
          all.find(({ id }) => id === master?.id),
          word,
        )}`,
        { epoch: master?.epoch, warnings: [healthWarning(node, report), promoteWarning(node, report)] },
      ),
    isMaster &&
      (isManual || hasSuccessor) &&
      nodeCommand(
        'Demote',
        node,
        `The node stops being ${word}, and ${isManual ? `there is no ${word} until a node is promoted` : 'another node is elected'}. ${handOver(word)}`,
        { epoch: master?.epoch },
      ),
    node.state === 'UP' &&
      others.length > 0 &&
      !mustStayMaster &&
      nodeCommand(
        'Drain',
        node,
        'The node gets no new tasks, except calls that go to every node, and its readiness probe fails. ' +
          (isMaster || node.leads
            ? `It hands over its masterships. ${handOver(word)} Its other tasks can finish. `
            : `It finishes its running tasks, and does not become ${word}. `) +
          'This lasts until you resume the node, also after a restart.',
        {
          warnings: [drainWarning(node, report), lastSpareWarning(node, report)],
          resultLink: () => 'Before you stop the node, wait until its state says "Safe to stop".',
        },
      ),
    node.state === 'DRAINED' && nodeCommand('Resume', node, 'The node is no longer drained, so it gets tasks again.'),
  ];
}

function healthWarning(node, report) {
  const status = healthOf(node, report);
  const { reason: why } = node.health;
  return (
    !['UP', 'OVERLOADED'].includes(status) &&
    `${node.id} is ${status}${why ? ` (${why})` : ''}, so the tasks that move there may fail.`
  );
}

/** Warns if the drain leaves no node that could replace the master. */
function lastSpareWarning(node, report) {
  const all = candidates(report);
  const word = masterWord(report);
  const spares = all.filter(({ id }) => id !== node.id && id !== report.master?.id);
  return (
    all.some(({ id }) => id === node.id) &&
    spares.length < (node.id === report.master?.id ? 2 : 1) &&
    `no ${word === 'primary' ? 'backup' : 'node'} is left to take over if the ${word} fails.`
  );
}

/** Names the WORKER tasks that only this node executes, and that the present master could not execute as a worker. */
function promoteWarning(node, report) {
  const { master } = report;
  const stranded = report.tasks.filter(
    task =>
      task.role === 'WORKER' &&
      onlyExecutor(task, report)?.id === node.id &&
      (!master || master.id in task.missingOn || !/requires a worker|\(hidden\)/.test(task.excludedOn[master.id])),
  );
  return strandedWarning(stranded, '');
}

/** Names the tasks that no node could execute after the drain. The successor of a drained master stops executing WORKER tasks. */
function drainWarning(node, report) {
  const isMaster = roleOf(node, report) === 'MASTER';
  const stranded = report.tasks.filter(task => {
    const only = ['WORKER', 'ANY'].includes(task.role) && onlyExecutor(task, report);
    return only && (only.id === node.id || (isMaster && task.role === 'WORKER' && only.masterEligible));
  });
  return strandedWarning(stranded, isMaster ? 'if the only worker becomes master, ' : '');
}

/** Returns the reachable member that may execute the task, if there is exactly one. */
function onlyExecutor({ excludedOn }, { members: all }) {
  const executors = all.filter(({ id, health }) => !(id in excludedOn) && health.status !== 'UNREACHABLE');
  return executors.length === 1 ? executors[0] : undefined;
}

function strandedWarning(stranded, condition) {
  const names = stranded.slice(0, TASKS_NAMED).map(({ task }) => task);
  const rest = stranded.length > names.length ? ` and ${number(stranded.length - names.length)} more` : '';
  return (
    stranded.length > 0 &&
    `${condition}no node is left to execute ${names.join(', ')}${rest}. ` +
      'Calls fail and stored tasks wait until you start or resume a node.'
  );
}

/** Renders a command for a node. With an epoch, the command is refused if the master has changed in the meantime. */
function nodeCommand(verb, { id }, effect, { epoch, warnings = [], resultLink } = {}) {
  const texts = warnings.filter(Boolean).map(text => `Warning: ${text}`);
  const detail = texts.length > 0 && h('b', { class: 'failed' }, texts.join(' '));
  return command({ verb, subject: id, effect, detail, resultLink, body: () => ({ node: id, epoch }) });
}

function masters(report, now, span) {
  const history = mastership(report, now);
  const note =
    `When the ${masterWord(report)} fails: ${report.architecture.whenTheMasterFails}.${appointment(report.appointed, now)}` +
    (report.groups ? ' A dot marks an assignment of groups to a node.' : '');
  return section(
    { id: 'mastership', title: 'Mastership', note },
    chips(
      'Time span',
      SPANS.map(([value, text]) => ({ text, href: url('nodes', { span: value }), current: value === span })),
    ),
    timeline(history, report.members, span, now),
    h('div', { id: 'changes' }, changes(history.terms, now)),
  );
}

function appointment(appointed, now) {
  const text = appointed?.node
    ? `${appointed.node} was appointed`
    : appointed?.demoted && `${appointed.demoted} was demoted`;
  return text
    ? ` ${text} ${appointed.by ? `by ${appointed.by}` : 'automatically'} at ${moment(appointed.since, now)}.`
    : '';
}

function changes(terms, now) {
  if (terms.length === 0) {
    return empty('This node has not seen a master yet.');
  }
  return folded(
    'Changes of master',
    ['#Epoch', 'Master', 'From', '#Lasted', '#Gap before', 'Cause'],
    [...terms]
      .reverse()
      .map(term =>
        h(
          'tr',
          { 'data-key': `epoch-${term.epoch}` },
          h('th', { scope: 'row', class: 'figure', 'data-label': 'Epoch' }, String(term.epoch)),
          cell('Master', term.node),
          cell('From', moment(term.begin, now)),
          figure('Lasted', duration(term.end - term.begin), term.ongoing && h('span', { class: 'tag' }, 'now')),
          figure('Gap before', term.gapMillis == null ? unknown() : duration(term.gapMillis)),
          longCell('Cause', term.cause),
        ),
      ),
    CHANGES_SHOWN,
    'older',
  );
}

/** A node without a web server announces its host without a port. */
function hasWebServer(node) {
  return /:\d+(\/|$)/.test(node.uri);
}
