/** Judges the experiments of `healthy.ts` and `isolated.ts`, and words what a definition lacks. */

import { advice, hasClient, withClientType } from '../../../cluster/definitions/clients/advice.ts'
import { type Call, isRefusal, namesOf, responsesOf, resultIn } from '../../../cluster/definitions/clients/calls.ts'
import { unwrittenAdvice } from '../../../cluster/definitions/clients/trial-messages.ts'
import {
  acknowledgedCondition,
  differsFromAbsent,
  onlyIfCertain,
  refusalCondition,
  successCondition,
} from '../../../cluster/definitions/clients/yaml-advice.ts'
import { lacksResponse } from '../../../cluster/interfaces/operation.ts'
import type { LeaderClaim } from '../../../cluster/interfaces/system.ts'
import { readable } from '../../../cluster/machine/processes/program-output.ts'
import { unservedNote } from '../../../nemesis/recovery/baseline.ts'
import { type CutCalls, claimsChange, hasEffect, isNew, type ObservedCall } from './experiments.ts'

export interface Finding {
  /** After `misread`, a run would be illegal even if the store is correct. A `warning` does not prevent a true verdict. */
  readonly type: 'passed' | 'warning' | 'misread'
  readonly text: string
  /**
   * The response itself shows that the definition misreads it. Other misreads may as well be bugs of the store. This only
   * chooses the advice, and its wording.
   */
  readonly isEvident?: boolean
}

/** Later findings may only follow from the first mistake. */
export function firstMisread(findings: readonly Finding[]): Finding | undefined {
  return findings.find(({ isEvident }) => isEvident) ?? findings.find(({ type }) => type === 'misread')
}

export function untilMisread(findings: readonly Finding[]): Finding[] {
  const misread = firstMisread(findings)
  return misread ? [misread] : [...findings]
}

/** `claims` come from a healthy cluster. If it has agreed on a leader before, others may only show a later election. */
export function judgeLeaders(claims: readonly LeaderClaim[], hasAgreed = false): Finding[] {
  const leaders = claims.filter(({ leads }) => leads)
  const noTerm = "the leader's response has no integer at `leads.term`, so its term is not known. Correct that path"
  if (hasAgreed) return leaders.some(({ lacksTerm }) => lacksTerm) ? [{ type: 'warning', text: noTerm }] : []
  const rivals = leaders.filter((claim) => leaders.some((other) => other !== claim && other.group === claim.group))
  const quotes = claims.map(({ node, text }) => `\n  ${node}: ${text}`).join('')
  if (rivals.length > 0) {
    const what = `${rivals.map(({ node }) => node).join(', ')} lead at the same time according to \`leads\`, before any fault`
    const remedy =
      '`leads` must return false for a follower, and any object counts as true. If each shard has a leader, define `group`. If several nodes may lead, remove `leads`'
    return [{ type: 'misread', text: `${what}:${quotes}\n  ${remedy}`, isEvident: true }]
  }
  const text = `no node is the leader according to \`leads\`, although the cluster serves. Compare it with their responses, or remove it:${quotes}`
  return claims.length > 0 && leaders.length === 0 ? [{ type: 'misread', text, isEvident: true }] : []
}

/** Describes each experiment on a register by its request and the state of its key. */
const registerKinds = {
  repeat: 'a write of a value that another key holds',
  overwrite: 'a write to a key that has a value',
  swap: 'a cas that expected the right value',
  mismatch: 'a cas that expected a wrong value',
  missing: 'a cas that expected a value in an absent key',
  create: 'a cas that rightly expected an absent key',
  exists: 'a cas that wrongly expected an absent key',
  delete: 'a delete',
} as const

export type RegisterKind = keyof typeof registerKinds

const mustNotSwap: readonly string[] = ['mismatch', 'missing', 'exists'] satisfies RegisterKind[]

/** `writes` are one change through each node. Without `hasOwnKeys`, the effect of one may show in the key of another. */
export function judgeWrites(
  writes: readonly ObservedCall[],
  { hasOwnKeys }: { readonly hasOwnKeys: boolean },
): Finding[] {
  const served = writes.filter((write) => claimsChange(write) && hasEffect(write))
  const f = writes[0]?.request.f ?? 'change'
  const wrong = writes
    .filter((write) => hasOwnKeys || claimsChange(write))
    .flatMap((write) => wrongEffect(write, `${/^[aeiou]/.test(f) ? 'an' : 'a'} ${f}`, writes) ?? [])
  if (wrong.length > 0) return wrong
  if (served.length === 0)
    return [{ type: 'warning', text: `no ${f} could be read back, so responses were not tested` }]
  const refusing = writes.filter(({ reply }) => reply.type === 'fail')
  const refused = refusing.length === 0 ? '' : `; ${namesOf(refusing)} refused it`
  const unclear = writes.find((write) => write.reply.type === 'info' && !hasEffect(write) && write.response?.last)
  return [
    { type: 'passed', text: `${f} through ${namesOf(served)} took effect${refused}` },
    ...(unclear ? [unclearRefusal(unclear, writes)] : writes.flatMap(unservedNode)),
  ]
}

