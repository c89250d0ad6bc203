/**
 * Performs the field `steps` of a definition, on real processes and in simulation. In a new cluster, each step ends on all
 * nodes before the next begins. A node that starts later performs the steps without `once` before it counts as ready.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { DefinitionError } from '../../base/definition-error.ts'
import { addSecret } from '../../base/secrets.ts'
import { realClock } from '../../machine/processes/clock.ts'
import type { DefinedNode, StartStep, SystemDefinition } from '../definition.ts'
import { sendChange } from './change-requests.ts'

export interface StepsOptions {
  readonly definition: SystemDefinition
  /** Ends the attempts. */
  readonly signal: AbortSignal
}

interface Attempts extends StepsOptions {
  readonly name: string
  readonly step: StartStep<unknown>
  /** Receives the error of each failed attempt, and says whether to try again. */
  goesOn(node: DefinedNode, error: string): boolean
}

/** A step that is repeated while its first attempt is still at work may do harm, so an attempt gets much time. */
const shortestAttemptMs = 20_000
const retryMs = 200

/** The clusters that have had all their steps, by their nodes. */
const prepared = new WeakSet<readonly DefinedNode[]>()

/** Performs all steps of a new cluster. Throws an error with the last responses if one has not succeeded within `limitMs`. */
export async function performSteps(
  options: StepsOptions & { readonly limitMs: number },
  nodes: readonly DefinedNode[],
): Promise<void> {
  for (const [name, step] of Object.entries(options.definition.steps ?? {})) {
    const startMs = performance.now()
    const errors = new Map<string, string>()
    const goesOn = ({ id }: DefinedNode, error: string): boolean => {
      errors.set(id, error)
      return performance.now() - startMs < options.limitMs
    }
    const groups = step.once ? [nodes] : nodes.map((node) => [node])
    const results = await Promise.all(groups.map((group) => repeat({ ...options, name, step, goesOn }, group)))
    const failed = groups.filter((_group, at) => !results[at]).flat()
    const lines = failed.flatMap(({ id }) => (errors.has(id) ? `\n  ${id}: ${errors.get(id)}` : []))
    const hint = results.includes(true)
      ? '\nIt succeeded on another node. If a cluster needs it only once, add `once: true`'
      : ''
    if (failed.length === 0) continue
    // The last attempt may have ended after the limit.
    const seconds = Math.floor((performance.now() - startMs) / 1000)
    throw new Error(`steps.${name} did not succeed within ${seconds} s:${lines.join('')}${hint}`)
  }
  for (const { all } of nodes) prepared.add(all)
}

/**
 * Performs the steps that follow each start of a node, unless its cluster is still new. Returns false if the signal has
 * ended them.
 */
export async function performStepsAgain(
  options: StepsOptions & { onError(what: string): void },
  node: DefinedNode,
): Promise<boolean> {
  if (!prepared.has(node.all)) return true
  for (const [name, step] of Object.entries(options.definition.steps ?? {})) {
    const goesOn = (_node: DefinedNode, error: string): boolean => {
      options.onError(`steps.${name}: ${error}`)
      return true
    }
    if (!step.once && !(await repeat({ ...options, name, step, goesOn }, [node]))) return false
  }
  return true
}

/** Asks the nodes in turn until one succeeds, and gives them all its result. Throws a `DefinitionError`. */
async function repeat({ goesOn, name, step, ...options }: Attempts, nodes: readonly DefinedNode[]): Promise<boolean> {
  let mistake: string | undefined
  const onMistake = (what: string): void => {
    mistake = what
  }
  const requests = { ...options, clock: realClock(), nodes, onMistake }
  const timeoutMs = Math.max(shortestAttemptMs, options.definition.defaults?.recoveryMs ?? 0)
  // A node that has not responded may have done the step, and another node would do it a second time.
  let silent: DefinedNode | undefined
  for (let turn = 0; !options.signal.aborted; turn++) {
    const node = silent ?? nodes[turn % nodes.length]
    if (node === undefined) break
    const via = { node: node.id, timeoutMs }
    const response = await sendChange(requests, `steps.${name}`, via, (client) => step.run(client, node))
    if (mistake !== undefined) throw new DefinitionError(`steps.${name}: ${mistake}`)
    if (response.type === 'ok') {
      for (const { steps = {} } of nodes) defineSecret(steps, name, response.value, 'steps')
      return true
    }
    if (response.type === 'info' && ['no-response', 'timed-out'].includes(response.contact)) silent = node
    const why = silent && nodes.length > 1 ? '. It may have performed the step, so no other node was asked' : ''
    if (options.signal.aborted || !goesOn(node, `${response.error}${why}`)) break
    await sleep(retryMs)
  }
  return false
}

/**
 * Defines a property whose strings become secrets when they are read. A response also has ordinary words, such as the name
 * of a state, which must stay legible in the logs.
 */
function defineSecret(owner: object, name: string, value: unknown, ownerPath: string): void {
  const path = `${ownerPath}.${name}`
  const copy = Array.isArray(value) ? [] : value?.constructor === Object ? {} : undefined
  if (copy) for (const [inner, each] of Object.entries(Object(value))) defineSecret(copy, inner, each, path)
  const get = (): unknown => {
    if (['string', 'number', 'bigint'].includes(typeof value)) addSecret(String(value), `{${path}}`)
    return copy ?? value
  }
  Object.defineProperty(owner, name, { get, enumerable: true, configurable: true })
}
