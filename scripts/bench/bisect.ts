/**
 * `npm run bench:bisect -- [TRIALS]`: bisects 30 commits for a bug that fails a third of its tries. One commit does not
 * start. Each trial measures the rate again. Fails unless 19 of 20 trials name the right commit.
 */
import { mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { seededRandom } from '../../cluster/base/random.ts'
import { preparedBisection, typedIn } from '../../controller/commands/investigate/bisect.fixture.ts'

const trials = Number(process.argv[2] ?? 20)
const commits = 30
const random = seededRandom('bisect')
let right = 0
for (let trial = 1; trial <= trials; trial++) {
  const firstBad = random.between(1, commits - 1)
  // If the first bad commit or its parent is skipped, git can only name both.
  const broken = random.pick([...Array(commits - 1).keys()].filter((at) => ![0, firstBad - 1, firstBad].includes(at)))
  const cwd = realpathSync(mkdtempSync(join(tmpdir(), 'faultline-bench-')))
  try {
    const { commands, ids } = await preparedBisection(cwd, { commits, firstBad, broken, rate: 1 / 3 })
    const { all, durationMs } = await typedIn(cwd, commands)
    const isRight = all.includes(`${ids[firstBad]} is the first bad commit`)
    right += Number(isRight)
    console.log(
      `trial ${trial}, commit ${firstBad}, ${Math.round(durationMs / 1000)} s: ${isRight ? 'right' : `wrong\n${all}`}`,
    )
  } finally {
    rmSync(cwd, { recursive: true })
  }
}
console.log(`${right} of ${trials} bisections were right`)
process.exitCode = right >= 0.95 * trials ? 0 : 1
