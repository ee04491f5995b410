// Renders the groups and the @MasterOnly components for the view Nodes.

import { actionCell, command, commandsColumn } from './console.commands.js';
import { h, s } from './console.dom.js';
import { badge, cell, folded, longCell, percent, rowHeader, section, unknown } from './console.parts.js';
import { moment, number } from './console.text.js';

const COMPONENT_TONES = { RUNNING: 'ok', STARTING: 'info', STOPPING: 'info', STANDBY: 'warn', UNKNOWN: 'warn' };

/** Renders the groups: first those without a master, then those with the most recent change. */
export function groups(report, now, offersCommands) {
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
          rowHeader(group.name, group.partitions > 1 && h('small', null, `${number(group.partitions)} partitions`)),
          group.partitions > 1 ? longCell('Masters', shares(group)) : cell('Master', onlyMaster(group)),
          cell('Since', moment(last.since, now)),
          longCell(
            'Cause',
            last.cause ?? unknown(),
            group.drained && h('small', null, `drained: ${group.drained.join(', ')}`),
          ),
          actionCell(offersCommands && groupCommands(group, report.members)),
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

/** Omits Promote and Demote for a partitioned group, whose partitions are moved through the endpoint. */
function groupCommands({ name, partitions, masters, drained = [] }, members) {
  const owners = masters.map(master => master.id);
  const eligible = members
    .filter(node => node.state === 'UP' && node.masterEligible && node.acceptsTasks && !drained.includes(node.id))
    .map(node => node.id);
  const replaceable = ids => ids.filter(id => eligible.some(other => other !== id));
  const forNodes = (verb, nodes, effect, epoch) =>
    nodes.length > 0 &&
    command({
      verb,
      subject: `a node for ${name}`,
      effect,
      nodes,
      body: ({ node }) => ({ node, group: name, epoch }),
    });
  return [
    partitions === 1 && [
      forNodes(
        'Promote',
        eligible.filter(id => !owners.includes(id)),
        'The node becomes master of the group. The current master hands over gracefully.',
        masters[0]?.epoch,
      ),
      forNodes('Demote', replaceable(owners), 'Another node becomes master of the group.', masters[0]?.epoch),
    ],
    forNodes(
      'Drain',
      replaceable(eligible),
      'The node is not master of the group until you resume it, also after a restart.',
    ),
    forNodes('Resume', drained, 'The node may be master of the group again.'),
  ];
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
