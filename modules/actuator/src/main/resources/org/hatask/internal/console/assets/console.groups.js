// Renders the groups and the @MasterOnly components for the view Nodes, and the view of one group's partitions.

import { read } from './console.actuator.js';
import { actionCell, command, commandsColumn, isConnected } from './console.commands.js';
import { h, s } from './console.dom.js';
import {
  badge,
  cell,
  chips,
  empty,
  folded,
  link,
  longCell,
  notKnown,
  pages,
  percent,
  rowHeader,
  section,
  table,
  unknown,
} from './console.parts.js';
import { url } from './console.route.js';
import { moment, number } from './console.text.js';

const PAGE = 50;
const COMPONENT_TONES = { RUNNING: 'ok', STARTING: 'info', STOPPING: 'info', STANDBY: 'warn', UNKNOWN: 'warn' };

/** States what a hand-over does to the running tasks of the former master. A primary runs all tasks as MASTER tasks. */
export function handOver(word = 'master') {
  return (
    `${word === 'primary' ? 'Tasks' : 'MASTER tasks'} that do not finish in time are interrupted, by default after 12 to 20 seconds. ` +
    `Stored tasks then start again on the next ${word}, unless they have onNodeLoss = FAIL.`
  );
}

/** Describes how a promoted node gets the mastership, given the member that holds it now. */
export function takeOver(master, word) {
  if (!master) {
    return 'It replaces no running node.';
  }
  return master.health.status === 'UNREACHABLE'
    ? `${master.id} cannot be reached. If it has failed, the change must wait until its session has expired.`
    : `${master.id} hands over. ${handOver(word)}`;
}

/** Renders the groups: first those without a master, then those with the most recent change. */
export function groups(report, now) {
  const sorted = [...report.groups].sort(
    (a, b) => Boolean(b.masterless) - Boolean(a.masterless) || newest(b).epoch - newest(a).epoch,
  );
  return section(
    { id: 'groups', title: 'Groups', note: 'Masters and latest changes' },
    folded(
      'Groups',
      ['Group', 'Masters', 'Since', 'Cause', commandsColumn],
      sorted.map(group => {
        const last = group.masters.length > 0 ? newest(group) : group.masterless;
        return h(
          'tr',
          { 'data-key': `group-${group.name}` },
          rowHeader(
            group.name,
            group.partitions > 1 &&
              h(
                'small',
                null,
                link(url('nodes/group', { name: group.name }), `${number(group.partitions)} partitions`),
              ),
          ),
          group.partitions > 1 ? longCell('Masters', shares(group)) : cell('Master', onlyMaster(group)),
          cell('Since', moment(last.since, now)),
          longCell(
            'Cause',
            last.cause ?? unknown(),
            group.drained && h('small', null, `drained: ${group.drained.join(', ')}`),
          ),
          actionCell(isConnected(report) && groupCommands(group, report.members)),
        );
      }),
    ),
  );
}

/** Returns the master with the most recent assignment. */
function newest(group) {
  return group.masters.reduce((last, master) => (master.epoch > last.epoch ? master : last), { epoch: 0 });
}

function onlyMaster({ masters: [master] }) {
  return master
    ? [master.id, Object.keys(master.handingOver ?? {}).map(next => ` → ${next}`)]
    : badge('bad', 'NO MASTER');
}

/** Renders a bar of the partitions per master, including hand-overs and partitions without a master. */
function shares({ partitions, masters, masterless }) {
  const parts = masters.flatMap(({ id, partitions: led, handingOver = {} }, i) => {
    const leaving = Object.values(handingOver).reduce((sum, some) => sum + some, 0);
    return [
      { kind: `share${i % 2}`, size: led - leaving, title: `${id} owns ${led}` },
      { kind: 'leaving', size: leaving, title: `${id} hands over ${leaving}` },
    ];
  });
  parts.push({ kind: 'masterless', size: masterless?.partitions ?? 0, title: 'without a master' });
  let at = 0;
  return [
    s(
      'svg',
      { class: 'shares', width: '100%', height: 12, 'aria-hidden': 'true' },
      parts
        .filter(part => part.size > 0)
        .map(part => {
          const x = at;
          at += part.size;
          return s(
            'rect',
            { class: part.kind, x: percent(x / partitions), width: percent(part.size / partitions), height: 12 },
            s('title', null, part.title),
          );
        }),
    ),
    h(
      'small',
      null,
      [
        ...masters.map(({ id, partitions: led, handingOver = {} }) => [
          h('b', null, id),
          ` ${number(led)}`,
          Object.entries(handingOver).map(([next, some]) => `, ${number(some)} → ${next}`),
        ]),
        masterless && h('span', { class: 'failed' }, `${number(masterless.partitions)} without a master`),
      ]
        .filter(Boolean)
        .map(part => h('span', { class: 'part' }, part)),
    ),
  ];
}

/**
 * Renders the commands of a group. Those that choose a master belong to a single partition.
 *
 * @param partition omitted for the whole group
 */
