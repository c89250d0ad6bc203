/** Gives the work of a campaign to all workers of a queue, of which this process is one. */
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { JobWithMetadata, PgBoss } from 'pg-boss'
import { NotSimulated } from '../../planning/inputs/parts.ts'
import { RunError, type RunsOptions } from '../../run/parallel/do-runs.ts'
import type { PlannedRun } from '../../run/parallel/planned-run.ts'
import { type JobData, type Packed, pack, type Queue, receiveRun, unpack } from './queue.ts'
import { type Result, work } from './work.ts'

type Job = JobWithMetadata<JobData>

/** Results of this process are noticed at once. */
const lookEveryMs = 2_000

/** How long a worker should simulate for one job. If it dies, the runs of the job are repeated. */
const jobMs = 10_000
const firstRuns = 20

/** Does the same as `doRuns` on all workers of the queue. Resolves when all results have arrived. */
export async function distribute(queue: Queue, options: RunsOptions): Promise<void> {
  const { mode, next, isTimeOver, onFinished, root, signal } = options
  const { name } = queue
  const campaign = randomUUID()
  const end = new AbortController()
  let notice = (): void => undefined
  const own = work(queue, {
    signal: AbortSignal.any([signal, end.signal]),
    own: { campaign, root },
    onDone: () => notice(),
  })
  own.catch(() => undefined) // The loop below notices the error.
  /** The jobs whose results have not arrived. */
  const sent = new Set<string>()
  /** Resolves to false if the database cannot be reached. */
  const remove = async (jobs: readonly string[], until = signal): Promise<boolean> => {
    if (jobs.length === 0) return true
    if ((await queue.ask((boss) => boss.deleteJob(name, [...jobs]).then(() => true), until)) === undefined) return false
    for (const id of jobs) sent.delete(id)
    return true
  }
  let atOnce = mode === 'real' ? 1 : firstRuns
  const onResult = async (result: Result): Promise<void> => {
    if ('crashed' in result) throw new RunError(result.crashed, result.crashed.cause)
    if ('refused' in result) throw new NotSimulated(result.refused.system, result.refused.why, result.refused)
    if (mode === 'sim') atOnce = (jobMs * result.finished.length) / result.ms
    for (const { run, ...others } of result.finished) {
      await onFinished({
        ...others,
        run: result.packed === undefined ? run : { ...run, dir: receiveRun(root, result.packed) },
      })
    }
  }
  const nextRuns = (): PlannedRun[] => {
    const runs: PlannedRun[] = []
    for (let run = next(); run !== undefined; run = runs.length < atOnce ? next() : undefined) runs.push(run)
    return runs
  }
  /** Passes the results on, and returns the other jobs. */
  const collect = async (): Promise<Job[]> => {
    const find = (boss: PgBoss) => Promise.all([...sent].map((id) => boss.getJobById<JobData>(name, id)))
    const jobs = ((await queue.ask(find, signal)) ?? []).filter((job) => job !== null)
    const outputOf = ({ output }: Job) => output as Packed // `work` writes nothing else.
    const failed = jobs.find(({ state }) => state === 'failed')
    if (failed !== undefined) {
      const why = 'packed' in failed.output ? unpack(outputOf(failed)) : failed.output // After 20 dead workers.
      throw new Error(`no worker could execute this run: ${JSON.stringify(why)}`)
    }
    const done = jobs.filter(({ state }) => state === 'completed')
    if (await remove(done.map(({ id }) => id))) for (const job of done) await onResult(unpack<Result>(outputOf(job)))
    return jobs.filter((job) => !done.includes(job))
  }
  try {
    while (!signal.aborted) {
      const noticed = new Promise<void>((resolve) => {
        notice = resolve
      })
      const open = await collect()
      const waiting = open.filter(({ state }) => state !== 'active')
      const active = open.length - waiting.length
      if (isTimeOver?.()) await remove(waiting.splice(0).map(({ id }) => id))
      let count = waiting.length
      // Only one more job waits than are being done, so that the campaign ends in time.
      for (; count <= active; count++) {
        const runs = nextRuns()
        if (runs.length === 0) break
        const data: JobData = { campaign, runs: pack(runs) }
        const id = randomUUID() // With an id, a job that is sent twice is stored once.
        sent.add(id)
        await queue.ask((boss) => boss.send(name, data, { id }), signal)
      }
      if (active + count === 0) return
      // The worker of this process keeps it alive.
      await Promise.race([sleep(lookEveryMs, undefined, { ref: false }), noticed, own])
    }
    await own // This machine may have found a failure in the run that was interrupted.
    await collect()
  } finally {
    end.abort()
    await own.catch(() => undefined)
    await remove([...sent], end.signal)
  }
}
