/** Finds the condition of each recorded operation, and the tag that its response shows. */

import type { Fields, Json } from '../../../base/data/json.ts'
import type { Tag } from '../../../models/conditional-step.ts'
import { isCondition, isCount, kindOf, tagFamilies } from '../names/conditions.ts'
import { codeIn, flagIn, isError } from '../names/statuses.ts'
import type { Op } from '../ops/op.ts'
import { type Recorded, tagText } from './exchanges.ts'
import type { Remarks } from './notes.ts'

export interface Condition {
  /** `ifMatch` or `ifExists`. */
  readonly condition?: Fields | undefined
  /** Why a refusal proves nothing about the key. */
  readonly ambiguity?: 'tombstone' | 'weak' | 'list' | 'unclearZero' | undefined
}

export class Tags {
  /** Whether any operation has a condition. */
  readonly hasConditions: boolean
  /** Whether any operation expects a tag. */
  readonly areExpected: boolean
  /** The field with the tag in the responses of each function. */
  readonly #fields = new Map<string, string>()
  readonly #areVersions: boolean
  readonly #zero: Zero
  /** The tags that responses show. */
  readonly #shown: ReadonlySet<string>
  /** If the function says which operations have a condition, a 0 in the others is an unused field of Go. */
  readonly #hasMatchFunction: boolean
  /** The keys with the tags that they had while they were absent. */
  readonly #tombstones = new Set<string>()
  readonly #expectsTombstones: boolean = false

