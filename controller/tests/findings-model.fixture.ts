/** A user's project whose runs are scripted. Its commands, files and fingerprints are the real ones. */

import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { Command } from 'commander'
import { split } from 'shlex'
import { vi } from 'vitest'
import type { Random } from '../../cluster/base/random.ts'
import { asOneCommand } from '../../cluster/base/scratch.ts'
import { UsageError } from '../../cluster/base/usage.ts'
import { collectingWarnings } from '../../cluster/base/warnings.ts'
import { freshRoot } from '../../results/catalog/runs.fixture.ts'
import { writeOutcome } from '../../results/headline/outcome-file.ts'
import {
  crashNamed,
  exampleEnvironment,
  failedWith,
  illegalRun,
  validRun,
} from '../../results/store/examples.fixture.ts'
import type { Failure } from '../../results/store/failure.ts'
import type { Outcome } from '../../results/store/outcome.ts'
import { createRun, defaultRoot } from '../../results/store/store.ts'
import { Campaign } from '../campaign/campaign.ts'
import { inCampaign } from '../campaign/campaign-directory.ts'
import { endCampaign, runParts } from '../campaign/loop.fixture.ts'
import { policies } from '../campaign/policy.ts'
import { realRuns } from '../campaign/schedule/planned-runs.ts'
import { issueCommand } from '../commands/investigate/issue.ts'
import { saveCommand } from '../commands/investigate/save.ts'
import { shrinkCommand } from '../commands/investigate/shrink.ts'
import { verifyCommand } from '../commands/investigate/verify.ts'
import { reportCommand } from '../commands/results/report.ts'
import { codeFingerprintOf } from '../run/code-fingerprint.ts'
import type { RunsOptions } from '../run/parallel/do-runs.ts'
import { type FinishedRun, finishedRun } from '../run/parallel/finished-run.ts'
import type { PlannedRun } from '../run/parallel/planned-run.ts'

const { outcome: valid } = validRun({ ops: 200 }) as { outcome: Outcome }
const { outcome: illegal } = illegalRun({ ops: 200 }) as { outcome: Outcome }
const crash = (name: string): Failure[] => [crashNamed(name, 10e6)]

/** The bugs of the store, by the names of their findings. */
export const bugs: Readonly<Record<string, readonly Failure[]>> = {
  'kv/illegal/stale-read': illegal.failures,
  'kv/node-crash/torn-log': crash('torn log'),
  'kv/node-crash/null-leader': crash('null leader'),
}

const definition = `ports: { http: clients }
start: node kv.mjs {port.http}
nodes: 1
operations:
  read: { request: 'GET /{key}' }
  write: { request: 'PUT /{key}/{value}' }
defaults: { faults: [kill], timeLimitS: 3 }
vary: { faults: [kill], timeLimitS: [3] }
`

const trySeconds = 10

export interface Printed {
  readonly text: string
  readonly isRefused: boolean
  readonly exitCode?: unknown
}

export class ScriptedProject {
  /** All commands so far, with their output. */
  readonly transcript: string[] = []
  readonly #random: Random
  readonly #parent = freshRoot()
  readonly #cwd = process.cwd()
  #system = './kv.yaml'
  #runs = 0

