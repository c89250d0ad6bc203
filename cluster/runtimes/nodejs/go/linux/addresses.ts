/** Converts between the addresses of the simulated network and the structures `sockaddr` of Linux. */
import type { Address } from '../../machine/listeners.ts'

export const families = { unix: 1, ipv4: 2, ipv6: 10, netlink: 16 }

const mappedPrefix = Buffer.from('00000000000000000000ffff', 'hex')

/** The `port` of a Unix socket is its path, or its abstract name after a zero. */
export function decodeAddress(bytes: Buffer): Address {
  const family = bytes.readUInt16LE(0)
  if (family === families.unix) return { address: '', port: bytes.toString('utf8', 2).replace(/\0$/, '') }
  const port = bytes.readUInt16BE(2)
  if (family === families.ipv4) return { address: bytes.subarray(4, 8).join('.'), port }
  const ip = bytes.subarray(8, 24)
  if (mappedPrefix.equals(ip.subarray(0, 12))) return { address: ip.subarray(12).join('.'), port }
  const groups = ip.toString('hex').replace(/.{4}(?!$)/g, '$&:')
  return { address: new URL(`http://[${groups}]`).hostname.slice(1, -1), port }
}

/** The network has only the addresses `::` and `::1` of IPv6. */
export function encodeAddress(family: number, { address, port }: Address): Buffer {
  if (family === families.unix) return Buffer.from(`\x01\0${address}\0`)
  const bytes = Buffer.alloc(family === families.ipv4 ? 16 : 28)
  const ipv4 = address.includes(':') ? undefined : address.split('.').map(Number)
  bytes.writeUInt16LE(family, 0)
  bytes.writeUInt16BE(Number(port), 2)
  if (family === families.ipv4) bytes.set(ipv4 ?? [], 4)
  else if (ipv4) bytes.set([...mappedPrefix, ...ipv4], 8)
  else bytes[23] = Number(address === '::1')
  return bytes
}
