import { describe, expect, test } from 'vitest'
import { type ClusterView, resolveAt, resolveNodes } from '../cluster/interfaces/fault.ts'
import type { Direction } from '../cluster/interfaces/fault-target.ts'
import { resolveCut, resolveLinks } from './faults/link-faults.ts'
import { builtInFaults, basicFaults as faults } from './registry.ts'

const cutPicks = Object.keys(faults.partition.picks)
const names = (count: number) => Array.from({ length: count }, (_, index) => `n${index + 1}`)

function peers(count: number, leader?: string): ClusterView {
  const nodes = names(count)
  const links = nodes.flatMap((from) => nodes.filter((to) => to !== from).map((to) => ({ from, to })))
  return { nodes, links, leader }
}

function copies(count: number, leader?: string): ClusterView {
  const nodes = names(count)
  const links = nodes.flatMap((node) => [
    { from: 'clients', to: node },
    { from: node, to: 'clients' },
  ])
  return { nodes, links, leader }
}

const draws = Array.from({ length: 40 }, (_, draw) => draw * 7919)

describe('the number of nodes that a pick chooses', () => {
  test.each([
    ['one', 1, 1],
    ['one', 3, 1],
    ['one', 5, 1],
    ['minority', 1, 1],
    ['minority', 3, 1],
    ['minority', 5, 2],
    ['majority', 1, 1],
    ['majority', 3, 2],
    ['majority', 5, 3],
    ['all', 1, 1],
    ['all', 3, 3],
    ['all', 5, 5],
    ['leader', 3, 1],
  ])('%s of %i', (pick, count, size) => {
    for (const draw of draws) expect(resolveNodes({ pick, draw }, peers(count, 'n1')).nodes).toHaveLength(size)
  })
})

test('every node is chosen by some draw, and the same draw chooses the same nodes', () => {
  const chosen = draws.map((draw) => resolveNodes({ pick: 'one', draw }, peers(5)).text)
  expect(new Set(chosen)).toEqual(new Set(names(5)))
  expect(draws.map((draw) => resolveNodes({ pick: 'one', draw }, peers(5)).text)).toEqual(chosen)
})

test('nodes are listed in the order of the cluster', () => {
  for (const draw of draws) {
    const { nodes, text } = resolveNodes({ pick: 'majority', draw }, peers(5))
    expect(nodes).toEqual([...nodes].sort())
    expect(text).toBe(nodes.join(', '))
  }
})

test('the pick `leader` chooses the leader, or a random node if there is none', () => {
  expect(resolveNodes({ pick: 'leader', draw: 1 }, peers(3, 'n3'))).toEqual({
    nodes: ['n3'],
    links: [],
    text: 'n3 (the leader)',
  })
  expect(resolveNodes({ pick: 'leader', draw: 1 }, peers(3)).text).toMatch(
    /^n\d \(chosen at random, as no leader was known\)$/,
  )
  expect(resolveCut({ pick: 'isolate-leader', draw: 1 }, peers(3)).text).toMatch(
    /chosen at random, as no leader was known/,
  )
})

test('while no leader is known, a node that has stepped down does not stand in for it', () => {
  const view = { ...peers(3), steppedDown: ['n1', 'n3'] }
  for (let draw = 0; draw < 20; draw++) expect(resolveCut({ pick: 'isolate-leader', draw }, view).text).toMatch(/^n2 /)
})

test('an unknown pick throws an error', () => {
  expect(() => resolveNodes({ pick: 'halves', draw: 0 }, peers(3))).toThrow(
    "unknown target 'halves'; expected one of one,",
  )
  expect(() => resolveCut({ pick: 'leader', draw: 0 }, peers(3))).toThrow(
    "unknown target 'leader'; expected one of isolate-leader,",
  )
})

/** For each node, the number of nodes that it can still reach in both directions, sorted. */
function degrees(view: ClusterView, pick: string, draw: number): number[] {
  const { links } = resolveCut({ pick, draw }, view)
  const isCut = (a: string, b: string) => links.some(({ from, to }) => from === a && to === b)
  return view.nodes
    .map((a) => view.nodes.filter((b) => a !== b && !isCut(a, b) && !isCut(b, a)).length)
    .sort((a, b) => a - b)
}

