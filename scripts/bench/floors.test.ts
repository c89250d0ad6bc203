import { expect, test } from 'vitest'
import { benchmarks, compare } from './floors.ts'

function editsTable({ wrong, confirmed }: { wrong: number; confirmed: number }): string {
  return [
    '| edit | second bug | fixed | still failing | undecided |',
    '| delays each request | no | 0 | 20 | 0 |',
    `| fixes the bug | no | ${confirmed} | 0 | ${20 - confirmed} |`,
    `| delays each request | yes | ${wrong} | ${20 - wrong} | 0 |`,
    `| fixes the bug | yes | ${confirmed} | 0 | ${20 - confirmed} |`,
  ].join('\n')
}

test.each([
  ['good figures pass', editsTable({ wrong: 0, confirmed: 20 }), [true, true]],
  ['one wrong confirmation fails', editsTable({ wrong: 1, confirmed: 20 }), [false, true]],
  ['too few confirmations fail', editsTable({ wrong: 0, confirmed: 0 }), [true, false]],
  ['a missing figure fails, and does not count as zero', '', [false, false]],
])('%s', (_title, output, expected) => {
  expect(benchmarks['verify-edits'].floors.map((floor) => compare(floor, output).holds)).toEqual(expected)
})
