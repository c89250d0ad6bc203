/** Faults that are described by commands or requests, as in YAML. Each step runs once for each node that is hit. */
import { dirname } from 'node:path'
import { DefinitionError } from '../base/definition-error.ts'
import { stringifyExact } from '../base/exact-json.ts'
import { extract, parsedExactly } from '../base/placeholders.ts'
import { commandFor } from '../definitions/command-words.ts'
import type { DefinedNode } from '../interfaces/defined-node.ts'
import { AttemptFailed, type FaultCode, type FaultContext } from '../interfaces/fault-code.ts'

/** A command with the placeholders of a node, or a request that its client sends. */
export type Step<Client> = { readonly command: string } | { readonly send: (client: Client) => Promise<unknown> }

/** Finds the evidence in the output of a command, or in the body of a response. */
export interface EvidenceRule<Client = never> {
  /** Runs after `begin`, and gives the output. Default: `begin` itself gives it. */
  readonly step?: Step<Client> | undefined
  /** The path to a value in output that is JSON: `header.revision`. */
  readonly value?: string | undefined
  /** The output, or that value, must match. The match is the evidence. */
  readonly pattern?: RegExp | undefined
}

export interface Steps<Client> extends Pick<FaultCode, 'file'> {
  readonly begin: Step<Client>
  readonly end?: Step<Client> | undefined
  readonly evidence: EvidenceRule<Client>
  /** Time limit of each step. */
  readonly timeoutMs: number
}

export function codeOfSteps<Client>(steps: Steps<Client>): FaultCode<Client> {
  const { begin, end, evidence, file, timeoutMs } = steps
  const hasRequests = [begin, end, evidence.step].some((step) => step !== undefined && 'send' in step)
  const commandOf = (step: Step<Client> | undefined) => (step && 'command' in step ? step.command : undefined)
  return {
    file,
    timeoutMs: 3 * timeoutMs, // Each of at most two steps reaches its own limit first.
    runsCommands: [begin, end, evidence.step].some(commandOf),
    ...(!hasRequests && {
      commands: { begin: commandOf(begin), evidence: commandOf(evidence.step), end: commandOf(end) },
    }),
    async begin(context) {
      const results = await atEach(context.nodes, async (node) => {
        const output = await perform(begin, node, context, steps)
        return evidenceIn(evidence.step ? await perform(evidence.step, node, context, steps) : output, evidence, node)
      })
      const proofs = results.filter((result) => typeof result === 'string')
      if (proofs.length === 0) throw results[0]
      return proofs.join('; ')
    },
    ...(end && {
      async end(context: FaultContext<Client>) {
        const results = await atEach(context.nodes, (node) => perform(end, node, context, steps))
        const failure = results.find((result) => result instanceof AttemptFailed)
        if (failure) throw failure
      },
    }),
  }
}

/** Waits for all nodes, so that no step still runs when the next one starts. */
async function atEach(
  nodes: readonly DefinedNode[],
  work: (node: DefinedNode) => Promise<string>,
): Promise<(string | AttemptFailed)[]> {
  return (await Promise.allSettled(nodes.map(work))).map((result) => {
    if (result.status === 'fulfilled') return result.value
    if (result.reason instanceof AttemptFailed) return result.reason
    throw result.reason
  })
}

/** Returns the output of a command, or the body of a response. */
async function perform<Client>(
  step: Step<Client>,
  node: DefinedNode,
  context: FaultContext<Client>,
  steps: Steps<Client>,
): Promise<string> {
  if ('send' in step) return textOf(await context.withClient(node, step.send, steps.timeoutMs))
  const { runCommand } = await import('../machine/processes/run-command.ts') // Importing it loads execa.
  context.signal.throwIfAborted()
  const command = commandFor(step.command, node)
  const { isMissing, isOk, output, text } = await runCommand(
    command,
    dirname(steps.file),
    steps.timeoutMs,
    context.signal,
  )
  if (isOk) return output
  // No other fault causes that.
  if (isMissing) throw new DefinitionError(text)
  throw new AttemptFailed(`${node.id}: ${text}`)
}

function evidenceIn(output: string, { pattern, value }: EvidenceRule, { id }: DefinedNode): string {
  const text = (value === undefined ? output : textOf(extract(parsedExactly(output), value))).trim()
  const found = pattern === undefined ? text : pattern.exec(text)?.[0]
  if (found) return `${id}: ${value === undefined ? '' : `${value} is `}${found}`
  if (output.trim() === '') throw new AttemptFailed(`${id}: there was no output to use as evidence`)
  const wanted = [value && `a value at ${value}`, pattern && `a match for ${pattern}`].filter(Boolean).join(' with ')
  throw new AttemptFailed(`${id}: expected ${wanted}, but the output was ${output.trim()}`)
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : (value ?? null) === null ? '' : stringifyExact(value)
}
