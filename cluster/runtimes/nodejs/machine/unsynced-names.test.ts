import { expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { Scheduler } from '../../sim/scheduler.ts'
import { Directory, File, FileTree } from './files.ts'
import { UnsyncedNames } from './unsynced-names.ts'

test.each([
  ['nothing', ['a,c', 'b,c']],
  ['a sync of another directory', ['a,c', 'b,c']],
  ['a sync', ['b,c']],
  ['six seconds', ['b,c']],
])('with %s between renaming a to b and b over c, a power cut leaves one of %j', (between, expected) => {
  const states = Array.from({ length: 20 }, (_none, seed) => {
    const clock = new Scheduler()
    const names = new UnsyncedNames(clock, seededRandom(seed))
    const files = new FileTree({ kindOf: () => undefined, list: () => [], read: () => Buffer.alloc(0) })
    const directory = files.add('/d', new Directory())
    files.add('/d/a', new File())
    const replaced = files.add('/d/c', new File())
    const rename = (from: string, to: string): void => {
      names.record('rename', [files.save(from)!, files.save(to)!])
      files.rename(from, to)
    }
    rename('/d/a', '/d/b')
    if (between.startsWith('a sync')) names.synced(between === 'a sync' ? directory : new Directory())
    if (between === 'six seconds') clock.runUntil(6e6)
    rename('/d/b', '/d/c')
    names.undo()
    expect(files.get('/d/c')).toBe(replaced)
    return files.list('/d').join()
  })
  expect([...new Set(states)].sort()).toEqual(expected)
})
