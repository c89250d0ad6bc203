import { expect, test } from 'vitest'
import { Machines } from './machines.ts'
import { onTwo } from './programs.fixture.ts'

const nodes = [1, 2].map((number) => ({ id: `n${number}`, host: `127.1.0.${number}`, hostname: `raft-${number}` }))
const run = (main: string): Promise<string[]> =>
  onTwo({ 'main.cjs': `const dns = require('dns'), os = require('os')\n${main}` }, new Machines('1', nodes))

test.each([
  ["new Promise((done) => dns.lookup('n2', (_error, address) => done(address)))", '127.1.0.2'],
  ["dns.promises.lookup('RAFT-2.', { all: true })", [{ address: '127.1.0.2', family: 4 }]],
  ["dns.promises.lookup('raft-2', 6)", 'ENOTFOUND'],
  ["new dns.promises.Resolver().resolve4('raft-2')", ['127.1.0.2']],
  ["dns.promises.resolve6('raft-2')", 'ENODATA'],
  ["dns.promises.resolveTxt('_grpc_config.raft-2')", 'ENODATA'],
  ["dns.promises.resolve4('localhost')", ['127.0.0.1']],
])('%s gives %j', async (code, expected) => {
  const [output = ''] = await run(
    `${code}.catch(({ code }) => code).then((found) => console.log(JSON.stringify(found)))`,
  )
  expect(JSON.parse(output)).toEqual(expected)
})

test.each(['os.hostname()', "'0.0.0.0'"])('nodes that share a port at %s reach each other by name', async (host) => {
  const main = `require('http').createServer((_request, response) => response.end(process.env.HOSTNAME)).listen(8080, ${host})
    const ask = async (name) => (await fetch('http://' + name + ':8080')).text()
    setTimeout(async () => console.log(await ask('raft-1'), await ask('raft-2')), 100)
    setTimeout(() => process.exit(), 1000)`
  expect(await run(main)).toEqual(['raft-1 raft-2', 'raft-1 raft-2'])
})

test('each node has an interface with its own address', async () => {
  const main = 'console.log(Object.values(os.networkInterfaces()).flat().find(({ internal }) => !internal).address)'
  expect(await run(main)).toEqual(['127.1.0.1', '127.1.0.2'])
})

test('a machine that the definition does not name has the name `simulated`', async () => {
  expect(await onTwo({ 'main.cjs': "console.log(require('os').hostname())" })).toEqual(['simulated', 'simulated'])
})

test.each(["dns.lookup('node2', () => 0)", "dns.resolve4('node2', () => 0)", "dns.resolveTxt('node2', () => 0)"])(
  '%s is refused with the names of the nodes',
  async (code) => {
    await expect(run(code)).rejects.toThrow(/^n1 looks up the unknown host node2 \(the nodes are raft-1, raft-2\) at /)
  },
)
