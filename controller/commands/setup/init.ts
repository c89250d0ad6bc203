/** `faultline init`: writes a commented system definition to start from. */
import { existsSync, writeFileSync } from 'node:fs'
import { basename, dirname, extname, isAbsolute, join, relative, resolve } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { Command } from 'commander'
import { makeDirectory } from '../../../cluster/base/make-directory.ts'
import { packageRoot } from '../../../cluster/base/package-root.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import { mainPackagesOf } from '../../../cluster/definitions/project/go/sources.ts'
import { quoted } from '../../../results/format/shell.ts'
import { asUsage } from '../../planning/inputs/parts.ts'
import { grpcRequests } from './init-grpc.ts'
import { hostFiles } from './init-host.ts'

export function initCommand(): Command {
  return new Command('init')
    .description('Create a commented system definition from a template.')
    .argument(
      '[file]',
      'file to create: .ts, .js, .yaml or .yml. For gRPC, name your NAME.proto to create NAME.yaml',
      'my-store.ts',
    )
    .option('--host', 'for a Raft library without a server: create my-raft.yaml, and a program that hosts the library')
    .action((given: string, { host }: { readonly host?: boolean }, { args }: Command) =>
      host ? initHost(args[0] ?? 'my-raft.yaml') : initDefinition(given),
    )
}

function initDefinition(given: string): void {
  const isProto = extname(given) === '.proto'
  const file = isProto ? `${basename(given, '.proto')}.yaml` : given
  const template = isProto ? yamlWith(asUsage(given, () => grpcRequests(given))) : templates[extname(file)]
  if (template === undefined || existsSync(file)) {
    throw new UsageError({
      given: template === undefined ? `the file ${file}` : `${file}, which already exists`,
      expected: 'a new file that ends in .ts, .js, .yaml or .yml',
      type: 'npx faultline init my-other-store.ts',
    })
  }
  const text = withGoRun(template, dirname(resolve(file))).replace(tryIt, () => `Try it: ${testCommand(file)}`)
  writeFileSync(file, template === code ? text : schemaLine(file) + text)
  console.log(`Created ${file}. Adapt it to your system, then run:\n  ${testCommand(file)}`)
}

/** In a Go module, the template starts a program of that module. The name of a server is preferred. */
function withGoRun(template: string, directory: string): string {
  const targets = mainPackagesOf(directory).map(({ target }) => target)
  const target = targets.find((each) => /server|node|d$/.test(basename(each))) ?? targets[0]
  if (target === undefined) return template
  return template
    .replace("'my-store', ", () => `'go', 'run', '${target}', `)
    .replace('start: my-store ', () => `start: go run ${quoted(target)} `)
}

function initHost(file: string): void {
  const { adapter, definition, programs } = hostFiles(file)
  const files = new Map([[file, schemaLine(file) + definition], ...programs])
  const paths = [...files.keys()]
  const existing = paths.find(existsSync)
  if (existing !== undefined) {
    throw new UsageError({
      given: `${existing}, which already exists`,
      expected: 'a place for the new files of the host',
      type: 'npx faultline init --host other-folder/my-raft.yaml',
    })
  }
  makeDirectory(dirname(file))
  for (const [path, text] of files) writeFileSync(path, text)
  console.log(
    `Created ${paths.join(', ')}.\n` +
      `No fault ends a node until you delete the last lines of ${file}. Do so if your library stores its state.\n` +
      `Connect the library in ${adapter} (docs/raft-library.md), then run:\n  ${testCommand(file)}`,
  )
}

function testCommand(file: string): string {
  return `npx faultline test ${quoted(isAbsolute(file) ? file : `./${file}`)}`
}

function schemaLine(file: string): string {
  return `# yaml-language-server: $schema=${schemaFor(file)}\n`
}

/** The path from a definition to the JSON Schema. A relative one also works in other checkouts of the user's project. */
function schemaFor(file: string): string {
  const directory = dirname(resolve(file))
  const schema = installedSchema(directory) ?? fileURLToPath(new URL('docs/definition.schema.json', packageRoot))
  const path = relative(directory, schema)
  // Editors read the path up to the first space.
  return /\s/.test(path) ? pathToFileURL(schema).href : path
}

/** Node.js knows only the real path of a linked package, and that of pnpm changes with each version. */
function installedSchema(directory: string): string | undefined {
  const schema = join(directory, 'node_modules/faultline/docs/definition.schema.json')
  if (existsSync(schema)) return schema
  return dirname(directory) === directory ? undefined : installedSchema(dirname(directory))
}

/** The place of the command in a template. */
const tryIt = 'Try it: COMMAND'

