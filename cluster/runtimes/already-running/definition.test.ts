import { afterEach, expect, test, vi } from 'vitest'
import { fillEnvironment } from '../../base/placeholders.ts'
import { commandFor } from '../../definitions/command-words.ts'
import { runningCluster } from './cluster.ts'
import { checkCluster, clusterTemplate } from './definition.ts'

afterEach(() => vi.unstubAllEnvs())

test.each([
  ['kill: docker kill {idd}', '{idd} is unknown; did you mean {id}?'],
  ['kill: docker kill {other.id}', '{other.id} is unknown'],
  ['kill: docker kill {options.x}', '{options.x} is unknown'],
  ['kill: docker kill {env.UNSET_IN_TEST}', 'UNSET_IN_TEST is not set'],
  ['cut: ssh {host} block {other.hots}', '{other.hots} is unknown; did you mean {other.host}?'],
])('`%s` is refused before a node breaks', (command, message) => {
  const text = `
nodes: { a: '127.0.0.1:7001', b: '127.0.0.1:7002' }
operations: { read: { request: 'GET /{key}' }, write: { request: 'PUT /{key}' } }
${command}`
  expect(() => checkCluster(clusterTemplate(text, '/')!)).toThrow(message)
})

test.each([
  ["docker inspect -f '{{.State.Pid}}' {id}", ['docker', 'inspect', '-f', '{{.State.Pid}}', 'a']],
  ["inspect '{{range .Mounts}}{{.Name}}{{end}}'", ['inspect', '{{range .Mounts}}{{.Name}}{{end}}']],
  ['kubectl -o jsonpath={.status.podIP}', ['kubectl', '-o', 'jsonpath={.status.podIP}']],
  [`sh -c 'curl -w %{http_code} \${URL}'`, ['sh', '-c', `curl -w %{http_code} \${URL}`]],
  ["kubectl -n {options.space} --selector='pod = {id}'", ['kubectl', '-n', 'my space', '--selector=pod = a']],
  ['tag {{id}} {id|base64}', ['tag', '{a}', 'YQ==']],
])('the command %s is filled in', (command, words) => {
  expect(commandFor(command, { id: 'a', options: { space: 'my space' } })).toEqual(words)
})

test('the words of a command hold no secret, and give the command again', () => {
  vi.stubEnv('SHORT', '1')
  vi.stubEnv('KEY', "made'up key")
  const options = { key: fillEnvironment('{env.KEY}') }
  const words = commandFor('c {env.SHORT} {options.key} {options.key|base64} x://me:made-up-pw@{id}', {
    id: 'a',
    options,
  })
  expect(words.join(' ')).toMatch(
    /^c {env.SHORT} {env.KEY} {env.KEY\|base64} x:\/\/me:{env.FAULTLINE_COMMAND_PASSWORD\w*}@a$/,
  )
  expect(words.map(fillEnvironment)).toEqual(['c', '1', "made'up key", btoa("made'up key"), 'x://me:made-up-pw@a'])
})

test('a token that is written out in a header reaches a command that uses it too', () => {
  const text = `
nodes: { a: '127.0.0.1:7001' }
headers: { X-Api-Key: made-up-header-key }
operations: { read: { request: 'GET /{key}' }, write: { request: 'PUT /{key}' } }`
  clusterTemplate(text, '/')
  const words = commandFor("curl -H 'X-Api-Key: made-up-header-key'", {})
  expect(words.join(' ')).not.toContain('made-up')
  expect(words.map(fillEnvironment)).toEqual(['curl', '-H', 'X-Api-Key: made-up-header-key'])
})

test.each([
  ["cli --password 'first half-one'", ['cli', '--password', 'first half-one']],
  ['cli --password="second;half-two"', ['cli', '--password=second;half-two']],
  [`sh -c 'cli --token "third half-three"'`, ['sh', '-c', 'cli --token "third half-three"']],
])('no part of the quoted password in %s is stored', (command, filled) => {
  const words = commandFor(command, {})
  expect(words.join(' ')).not.toMatch(/first|second|third|half/)
  expect(words.map(fillEnvironment)).toEqual(filled)
})

test('a running cluster refuses members and their fault, and says why', () => {
  const text = "nodes: { a: '127.0.0.1:1' }\noperations: { read: { request: 'GET /{key}' } }\n"
  expect(() => clusterTemplate(`${text}members: {}`, '/')).toThrow('cannot wipe the nodes of a running cluster')
  expect(
    runningCluster(clusterTemplate(text, '/')!).runtimes.real?.reasons?.({ nodes: 1, options: {} }).members,
  ).toContain('cannot wipe')
})
