/** The error for settings that lead to a server of the user, with the lines of the definition that override or allow them. */
import { DefinitionError } from '../../../base/definition-error.ts'
import { isObject } from '../../../base/schema.ts'
import { hostnameAdvice, mayNameNode } from '../../host-names.ts'
import type { Destination } from './destinations.ts'
import type { Escape, Guard } from './guard.ts'

/** Throws a `DefinitionError` if there is an escape. */
export function refuseEscapes(all: readonly Escape[], { allowed, hostnames, written }: Guard): void {
  const escapes = all.filter(({ name }, at) => all.findIndex((each) => each.name === name) === at)
  if (escapes.length === 0) return
  // An override comes too late for a variable that the script has also made an argument.
  const fixed = all.filter(({ isFixed }) => isFixed)
  const variables = escapes.filter(({ value }) => !fixed.some((each) => each.value.includes(value)))
  const names = [...allowed, ...escapes.map(({ name }) => name)]
  const peers = escapes.flatMap(({ destination: to }) =>
    to.kind === 'machine' && mayNameNode(to.host) && /^[a-z][^.]*\d/i.test(to.host) ? to.host : [],
  )
  const lines = [
    'its nodes could change your own data, so they were not started.',
    ...escapes.map(({ destination, name, source }) => `  ${name} in ${source} leads to ${textOf(destination)}`),
    ...(peers.length > 0 ? [`If ${peers[0]} is one of the nodes, ${hostnameAdvice(peers, hostnames)}.`] : []),
    ...(variables.length > 0 ? overrideOf(variables, written) : []),
    ...(variables.length < escapes.length ? ['Remove that setting from the script, and give it in `start`.'] : []),
    'If the nodes only read there, or may write there, add this field:',
    `  allowOutside: [${names.map((name) => `'${name}'`).join(', ')}]`,
  ]
  throw new DefinitionError(lines.join('\n'))
}

function textOf(destination: Destination): string {
  return destination.kind === 'machine' ? `the machine ${destination.host}` : `a database on ${destination.host}`
}

function overrideOf(escapes: readonly Escape[], { fields, format }: Guard['written']): string[] {
  const variables = escapes.map(({ name }) => `${name}=`)
  const purpose = 'To keep the nodes away from it, with no address or another one'
  if (format === 'TypeScript') {
    const words = ['env', ...variables].map((each) => `\`${each}\``)
    return [`${purpose}, begin the command of \`start: (node) => […]\` with:`, `  ${words.join(', ')},`]
  }
  const owners = { '': fields, members: fields.members, upgrade: fields.upgrade }
  const lines = Object.entries(owners).flatMap(([owner, each]) => {
    const command = isObject(each) ? each.start : undefined
    if (typeof command !== 'string') return []
    const missing = variables.filter((each) => !command.includes(` ${each.split('=', 1)[0]}=`))
    const text = ['env', ...missing, command.trim().replace(/^env\s+/, '')].join(' ')
    const line = `  start: ${/: |\s#|\n|:$/.test(text) ? JSON.stringify(text) : text}`
    return owner === '' ? line : `${line}    # in ${owner}`
  })
  return [`${purpose}, write:`, ...lines]
}
