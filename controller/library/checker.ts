/** `faultline/checker`: the package porcupine-ts, which faultline contains. */
export * from 'porcupine-ts'
export * from 'porcupine-ts/formats'
export * from 'porcupine-ts/models'
