import { expect, test } from 'vitest'
import { decisionIn, handlerIn, isSentForHandler } from './decision.ts'

/** `net:1 raft:2` has two frames, the innermost first. */
const stackOf = (text: string) =>
  text.split(' ').map((frame) => ({ file: frame.split(':')[0]!, line: Number(frame.split(':')[1]) }))

test.each([
  ['a helper', 'raft:1 raft:2 raft:3', { vote: 'raft:1 raft:4' }, 1],
  ['two helpers in one file', 'raft:1 raft:2 raft:3', { vote: 'raft:1 raft:2 raft:4' }, 2],
  ['helpers in two files', 'net:1 rpc:2 raft:3 main:4', { vote: 'net:1 rpc:2 raft:5' }, 2],
  ['a helper beside the decisions', 'raft:1 raft:2 main:3', { vote: 'raft:1 raft:4' }, 1],
  ['a method for each kind', 'net:1 net:2 raft:3', { vote: 'net:1 net:4 raft:5' }, 2],
  [
    'a line that only some kinds share',
    'raft:1 raft:2 raft:3',
    { snapshot: 'raft:1 raft:2', vote: 'raft:1 raft:4' },
    1,
  ],
  ['no other kind from its first line', 'raft:1 raft:2', { vote: 'raft:3 raft:2' }, undefined],
  ['a helper in a core that an adapter calls', 'raft:1 raft:2 raft:3 main:4', { vote: 'raft:1 raft:5 main:6' }, 1],
  ['only shared lines', 'net:1 net:2', { vote: 'net:1 net:2' }, undefined],
])('the decision in a stack with %s', (_title, append, others, decision) => {
  const sent = Object.entries({ append, ...others }).map(([kind, text]) => ({ kind, stack: stackOf(text) }))
  expect(decisionIn(stackOf(append), sent)).toBe(decision)
})

/** `save@raft @main` has two frames. The second is anonymous. */
const framesOf = (text: string) =>
  text.split(' ').map((frame) => ({ name: frame.split('@')[0] || undefined, file: frame.split('@')[1]!, line: 1 }))

test.each([
  ['has returned', 'reset@raft onAppend@raft @main', '@main', 'onAppend'],
  ['has returned to a dispatcher', 'reset@raft onAppend@raft route@main', 'route@main', 'onAppend'],
  ['sends the reply itself', 'reset@raft onAppend@raft @main', 'onAppend@raft @main', 'onAppend'],
  ['has left the reply to a later commit', 'save@raft onAppend@raft @main', 'commit@raft @raft', 'commit'],
  ['has only used shared functions', 'reset@raft @main', 'respond@main', 'respond'],
  ['has only sent', 'write@net route@main', 'route@main', 'route'],
  ['has woken a loop', 'send@net loop@leader', 'respond@main', 'respond'],
])('the code that decided a reply, if its handler %s', (_title, work, sender, name) => {
  const votes = ['reset@raft onVote@raft @main', 'onVote@raft route@main']
  const handled = votes.map((text) => ({ kind: 'vote', work: [framesOf(text)] }))
  const reply = framesOf(`write@net ${sender}`)
  const handler = handlerIn({ kind: 'append', work: [framesOf(work)] }, { stack: reply, decision: 1 }, handled)
  const isHandled = handler && isSentForHandler({ stack: reply, decision: 1 }, handler)
  expect((isHandled ? handler[0] : reply[1])?.name).toBe(name)
})

test.each([
  ['the caller of its handler', 'respond@main route@main', true],
  ['a timer that its handler has set', 'respond@main flush@main', false],
])('the only kind of reply, sent by %s', (_title, stack, isHandled) => {
  const handler = framesOf('put@main route@main')
  expect(isSentForHandler({ stack: framesOf(stack), decision: undefined }, handler)).toBe(isHandled)
})

test.each([
  [2, 'open'],
  [20, undefined],
])('work for one of %i appends makes a function their handler only if it is usual', (count, name) => {
  const own = { kind: 'append', work: [framesOf('open@disk handle@main')] }
  const others = Array.from({ length: count }, (_none, at) => ({
    kind: at === 0 ? 'vote' : 'append',
    work: [framesOf('handle@main')],
  }))
  expect(handlerIn(own, { stack: framesOf('handle@main'), decision: undefined }, [own, ...others])?.[0]?.name).toBe(
    name,
  )
})