  constructor(random: Random) {
    this.#random = random
    mkdirSync(join(this.#parent, 'project'))
    process.chdir(join(this.#parent, 'project'))
    writeFileSync(this.#system, definition)
    writeFileSync('kv.mjs', '')
    writeFileSync('shares.json', '{}')
  }

  remove(): void {
    process.chdir(this.#cwd)
    rmSync(this.#parent, { recursive: true })
  }

  /** The share of the runs in which each bug shows. */
  get shares(): Readonly<Record<string, number>> {
    return JSON.parse(readFileSync('shares.json', 'utf8'))
  }

  edit(bug: string, share: number): void {
    writeFileSync('shares.json', JSON.stringify({ ...this.shares, [bug]: share }))
    this.transcript.push(`# ${bug} now shows in ${share} of the runs`)
  }

  move(): void {
    const moved = join(this.#parent, `project-${this.transcript.length}`)
    renameSync(process.cwd(), moved)
    process.chdir(moved)
    this.transcript.push(`# the project is now ${basename(moved)}`)
  }

  renameDefinition(): void {
    const renamed = `./store-${this.transcript.length}.yaml`
    renameSync(this.#system, renamed)
    this.#system = renamed
    this.transcript.push(`# the definition is now ${renamed}`)
  }

  campaign(tries: number): Promise<Printed> {
    const [system, name] = [this.#system, `night-${this.transcript.length}`]
    return this.#printed(`campaign with time for ${tries} runs`, () =>
      inCampaign({ root: defaultRoot, system, name, jobs: 1 }, async (place) => {
        const options = { ...place, ...this.#trials, doTries: this.#trials.doRuns, system, bug: undefined }
        const campaign = new Campaign({ ...options, modes: ['real'], policy: policies.campaign })
        const open = { firstSeed: `v6-plain-${this.#runs + 1}`, common: { system } }
        await runParts(campaign, {
          planned: realRuns({ campaign: 1, runs: [], open }),
          forMs: (tries + 0.5) * trySeconds * 1000,
        })
        return endCampaign(campaign)
      }),
    )
  }

  /** Runs a line such as `verify NAME`, with time for so many tries. */
  command(line: string, tries = 60): Promise<Printed> {
    const [name = '', ...words] = split(line)
    const commands: Command[] = [
      shrinkCommand(this.#trials),
      verifyCommand(this.#trials),
      saveCommand(),
      issueCommand(),
      reportCommand(),
    ]
    // The limit of `verify` includes the start of its process.
    const seconds = (tries + 0.5) * trySeconds + (name === 'verify' ? performance.now() / 1000 : 0)
    const limit = ['shrink', 'verify'].includes(name) ? ['--jobs', '1', '--for', `${Math.round(seconds)}s`] : []
    const command = commands.find((each) => each.name() === name)
    if (command === undefined) throw new Error(`${line} is not scripted`)
    return this.#printed(line, () => command.exitOverride().parseAsync([...words, ...limit], { from: 'user' }))
  }

  readonly #trials = {
    nowMs: (): number => this.#runs * trySeconds * 1000,
    doRuns: async ({ next, onFinished }: RunsOptions): Promise<void> => {
      for (let run = next(); run !== undefined; run = next()) await onFinished(this.#finished(run))
    },
  }

  #finished(planned: PlannedRun): FinishedRun {
    const { plan } = planned
    const name = String(++this.#runs).padStart(6, '0')
    const failures = Object.entries(bugs).flatMap(([bug, own]) =>
      this.#random.chance(this.shares[bug] ?? 0) ? own : [],
    )
    const code = { codeFingerprint: codeFingerprintOf(plan.system, 'real') ?? '' }
    const [worst] = failures
    if (worst === undefined) return finishedRun(planned, valid, { seconds: trySeconds, ...code })
    const outcome = failedWith(worst.anomaly ? illegal : valid, ...failures)
    const environment = { ...exampleEnvironment, startedAt: new Date().toISOString(), ...code }
    const stored = createRun(defaultRoot, name, { plan, environment })
    stored.historyWriter({ workload: 'register', model: 'register' }).close()
    stored.writeEvidence([])
    writeOutcome(stored.dir, outcome)
    return finishedRun(planned, outcome, { seconds: trySeconds, dir: stored.dir, ...code })
  }

  /** Collects the output of a command, and undoes what it has done to this process. */
  async #printed(line: string, command: () => Promise<unknown>): Promise<Printed> {
    const lines: string[] = []
    const collect = (text: unknown): boolean => lines.push(String(text)) > 0
    const spies = [
      vi.spyOn(console, 'log').mockImplementation(collect),
      vi.spyOn(process.stdout, 'write').mockImplementation(collect),
    ]
    const listeners = process.listeners('SIGINT')
    try {
      await collectingWarnings(lines, () => asOneCommand(command))
      return { text: lines.join('\n'), isRefused: false, exitCode: process.exitCode }
    } catch (error) {
      if (!(error instanceof UsageError)) throw error
      collect(error.message)
      return { text: lines.join('\n'), isRefused: true }
    } finally {
      for (const spy of spies) spy.mockRestore()
      for (const added of process.listeners('SIGINT').filter((each) => !listeners.includes(each)))
        process.off('SIGINT', added).off('SIGTERM', added)
      process.exitCode = undefined
      this.transcript.push([`$ ${line}`, ...lines].join('\n'))
    }
  }
}
