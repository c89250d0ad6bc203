import { seededRandom } from '../../base/random.ts'
import { envSuite, type World } from '../../interfaces/program/env.suite.ts'
import type { Env } from '../../interfaces/program/env.ts'
import type { NodeProgram } from '../../interfaces/program/program.ts'
import { Scheduler } from '../../runtimes/sim/scheduler.ts'
import { SimSystem } from './system.ts'

/** The same suite runs on the real Env. */
envSuite('a simulated Env', () => {
  const scheduler = new Scheduler()
  const envs: Record<string, Env> = {}
  const program: NodeProgram = {
    start(env, setup, ready) {
      envs[setup.id] = env
      env.clock.after(0, ready)
      return { handle: () => undefined }
    },
  }
  const system = new SimSystem({
    program,
    nodes: ['n1', 'n2', 'n3'],
    options: {},
    scheduler,
    random: seededRandom('env suite'),
    links: 'peers',
  })
  const run = async (ms: number): Promise<void> => scheduler.runUntil(scheduler.monotonicUs() + ms * 1000)
  return new Promise<World>((resolve, reject) => {
    system.start((error) => {
      if (error) return reject(error)
      system.controls.crash?.kill('n3')
      resolve({ envs, run, close: async () => system.stop(() => undefined) })
    })
    scheduler.runUntil(1_000_000)
  })
})
