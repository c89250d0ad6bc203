// List it in a definition as `faults: [loseLog]`, and use `--faults lose-log`. It needs `npm install zx`.
import { defineFault } from 'faultline'
import { $ } from 'zx'

export const loseLog = defineFault({
  name: 'lose-log',
  summary: 'delete one copy of the log while the node is down',
  targets: ['leader', 'follower'],
  async begin({ attempt, hold, node }) {
    await hold('kill') // The node restarts when the fault ends.
    const { stdout } = await attempt((signal) => $({ cwd: node.dir, quiet: true, signal })`wc -l < log-a && rm log-a`)
    const entries = Number(stdout)
    return entries > 0 && `${node.id} lost a log of ${entries} entries`
  },
})
