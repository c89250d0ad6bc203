/** Names the payloads of a failure on its first screen, and says which line of the definition limits them. */

import {
  type FatalSample,
  type PayloadKind,
  type PayloadLimit,
  payloadNouns,
} from '../../cluster/interfaces/payloads.ts'
import { count } from '../format/figures.ts'
import { prose, type TextLine, whole } from '../format/lines.ts'
import type { Outcome } from '../store/outcome.ts'
import { confirmedKinds, limitWithout, type PayloadNeed } from '../store/payload-need.ts'

export function payloadLines(payloadNeed: PayloadNeed, reproducer?: Outcome['reproducer']): TextLine[] {
  const { definition, failsWith, written } = payloadNeed
  const { fatal = [] } = written
  const experiments = reproducer?.experiments.filter((each) => each.type === 'without-payloads') ?? []
  const withNumbers = experiments.find(({ kind }) => kind === 'letters')
  if (withNumbers?.hits) return []
  const needed = experiments.flatMap(({ isNeeded, kind }) =>
    withNumbers && isNeeded && kind !== 'letters' ? kind : [],
  )
  const kinds = failsWith?.length ? failsWith : needed
  const isConfirmed = confirmedKinds(written).length > 0
  const sentences = [
    ...fatal.map((each) => `In the probe of payloads, ${fatalText(each)}. So this run wrote such values.`),
    ...(isConfirmed && !failsWith && !withNumbers ? [] : [needSentence(payloadNeed, kinds, withNumbers !== undefined)]),
  ]
  const limit = kinds.length > 0 || isConfirmed ? limitWithout(kinds, written) : 'none'
  return [...sentences.map(prose), ...limitLines({ definition, limit, hasLimit: written.limit !== undefined })]
}

/** A clause such as `n1 exited after a write of 200 bytes`. */
export function fatalText({ bytes, crashed, damage, isUnconfirmed, kind }: FatalSample): string {
  const what = kind === 'large' ? `a write of ${count(bytes)} bytes` : `writes of ${nameOf(kind)}`
  if (damage !== undefined) return `the store acknowledged ${what}, but ${damage}`
  return `${crashed === undefined ? 'the cluster stopped serving' : `${crashed} exited`} after ${what}${isUnconfirmed ? ', but not when a new cluster got only that' : ''}`
}

interface LimitAdvice {
  readonly definition: string
  readonly limit: PayloadLimit
  /** The definition already has the field. */
  readonly hasLimit: boolean
}

/** A sentence, and the line to paste. */
export function limitLines({ definition, hasLimit, limit }: LimitAdvice): TextLine[] {
  const isYaml = /\.ya?ml$/i.test(definition)
  const word = (text: string): string => (isYaml ? text : `'${text}'`)
  const { maxBytes, without } = limit === 'none' ? {} : limit
  const fields = [without ? `without: [${without.map(word).join(', ')}]` : [], maxBytes ? `maxBytes: ${maxBytes}` : []]
  const value = limit === 'none' ? word(limit) : `{ ${fields.flat().join(', ')} }`
  const action = hasLimit ? `replace the field payloads of ${definition} with` : `add this line to ${definition}`
  return [
    prose(`If the store need not take ${limit === 'none' ? 'strings' : 'such values'}, ${action}:`),
    whole(`payloads: ${value}${isYaml ? '' : ','}`),
  ]
}

function needSentence(
  { failsWith, value, written }: PayloadNeed,
  kinds: readonly PayloadKind[],
  hasPassed: boolean,
): string {
  const passes = 'The same plan passes with numbers'
  if (kinds.length > 0) return `${passes}. The failure needs payloads: ${kinds.map(nameOf).join(', or ')}.`
  const example = value ? ` The value ${value.number} was a string of the kind ${value.kinds.join('+')}.` : ''
  const all = `The clients wrote strings in place of numbers (payloads: ${written.kinds.join(', ')}).${example}`
  if (failsWith) return `${all} ${passes}, but no single kind makes it fail, so that may be chance.`
  return hasPassed ? `${all} ${passes}.` : `${all} \`shrink\` tests whether the failure needs them.`
}

function nameOf(kind: PayloadKind): string {
  return `${kind === 'letters' ? 'strings of letters and digits' : payloadNouns[kind]} (kind ${kind})`
}
