/** The folder of faultline's `package.json`. This file is two folders below it, in a clone and as a chunk of the bundle. */
export const packageRoot = new URL('../../', import.meta.url)