function groupCommands({ name, partitions, masters, drained = [] }, members, partition) {
  const target = partition ? `${name}/${partition.number}` : name;
  const kind = partition ? 'partition' : 'group';
  const seenEpoch = (partition ?? masters[0])?.epoch;
  const owners = partition ? [partition.master].filter(Boolean) : masters.map(master => master.id);
  const eligible = members
    .filter(node => node.state === 'UP' && node.masterEligible && node.acceptsTasks && !drained.includes(node.id))
    .map(node => node.id);
  const replaceable = ids => ids.filter(id => eligible.some(other => other !== id));
  const forNodes = (verb, nodes, effect, epoch) =>
    nodes.length > 0 &&
    command({
      verb,
      subject: `a node for ${target}`,
      effect,
      nodes,
      body: ({ node }) => ({ node, group: target, epoch }),
    });
  return [
    (partitions === 1 || Boolean(partition)) && [
      forNodes(
        'Promote',
        eligible.filter(id => !owners.includes(id)),
        `The node becomes master of the ${kind}. ${takeOver(members.find(({ id }) => owners.includes(id)))}` +
          (partition ? ' Another partition may move too, so that the nodes keep even shares.' : ''),
        seenEpoch,
      ),
      forNodes('Demote', replaceable(owners), `Another node becomes master of the ${kind}. ${handOver()}`, seenEpoch),
    ],
    !partition && [
      forNodes(
        'Drain',
        replaceable(eligible),
        `The node is not master of the group until you resume it, also after a restart. ${handOver()}`,
      ),
      forNodes('Resume', drained, 'The node may be master of the group again.'),
    ],
  ];
}

/** The partitions of one group. The parameters `partition` and `master` filter them. */
export const groupView = {
  title: ({ name }) => `Group ${name}`,
  parent: () => ({ href: url('nodes'), text: 'Nodes' }),
  load: ({ name }) => read(`/groups/${encodeURIComponent(name)}`),
  render({ report, params, data, now }) {
    const group = report.groups?.find(({ name }) => name === params.name);
    if (group) {
      return data && partitionList(group, data, report, params, now);
    }
    return report.members.length === 0 ? notKnown('The groups are') : empty('There is no such group.');
  },
};

/** Renders links to the groups whose name contains the text, or to the partition that it names. Returns false if there is none. */
export function groupMatches(report, text) {
  const [, part, partition] = /^(.*?)(?:\/(\d+))?$/s.exec(text.toLowerCase());
  const links = (report.groups ?? [])
    .filter(({ name, partitions }) => name.toLowerCase().includes(part) && Number(partition ?? 0) < partitions)
    .map(({ name }) => ({
      text: partition ? `${name}/${partition}` : name,
      href: url('nodes/group', { name, partition }),
    }));
  return links.length > 0 && section({ id: 'by-group', title: 'Groups' }, chips('Groups', links));
}

function partitionList(group, all, report, { name, partition, master, after }, now) {
  const matches = all.filter(each =>
    partition
      ? each.number === Number(partition)
      : (!master || each.master === master) && each.number > Number(after ?? -1),
  );
  const rows = matches
    .slice(0, PAGE)
    .map(each =>
      h(
        'tr',
        { 'data-key': `partition-${each.number}` },
        rowHeader(`${name}/${each.number}`),
        cell('Master', each.master ?? badge('bad', 'NO MASTER'), each.next && ` → ${each.next}`),
        cell('Since', moment(each.since, now)),
        longCell(
          'Cause',
          each.cause,
          each.order && h('small', null, 'placed by an operator, so balancing does not move it'),
        ),
        actionCell(isConnected(report) && groupCommands(group, report.members, each)),
      ),
    );
  const next = matches.length > PAGE && String(matches[PAGE - 1].number);
  return section(
    { id: 'partitions', title: 'Partitions' },
    chips('Filter by master', [
      {
        text: 'All',
        href: url('nodes/group', { name }),
        count: number(group.partitions),
        current: !master && !partition,
      },
      ...group.masters.map(({ id, partitions }) => ({
        text: id,
        href: url('nodes/group', { name, master: id }),
        count: number(partitions),
        current: id === master,
      })),
    ]),
    partitionForm(group, partition),
    rows.length > 0
      ? table('Partitions', ['Partition', 'Master', 'Since', 'Cause', commandsColumn], rows)
      : empty('No partition matches.'),
    pages(after, next, position => url('nodes/group', { name, master, after: position }), ['First', 'Next']),
  );
}

function partitionForm({ name, partitions }, partition) {
  const onsubmit = event => {
    event.preventDefault();
    location.hash = url('nodes/group', { name, partition: event.target.elements.partition.value });
  };
  // The key keeps a typed number during a refresh, and replaces it when the URL has another one.
  return h(
    'form',
    { class: 'chips period', 'data-key': `number ${partition}`, onsubmit },
    h(
      'label',
      null,
      'Partition ',
      h('input', { type: 'number', name: 'partition', min: 0, max: partitions - 1, value: partition }),
    ),
    h('button', { type: 'submit' }, 'Find'),
  );
}

/** Renders the @MasterOnly beans, first those that are not running. */
export function components(report, now) {
  const sorted = [...report.components].sort((a, b) => (a.state === 'RUNNING') - (b.state === 'RUNNING'));
  return section(
    { id: 'components', title: 'Components', note: 'Beans that run only on a master' },
    folded(
      'Components',
      ['Component', 'Node', 'State', 'Since'],
      sorted.map(({ name, group, node, state, epoch, since, problems }) =>
        h(
          'tr',
          { 'data-key': `component-${name}` },
          rowHeader(name, group && h('small', null, `group ${group}`)),
          cell('Node', node ?? unknown(), node && h('small', null, `epoch ${epoch}`)),
          cell(
            'State',
            badge(COMPONENT_TONES[state] ?? 'bad', state.replace('_', ' ')),
            Object.entries(problems).map(([id, problem]) => h('small', { class: 'failed' }, `${id}: ${problem}`)),
          ),
          cell('Since', moment(since, now)),
        ),
      ),
    ),
  );
}
