import { seededRandom } from '../../base/random.ts'
import { systemSuite } from '../../interfaces/program/system.suite.ts'
import { register } from '../../runtimes/register.fixture.ts'
import { Scheduler } from '../../runtimes/sim/scheduler.ts'
import { SimSystem } from './system.ts'

/** The same suite runs on the real system. */
systemSuite('simulated', (options) => {
  const scheduler = new Scheduler()
  const system = new SimSystem({ program: register, scheduler, random: seededRandom('system suite'), ...options })
  const run = async (ms: number): Promise<void> => scheduler.runUntil(scheduler.monotonicUs() + ms * 1000)
  return {
    system,
    run,
    get: (node, path) =>
      new Promise((resolve, reject) => {
        const connection = system.connectApi(node)
        connection.send({ method: 'GET', path, body: undefined }, 3000, (end) => {
          connection.close()
          if ('lost' in end) reject(new Error(end.lost))
          else resolve(end.body)
        })
        void run(100)
      }),
    close: async () => {
      system.stop(() => undefined)
      await run(100)
    },
  }
})