/** A node that serves nothing may have a wrong address. A follower's refusal is a certain failure, and says no such thing. */
function unservedNode({ after, node, reply }: ObservedCall): Finding[] {
  if (reply.type === 'ok' || after.some((read) => read.node === node)) return []
  const isRefused = reply.type === 'fail' && !lacksResponse(reply.contact)
  return isRefused ? [] : [{ type: 'warning', text: unservedNote(node, [reply]) }]
}

/** A register must be absent before its first write. In other workloads, a read may have any result then. */
export function judgeReads(
  writes: readonly ObservedCall[],
  { isRegister }: { readonly isRegister: boolean },
): Finding[] {
  const unwrittenReads = writes.flatMap(({ before }) => before)
  const present = unwrittenReads.find((read) => isRegister && (resultIn(read) ?? null) !== null)
  if (present) {
    const remedy = unwrittenAdvice(unwrittenReads, servedCalls(writes))
    const what = `${present.node} returned ${JSON.stringify(resultIn(present))} for a key that was never written`
    return [misread(what, [['its response', present]], remedy, resultIn(present) === '' || isRefusal(present))]
  }
  const visible = writes.filter(hasEffect)
  const stale: Call[] = []
  for (const write of visible) {
    const shown = write.after.find((read) => isNew(read, write))
    const unwritten = write.before.find(({ node }) => node === shown?.node)
    for (const read of write.after.filter((each) => !isNew(each, write))) {
      // A stale node responds as the other one did before the write. A refusal looks different.
      if (differs(read, unwritten)) {
        const served = visible
          .flatMap(({ after, before }) => [...before, ...after])
          .filter(({ node }) => node === shown?.node)
        return [refusedRead(read, { served, unwritten })]
      }
      stale.push(read)
    }
  }
  if (stale.length > 0) {
    const what = `${namesOf(stale)} did not show a change that another node showed`
    const remedy = 'Unless this is a refusal, the store serves stale reads, and a run will report them'
    return [{ type: 'warning', text: paragraph(what, [['the last response', stale.at(-1)]], remedy) }]
  }
  const readers = namesOf(visible.flatMap(({ after }) => after))
  return readers === ''
    ? []
    : [{ type: 'passed', text: `${readers} read it back${isRegister ? ', and found an unused key absent' : ''}` }]
}

/** `writes` are those of `judgeWrites`. */
export function judgeRegister(
  observed: readonly ObservedCall<RegisterKind>[],
  writes: readonly ObservedCall[],
): Finding[] {
  const swap = observed.find((each) => each.kind === 'swap' && claimsChange(each) && hasEffect(each))
  const mismatch = observed.find(({ kind, node }) => kind === 'mismatch' && node === swap?.node)
  const all = [...writes, ...observed]
  const wrong = Object.keys(registerKinds)
    .flatMap((kind) => observed.filter((each) => each.kind === kind))
    .flatMap((each) => {
      if (each.request.f === 'cas') return wrongSwap(each, mismatch, all) ?? []
      return wrongEffect(each, registerKinds[each.kind], all) ?? []
    })
  return wrong.length > 0 || mismatch === undefined ? wrong : [judgeMismatch(mismatch, all)]
}

function judgeMismatch(mismatch: ObservedCall, all: readonly ObservedCall[]): Finding {
  if (mismatch.reply.type === 'ok') return { type: 'passed', text: `${registerKinds.mismatch} returned false` }
  const lines = swapAdvice(mismatch, all)
  const remedy = lines && `If no other error has this response, the checker can learn from it. ${lines}`
  const what = `${registerKinds.mismatch} ended with an error instead of false: ${mismatch.reply.error}`
  return { type: 'warning', text: paragraph(what, [], remedy) }
}

