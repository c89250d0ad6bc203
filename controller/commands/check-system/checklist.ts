/** Prints the lines of `check-system`, and derives its exit code from them. The code is 0 unless a line has the mark ✘. */

import pc from 'picocolors'
import { masked } from '../../../cluster/base/secrets.ts'
import type { AcceptedPayloads } from '../../../cluster/interfaces/payloads.ts'
import { outcomes, type Reason } from '../../../results/store/outcome.ts'
import type { Finding } from '../../run/responses/verdicts.ts'

export interface CheckLine {
  readonly mark: 'passed' | 'advice' | 'note' | 'failed'
  readonly text: string
}

const marks = { passed: pc.green('✔'), advice: pc.yellow('!'), note: '-', failed: pc.red('✘') }

export class Checklist {
  readonly lines: CheckLine[] = []
  /** The nodes have started, and have served requests. */
  hasServed = false
  /** Present after the probe of payloads. */
  acceptedPayloads: AcceptedPayloads | undefined
  /** What to do next. */
  conclusion: string | undefined
  readonly #print: (line: string) => void
  readonly #hasConclusion: boolean
  #exitCode = 0

  /** Without `hasConclusion`, the caller says what to do next. */
  constructor(print: (line: string) => void = (line) => console.log(line), { hasConclusion = true } = {}) {
    this.#print = print
    this.#hasConclusion = hasConclusion
  }

  get exitCode(): number {
    return this.#exitCode
  }

  pass(text: string): void {
    this.#add('passed', text)
  }

  /** Runs will work, but they may test less than they could, or report a bug. */
  advise(text: string): void {
    this.#add('advice', text)
  }

  /** Says what is not checked, or what the check waits for. */
  note(text: string): void {
    this.#add('note', text)
  }

  /** The system does not work as its definition describes it. */
  fail(text: string): void {
    this.#add('failed', text)
    this.#exitCode ||= outcomes.harness.exitCode
  }

  /** The store has broken a promise. As in a campaign, that outranks a mistake in the setup. */
  failStore(text: string): void {
    this.fail(text)
    this.#exitCode = outcomes.illegal.exitCode
  }

  /** Fails with the exit code of a run that has this reason. */
  failAsRun({ cause, outcome }: Reason): void {
    if (outcomes[outcome].exitCode === outcomes.illegal.exitCode) this.failStore(cause)
    else this.fail(cause)
  }

  addFindings(findings: readonly Finding[]): void {
    for (const { text, type } of findings) {
      if (type === 'passed') this.pass(text)
      else if (type === 'warning') this.advise(text)
      else this.fail(text)
    }
  }

  /** Says what to do next. */
  conclude(text: string): void {
    this.conclusion = text
    if (this.#hasConclusion) console.log(`\n${text}`)
  }

  #add(mark: CheckLine['mark'], text: string): void {
    this.lines.push({ mark, text: masked(text) })
    this.#print(`${marks[mark]} ${masked(text)}`)
  }
}
