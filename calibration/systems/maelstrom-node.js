/**
 * Nodes for Maelstrom's workloads `unique-ids`, `g-counter` and `kafka`, which keep their data in its service `lin-kv`.
 * The first argument is a bug, or `none`.
 */
import { createInterface } from 'node:readline'

const bug = process.argv[2]
let self = ''
let nodes = []
/** The requests to the service that wait for a reply, by their number. */
const waiting = new Map()
let requestCount = 0
let idCount = 0
/** The sum of the amounts that this node has added. */
let ownSum = 0
let lastAdd = Promise.resolve()
/** The length of each log, as far as this node knows. */
const lengths = new Map()

const handlers = {
  init({ node_id, node_ids }) {
    self = node_id
    nodes = node_ids
  },

  /** Neighbouring ids differ only in digits that a double loses. */
  generate() {
    const place = bug === 'same-ids' ? 0 : nodes.indexOf(self)
    return { id: [{ number: 2n ** 63n + BigInt(idCount++ * nodes.length + place) }] }
  },

  /** Each node writes only its own sum, so its writes must not overtake each other. */
  async add({ delta }) {
    ownSum += delta
    const value = ownSum
    lastAdd = lastAdd.then(() => store({ type: 'write', key: `sum ${self}`, value }))
    await lastAdd
  },
  async read() {
    const sums = await Promise.all((bug === 'own-sum' ? [self] : nodes).map((node) => get(`sum ${node}`)))
    return { value: sums.reduce((total, sum = 0) => total + sum, 0) }
  },

  /** Takes the first free offset. A compare-and-set from `null` succeeds only if it creates the key. */
  async send({ key, msg }) {
    for (let offset = lengths.get(key) ?? 0; ; offset++) {
      const entry = { key: `entry ${key} ${offset}`, from: null, to: msg, create_if_not_exists: true }
      if ((await store({ type: 'cas', ...entry })).type === 'error') continue
      lengths.set(key, offset + 1)
      return { offset }
    }
  },
  async poll({ offsets }) {
    const polled = await Promise.all(
      Object.entries(offsets).map(async ([key, from]) => [key, await entries(key, from)]),
    )
    return { msgs: Object.fromEntries(polled.filter(([, found]) => found.length > 0)) }
  },
  async commit_offsets({ offsets }) {
    for (const [key, value] of Object.entries(offsets)) await store({ type: 'write', key: `committed ${key}`, value })
  },
  async list_committed_offsets({ keys }) {
    const committed = await Promise.all(keys.map(async (key) => [key, await get(`committed ${key}`)]))
    return { offsets: Object.fromEntries(committed) }
  },
}

/** Returns up to five entries of a log. */
async function entries(key, from) {
  const found = []
  for (let offset = from; found.length < 5; offset++) {
    const msg = await get(`entry ${key} ${offset}`)
    if (msg === undefined) break
    if (bug !== 'skips' || offset % 3 !== 1) found.push([offset, msg])
  }
  return found
}

async function get(key) {
  return (await store({ type: 'read', key })).value
}

function store(request) {
  return new Promise((resolve) => {
    waiting.set(++requestCount, resolve)
    print('lin-kv', { ...request, msg_id: requestCount })
  })
}

function print(dest, body) {
  const text = JSON.stringify({ src: self, dest, body }, (_name, part) =>
    typeof part === 'bigint' ? `${part}n` : part,
  )
  console.log(text.replace(/"(\d+)n"/g, '$1'))
}

createInterface({ input: process.stdin }).on('line', async (line) => {
  const { src, body } = JSON.parse(line)
  if (src === 'lin-kv') {
    waiting.get(body.in_reply_to)(body)
    waiting.delete(body.in_reply_to)
  } else if (Object.hasOwn(handlers, body.type)) {
    print(src, { ...(await handlers[body.type](body)), type: `${body.type}_ok`, in_reply_to: body.msg_id })
  } else {
    print(src, { type: 'error', code: 10, text: `unknown type ${body.type}`, in_reply_to: body.msg_id })
  }
})