/** Nodes that forward requests refuse none while they are healthy. The calls are reads, and repetitions of one change. */
export function judgeIsolated({ healthy, isolated }: CutCalls): Finding | undefined {
  const isRead = ({ reply, request }: Call): boolean => request.f === 'read' && reply.type === 'ok'
  const isAbsent = (call: Call): boolean => isRead(call) && (resultIn(call) ?? null) === null
  const isChange = (call: Call): boolean => call.request.f !== 'read' && claimsChange(call)
  const [served, unwritten] = [healthy.filter(isChange), healthy.filter(isAbsent)]
  const successes = responsesOf(served)
  const changes = isolated.filter(isChange)
  const refusals = changes.filter(isRefusal)
  // One success does not show which of its fields vary.
  for (const call of successes.length > 1 ? [...refusals, ...changes] : []) {
    const success = successCondition(successes, responsesOf([call, ...refusals]), { isTelling: true })
    if (success === undefined && (!isRefusal(call) || served.some(isRefusal))) continue
    const what = `${call.node} seems to refuse changes while it is isolated, but the definition takes its response for a success`
    const quotes = [
      ['its response', call],
      [`one of ${served[0]?.node} without a fault`, served[0]],
    ] as const
    return misread(what, quotes, success && advice.success(call, success), isRefusal(call))
  }
  const refused = isolated
    .filter(isAbsent)
    .find((read) => unwritten.length > 0 && unwritten.every((each) => differs(read, each)))
  return refused && refusedRead(refused, { served: healthy.filter(isRead), unwritten: unwritten[0] })
}

/** `served` are the reads of serving nodes, and `unwritten` is one of them that found no value. */
function refusedRead(
  read: Call,
  { served, unwritten }: { readonly served: readonly Call[]; readonly unwritten: Call | undefined },
): Finding {
  const [own, others] = [responsesOf([read]), responsesOf(served)]
  const hasValue = served.some((each) => (resultIn(each) ?? null) !== null)
  const [success, refusal] = [hasValue && successCondition(others, own), refusalCondition(own, others)]
  const line = success ? advice.success(read, success) : refusal && advice.refusedRead(read, refusal)
  const what = `${read.node} seems to refuse reads, but the definition takes its response for an absent key`
  const quotes = [
    ['its response', read],
    [`an absent key at ${unwritten?.node}`, unwritten],
  ] as const
  return misread(what, quotes, line, line !== undefined && isRefusal(read))
}

/** Compares a reply with the effect of its change. The advice fits `all` changes. */
function wrongEffect(observed: ObservedCall, title: string, all: readonly ObservedCall[]): Finding | undefined {
  const { after, node, reply, request } = observed
  if (after.length === 0) return undefined
  if (reply.type === 'fail' && hasEffect(observed)) {
    const remedy = 'This response must not count as a certain failure. Remove it from surelyFailed'
    return misread(
      `${title} through ${node} took effect, although it surely failed by the definition`,
      [['its response', observed]],
      remedy,
    )
  }
  if (!claimsChange(observed) || hasEffect(observed)) return undefined
  const claimed = all.filter((each) => each.request.f === request.f && claimsChange(each) && each.after.length > 0)
  const [effective, lost] = [claimed.filter(hasEffect), claimed.filter((each) => !hasEffect(each))]
  const served = effective.find((each) => !isRefusal(each)) ?? effective[0]
  const success = acknowledgedCondition(responsesOf(effective), responsesOf(lost))
  const remedy =
    success !== undefined
      ? advice.success(observed, success)
      : observed.response?.last === undefined || observed.written?.format === 'TypeScript' || hasClient(observed)
        ? 'An operation must throw an error if the node refuses it'
        : 'If the response is a refusal, describe a success, as in ok: { success: true }. ' +
          "If the store drops requests whose id it has seen, send a new one each time, as in id: '{requestId}'"
  const responses = [
    ['its response', observed],
    [`one that took effect at ${served?.node}`, served],
  ] as const
  return misread(
    `${node} acknowledged ${title}, but it had no effect`,
    responses,
    remedy,
    success !== undefined && isRefusal(observed),
  )
}

/** `mismatch` went to a node at which another cas took effect. */
function wrongSwap(
  observed: ObservedCall<RegisterKind>,
  mismatch: ObservedCall | undefined,
  all: readonly ObservedCall[],
): Finding | undefined {
  const { kind, node, reply } = observed
  const title = registerKinds[kind]
  const own = ['its response', observed] as const
  const isAboutAbsent = kind === 'create' || kind === 'exists'
  const withNull = advice.nullForAbsent(observed)
  const noAbsent = withNull
    ? `For an absent key, {from|json} is the string "null". The store may expect null itself. ${withNull}`
    : `The store may be unable to expect an absent key, for which {from} is null. ${advice.noAbsentKey(observed)}`
  if (mustNotSwap.includes(kind) && hasEffect(observed)) {
    const remedy = isAboutAbsent
      ? noAbsent
      : 'Check that the request has the expected value under the name that the store reads'
    return misread(`${title} replaced the value at ${node}`, [own], remedy)
  }
  const isMalformed = observed.response?.isMalformed === true
  if (mustNotSwap.includes(kind) && (claimsChange(observed) || isMalformed) && observed.after.length > 0) {
    const result = isMalformed ? `neither true nor false at ${node}` : `true at ${node}, but had no effect`
    const lines = swapAdvice(observed, all)
    const onlySuccess = 'In YAML, give operations.cas `ok`, without `value`'
    return misread(
      `${title} returned ${result}`,
      [own],
      lines ?? (isMalformed ? onlySuccess : undefined),
      isMalformed || lines !== undefined,
    )
  }
  if (reply.type !== 'ok' || claimsChange(observed)) return wrongEffect(observed, title, all)
  if (mustNotSwap.includes(kind)) return undefined
  const refusal = mismatch && refusalCondition(responsesOf([observed]), responsesOf([mismatch, ...servedCalls(all)]))
  const remedy = hasEffect(observed)
    ? 'It replaced the value all the same. Check `value` and `mismatch` of operations.cas'
    : isAboutAbsent
      ? noAbsent
      : refusal === undefined
        ? 'If a refusal looks like a mismatch, describe only a success: in YAML, give operations.cas `ok`, without `value` and `mismatch`'
        : refusalRemedy(observed, refusal)
  return misread(
    `${title} returned false at ${node}`,
    [own, [`a true mismatch at ${mismatch?.node}`, mismatch]],
    remedy,
    !hasEffect(observed) && refusal !== undefined && isRefusal(observed),
  )
}

