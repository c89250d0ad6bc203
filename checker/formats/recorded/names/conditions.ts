/** The names by which the functions and fields of conditional writes are known: conditions, tags, statuses and flags. */

import type { ReadOptions } from '../../../base/history/history.ts'
import { isStoreFunction, plainName, remembered, storeFunction } from '../../events/functions.ts'
import { statedAs } from './entries.ts'

/** `match`: a function that needs a tag. `exists`: a write that skips an absent key. `head`: a read that returns no value. */
export type Variant = 'create' | 'exists' | 'match' | 'head' | 'plain'

const functions: readonly (readonly [RegExp, f: string, Variant])[] = [
  [
    /^(?:(?:put|set|write|create|insert)(?:nx|if(?:absent|notexists?|nonematch|missing))|create|insert)$/,
    'write',
    'create',
  ],
  [/^writeifexists$/, 'write', 'exists'],
  [/^(?:(?:put|set|write|update)if\w*|cond(?:itional)?(?:put|set|write|update)|cput|casput)$/, 'write', 'match'],
  [/^(?:(?:delete|del|remove)if\w*|cond(?:itional)?delete|casdelete)$/, 'delete', 'match'],
  [/^(?:update|replace|put(?:object|item|blob)|upload)$/, 'write', 'plain'],
  [/^(?:remove|unlink|delete(?:object|item|blob))$/, 'delete', 'plain'],
  [/^(?:get(?:object|item|blob)|download)$/, 'read', 'plain'],
  [/^(?:head(?:object)?|stat)$/, 'read', 'head'],
]

/** The function of a key-value store that a name such as `putIfAbsent` stands for; `undefined` if there is none. */
export const functionIn = remembered((name: string): readonly [f: string, Variant] | undefined => {
  if (isStoreFunction(storeFunction(name))) return [storeFunction(name), 'plain']
  const [, f, variant] = functions.find(([pattern]) => pattern.test(plainName(name))) ?? []
  return f === undefined || variant === undefined ? undefined : [f, variant]
})

/** The name of a function in a mapping, which `functionIn` reads back. */
export function nameOfVariant(f: string, variant: Variant): string {
  return { plain: f, head: 'head', create: `${f}-if-absent`, exists: `${f}-if-exists`, match: `${f}-if-match` }[variant]
}

/** The names of a tag. Those of one row mean the same, and the first one that a response has counts. */
export const tagFamilies = [
  ['etag', 'tag'],
  ['generation', 'xgooggeneration', 'gen'],
  ['castoken', 'casid', 'casunique'],
  ['versionid'],
  ['resourceversion'],
  ['version', 'ver'],
  ['modrevision', 'modrev', 'rev', 'revision'],
  ['modifyindex', 'modifiedindex'],
] as const

const tags = `(?:${tagFamilies.flat().join('|')})`

const kinds = {
  ifMatch: RegExp(
    `^(?:ifmatch${tags}?|(?:xgoog)?if${tags}(?:match)?|cas|casindex|` +
      `(?:expect(?:ed)?|prev(?:ious)?|old|base|cas|match|request|compare)(?:${tags}|index))$`,
  ),
  ifNoneMatch: /^ifnonematch$/,
  ifAbsent: /^(?:(?:only)?if(?:absent|notexists?|missing)|nx|createonly|mustnotexist)$/,
  ifExists: /^(?:ifexists?|ifpresent|xx|prevexists?|mustexist)$/,
  newTag: RegExp(`^(?:new|result|response|resp|returned|out)${tags}$`),
  tag: RegExp(`^${tags}$`),
  /** Whether the key existed. */
  found: /^(?:found|existed|exists|present|waspresent)$/,
  /** Whether a change was made, or how many. */
  changed:
    /^(?:deleted|removed|created|inserted|stored|written|updated|(?:deleted?|matched)count|(?:rows)?affected(?:rows)?)$/,
  done: /^(?:swapped|applied|success|succeeded|ok)$/,
  status: /^(?:(?:http|response)?(?:status|code|statuscode)|outcome|http)$/,
  headers: /^(?:(?:request|response|req|res)?headers|options|opts|conditions?|preconditions?)$/,
}

export type Kind = keyof typeof kinds

/** What a field with this plain name holds. */
export const kindOf = remembered((name: string) =>
  (Object.keys(kinds) as Kind[]).find((each) => kinds[each].test(name)),
)

/** The name of a kind in a mapping. */
export function nameOfKind(kind: Kind): string {
  return kind === 'headers' ? 'options' : kind.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
}

/** The plain name of a field, or a known name of the kind that the user has stated for it. */
export function knownName(written: string, options: ReadOptions): string {
  const name = plainName(written)
  const [kind, stated = 'unused'] = [kindOf(name), statedAs('field', name, options)]
  if (stated === 'unused' || (kind !== undefined && nameOfKind(kind) === stated)) return name
  return { changed: 'affected', done: 'applied' }[stated] ?? plainName(stated)
}

export function isCondition(kind: Kind | undefined): boolean {
  return kind?.startsWith('if') === true
}

/** Whether the key-value models know this tag, as a count of changes. */
export function isCount(name: string): boolean {
  return /^(?:version|revision|rev|modrevision|modifyindex)$/.test(name)
}
