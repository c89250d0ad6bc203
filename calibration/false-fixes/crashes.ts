/** False fixes of bugs that keep a node from starting. */
import type { Edit } from '../edits.ts'
import type { Bug } from './project.ts'

const inFiles = (from: string, to: string): Edit => ({ file: 'store/files.ts', from, to })
const byIndex = ".sort((a, b) => Number(a.split('-')[2]) - Number(b.split('-')[2]))"

const inSegments = (from: string, to: string): Edit => ({ file: 'store/segments.ts', from, to })

export const crashes: readonly Bug[] = [
  {
    store: 'pipelined',
    name: 'snapshots-sorted-as-strings',
    layer: 'crash',
    realFlags: '--nodes 3 --time 15 --faults kill:follower --set snapshotEvery=10 --set trailingLogs=5',
    falseFixes: [
      {
        kind: 'one of two places',
        idea: "the index in a snapshot's name is padded with zeros",
        edits: [inFiles('{saved.index}', "{String(saved.index).padStart(10, '0')}")],
        harm: { run: 'false-fixes/plans/ten-terms.json', outcome: 'node-crash' },
      },
      {
        kind: 'one of two places',
        idea: 'recovery chooses the snapshot with the highest index',
        edits: [inFiles('snapshotNames().at(-1)', `snapshotNames()${byIndex}.at(-1)`)],
        harm: { run: 'pipelined/plans/snapshots-sorted-as-strings.json', outcome: 'node-crash' },
      },
      {
        kind: 'one of two places',
        idea: 'the snapshots with the lowest indexes are deleted',
        edits: [inFiles('snapshotNames().slice(', `snapshotNames()${byIndex}.slice(`)],
        harm: { run: 'false-fixes/plans/many-reboots.json', outcome: 'node-crash' },
      },
    ],
  },
  {
    store: 'pipelined',
    name: 'empty-segment-fatal',
    layer: 'crash',
    falseFixes: [
      {
        kind: 'wrong condition',
        idea: 'a segment gets its header as soon as it is created',
        edits: [
          inSegments(
            "    await (await open(fileOf(tail), 'w')).close()\n",
            `const created = await open(fileOf(tail), 'w')
            await created.writeFile(JSON.stringify(previous) + '\\n')
            await created.sync()
            await created.close()
            `,
          ),
        ],
        harm: { run: 'pipelined/plans/empty-segment-fatal.json', outcome: 'node-crash' },
      },
    ],
  },
]
