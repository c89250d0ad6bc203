/** Brings the sentences that earlier releases stored into today's form, as far as their words allow. */

/** The number of lost appends, which once stood at the start of the cause. */
export function damageIn(cause: string): string | undefined {
  const [, share, figures] =
    /^([\d.]+ %) of the acknowledged appends \(([\d,]+ of [\d,]+)\) are missing/.exec(cause) ?? []
  return share === undefined ? undefined : `${figures} acknowledged appends (${share})`
}

/** Removes the name of an anomaly from the end of its sentence. */
export function withoutName(sentence: string, kind: string | undefined): string {
  return ['', 'a ', 'an ', 'the '].reduce((text, article) => text.replace(`: ${article}${kind}.`, '.'), sentence)
}

const phrases: readonly (readonly [RegExp, string])[] = [
  [/: it (had been|still|did not)/g, '. It $1'],
  [/cut off from all other (nodes|members)/g, 'isolated'],
  [/cut off from/g, 'partitioned from'],
  [/still believed that it led/g, 'still acted as leader'],
  [/It did not lead/g, 'It was not the leader'],
  [/; (\S+) had been leading for ([\d.]+ \S?s)/g, '. $1 had taken over $2 earlier'],
  [/What broke first inside, at/g, 'The first Raft invariant broke at'],
  [/^a node died that the tester had not killed/, 'a node exited unexpectedly'],
  [/ answered ops on /, ' successful operations on '],
  [/ ops were answered/, ' operations succeeded'],
]

export function reworded(text: string): string {
  return phrases.reduce((result, [old, now]) => result.replace(old, now), text)
}
