/** Shows the phases of a real run in the terminal, and the work of its clients. */
import { styleText } from 'node:util'
import { reportsLeaders, type SystemKind } from '../../cluster/interfaces/system-kind.ts'
import { faultsOf, type Plan } from '../../nemesis/plan/plan.ts'
import { count, plural } from '../../results/format/figures.ts'
import { type ProgressLine, showProgress } from '../terminal/display.ts'
import { type RunProgress, waitText } from './progress.ts'
import type { Session } from './session/session.ts'

type RunPhase = 'start' | 'main' | 'recover' | 'final' | 'sweep' | 'liveness' | 'stop' | 'check' | 'report'

export interface Display {
  enter(phase: Exclude<RunPhase, 'main'>): void
  /** Also shows the work of the session, until the next phase begins. */
  enterMain(session: Session): void
  update(progress: RunProgress): void
  /** Must be called when the run is over. */
  close(): void
}

/** Prints a line for each phase. A long wait for the system takes the place of the clients' work. */
export function showRun(plan: Plan, kind: SystemKind): Display {
  const titles = titlesOf(plan)
  const startMs = performance.now()
  let line: ProgressLine | undefined
  /** Exists in the main phase. */
  let work: (() => string) | undefined
  let wait: string | undefined
  const status = (): string | undefined => (wait || work) && `  ${wait ?? work?.()}`
  const close = (): void => {
    line?.stop()
    if (work !== undefined) console.log(`  ${work()}`)
    line = work = wait = undefined
  }
  const enter = (phase: RunPhase): void => {
    close()
    console.log(`${styleText('cyan', '›')} ${titles[phase]}`)
    line = showProgress(status, 5_000)
  }
  return {
    close,
    enter,
    enterMain(session) {
      enter('main')
      work = describeWork(session, startMs, reportsLeaders(kind))
    },
    update(progress) {
      wait = waitText(progress)
    },
  }
}

function titlesOf(plan: Plan): Record<RunPhase, string> {
  const { system, workload, clients, durationMs, scenarios } = plan
  const length = scenarios?.endsMain ? plural(scenarios.list.length, 'scenario') : `${durationMs / 1000} s`
  const kinds = [...new Set(faultsOf(plan).map((planned) => planned.fault))].join(', ')
  const bug = system.bug === undefined ? '' : ` with the bug ${system.bug}`
  return {
    start: `start ${system.nodes} ${system.nodes === 1 ? 'node' : 'nodes'} of ${system.name}${bug}`,
    main: `run ${clients} clients for ${length} (${workload.name}) under faults: ${kinds || 'none'}`,
    recover: 'heal all faults, and wait until the system has recovered',
    final: 'final reads of all keys',
    sweep: 'kill each leader in turn, and read all keys again',
    liveness:
      'a fault stopped all writes, so take its nodes away again. If the others do not serve, this takes minutes',
    stop: 'stop the nodes',
    check: 'check the history',
    report: 'write the report',
  }
}

/** `12.3 s · 1,234 ops/s · ok 9,876 · fail 12 · info 3 · n2 leads term 5 · isolate leader`. The rate is that since the last call. */
function describeWork(session: Session, startMs: number, reportsLeaders: boolean): () => string {
  let last = { ms: startMs, ops: 0 }
  return () => {
    const { ok, fail, info } = session.history?.counts() ?? { ok: 0, fail: 0, info: 0 }
    const now = { ms: performance.now(), ops: ok + fail + info }
    const rate = ((now.ops - last.ops) * 1000) / Math.max(1, now.ms - last.ms)
    last = now
    const { newest, term } = session.leaders
    const leader = newest === undefined ? 'no leader yet' : `leader ${newest}${term ? `, term ${term}` : ''}`
    const faults = session
      .activeFaults()
      .map(({ fault, target }) => `${fault} ${target.nodes?.join(' ') ?? target.pick}`)
    return [
      `${((now.ms - startMs) / 1000).toFixed(1)} s`,
      `${count(Math.round(rate))} ops/s`,
      `${styleText('green', 'ok')} ${count(ok)}`,
      `fail ${count(fail)}`,
      `${styleText('yellow', 'info')} ${count(info)}`,
      ...(reportsLeaders ? [leader] : []),
      ...(session.isCheckingLiveness ? ['liveness check'] : []),
      faults.length > 0 ? styleText('red', faults.join(', ')) : styleText('dim', 'no fault'),
    ].join(' · ')
  }
}
