/** `defineFault`, through which the built-in faults and those of users are made. */
import * as v from 'valibot'
import { DefinitionError } from '../base/definition-error.ts'
import { object, strictProblemOf } from '../base/schema.ts'
import { callerOf, withSource } from '../base/user-source.ts'
import {
  type ControlFault,
  type Fault,
  type NodePick,
  nodePicks,
  type OwnFault,
  resolveNodes,
} from '../interfaces/fault.ts'
import type { Evidence, FaultCode, FaultContext } from '../interfaces/fault-code.ts'
import { codeOfSteps, type EvidenceRule } from './fault-steps.ts'

interface Named {
  /** The name for `--faults`, plans and reports. */
  readonly name: string
  /** One line for `faultline list`. */
  readonly summary?: string | undefined
  /** What plans draw from: `leader`, `follower`, `one`, `minority`, `majority`, `all`, or names of nodes. Default: `one`. */
  readonly targets?: readonly (NodePick | (string & {}))[] | undefined
  /** Time limit of each call of `begin` and `end`, or of each command. Default: 20,000. */
  readonly timeoutMs?: number | undefined
  /** Whether a plan with fixed times has it only once, because its change lasts. Default: false. */
  readonly isOnce?: boolean | undefined
}

export interface FaultDefinition<Client = unknown> extends Named {
  /** Causes the fault, and returns the evidence that it took effect. */
  begin(context: FaultContext<Client>): Evidence | Promise<Evidence>
  /** Undoes the fault. It is also called if `begin` has failed, so it must accept a fault that is only partly done. */
  end?(context: FaultContext<Client>): unknown
}

/** A fault of commands, which run without a shell, once for each node that it hits. Running clusters allow only these. */
export interface CommandFaultDefinition extends Named {
  readonly begin: string
  readonly end?: string
  /** Default: the output of `begin`. */
  readonly evidence?: Omit<EvidenceRule, 'step'> & { readonly command?: string }
}

export const defaultTimeoutMs = 20_000

/** Throws an error that names the wrong field. */
export function defineFault(definition: ControlFault): ControlFault
export function defineFault<Client = unknown>(definition: FaultDefinition<Client>): OwnFault<Client>
export function defineFault(definition: CommandFaultDefinition): Fault
export function defineFault(definition: FaultDefinition | CommandFaultDefinition | ControlFault): Fault {
  if ('action' in definition) return definition
  checkFields(definition)
  const file = callerOf(defineFault)
  return withSource(ownFault(definition, codeOf(definition, file)), { file, fields: definition })
}

function codeOf(definition: FaultDefinition | CommandFaultDefinition, file: string): FaultCode {
  const { timeoutMs = defaultTimeoutMs } = definition
  if (!hasCommands(definition)) {
    const { end } = definition
    const begin = definition.begin.bind(definition)
    return { file, timeoutMs, begin, ...(end && { end: end.bind(definition) }) }
  }
  const { begin, end, evidence: { command, ...rule } = {} } = definition
  const steps = {
    begin: { command: begin },
    end: end === undefined ? undefined : { command: end },
    evidence: { ...rule, step: command === undefined ? undefined : { command } },
  }
  return codeOfSteps({ ...steps, file, timeoutMs })
}

export function ownFault<Client>(named: Named, code: FaultCode<Client>): OwnFault<Client> {
  const { name, summary = '', targets = ['one'] } = named
  // Commas and colons separate the faults and targets of `--faults`.
  if (typeof name !== 'string' || !/^[a-zA-Z][\w-]*$/.test(name) || name === 'none')
    throw new DefinitionError(`a fault has the name ${JSON.stringify(name)}; expected a word such as 'step-down'`)
  return {
    name,
    summary,
    code,
    // A target that is listed twice is drawn twice as often.
    picks: Object.fromEntries(
      [...targets, ...nodePicks].map((pick) => [pick, targets.filter((other) => other === pick).length]),
    ),
    takesNodes: true,
    ...(named.isOnce && { isOnce: true }),
    resolve(target, view) {
      // Most own faults send a request to their node, so a single node is drawn among the living ones.
      const living = view.nodes.filter((node) => !view.dead?.includes(node))
      if (['leader', 'follower', 'one'].includes(target.pick)) {
        const candidates = target.pick === 'follower' ? living.filter((node) => node !== view.leader) : living
        return resolveNodes(target, candidates.length === 0 ? view : { ...view, nodes: candidates })
      }
      const isName = target.pick !== 'these' && !nodePicks.some((pick) => pick === target.pick)
      const resolved = resolveNodes(isName ? { nodes: [target.pick], ...target } : target, view)
      return resolved.nodes.length > 0 ? resolved : { ...resolved, text: 'the system has no such node' }
    },
  }
}

function hasCommands(definition: FaultDefinition | CommandFaultDefinition): definition is CommandFaultDefinition {
  return typeof definition.begin === 'string'
}

const someTargets = `a list of ${nodePicks.join(', ')}, or names of nodes`
const above0 = 'a number above 0'
const namedFields = {
  name: v.optional(v.unknown()), // `ownFault` checks it.
  summary: v.optional(v.string()),
  isOnce: v.optional(v.boolean()),
  targets: v.optional(v.pipe(v.array(v.string(), someTargets), v.minLength(1, someTargets))),
  timeoutMs: v.optional(v.pipe(v.number(above0), v.finite(above0), v.gtValue(0, above0))),
}
const functionFault = object({
  ...namedFields,
  begin: v.function('a function or a command'),
  end: v.optional(v.function('a function, like begin')),
})
const commandFault = object({
  ...namedFields,
  begin: v.string(),
  end: v.optional(v.string('a command, like begin')),
  evidence: v.optional(v.looseObject({ command: v.optional(v.string()) })),
})

/** Node.js runs TypeScript without checking its types. */
function checkFields(definition: FaultDefinition | CommandFaultDefinition): void {
  const problem = strictProblemOf(hasCommands(definition) ? commandFault : functionFault, definition, 'it')
  if (problem !== undefined) throw new DefinitionError(`the fault ${definition.name}: ${problem}`)
}
