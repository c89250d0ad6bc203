// One node with a journal, and a bug for each outcome of a run. usage: node outcomes.mjs PORT DIRECTORY BUG
import { appendFileSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

const [port, dir, bug] = process.argv.slice(2)
const journal = `${dir}/journal`
appendFileSync(journal, '["starts",1]\n')
const entries = readFileSync(journal, 'utf8').trim().split('\n').map(JSON.parse)
const valuesOf = (key) => entries.filter((entry) => entry[0] === key).map((entry) => entry[1])
const starts = valuesOf('starts').length
const hasAfterRestart = (name) => bug === name && starts > 1

if (bug === 'never-starts') throw new Error('the configuration is wrong')
if (hasAfterRestart('forgets')) entries.length = 0
if (hasAfterRestart('storms')) storm()

function storm() {
  setTimeout(storm, 10)
  setTimeout(storm, 10)
}

function append({ key, value }) {
  appendFileSync(journal, `${JSON.stringify([key, value])}\n`)
  entries.push([key, value])
  return { value: valuesOf(key).length - 1 }
}

/** If polls are still catching up when a run ends, no check can tell whether the last entries exist. */
async function poll({ key, from }) {
  const rest = [...valuesOf(key).entries()].slice(from)
  return hasAfterRestart('lags') ? sleep(400, { value: rest.slice(0, 1) }) : { value: rest }
}

const routes = {
  '/append': append,
  '/cas': ({ key, from, value }) => ({
    value: (valuesOf(key).at(-1) ?? null) === from && Boolean(append({ key, value })),
  }),
  '/read': ({ key }) => ({ value: valuesOf(key).at(-1) }),
  '/poll': poll,
  '/status': () => ({ leads: true, term: bug === 'falling-term' ? 100 - starts : starts }),
}

createServer(async (request, response) => {
  const body = await json(request).catch(() => undefined)
  if (body === undefined || hasAfterRestart('hangs')) return
  if (hasAfterRestart('throws')) throw new Error('the journal is damaged')
  if (hasAfterRestart('refuses-cas') && request.url === '/cas') return response.writeHead(409).end()
  response.end(JSON.stringify(await routes[request.url](body)))
}).listen(Number(port))
