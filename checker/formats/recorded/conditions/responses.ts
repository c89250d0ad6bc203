/** Converts the outcome of a response, and flags such as `found`, to the facts that `conditional-kv` checks. */

import type { Json } from '../../../base/data/json.ts'
import { isCount, kindOf } from '../names/conditions.ts'
import { emptyMeanings, statedAs } from '../names/entries.ts'
import { isNothing } from '../names/shapes.ts'
import { codeIn, type Status, statusIn } from '../names/statuses.ts'
import { type Op, ofWholeFile } from '../ops/op.ts'
import { isOkFlag } from '../outcomes/claims.ts'
import { descriptions } from '../outcomes/kinds.ts'
import { askAboutDelete } from './delete-values.ts'
import type { ConditionContext } from './exchanges.ts'
import { type Exchange, type Flag, flagsOf, groupOf, hasCondition, result, status, statusOf } from './flags.ts'
import type { Remarks } from './notes.ts'
import { existenceIn } from './results.ts'
import { Usage } from './usage.ts'

interface Context extends ConditionContext {
  readonly remarks: Remarks
  /** What the bare result of each recorded function means, as in `meanings.result`. */
  readonly results: ReadonlyMap<string, string>
  /** Whether versions and revisions are passed on to the key-value model. */
  readonly keepsCounts: boolean
}

export class Responses {
  readonly #context: Context
  readonly #usage: Usage
  readonly #surelyExists: (invocation: Op) => boolean

  constructor(exchanges: readonly Exchange[], context: Context) {
    this.#context = context
    this.#usage = ofWholeFile(context, Usage, () => new Usage(exchanges))
    this.#surelyExists = existenceIn(exchanges)
  }