function swapAdvice(mismatch: ObservedCall, all: readonly ObservedCall[]): string | undefined {
  const tried = all.filter(({ after, request }) => request.f === 'cas' && after.length > 0)
  const [swaps, others] = [responsesOf(tried.filter(hasEffect)), tried.filter((each) => !hasEffect(each))]
  const refused = responsesOf(others.filter(({ kind, reply }) => kind === 'swap' && reply.type !== 'fail'))
  const success = acknowledgedCondition(swaps, responsesOf([mismatch, ...others]))
  const refusal = refusalCondition(responsesOf([mismatch]), [...swaps, ...refused])
  if (success === undefined || refusal === undefined) return undefined
  const { status } = mismatch.response?.last ?? {}
  const needsStatus = status !== swaps[0]?.status && !refusal.includes('$status')
  const condition = needsStatus ? `{ $status: ${status},${refusal.slice(1)}` : refusal
  return advice.mismatch(mismatch, success, withClientType(mismatch, mismatch.response?.last, condition))
}

/** Indeterminate operations cause no false alarm, but they hide anomalies and slow the checker down. */
function unclearRefusal(write: ObservedCall, all: readonly ObservedCall[]): Finding {
  const { status = 0 } = write.response?.last ?? {}
  const refusal = refusalCondition(responsesOf([write]), responsesOf(servedCalls(all)))
  // A client program says `info` after any error of which it is unsure.
  const isOnlyType = hasClient(write) && refusal?.startsWith('{ type:')
  const remedy = /^30[1278]$/.test(String(status))
    ? advice.follow(write)
    : refusal && !isOnlyType && refusalRemedy(write, refusal)
  const what = `${write.request.f} through ${write.node} had no effect, but counts as indeterminate, which weakens a run`
  return { type: 'warning', text: paragraph(what, [['its response', write]], remedy || undefined) }
}

function refusalRemedy(call: Call, condition: string): string {
  return `This may be a refusal. ${advice.refusal(call, condition)}\n  ${onlyIfCertain}`
}

type Quote = readonly [label: string, call: Call | undefined]

function misread(what: string, quotes: readonly Quote[], remedy: string | undefined, isEvident = false): Finding {
  const caveat = 'The store may also be at fault. If the definition is right, this is a bug in the store'
  return { type: 'misread', text: `${paragraph(what, quotes, remedy)}\n  ${caveat}`, isEvident }
}

/** The first quote is the call in question, so its request is shown too. */
function paragraph(what: string, quotes: readonly Quote[], remedy: string | undefined): string {
  const responses = quotes.flatMap(([label, call]) => {
    const text = call?.response?.texts?.at(-1)
    return text === undefined ? [] : [`${label}: ${readable(text).trim()}`]
  })
  const sent = quotes[0]?.[1]?.response?.sent
  const request = sent === undefined ? [] : [`the request: ${readable(sent)}`]
  return [what, ...request, ...responses, ...(remedy ? [remedy] : [])].join('\n  ')
}

/**
 * The changes that took effect, and the reads at the nodes that showed them. `surelyFailed` applies to all operations, so
 * it must not match any of these.
 */
function servedCalls(all: readonly ObservedCall[]): Call[] {
  const effective = all.filter(hasEffect)
  const reads = effective.flatMap((change) => {
    const shown = change.after.filter((read) => isNew(read, change))
    return [...shown, ...change.before.filter((read) => shown.some(({ node }) => node === read.node))]
  })
  return [...effective, ...reads]
}

function differs(read: Call, unwritten: Call | undefined): boolean {
  const [own, absent] = [read.response?.last, unwritten?.response?.last]
  return own !== undefined && absent !== undefined && differsFromAbsent(own, absent)
}