const code = `/**
 * How faultline starts your system, and how its clients read and write.
 * ${tryIt}
 */
import { defineSystem, http } from 'faultline'

export default defineSystem({
  nodes: 3,

  // The ports of each node, and who connects to them: 'clients', 'peers' (the other nodes) or 'both'.
  // For fixed ports on localhost, list the number of each node: { http: [8001, 8002, 8003] }
  ports: { http: 'both' },

  // Several clusters may run at once. Remove this if the nodes use a file outside their directories, or another server.
  parallel: true,

  // A line of shell that builds your store, once for each command.
  // build: 'make',

  // The command that starts one node. It must stay in the foreground. Its directory survives restarts.
  // Each node has \`id\`, \`index\`, \`dir\`, \`port\`, \`listen\` and \`shown\`. \`all\` and \`others\` are lists of nodes.
  // A node listens on \`port\` or \`listen\`. Give the others its \`shown\` address, so that partitions work.
  start: ({ id, port, others }) => [
    'my-store', '--name', id, '--port', port.http, '--peers', others.map((node) => node.shown.http).join(','),
  ],

  // Configuration files, which are written into the node's directory before its first start.
  // files: ({ id, listen }) => ({ 'node.json': JSON.stringify({ name: id, listen: listen.http }) }),

  // A node is ready when all its ports accept connections. This chooses another check.
  // ready: { http: 'http', path: '/health' },

  // Creates a client for one node. \`http\` never retries. If you use another library, disable its retries.
  // \`surelyFailed\` lists the statuses that prove a request had no effect. Any other error is indeterminate.
  connect: ({ listen }) => http(listen.http, { surelyFailed: [409] }),

  // Omit the operations that your system lacks. Your own workload can use operations with other names.
  operations: {
    read: async (client, key) => (await client.call('GET', \`/kv/\${key}\`))?.value ?? null,
    write: (client, key, value) => client.call('PUT', \`/kv/\${key}\`, { value }),
    cas: async (client, key, from, to) => (await client.call('POST', \`/kv/\${key}/cas\`, { from, to })).swapped,
    delete: (client, key) => client.call('DELETE', \`/kv/\${key}\`),
  },

  // Lets faults aim at the leader.
  // leads: async (client) => (await client.call('GET', '/status')).role === 'LEADER',

  // If your nodes run Raft, each run can check its rules on their messages, and name the one that breaks.
  // check-system says whether the messages look like Raft.
  // protocol: 'raft',
})
`

const yamlWith = (requests: string): string => `# How faultline starts your system, and how its clients read and write.
# ${tryIt}
nodes: 3

# The ports of each node, and who connects to them: clients, peers (the other nodes) or both.
# For fixed ports on localhost, list the number of each node: { http: [8001, 8002, 8003] }
ports: { http: both }

# Several clusters may run at once. Remove this if the nodes use a file outside their directories, or another server.
parallel: true

# A line of shell that builds your store, once for each command.
# build: make

# The command that starts one node. It must stay in the foreground. Its directory survives restarts.
# A node listens on {port.http} or {listen.http}. Give the others its {shown.http}, so that partitions work.
start: my-store --name {id} --port {port.http} --peers {others.shown.http}
# For another format of the peer list, describe one entry, and use {all.members} or {others.members} above:
# lists: { members: '{id}={shown.http}' }
# If your program reads a configuration file, this writes one into the node's directory:
# files: { node.json: '{"name": "{id}", "listen": "{listen.http}"}' }

${requests}
# If your nodes run Raft, each run can check its rules on their messages, and name the one that breaks.
# check-system says whether the messages look like Raft.
# protocol: raft

# For TLS and tokens; see "TLS and headers" in docs/recipes.md. The value of a variable is never stored.
# url: 'https://{address}'
# ca: ca.pem
# servername: my-store.test
# headers: { Authorization: 'Bearer {env.MY_TOKEN}' }
`

const yaml = yamlWith(`# A node is ready when all its ports accept connections. This chooses another check:
# ready: { http: http, path: /health }

# Omit the operations that your system lacks. Your own workload can use operations with other names.
# \`value\` is the path to the result in the response.
# Instead of \`body\`, \`text: SET {key} {value}\` sends plain text. {requestId} is a unique number for each request.
# Instead of a request, \`line: { op: get, key: '{key}' }\` sends a line of JSON over TCP, and
# \`command: my-client --server {listen.http} get {key}\` runs a command. To use a client library of any language, see
# "A client in any language" in docs/recipes.md.
# For gRPC, run: npx faultline init FILE.proto
operations:
  read:
    request: GET /kv/{key}
    value: value # value|unjson if numbers come back as strings
    # absent: { value: '' }
  write:
    request: PUT /kv/{key}
    body: { value: '{value}' }
    # If a refusal also has the status 200, say what a success looks like:
    # ok: { success: true }
  cas:
    request: POST /kv/{key}/cas
    body: { from: '{from}', to: '{to}' }
    value: swapped
    # Without such a field of true or false, write two conditions instead:
    # ok: { success: true }
    # mismatch: { error: wrong value }
  delete:
    request: DELETE /kv/{key}

# The HTTP statuses, exit codes or conditions that prove a request had no effect. Any other error is indeterminate.
surelyFailed: [409, { error: /not the leader/ }]

# Sends a refused request on to the leader: true for redirects, or a condition on the refusal.
# follow: { leaderId: '{id}' }

# Lets faults aim at the leader.
# leads: { request: GET /status, when: { role: LEADER } }
`)

const templates: Readonly<Record<string, string>> = { '.ts': code, '.js': code, '.yaml': yaml, '.yml': yaml }
