/**
 * Watches the sockets and files of a simulation from outside, by wrapping the methods of its machines. It shares no code
 * with the tape or the decoders, and knows how the calibration stores frame their messages.
 */

import { basename } from 'node:path'
import { raftKv } from '../../cluster/raft-kv/node/raft-kv.ts'
import { SimDisk } from '../../cluster/raft-kv/sim/disk.ts'
import { Files } from '../../cluster/raft-kv/sim/files.ts'
import { SimNode } from '../../cluster/raft-kv/sim/node.ts'
import { Process } from '../../cluster/runtimes/nodejs/guest/process.ts'
import { Disk } from '../../cluster/runtimes/nodejs/machine/disk.ts'
import { Directory, File, FileTree } from '../../cluster/runtimes/nodejs/machine/files.ts'
import { SharedFiles } from '../../cluster/runtimes/nodejs/machine/shared-files.ts'
import { Socket } from '../../cluster/runtimes/nodejs/machine/socket.ts'
import { SimulatedNode } from '../../cluster/runtimes/nodejs/node.ts'
import type { Plan } from '../../nemesis/plan/plan.ts'
import { type Seen, type Step, Witness, type Witnessed } from './witness.fixture.ts'

export function witnessed(plan: Plan): Promise<Witnessed> {
  const witness = new Witness()
  if (plan.system.name === 'raft-kv') watchBuiltIn(witness)
  else {
    watchSockets(witness)
    watchFiles(witness)
  }
  return witness.simulate(plan)
}

const textOf = (bytes: Uint8Array): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1')

/** Both stores respond in the order of the requests, over HTTP or in frames with a length. */
function watchSockets(witness: Witness): void {
  const streams = new Map<
    Socket,
    { rest: string; framed: number; read: number; all: Seen[]; unread: [number, Seen][] }
  >()
  witness.after(Socket.prototype, 'send', (socket, [bytes]) => {
    const stream = streams.get(socket) ?? { rest: '', framed: 0, read: 0, all: [], unread: [] }
    streams.set(socket, stream)
    stream.rest += textOf(bytes)
    for (let frame = frameIn(stream.rest); frame; frame = frameIn(stream.rest)) {
      const request = socket.isOpener ? undefined : streams.get(socket.peer)?.all[stream.all.length]
      const json = stream.rest.slice(frame.start, frame.end)
      const message = { ...socket.link, sentUs: witness.nowUs, readUs: Infinity, json, request }
      // The request of a client is open from its first byte on.
      stream.unread.push([stream.framed + (message.from === 'clients' ? 1 : frame.end), message])
      stream.framed += frame.end
      stream.rest = stream.rest.slice(frame.end)
      stream.all.push(message)
      witness.messages.push(message)
    }
  })
  witness.after(Socket.prototype, 'read', (socket, _given, segment) => {
    const stream = streams.get(socket.peer)
    if (stream === undefined || typeof segment !== 'object' || Process.current === undefined) return
    stream.read += segment.length
    const count = stream.unread.findLastIndex(([end]) => end <= stream.read) + 1
    for (const [, message] of stream.unread.splice(0, count)) message.readUs = witness.nowUs
  })
}

function frameIn(text: string): { start: number; end: number } | undefined {
  const isHttp = !text.startsWith('\0')
  const start = isHttp ? text.indexOf('\r\n\r\n') + 4 : 4
  const head = text.slice(0, start)
  const length = isHttp
    ? Number(/content-length: (\d+)/i.exec(head)?.[1] ?? 0)
    : Buffer.from(head, 'latin1').readUInt32BE()
  return start >= 4 && start + length <= text.length ? { start, end: start + length } : undefined
}

