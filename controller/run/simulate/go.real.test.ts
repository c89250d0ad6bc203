/** What only a whole simulation of a Go store can show. */
import { describe, expect, test, vi } from 'vitest'
import { goMod, goProjectWith, hasGo } from '../../../cluster/definitions/project/go/go.fixture.ts'
import { launch } from '../../tests/fixtures/launch.ts'

const definition = `nodes: 1
ports: { http: clients }
start: go run . {listen.http}
operations: { read: { request: 'GET /{key}', value: value }, write: { request: 'PUT /{key}/{value}' } }
`

describe.skipIf(!hasGo)('a Go store (needs go)', () => {
  test('a spin loop is refused with its function, and is no finding', async () => {
    const main = `package main
import ("sync/atomic"; "time")
var isDone atomic.Bool
//go:noinline
func await() { for !isDone.Load() {} }
func main() { time.AfterFunc(time.Second, func() { isDone.Store(true) }); await() }
`
    const cwd = goProjectWith({ 'go.mod': goMod(), 'main.go': main, 'kv.yaml': definition })
    vi.stubEnv('FAULTLINE_LOOP_LIMIT', '3')
    const words = 'simulate --system ./kv.yaml --seed plain-1 --faults none'.split(' ')
    const { exitCode, stderr } = await launch(words, { cwd })
    expect([exitCode, stderr]).toEqual([254, expect.stringContaining('n1 spins in main.await (main.go:5)')])
  })
})
