/** The second part of `bench:verify`: a simulated Node.js store gets a fix, or an edit that fixes nothing. */
import { EditedStore, type Edits } from '../../controller/investigate/verify/edited-store.fixture.ts'
import type { Verification } from '../../controller/investigate/verify/verify.ts'

const bugs: readonly Edits[] = [
  { lateWriteMs: 150 },
  { lateWriteMs: 5 },
  { lateLoadMs: 25 },
  { lateLoadMs: 150, blockSize: 41 },
]
const secondBugs: Readonly<Record<string, Edits>> = { no: {}, yes: { wrongKeyShare: 0.005 } }
const edits: Readonly<Record<string, Edits>> = {
  'delays each request': { requestDelayMs: 7 },
  'delays only restarts': { restartDelayMs: 40 },
  'adds an `fsync`': { syncs: true },
  'turns the bug into a crash': { asserts: true },
  'adds the crash and a delay': { asserts: true, requestDelayMs: 3 },
  'fixes the bug': { lateWriteMs: 0, lateLoadMs: 0 },
}
/** The limits of each search and each call, in simulated seconds. */
const seconds = { search: 200, verify: 900 }

interface Case extends Pick<Verification, 'answer'> {
  /** The first cells of its row. */
  readonly kind: string
}

/** Each bug gets so many searches alone, and as many beside a second bug. Each result is verified after each edit. */
export async function editsTable(root: string, searches: number): Promise<string> {
  const store = new EditedStore(root)
  const cases: Case[] = []
  let variant = 0
  for (const [hasSecond, second] of Object.entries(secondBugs)) {
    for (const bug of bugs.flatMap((each) => Array<Edits>(searches).fill({ ...each, ...second }))) {
      store.edit(bug)
      const reproducer = await store.reproducer({ variant: variant++, seconds: seconds.search })
      const { finding, rate } = reproducer
      console.error(finding.signature, JSON.stringify({ ...bug, rate }))
      for (const [name, edit] of Object.entries(edits)) {
        store.edit({ ...bug, ...edit })
        const verified = await store.verify(reproducer, { name: `case ${cases.length}`, seconds: seconds.verify })
        console.error(`  ${name}: ${verified.answer} after ${verified.made.length}, needs ${verified.needed}`)
        cases.push({ answer: verified.answer, kind: `${name} | ${hasSecond}` })
      }
    }
  }
  const rows = [...Map.groupBy(cases, ({ kind }) => kind)].map(([kind, same]) => {
    const answers = ['fixed', 'still failing', 'undecided'].map((each) => same.filter(({ answer }) => answer === each))
    return `| ${[kind, ...answers.map(({ length }) => length)].join(' | ')} |`
  })
  return ['| edit | second bug | fixed | still failing | undecided |', '|---|---|---|---|---|', ...rows].join('\n')
}