describe('the number of nodes that each node can still reach', () => {
  test.each([
    ['isolate-one', 3, [0, 1, 1]],
    ['isolate-one', 5, [0, 3, 3, 3, 3]],
    ['isolate-leader', 5, [0, 3, 3, 3, 3]],
    ['halves', 2, [0, 0]],
    ['halves', 3, [0, 1, 1]],
    ['halves', 5, [1, 1, 2, 2, 2]],
    ['majorities-ring', 2, [0, 0]],
    ['majorities-ring', 3, [1, 1, 2]],
    ['majorities-ring', 4, [2, 2, 2, 2]],
    ['majorities-ring', 5, [2, 2, 2, 2, 2]],
    ['majorities-ring', 7, [4, 4, 4, 4, 4, 4, 4]],
    ['bridge', 2, [0, 0]],
    ['bridge', 3, [1, 1, 2]],
    ['bridge', 5, [2, 2, 2, 2, 4]],
    ['one-way', 5, [0, 3, 3, 3, 3]],
  ])('%s of %i', (pick, count, expected) => {
    for (const draw of draws) expect(degrees(peers(count, 'n2'), pick, draw)).toEqual(expected)
  })
})

test('every pick except one-way cuts both directions', () => {
  for (const pick of cutPicks.filter((name) => name !== 'one-way')) {
    for (const draw of draws) {
      const { links } = resolveCut({ pick, draw }, peers(5, 'n1'))
      for (const { from, to } of links) expect(links).toContainEqual({ from: to, to: from })
    }
  }
})

test.each([
  ['isolate-leader', 0, 'n3 (the leader) from all other nodes', ['n1>n3', 'n2>n3', 'n3>n1', 'n3>n2']],
  ['one-way', 0, 'n3 (the leader) can receive but not send', ['n3>n1', 'n3>n2']],
  ['one-way', 1, 'n3 (the leader) can send but not receive', ['n1>n3', 'n2>n3']],
])('%s with draw %i: %s', (pick, draw, text, links) => {
  const resolved = resolveCut({ pick, draw }, peers(3, 'n3'))
  expect(resolved.text).toBe(text)
  expect(resolved.nodes).toEqual(['n3'])
  expect(resolved.links.map(({ from, to }) => `${from}>${to}`).sort()).toEqual(links)
})

test('if nodes have no links to each other, every pick cuts a node off from the clients', () => {
  for (const count of [1, 3]) {
    for (const pick of cutPicks) {
      const view = copies(count, 'n1')
      const { nodes, links, text } = resolveCut({ pick, draw: 2 }, view)
      expect(text).toContain('clients')
      expect(nodes).toHaveLength(1)
      expect(links).toHaveLength(pick === 'one-way' ? 1 : 2)
      expect(view.links).toEqual(expect.arrayContaining([...links]))
    }
  }
})

test('without links there is nothing to cut', () => {
  for (const pick of cutPicks) {
    expect(resolveCut({ pick, draw: 0 }, peers(1))).toEqual({ nodes: [], links: [], text: 'no link to cut' })
  }
})

test('node picks work on a single node', () => {
  for (const pick of Object.keys(faults.power.picks))
    expect(resolveNodes({ pick, draw: 3 }, peers(1)).nodes).toEqual(['n1'])
})

test('equal draws choose the same node in every fault', () => {
  for (const draw of draws) {
    const { nodes } = resolveNodes({ pick: 'one', draw }, peers(5))
    expect(resolveCut({ pick: 'isolate-one', draw }, peers(5)).nodes).toEqual(nodes)
    expect(resolveAt({ pick: '', at: 'one', draw }, peers(5), ['leader']).nodes).toEqual(nodes)
  }
})

test.each([
  ['clock', 'fast', ['leader', 'one', 'leader', 'one']],
  ['crash-point', 'after-sync', ['leader', 'one', 'leader', 'one']],
  ['disk', 'slow', ['leader', 'one', 'leader', 'minority']],
  ['weather', 'slow', ['leader', 'all', 'leader', 'all']],
] as const)('a stored plan that does not say which nodes %s hits replays as before', (name, pick, places) => {
  const fault = builtInFaults[name]!
  for (const [draw, at] of places.entries())
    expect(fault.resolve({ pick, draw }, peers(5, 'n2'))).toEqual(fault.resolve({ pick, at, draw }, peers(5, 'n2')))
})

