import { join } from 'node:path'
import { expect, test } from 'vitest'
import { projectWith, startsIn } from '../project.fixture.ts'

function goRunOf(start: string) {
  const project = projectWith({ 'main.go': '', 'kv.toml': '', 'server/main.go': '' })
  return { project, go: startsIn(project, `start: ${start}`)[0]?.commands['']?.go }
}

test.each([
  ['go run . --id {id}', { flags: [], targets: ['.'] }, ['--id', 'n1']],
  ['go run main.go log.go serve', { targets: ['main.go', 'log.go'] }, ['serve']],
  [
    "go run -race --tags a -ldflags '-X a=b' ./kvd -tags",
    { flags: ['-race', '-tags=a', '-ldflags=-X a=b'] },
    ['-tags'],
  ],
  ['GOGC=5 CGO_ENABLED=0 go run .', { env: { CGO_ENABLED: '0' } }, []],
])('`%s` is split into a build and arguments', (start, build, args) => {
  expect(goRunOf(start).go).toMatchObject({ build, args })
})

test('Go resolves the paths of the build, and the node gets full ones', () => {
  const { go, project } = goRunOf('go -C server run main.go kv.toml')
  expect(go?.build).toMatchObject({ directory: join(project, 'server'), targets: ['main.go'] })
  expect(go?.args).toEqual([join(project, 'kv.toml')])
})

test.each([
  ['go run -race', 'names no package'],
  ['go run -exec sudo .', 'has -exec'],
])('`%s` is refused', (start, message) => {
  expect(() => goRunOf(start)).toThrow(message)
})
