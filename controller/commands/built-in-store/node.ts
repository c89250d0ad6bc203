/** `faultline node`: starts one node by hand, to use it with curl. */
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Command, InvalidArgumentError, Option } from 'commander'
import { lookUp, UsageError } from '../../../cluster/base/usage.ts'
import type { NodeProgram } from '../../../cluster/interfaces/program/program.ts'
import type { ReportedEvent } from '../../../cluster/interfaces/system-event.ts'
import { type Address, parseAddress } from '../../../cluster/machine/network/messages.ts'
import { programs } from '../../../cluster/raft-kv/index.ts'
import { hostNode } from '../../../cluster/runtimes/local/host.ts'
import { EXIT } from '../../../cluster/runtimes/local/run-child.ts'
import { lockDirectory } from '../../../results/store/disk.ts'
import { createRoot } from '../../../results/store/store.ts'
import { subjectOf } from '../../planning/inputs/subject.ts'
import { checkedSystem } from '../../planning/inputs/validate.ts'
import { blockOnOutput } from '../../terminal/streams.ts'
import { setOption } from '../options.ts'

interface Peer extends Address {
  readonly id: string
  /** The address for clients, to which followers redirect them. */
  readonly client: string | undefined
}

interface NodeCommandOptions {
  readonly id: string
  readonly program: string
  readonly client: Address
  readonly peer: Address
  readonly peers: readonly Peer[]
  readonly join?: true
  readonly data?: string
  readonly bug?: string
  readonly set: Readonly<Record<string, unknown>>
}

export function nodeCommand(): Command {
  return new Command('node')
    .description('Start one node of the built-in store in the foreground, until Ctrl-C.')
    .option('--id <name>', 'name of this node', nodeName, 'n1')
    .addOption(
      new Option('--program <name>', 'implementation to run').choices(Object.keys(programs)).default('raft-kv'),
    )
    .addOption(
      new Option('--client <host:port>', 'address to listen on for clients')
        .argParser(address)
        .default({ host: '127.0.0.1', port: 8001 }, '127.0.0.1:8001'),
    )
    .addOption(
      new Option('--peer <host:port>', 'address to listen on for other nodes')
        .argParser(address)
        .default({ host: '127.0.0.1', port: 9001 }, '127.0.0.1:9001'),
    )
    .addOption(
      new Option('--peers <list>', 'the other nodes: n2=HOST:PORT,… or n2=HOST:PORT@CLIENTHOST:PORT,…')
        .argParser(peerList)
        .default([], 'none'),
    )
    .option(
      '--join',
      'join the running cluster of --peers; add the node there with POST /members (default: bootstrap a new cluster)',
    )
    .option('--data <dir>', `data directory (default: ${join(defaultData, 'NAME')})`)
    .option('--bug <name>', 'enable a known bug, with the settings that expose it (default: none)')
    .addOption(setOption())
    .action((options: NodeCommandOptions) => startNode(options))
}

function startNode(options: NodeCommandOptions): void {
  const { id, program, client, peer, peers, bug, set, data = join(defaultData, id) } = options
  const chosen: NodeProgram = lookUp('program', programs, program)
  if (options.join && program !== 'raft-kv') {
    throw new UsageError({
      given: `--join with --program ${program}`,
      expected: 'a program that supports membership changes',
      type: '--program raft-kv',
    })
  }
  if (options.join && peers.length === 0) {
    throw new UsageError({
      given: '--join without --peers',
      expected: 'the addresses of the members',
      type: '--peers n1=HOST:PORT,n2=HOST:PORT',
    })
  }
  // A single node without faults runs on every platform, like a simulation.
  const subject = subjectOf({ system: program, isSimulated: true, ...(bug === undefined ? {} : { bug }) })
  const { values } = checkedSystem(subject, { nodes: subject.kind.nodes.default, systemOptions: set })
  let isReady = false
  blockOnOutput() // A node that has failed must not go on serving until its last lines have been read.
  process.on('uncaughtException', (error) => {
    console.error(isReady ? `${id}: invariant broken: ${error.stack}` : `${id} cannot run: ${error.message}`)
    process.exit(isReady ? EXIT.invariant : EXIT.refused)
  })
  const refuse = (error: Error): never => {
    console.error(`${id} cannot run: ${error.message}`)
    process.exit(EXIT.refused)
  }
  const addresses = peers.flatMap((other) => (other.client ? [[other.id, `http://${other.client}`] as const] : []))
  const nodes = [id, ...peers.map((other) => other.id)].sort()
  const host = {
    program: chosen,
    setup: {
      id,
      nodes,
      addresses: Object.fromEntries(addresses),
      peerAddresses: Object.fromEntries([{ id, ...peer }, ...peers].map((at) => [at.id, `${at.host}:${at.port}`])),
      options: { ...values, ...(bug === undefined ? {} : { bug }) },
    },
    directory: data,
    peerListen: peer,
    clientListen: client,
    peers: Object.fromEntries(peers.map(({ id: other, host, port }) => [other, { host, port }])),
    seed: `${id} ${process.pid}`,
    incarnation: 1,
    report(event: ReportedEvent) {
      if (event.type !== 'progress') console.log(JSON.stringify(event)) // GET /status shows the progress.
    },
    log: (line: string) => console.error(line),
  }
  createRoot(data)
  if (lockDirectory(data) === undefined)
    return refuse(new Error(`the data directory ${data} is in use by another node`))
  const isJoining = joins(data, options.join === true)
  if (isJoining instanceof Error) return refuse(isJoining)
  const setup = isJoining ? { ...host.setup, joinsAs: id } : host.setup
  hostNode({ ...host, setup, exitsOnSigterm: true }, (result) => {
    if (result instanceof Error) return refuse(result)
    isReady = true
    console.log(
      `${id} serves clients at http://${client.host}:${result.clientPort} and peers at ${peer.host}:${result.peerPort}; data in ${data}`,
    )
  })
  // What the node has acknowledged is synced, so it can end at any time.
  process.on('SIGINT', () => process.exit(EXIT.ended))
}

/**
 * Whether the node is one that has joined. A file in its directory remembers that, because a node that took itself for a
 * founder would count quorums among its `--peers`.
 */
function joins(data: string, isAsked: boolean): boolean | Error {
  const marker = join(data, 'joined')
  if (existsSync(marker)) return true
  if (!isAsked) return false
  if (readdirSync(data).some((name) => /^(wal-\d+|snapshot)$/.test(name))) {
    return new Error(
      `--join needs an empty data directory, but ${data} belongs to a node that bootstrapped a cluster. Omit --join to restart that node`,
    )
  }
  writeFileSync(marker, '', { flush: true })
  return true
}

/** Contains one directory for each node that is started in the current directory. */
const defaultData = 'faultline-node'

/** The name must also be valid as the name of a directory. */
function nodeName(text: string): string {
  if (!/^\w[\w.-]*$/.test(text)) throw new InvalidArgumentError('expected letters, digits, dots and dashes.')
  return text
}

function address(text: string): Address {
  const parsed = parseAddress(text)
  if (parsed === undefined) throw new InvalidArgumentError('expected HOST:PORT.')
  return parsed
}

function peerList(text: string): Peer[] {
  return text.split(',').map((part) => {
    const [id, rest] = part.trim().split('=')
    const [peer, client] = (rest ?? '').split('@')
    if (!id || !peer) throw new InvalidArgumentError('expected n2=HOST:PORT,n3=HOST:PORT.')
    return { id, client, ...address(peer) }
  })
}
