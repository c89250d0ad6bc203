/** Prints the lines of `check-system`, and derives its exit code from them. The code is 0 unless a line has the mark ✘. */

import pc from 'picocolors'
import { masked } from '../../../cluster/base/secrets.ts'
import { outcomes, type Reason } from '../../../results/store/outcome.ts'
import type { Finding } from '../../run/responses/verdicts.ts'

export class Checklist {
  readonly #print: (line: string) => void
  #exitCode = 0

  constructor(print: (line: string) => void = (line) => console.log(line)) {
    this.#print = (line) => print(masked(line))
  }

  get exitCode(): number {
    return this.#exitCode
  }

  pass(text: string): void {
    this.#print(`${pc.green('✔')} ${text}`)
  }

  /** Runs will work, but they may test less than they could, or report a bug. */
  advise(text: string): void {
    this.#print(`${pc.yellow('!')} ${text}`)
  }

  /** Says what is not checked, or what the check waits for. */
  note(text: string): void {
    this.#print(`- ${text}`)
  }

  /** The system does not work as its definition describes it. */
  fail(text: string): void {
    this.#print(`${pc.red('✘')} ${text}`)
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
}