test('the pick `follower` chooses a node that is not the leader, if there is one', () => {
  for (const draw of draws) {
    expect(resolveNodes({ pick: 'follower', draw }, peers(3, 'n2')).text).toMatch(/^n[13]$/)
    expect(resolveNodes({ pick: 'follower', draw }, peers(3)).nodes).toHaveLength(1)
    expect(resolveNodes({ pick: 'follower', draw }, peers(1, 'n1')).nodes).toEqual(['n1'])
  }
})

describe('the links that `weather` disturbs', () => {
  test.each([
    ['all of five nodes', peers(5, 'n2'), 'all', 20, 'all links between nodes'],
    ['the leader of five nodes', peers(5, 'n2'), 'leader', 8, 'links between nodes of n2 (the leader)'],
    ['all of three copies', copies(3, 'n2'), 'all', 6, 'all client links'],
    ['the leader of three copies', copies(3, 'n2'), 'leader', 2, 'client links of n2 (the leader)'],
    ['a node without links', peers(1, 'n1'), 'all', 0, 'no link to disturb'],
  ] as const)('of %s', (_title, view, whose, count, text) => {
    const resolved = resolveLinks({ pick: '', at: whose, draw: 1 }, view)
    expect([resolved.links.length, resolved.text]).toEqual([count, text])
    expect(view.links).toEqual(expect.arrayContaining([...resolved.links]))
  })
})

test('the pick `these` chooses nodes by name, and a partition separates them from all others', () => {
  const nodes = ['n1', 'n2', 'n3']
  const links = nodes.flatMap((from) => nodes.filter((to) => to !== from).map((to) => ({ from, to })))
  const view = { nodes, links, leader: 'n1' }
  const these = { pick: 'these', draw: 0, nodes: ['n3', 'n1'] }
  expect(resolveNodes(these, view).nodes).toEqual(['n1', 'n3'])
  expect(resolveCut(these, view).links.map(({ from, to }) => `${from}-${to}`)).toEqual([
    'n1-n2',
    'n2-n1',
    'n2-n3',
    'n3-n2',
  ])
})

test.each(Object.values(builtInFaults))('each pick of $name hits the node that its target names', (fault) => {
  for (const pick of Object.keys(fault.picks)) {
    const { nodes, links } = fault.resolve({ pick, draw: 0, nodes: ['n4'] }, peers(5, 'n2'))
    // A ring consists of all nodes, and a transfer begins at the leader.
    if (pick === 'majorities-ring' || fault.name === 'move-leader') expect(nodes).toContain('n4')
    else {
      expect(nodes, pick).toEqual(['n4'])
      for (const { from, to } of links) expect([from, to].includes('n4'), pick).toBe(pick !== 'bridge')
    }
  }
})

test.each([0, 1])('the direction of a one-way cut counts more than its draw of %i', (draw) => {
  const cut = (direction: Direction) => resolveCut({ pick: 'one-way', draw, direction, nodes: ['n1'] }, peers(2, 'n2'))
  expect(cut('outgoing')?.links).toEqual([{ from: 'n1', to: 'n2' }])
  expect(cut('incoming')?.links).toEqual([{ from: 'n2', to: 'n1' }])
})

test('a one-way cut and weather reach only from the named nodes to those of `from`', () => {
  const target = { pick: 'one-way', draw: 0, nodes: ['n1'], from: ['n3'] }
  const [out, back] = [
    { from: 'n1', to: 'n3' },
    { from: 'n3', to: 'n1' },
  ]
  expect(resolveCut(target, peers(3, 'n2'))).toEqual({ nodes: ['n1'], links: [out], text: 'n1 cannot send to n3' })
  expect(resolveCut({ ...target, draw: 1 }, peers(3, 'n2')).links).toEqual([back])
  expect(resolveLinks({ ...target, pick: 'slow' }, peers(3, 'n2')).links).toEqual([out, back])
})
