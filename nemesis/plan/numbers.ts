/** The schemas of the numbers in a plan. */
import * as v from 'valibot'
import { type Schema, wholeAbove0 } from '../../cluster/base/schema.ts'

/** Upper bound on all times in a plan. Without it, a simulated run could take forever. */
export const longestMs = 7 * 24 * 3600 * 1000

const atLeast0 = v.pipe(v.number(), v.minValue(0, 'a number of at least 0'))
const above0 = v.pipe(v.number('a number above 0'), v.gtValue(0, 'a number above 0'))
const withinWeek = v.maxValue<number, number, string>(longestMs, `at most a week (${longestMs} ms)`)
const within32Bits = v.maxValue<number, number, string>(2 ** 32, `at most ${2 ** 32}`)
const aShare = 'a share from 0 to 1'

export const amount: Schema<number> = v.pipe(atLeast0, within32Bits)
export const amountAbove0: Schema<number> = v.pipe(above0, within32Bits)
export const countAbove0: Schema<number> = v.pipe(wholeAbove0, within32Bits)
export const share: Schema<number> = v.pipe(v.number(aShare), v.minValue(0, aShare), v.maxValue(1, aShare))
export const time: Schema<number> = v.pipe(v.number(), withinWeek)
export const timeFrom0: Schema<number> = v.pipe(atLeast0, withinWeek)
export const timeAbove0: Schema<number> = v.pipe(above0, withinWeek)
