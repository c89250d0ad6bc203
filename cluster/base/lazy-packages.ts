/** Packages that take long to load and that only some commands need. They are loaded when they are first used. */
import { createRequire } from 'node:module'

type Execa = typeof import('execa')

const load = createRequire(import.meta.url)
const call =
  (name: 'execa' | 'execaSync') =>
  (...given: unknown[]) =>
    load('execa')[name](...given)

export const execa = call('execa') as Execa['execa']
export const execaSync = call('execaSync') as Execa['execaSync']
export const dnsPacket = () => load('dns-packet') as typeof import('dns-packet')
export const undici = () => load('undici') as typeof import('undici')
export const yaml = () => load('yaml') as typeof import('yaml')
