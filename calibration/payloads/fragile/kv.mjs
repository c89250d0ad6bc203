// One node that stores any value in memory, except those that `on` matches. `effect` says what such a value does to it.
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'

const [port, on, effect] = process.argv.slice(2)
const matches = {
  letters: () => true,
  unicode: (text) => text.includes('é'),
  quotes: (text) => text.includes('"'),
  empty: (text) => text === '',
  large: (text) => text.length > 1000,
}[on]
const values = new Map()
let isHung = false
let matched = 0

function crash() {
  throw new Error('the record does not fit')
}

createServer(async (request, response) => {
  if (request.method === 'PUT') {
    const { value } = await json(request)
    if (typeof value === 'string' && matches(value)) {
      if (effect === 'refuse') return response.writeHead(400).end()
      if (effect === 'crash') crash()
      if (effect === 'crash-late') setTimeout(crash, 700)
      while (effect === 'spin');
      if (effect === 'forget' && ++matched > 2) return response.end(JSON.stringify({ value }))
      isHung ||= effect === 'hang'
    }
    values.set(request.url, value)
  }
  if (!isHung) response.end(JSON.stringify({ value: values.get(request.url) ?? null }))
}).listen(Number(port))