function watchFiles(witness: Witness): void {
  const texts = new Map<File, string>()
  const filesOf = ({ files, id }: SimulatedNode): [string, File][] => {
    const directory = files.find(`/faultline/${id}`)
    const entries = directory instanceof Directory ? [...directory.entries] : []
    return entries.filter((each): each is [string, File] => each[1] instanceof File)
  }
  const note = (node: SimulatedNode, step: Pick<Step, 'type' | 'path' | 'text' | 'timeUs'>): void => {
    const files = new Map(filesOf(node).map(([name, file]) => [name, texts.get(file) ?? '']))
    witness.steps.push({ ...step, node: node.id, files })
  }
  let isNested = false
  const call = (type: Step['type'], target: File | string, text = ''): void => {
    const { machine, aheadUs = 0 } = Process.current ?? {}
    if (isNested || !(machine instanceof SimulatedNode)) return
    const path = target instanceof File ? filesOf(machine).find(([, file]) => file === target)?.[0] : basename(target)
    if (path) note(machine, { type, path, text, timeUs: witness.nowUs + machine.clock.trueUs(aheadUs) })
  }
  const alone = (proceed: () => void): void => {
    isNested = true
    try {
      proceed()
    } finally {
      isNested = false
    }
  }
  witness.around(File.prototype, 'write', (file, proceed, [bytes, at]) => {
    if (file.number === 0) return proceed()
    const isAppend = at === file.size
    alone(proceed)
    texts.set(file, isAppend ? (texts.get(file) ?? '') + textOf(bytes) : textOf(file.content))
    call('write', file, textOf(bytes))
  })
  witness.after(File.prototype, 'resize', (file) => {
    if (isNested || file.number === 0) return
    texts.set(file, textOf(file.content))
    call('truncate', file)
  })
  let isFileSynced = false
  witness.around(Disk.prototype, 'beginSync', (_disk, proceed, [file]) => {
    const [end, covered] = [proceed(), texts.get(file)]
    return () => {
      end()
      call('sync', file, covered)
      isFileSynced = true
    }
  })
  witness.around(SimulatedNode.prototype, 'pass', (_node, proceed, [point]) => {
    if (point === 'after-sync' && !isFileSynced) call('sync', '.')
    isFileSynced = false
    proceed()
  })
  witness.around(FileTree.prototype, 'rename', (_tree, proceed, [from]) => {
    alone(proceed)
    call('rename', from)
  })
  witness.after(FileTree.prototype, 'add', (_tree, [path]) => call('create', path))
  witness.after(FileTree.prototype, 'remove', (_tree, [path]) => call('remove', path))
  witness.after(SharedFiles.prototype, 'read', (_files, [, path]) => call('read', path))
  for (const [method, type] of [
    ['start', 'start'],
    ['cutPower', 'damage'],
  ] as const)
    witness.after(SimulatedNode.prototype, method, (node) =>
      note(node, { type, path: '', text: '', timeUs: witness.nowUs }),
    )
  witness.after(Process.prototype, 'kill', ({ machine }) => {
    for (const step of witness.steps) if (step.node === machine.id) step.timeUs = Math.min(step.timeUs, witness.nowUs)
  })
}

/** Stands between the built-in program and its `Env`. */
function watchBuiltIn(witness: Witness): void {
  const sent = (from: string, to: string, json: string, request?: Seen): Seen => {
    const message = { from, to, json, request, sentUs: witness.nowUs, readUs: Infinity }
    witness.messages.push(message)
    return message
  }
  const inFlight = new Map<unknown, Seen>()
  witness.around(raftKv, 'start', (_program, proceed, [{ network }, { id }]) => {
    witness.after(network, 'send', (_network, [to, body]) => inFlight.set(body, sent(id, to, JSON.stringify(body))))
    witness.after(network, 'listen', (_network, [listener]) =>
      witness.around(listener, 'message', (_listener, handle, [, body]) => {
        const message = inFlight.get(body)
        if (message) message.readUs = Math.min(message.readUs, witness.nowUs)
        handle()
      }),
    )
    const running = proceed()
    witness.around(running, 'handle', (_running, handle, given) => {
      const [content, reply] = given
      const request = Object.assign(sent('clients', id, JSON.stringify(content)), { readUs: witness.nowUs })
      given[1] = (answer) => {
        sent(id, 'clients', JSON.stringify(answer), request)
        reply(answer)
      }
      return handle()
    })
    return running
  })
  watchBuiltInFiles(witness)
}

function watchBuiltInFiles(witness: Witness): void {
  const [owners, texts] = [new Map<Files | SimDisk, string>(), new Map<unknown, string>()]
  const note = (all: Files, type: Step['type'], path = '', text = ''): void => {
    for (const file of type === 'damage' || type === 'truncate'
      ? all.list().flatMap((name) => all.get(name) ?? [])
      : [])
      texts.set(file, textOf(file.read(0, file.length)))
    const files = new Map(all.list().map((name) => [name, texts.get(all.get(name)) ?? '']))
    witness.steps.push({ node: owners.get(all) ?? '', timeUs: witness.nowUs, type, path, text, files })
  }
  witness.around(SimNode.prototype, 'start', ({ disk, id }, proceed) => {
    owners.set(disk, id).set(disk.files, id)
    note(disk.files, 'start')
    proceed()
  })
  witness.after(SimDisk.prototype, 'wipe', (disk) => {
    owners.set(disk.files, owners.get(disk) ?? '')
    note(disk.files, 'damage')
  })
  witness.after(Files.prototype, 'append', (all, [name, bytes]) => {
    if (!texts.has(all.get(name))) note(all, 'create', name)
    texts.set(all.get(name), (texts.get(all.get(name)) ?? '') + textOf(bytes))
    note(all, 'write', name, textOf(bytes))
  })
  for (const type of ['truncate', 'rename', 'remove', 'sync'] as const)
    witness.after(Files.prototype, type, (all, [name]) => note(all, type, name, texts.get(all.get(name))))
  witness.after(Files.prototype, 'syncDirectory', (all) => note(all, 'sync', '.'))
  for (const fault of ['losePower', 'flip', 'repair'] as const)
    witness.after(Files.prototype, fault, (all) => note(all, 'damage'))
}
