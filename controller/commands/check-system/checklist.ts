/** Prints the lines of `check-system`, and derives its exit code from them. The code is 0 unless a line has the mark ✘. */

import { styleText } from 'node:util'
import { masked } from '../../../cluster/base/secrets.ts'
import { summaryText } from '../../../results/headline/words.ts'
import { outcomes } from '../../../results/store/outcome.ts'
import { isOfSystem } from '../../run/judge/checks.ts'
import type { ProbeFacts } from '../../run/probe/facts.ts'
import { untilMisread } from '../../run/probe/verdicts.ts'

export interface CheckLine {
  readonly mark: 'passed' | 'advice' | 'note' | 'failed'
  readonly text: string
}

const marks = {
  passed: styleText('green', '✔'),
  advice: styleText('yellow', '!'),
  note: '-',
  failed: styleText('red', '✘'),
}

export class Checklist {
  readonly lines: CheckLine[] = []
  /** What to do next. */
  conclusion: string | undefined
  readonly #print: (line: string) => void
  #exitCode = 0

  constructor(print: (line: string) => void = (line) => console.log(line)) {
    this.#print = print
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

  /** Adds the facts that a real and a simulated probe have alike. A crash comes alone, as it explains all else. */
  addFacts({ failures, leaders, responses }: ProbeFacts): void {
    for (const each of failures)
      if (isOfSystem(each)) this.failStore(`without any fault, ${summaryText(each)}`)
      else this.fail(`without any fault, ${each.cause}`)
    for (const { text, type } of failures.length > 0 ? [] : untilMisread([...leaders, ...responses])) {
      if (type === 'passed') this.pass(text)
      else if (type === 'warning') this.advise(text)
      else this.fail(text)
    }
  }

  #add(mark: CheckLine['mark'], text: string): void {
    this.lines.push({ mark, text: masked(text) })
    this.#print(`${marks[mark]} ${masked(text)}`)
  }
}