  constructor(all: readonly Recorded[], named: string | undefined) {
    const expecting = all.filter((each) => each.invocation.f !== 'read' && expectedName(each.request) !== undefined)
    const expected = new Set(
      expecting.flatMap(({ request }) => itemsOf(expectedIn(request)).map(tagText)).filter((each) => !isSpecial(each)),
    )
    const hint = expectedName(expecting[0]?.request ?? {}) ?? ''
    this.areExpected = expecting.length > 0
    this.#hasMatchFunction = expecting.some(({ variant, invocation }) => variant === 'match' || invocation.f === 'cas')
    this.hasConditions =
      this.areExpected ||
      all.some(
        ({ variant, request }) =>
          variant === 'create' ||
          variant === 'exists' ||
          Object.keys(request).some((name) => isCondition(kindOf(name))),
      )
    const family = familyOf(all, { expected, hint, named, allowsCounts: this.hasConditions })
    for (const { invocation, response } of all) {
      for (const name in response) {
        // etcd returns the revision of the whole store beside that of the key.
        const mayBeOfStore = name === 'revision' && invocation.f === 'read' && expected.size === 0
        const known = this.#fields.get(invocation.f)
        if (!mayBeOfStore && rankIn(family, name) < (known === undefined ? Infinity : rankIn(family, known))) {
          this.#fields.set(invocation.f, name)
        }
      }
    }
    const shown = all.flatMap((each) => this.#textShownBy(each) ?? [])
    const isOrdered = /^(?!resourceversion|versionid)\w*(?:version|rev|revision|index)$/.test(
      family?.[0] ?? hint.replace(/^(?:if|expected)/, ''),
    )
    this.#areVersions = isOrdered && [...shown, ...expected].every((each) => /^-?\d{1,15}$/.test(each))
    this.#shown = new Set(shown)
    const zero = this.#shown.has('0') ? zeroIn(all, (each) => this.#textShownBy(each)) : 'absent'
    // A field that is always 0 may be unused.
    this.#zero = zero === 'version' && shown.every(isSpecial) ? 'unclear' : zero
    if (shown.length === 0) return
    // Where reads return only tags, a read without a value does not show an absent key.
    const hasValues = all.some((each) => each.invocation.f === 'read' && showsValue(each))
    const showsAbsence = ({ invocation: { f }, variant, completion, response }: Recorded) =>
      f === 'delete' ||
      completion?.status === 'missing' ||
      (f === 'read' &&
        hasValues &&
        variant === 'plain' &&
        response.status === undefined &&
        (completion?.value ?? '') === '')
    const ofValues = new Set(
      all.filter((each) => !showsAbsence(each)).map((each) => idOf(each, this.#textShownBy(each))),
    )
    for (const each of all.filter(showsAbsence)) {
      const text = this.#textShownBy(each)
      // A delete may also return the tag of the value that it removed.
      const isOwn = each.invocation.f === 'read' || !ofValues.has(idOf(each, text))
      if (text !== undefined && !isSpecial(text) && isOwn) this.#tombstones.add(idOf(each, text))
    }
    this.#expectsTombstones = expecting.some((each) =>
      this.#tombstones.has(idOf(each, tagText(expectedIn(each.request)))),
    )
  }

  /** The name of the field with the tag in the responses of this function. */
  fieldOf(f: string): string | undefined {
    return this.#fields.get(f)
  }

  shownBy(operation: Recorded): Tag | undefined {
    const text = this.#textShownBy(operation)
    return text === undefined || text === '-1' || (text === '0' && this.#zero !== 'version')
      ? undefined
      : this.tagIn(text)
  }

  tagIn(value: Json): Tag {
    const text = tagText(value)
    return this.#areVersions && /^\d{1,15}$/.test(text) ? Number(text) : text
  }

  conditionOf(operation: Recorded, remarks: Remarks): Condition {
    const { request, variant, invocation } = operation
    const { f } = invocation
    if (variant === 'plain' && f !== 'cas' && Object.keys(request).length === 0) return {}
    const all = f === 'read' ? request.ifmatch : expectedIn(request)
    const [given, ...others] = this.#shown.has(tagText(all)) ? [all] : itemsOf(all)
    if (others.length > 0) {
      remarks.add('list')
      return { condition: { ifExists: true }, ambiguity: 'list' }
    }
    const text = given === undefined ? undefined : tagText(given)
    const isSpare = this.#hasMatchFunction && variant === 'plain' && f !== 'cas'
    if (text === '0' && this.#zero === 'unclear' && f !== 'read' && !isSpare && !saysCreate(operation)) {
      remarks.add('unclearZero')
      return { ambiguity: 'unclearZero' }
    }
    const isZero = text === '0' && (this.#zero !== 'version' || isSpare || saysCreate(operation))
    if (text === '*') return { condition: { ifExists: true } }
    if (text !== undefined && this.#tombstones.has(idOf(operation, text))) {
      remarks.add('tombstone')
      return { ambiguity: 'tombstone' }
    }
    if (text !== undefined && text !== '-1' && !isZero) {
      return { condition: { ifMatch: this.tagIn(text) }, ...(String(given).startsWith('W/') && { ambiguity: 'weak' }) }
    }
    if (f === 'read') return {}
    const isCreate = saysCreate(operation) || (isZero && f !== 'delete' && !isSpare)
    // A store that keeps the version of a deleted key refuses the version 0.
    if (isCreate)
      return { condition: { ifExists: false }, ...(isZero && this.#expectsTombstones && { ambiguity: 'tombstone' }) }
    if (
      variant === 'exists' ||
      Object.entries(request).some(([name, value]) => kindOf(name) === 'ifExists' && flagIn(value))
    )
      return { condition: { ifExists: true } }
    if (isZero && f === 'write') remarks.add('zero')
    const hasOther = request.ifnonematch !== undefined && flagIn(request.ifnonematch) === undefined
    if (hasOther || variant === 'match' || (f === 'cas' && !Array.isArray(invocation.value))) remarks.add('noCondition')
    return {}
  }

  #textShownBy({ invocation, response }: Recorded): string | undefined {
    const value = response[this.#fields.get(invocation.f) ?? '']
    return value === undefined ? undefined : tagText(value)
  }
}

/** The fields of a request that ask for something else than its condition, such as `if_none_match` beside `if_match`. */
export function unusedConditions(
  { request, invocation, variant }: Recorded,
  condition: Fields | undefined,
): readonly string[] {
  const isUsed = ([name, value]: readonly [string, Json]) => {
    const [kind, flag] = [kindOf(name), flagIn(value)]
    if (kind === 'ifMatch')
      return invocation.f === 'read'
        ? name === 'ifmatch' || isSpecial(tagText(value))
        : tagText(value) === tagText(expectedIn(request))
    // The response decides about that of a read. Without another condition, `conditionOf` has a note for that of a change.
    if (kind === 'ifNoneMatch')
      return invocation.f === 'read' || flag === false || condition === undefined || condition.ifExists === false
    if (kind === 'ifAbsent') return flag === false || (flag === true && condition?.ifExists === false)
    return (
      kind !== 'ifExists' ||
      flag === false ||
      (flag === true && condition !== undefined && condition.ifExists !== false)
    )
  }
  const names = Object.entries(request).flatMap((entry) => (isUsed(entry) ? [] : entry[0]))
  return variant === 'create' && condition?.ifExists !== false ? [...names, invocation.name] : names
}

function expectedIn(request: Fields): Json | undefined {
  return request[expectedName(request) ?? '']
}

function expectedName(request: Fields): string | undefined {
  const names = Object.keys(request)
  return names.find((name) => kindOf(name) === 'ifMatch') ?? names.find((name) => kindOf(name) === 'tag')
}

/** Whether an operation is a create-if-absent, whichever version it expects. */
function saysCreate({ variant, request }: Recorded): boolean {
  const isCreateFlag = ([name, value]: readonly [string, Json]) =>
    name.startsWith('prev')
      ? flagIn(value) === false && kindOf(name) === 'ifExists'
      : flagIn(value) && (kindOf(name) === 'ifAbsent' || kindOf(name) === 'ifNoneMatch')
  return variant === 'create' || tagText(request.ifnonematch) === '*' || Object.entries(request).some(isCreateFlag)
}

/** The tags of a condition, which may be a list such as `"a", "b"`. A comma inside quotes is part of a tag. */
function itemsOf(given: Json | undefined): readonly Json[] {
  if (Array.isArray(given)) return given
  if (typeof given === 'string' && given.includes(',')) return given.match(/(?:W\/)?"[^"]*"|[^\s,]+/g) ?? []
  return given === undefined ? [] : [given]
}

/** What the version 0 means. In ZooKeeper, it is that of a new key. In most other stores, the key is absent. */
type Zero = 'version' | 'absent' | 'unclear'

/** A write that shows 0 does not settle it, because programs in Go also record an unused field as 0. */
function zeroIn(all: readonly Recorded[], shownBy: (operation: Recorded) => string | undefined): Zero {
  const expects = ({ request }: Recorded) => tagText(expectedIn(request) ?? -1)
  const writes = all.filter((each) => /^(?:write|cas)$/.test(each.invocation.f) && hasSucceeded(each))
  const zeros = writes.filter((each) => shownBy(each) === '0')
  const numbered = writes.filter((each) => (shownBy(each) ?? '0') !== '0')
  const isShown = all.some((each) => shownBy(each) === '0' && showsValue(each))
  if (zeros.some((each) => !isSpecial(expects(each)))) return isShown ? 'version' : 'absent'
  if (zeros.some((each) => expects(each) === '0' && !saysCreate(each))) {
    return isShown || numbered.length > 0 ? 'unclear' : 'absent'
  }
  if (isShown) return 'version'
  if (zeros.length === 0) return 'absent'
  // Writes of the same kind as those that show 0 use the field.
  const kinds = new Set(zeros.map(saysCreate))
  if (numbered.some((each) => expects(each) === '-1' && kinds.has(saysCreate(each)))) return 'version'
  // If a write that expects 0 succeeds on a key that surely exists, 0 cannot mean absent.
  const deleted = new Set(all.flatMap(({ invocation: { f, key } }) => (f === 'delete' ? [key] : [])))
  const created = new Map(zeros.map(({ invocation, completion }) => [invocation.key, completion]))
  const followsZero = ({ invocation }: Recorded) =>
    !deleted.has(invocation.key) && isBefore(created.get(invocation.key), invocation)
  return writes.some((each) => expects(each) === '0' && followsZero(each)) ? 'version' : 'unclear'
}

export function isBefore(a: Op | undefined, b: Op): boolean {
  return a !== undefined && (Number.isNaN(a.time + b.time) ? a.row < b.row : a.time < b.time)
}

export function hasSucceeded({ completion, response }: Recorded): boolean {
  if (completion?.type !== 'ok' || completion.value === false || isError(completion.error)) return false
  return /^(?:ok|applied)$/.test(completion.status ?? 'ok') && !Object.values(response).includes(false)
}

function isSpecial(text: string): boolean {
  return text === '*' || text === '0' || text === '-1'
}

function idOf({ invocation }: Recorded, tag: string | undefined): string {
  return `${invocation.key} ${tag}`
}

function showsValue(operation: Recorded): boolean {
  const { invocation, variant, completion, response } = operation
  if (invocation.f !== 'read') return variant === 'create' && hasSucceeded(operation)
  if (variant === 'head' && codeIn(response.status) === 200) return true
  return (completion?.value ?? '') !== '' && completion?.value !== 0
}

type Family = readonly string[]

/** A name such as `new_version` comes before all plain ones. */
function rankIn(family: Family | undefined, name: string): number {
  if (kindOf(name) === 'newTag') return family?.some((each) => name.endsWith(each)) ? -1 : Number.POSITIVE_INFINITY
  return family?.includes(name) ? family.indexOf(name) : Number.POSITIVE_INFINITY
}

interface Evidence {
  readonly expected: ReadonlySet<string>
  /** The name of the field with the expected tag. */
  readonly hint: string
  readonly named: string | undefined
  /** Without conditions, versions and revisions follow the stricter rules of the key-value models. */
  readonly allowsCounts: boolean
}

/** A response may have several tags, such as an ETag and a generation. The conditions show which of them counts. */
function familyOf(all: readonly Recorded[], { expected, hint, named, allowsCounts }: Evidence): Family | undefined {
  const shown = new Map<string, Set<string>>()
  for (const { response } of all) {
    for (const name in response) {
      const isTag = kindOf(name) === 'newTag' || (kindOf(name) === 'tag' && (allowsCounts || !isCount(name)))
      if (isTag) shown.set(name, (shown.get(name) ?? new Set()).add(tagText(response[name])))
    }
  }
  const scored = tagFamilies.flatMap((family: Family) => {
    const names = [...shown.keys()].filter((name) => rankIn(family, name) < Number.POSITIVE_INFINITY)
    const texts = new Set(names.flatMap((name) => [...(shown.get(name) ?? [])]).filter((each) => !isSpecial(each)))
    const isHinted = family.some((each) => hint.endsWith(each))
    const matches = [...texts].filter((each) => expected.has(each)).length
    const isOther = matches === 0 && !isHinted && tagFamilies.flat().some((each) => hint.endsWith(each))
    if (named !== undefined && names.includes(named)) return [{ family, score: Number.MAX_VALUE }]
    // If versions start at 0, a short history may have no other.
    const isOnlyZero = texts.size === 0 && names.some((name) => shown.get(name)?.has('0'))
    if (isOnlyZero && hint !== '') return [{ family, score: -1 }]
    return texts.size === 0 || isOther
      ? []
      : [{ family, score: (isHinted && matches > 0 ? expected.size : 0) + matches + (isHinted ? 0.5 : 0) }]
  })
  return scored.sort((a, b) => b.score - a.score)[0]?.family
}