  /** Returns the completion without the fields that were interpreted. */
  read(exchange: Exchange, op: Op): Op {
    if (op.type !== 'ok') return op
    const { f } = exchange
    const said = statusOf(exchange)
    if (f === 'read') return this.#ofRead(exchange, op, said)
    if ((said ?? 'ok') === 'ok' && /^(?:previous|current)$/.test(this.#context.results.get(op.name) ?? ''))
      return this.#withPrevious(exchange, op)
    if (said === undefined || said === 'ok')
      return f === 'delete' ? this.#ofDelete(exchange, op) : this.#ofWrite(exchange, op)
    if (said === 'missing' && f === 'delete') return this.#notFound(exchange, op)
    return this.#refused(exchange, op, said)
  }

  #ofRead(exchange: Exchange, op: Op, said: Status | undefined): Op {
    const { tag, cached, variant, response } = exchange
    if (said === 'mismatch' || said === 'exists') return this.#refused(exchange, op, said)
    const exists = flagsOf(exchange).find(
      ([name]) => kindOf(name) === 'found' || (name === result && variant === 'head'),
    )
    const done = flagsOf(exchange).find(([name]) => kindOf(name) === 'done')
    const isAbsent = said === 'missing' || exists?.[1] === false
    const used = [exists?.[0], done?.[0]]
    if (isAbsent && exchange.condition !== undefined)
      return this.#ok(exchange, op, used, { value: undefined, applied: false, existed: false })
    if (isAbsent) return this.#ok(exchange, op, used)
    // A server may ignore `If-None-Match`, and send the value although the tag matches.
    const isExplained =
      cached !== undefined && (said === 'unchanged' ? (tag ?? cached) === cached : (tag ?? cached) !== cached)
    if (exchange.request.ifnonematch !== undefined && !isExplained) {
      this.#context.unchecked.add(this.#written('ifnonematch'), 'read')
    }
    const hasBody = variant !== 'head' && said !== 'unchanged'
    const value = !hasBody || (op.value === '' && !this.#isEmptyValue(exchange, exists?.[1])) ? null : op.value
    const shown = tag ?? (said === 'unchanged' ? cached : undefined)
    const tagged = shown === undefined ? undefined : { tag: shown }
    if (value !== null) return { ...this.#ok(exchange, op, used, tagged), value }
    const hasValues = hasBody && this.#usage.shows('read', 'values')
    const hasStatus = response.status !== undefined && this.#usage.has('read', status, false)
    const isPresent = exists?.[1] ?? (!hasValues && (hasStatus || tagged !== undefined || !hasBody))
    if (isPresent) {
      if (hasBody) this.#context.remarks.add('noValue')
      return this.#ok(exchange, op, used, { value: undefined, existed: true, ...tagged })
    }
    if (hasValues && hasStatus) this.#context.remarks.add('emptyBody')
    if (hasValues || response.status === undefined) return this.#ok(exchange, op, used)
    const meanings = { info: 'no read records its value', missing: descriptions.missing }
    if (this.#context.open.ask('status', `${op.name}:${response.status}`, op.row, meanings) === 'missing')
      return this.#ok(exchange, op, used)
    this.#context.unchecked.add(undefined, 'read')
    return endedAs('info', exchange, op)
  }

  /** Programs in Go record "" for an absent key. It is a value if the key can have it, or if the response shows a key. */
  #isEmptyValue({ invocation, response, tag }: Exchange, exists = false): boolean {
    const { options, remarks, open } = this.#context
    const stated = statedAs('read', 'empty', options)
    if (this.#usage.keysWithEmptyValue.has(invocation.key)) return true
    if (stated !== undefined) return stated === 'value'
    const showsKey = exists || (codeIn(response.status) !== undefined && typeof tag === 'string')
    if (!showsKey && this.#usage.has('read', status, false))
      return open.ask('read', 'empty', invocation.row, emptyMeanings) === 'value'
    remarks.readAs('read:empty', showsKey ? 'value' : 'absent')
    return showsKey
  }

  #ofWrite(exchange: Exchange, op: Op): Op {
    const { remarks } = this.#context
    const { f, condition, tag, response, variant, invocation } = exchange
    const group = groupOf(exchange)
    const isCreate = condition?.ifExists === false
    const isAboutWrite = ([name]: Flag) =>
      kindOf(name) === 'changed'
        ? !/delet|remov/.test(name) && (isCreate || !/created|inserted/.test(name))
        : kindOf(name) !== 'found'
    const flags = flagsOf(exchange).filter((each) => isAboutWrite(each) && !this.#usage.isUnused(group, each[0]))
    // `ok: true` beside `applied: false` is about the request.
    const [name, flag] = flags.find(([each, is]) => !is && (each !== result || op.value === false)) ?? flags[0] ?? []
    const isPlain = !hasCondition(exchange) && f !== 'cas'
    if (flag === false && isPlain && (name !== result || op.value === false)) return this.#unsure(exchange, op, name)
    if (flag === false && !isPlain) {
      // Programs in Go also write the result that a write does not return, as 0.
      if (name !== result || op.value === false || this.#usage.has(group, result, true))
        return this.#refused(exchange, op, 'mismatch', name)
      remarks.add('silent')
      return endedAs('info', exchange, op)
    }
    const omitted = isPlain || op.status === 'applied' ? undefined : this.#usage.omittedFrom(group, flags)
    if (omitted !== undefined && isAboutWrite([omitted, true]) && (omitted !== result || op.value === null)) {
      // Redis answers nil if it refuses a write. Other clients record a timeout like that.
      const isRedis =
        variant === 'create' ||
        variant === 'exists' ||
        exchange.request.nx !== undefined ||
        exchange.request.xx !== undefined
      if (omitted !== result || isRedis) {
        const { open } = this.#context
        const { mismatch, info } = descriptions
        // `kinds.ts` applies the answer, so only the first reading gets here.
        if (omitted !== result && Object.keys(response).length === 0 && op.status === undefined)
          open.ask('status', `${op.name}:none`, op.row, { mismatch, info })
        else remarks.add('omitted', this.#text(omitted))
        return this.#refused(exchange, op, 'mismatch')
      }
    }
    // An update in SQL also succeeds if it finds no row.
    if (variant === 'exists' && flag === undefined && tag === undefined && !this.#surelyExists(invocation)) {
      remarks.add('silent')
      return endedAs('info', exchange, op)
    }
    const isSilent = flag === undefined && statusOf(exchange) === undefined && !this.#context.isLog && op.value === null
    // If all creates were refused, only the other conditional writes show that a flag was left out.
    const sibling = this.#usage.neverFalse(isCreate ? 'write-matching' : 'write-absent')
    const mayBeOmitted =
      omitted !== undefined || (kindOf(sibling ?? '') === 'done' && !this.#usage.shows(group, 'flags'))
    const hasMore = mayBeOmitted || (tag === undefined && this.#usage.shows(group, 'tags'))
    if (isSilent && !isPlain && f !== 'cas' && hasMore) {
      remarks.add('silent')
      return endedAs('info', exchange, op)
    }
    if (codeIn(response.status) === 201 && !isCreate && this.#usage.shows('write', '200 or 204')) remarks.add('created')
    const done = this.#ok(exchange, op, [name], tag === undefined ? undefined : { tag })
    if (f === 'cas')
      return flag === true || statusOf(exchange) === 'ok'
        ? { ...done, status: 'applied' }
        : { ...done, value: op.value }
    return name === result || statusIn(op.value) === 'ok' || op.value === invocation.value
      ? done
      : { ...done, value: op.value }
  }

  #ofDelete(exchange: Exchange, op: Op): Op {
    const { remarks } = this.#context
    const group = groupOf(exchange)
    const readAs = (meaning: string | undefined) => remarks.readAs(`result:${op.name}`, meaning)
    const isAboutDelete = ([name]: Flag) =>
      kindOf(name) !== 'done' && !/created|inserted|stored|written|updated/.test(name)
    // A false result may say that the key was absent, or that the request failed. A flag that writes have, too, may be unused.
    const isAmbiguous = ([name]: Flag) =>
      name === result
        ? !hasCondition(exchange) &&
          this.#usage.has(group, name, false) &&
          (this.#usage.has(group, name, true) ? this.#usage.has('write', result, true) : op.value === false)
        : this.#usage.isUnused(group, name)
    const given = flagsOf(exchange)
    const ambiguous = given.filter(isAboutDelete).find(isAmbiguous)
    const stated =
      this.#context.results.get(op.name) ?? (ambiguous && askAboutDelete(op, this.#context, this.#text(ambiguous[0])))
    const isStated = stated === 'found'
    const flags = given.filter((each) => !this.#usage.isUnused(group, each[0]) || (isStated && isAboutDelete(each)))
    const done =
      flags.find(([name, flag]) => kindOf(name) === 'done' && !flag) ?? flags.find(([name]) => kindOf(name) === 'done')
    const isConditional = hasCondition(exchange)
    const own = flags.find(isAboutDelete)
    // A flag such as `applied` says it, if no other flag of a delete ever changes.
    const isIdle = own === undefined || this.#usage.isUnused(group, own[0])
    const varies = done !== undefined && this.#usage.has(group, done[0], !done[1]) && !isOkFlag(done[0])
    if (isStated && isIdle && varies && !isConditional) {
      readAs('found')
      return done[1] ? this.#ok(exchange, op, [done[0]], { existed: true }) : this.#notFound(exchange, op, [done[0]])
    }
    const [name = status, flag = true] = own ?? []
    if (name === 'existed' && !flag && stated !== 'done') {
      readAs('found')
      return this.#notFound(exchange, op, [name, done?.[0]])
    }
    if (done?.[1] === false && (isConditional || kindOf(name) !== 'found')) {
      return isConditional ? this.#refused(exchange, op, 'mismatch', done[0]) : this.#unsure(exchange, op, done[0])
    }
    const hasBoth = this.#usage.has(group, name, true) && this.#usage.has(group, name, false)
    // A count and `found` are clear. `deleted: true` may only mean done, and `exists: false` may describe the result.
    const isCount = kindOf(name) === 'changed' && (flag === false || typeof exchange.response[name] === 'number')
    const isClear = isCount || isStated || /^(?:found|existed|waspresent)$/.test(name)
    const used = [name, done?.[0]]
    const plain = name === result || statusIn(op.value) === 'ok' ? null : op.value
    if (isConditional && !flag && (isClear || hasBoth || op.value === false))
      return this.#refused(exchange, op, 'mismatch', name)
    if (stated !== 'done' && (isClear || (hasBoth && (!isConditional || name === status)))) {
      readAs('found')
      return flag
        ? { ...this.#ok(exchange, op, used, { existed: true }), value: plain }
        : this.#notFound(exchange, op, used)
    }
    const mayHaveFailed = !flag && name === result && (op.value === false || stated === 'done')
    // A result that is always 0 may be unused, and does not even say that the request failed.
    const hasResult = flagsOf(exchange).length > 0 || exchange.response.status !== undefined
    readAs(hasResult && (flag || name !== result || mayHaveFailed) ? 'done' : undefined)
    const omitted = isConditional && flags.length === 0 ? this.#usage.neverFalse(group) : undefined
    if (omitted !== undefined || (isConditional && !flag)) {
      remarks.add('silent')
      return endedAs('info', exchange, op)
    }
    const ended = mayHaveFailed ? endedAs('info', exchange, op) : { ...this.#ok(exchange, op, used), value: plain }
    if (stated === 'done') return ended
    const saysMore = name !== status || codeIn(exchange.response.status) !== undefined
    if (saysMore && !isConditional) remarks.add('alwaysDone', this.#text(name))
    else if (!isConditional && this.#usage.shows('delete', 'findings')) remarks.add('noFlag')
    return ended
  }

  /** `previous.ts` checks the value itself. */
  #withPrevious(exchange: Exchange, op: Op): Op {
    const { f, invocation, tag, condition } = exchange
    const existed = !isNothing(op.value) || (op.value === '' && this.#usage.keysWithEmptyValue.has(op.key))
    if (this.#context.results.get(op.name) === 'current') return this.#ok(exchange, op, [], { tag })
    if (f === 'delete') return existed ? this.#ok(exchange, op, [], { existed }) : this.#notFound(exchange, op)
    // Some creates return the value that the key has afterwards.
    if (condition?.ifExists === false && op.value === invocation.value) return endedAs('info', exchange, op)
    if (condition?.ifExists === !existed) return this.#refused(exchange, op, 'mismatch')
    return this.#ok(exchange, op, [], { tag, ...(condition === undefined && { existed }) })
  }

  #notFound(exchange: Exchange, op: Op, used: readonly (string | undefined)[] = []): Op {
    const needsKey = exchange.condition !== undefined && exchange.condition.ifExists !== false
    return this.#ok(exchange, op, used, { existed: false, ...(needsKey && { applied: false }) })
  }

  #refused(exchange: Exchange, op: Op, said: Status, used?: string): Op {
    const { f, condition, ambiguity } = exchange
    const isCreate = condition?.ifExists === false
    const fits = said === 'mismatch' || (said === 'exists' && isCreate) || (said === 'missing' && !isCreate)
    if (f === 'cas' && condition === undefined && fits)
      return { ...this.#ok(exchange, op, [used]), status: 'mismatch', value: op.value }
    if (condition === undefined || ambiguity !== undefined || !fits) {
      const isNoted = ambiguity === 'list' || (condition === undefined && ambiguity !== undefined)
      if (!isNoted) this.#context.remarks.add(ambiguity ?? 'unexplained')
      return endedAs('fail', exchange, op)
    }
    // The text of an error has blanks, unlike most values.
    if (
      /^\S+$/.test(String(op.value ?? '')) &&
      op.value !== false &&
      op.value !== 0 &&
      op.value !== exchange.invocation.value &&
      statusIn(op.value) === undefined &&
      !this.#context.results.has(op.name)
    )
      this.#context.unchecked.add(undefined, `a refused ${f}`)
    const isAbsent = said === 'missing' || (!isCreate && exchange.response.existed === false)
    const facts = { applied: false, ...(isAbsent && { existed: false }), ...(f === 'read' && { value: undefined }) }
    return this.#ok(exchange, op, [used, isAbsent ? 'existed' : undefined], facts)
  }

  /** A flag that is false does not prove that an operation without a condition had no effect. */
  #unsure(exchange: Exchange, op: Op, name: string | undefined): Op {
    this.#context.unchecked.add(name === result ? undefined : this.#written(name), exchange.f)
    return endedAs('info', exchange, op)
  }

  /** A completion with these facts. The fields that are neither `used` nor passed on are reported as not checked. */
  #ok(exchange: Exchange, op: Op, used: readonly (string | undefined)[], facts?: Op['facts']): Op {
    const { f, response, tagField, request } = exchange
    const { unchecked, keepsCounts } = this.#context
    const isNegative = (statusOf(exchange) ?? 'ok') !== 'ok'
    const answer: { version?: Json; revision?: Json; exists?: Json } = {}
    for (const [name, value] of Object.entries(response)) {
      const kind = kindOf(name)
      if (kind === 'status' || kind?.startsWith('if') || used.includes(name)) continue
      if (keepsCounts && isCount(name)) answer[name === 'version' ? name : 'revision'] = value
      else if (f === 'cas' && kind === 'found' && typeof value !== 'boolean') answer.exists = value
      else if (name === tagField && facts?.tag !== undefined) continue
      else if (
        value !== 0 &&
        value !== request[name] &&
        !(
          (kind === 'done' && (value === true || isNegative || op.status === 'applied')) ||
          (kind === 'found' && value === false && op.status === 'missing')
        )
      ) {
        unchecked.add(this.#written(name), facts?.applied === false ? `a refused ${f}` : f)
      }
    }
    return { ...op, type: 'ok', status: undefined, value: null, answer, error: undefined, facts }
  }

  #written(name = ''): string {
    return this.#context.taken.written.get(name) ?? name
  }

  #text(name: string): string {
    return name === result || name === status ? `the ${name}` : JSON.stringify(this.#written(name))
  }
}

function endedAs(type: 'fail' | 'info', { response }: Exchange, op: Op): Op {
  return { ...op, type, error: op.error ?? (response.status === undefined ? undefined : String(response.status)) }
}
