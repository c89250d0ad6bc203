import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { hasGnuTime } from './contenders.ts'

/** A stand-in for another checker. It keeps its first file, and has a different result for each row. */
const standIn = `
cp "$3" "$1/$2.jsonl"
case "$3" in
  */own-queue) echo "$3: valid" ;;
  */own-register) echo "$3: valid" ;;
  */own-bank-lost) echo "$3: unknown" ;;
  *) exit 254 ;;
esac`

test('the benchmark gives a peer a model and its files, and checks its verdicts', { tags: ['slow'] }, async ({
  skip,
}) => {
  skip(!(await hasGnuTime()), 'GNU time is not installed')
  const dir = mkdtempSync(join(tmpdir(), 'bench peer '))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  writeFileSync(join(dir, 'peer.sh'), standIn)
  const rows = ['own-queue', 'own-register', 'own-bank-lost', 'own-bank']
  const options = ['--peer', `sh '${dir}/peer.sh' '${dir}'`, '--keep', dir]
  const { stdout } = await execa(process.execPath, [join(import.meta.dirname, 'main.ts'), ...options, ...rows])

  const figures = expect.stringMatching(/^[\d.]+ s, \d+ MB$/)
  const cells = stdout.split('\n').flatMap((line) => (line.startsWith('| ') ? [line.slice(2, -2).split(' | ')] : []))
  expect(cells.map((row) => row.slice(2))).toEqual([
    ['porcupine-ts', 'peer'],
    [figures, figures],
    [figures, '**wrong verdict**'],
    [figures, expect.stringMatching(/^unknown after \d+ s$/)],
    [figures, 'refused'],
  ])
  for (const model of ['queue', 'register', 'bank']) {
    const lines = readFileSync(join(dir, `${model}.jsonl`), 'utf8')
      .trimEnd()
      .split('\n')
    const fields = new Set(lines.map((line) => Object.keys(JSON.parse(line)).sort().join(' ')))
    const timedOut = model === 'register' ? ['call input process'] : []
    expect(fields).toEqual(new Set(['call input output process return', ...timedOut]))
  }
})
