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
  [/: it (had been|still believed|did not lead)/g, '. It $1'],
  [/(had been|it was) cut off from all other (nodes|members)/g, '$1 isolated'],
  [/(had been|it was) cut off from/g, '$1 partitioned from'],
  [/still believed that it led/g, 'still acted as leader'],
  [/It did not lead/g, 'It was not the leader'],
  [/; (\S+) had been leading for ([\d.]+ \S?s)/g, '. $1 had taken over $2 earlier'],
  [/ answered (this \w+|the \w+ at|T\d+)/g, ' served $1'],
  [/What broke first inside, at/g, 'The first Raft invariant broke at'],
  [/a node died that the tester had not killed \((\S+): /, '$1 exited unexpectedly ('],
  [/^([\d,]+) answered ops on (?:1 key of )?([^:]*): /, '$1 operations succeeded on $2. The history shows that '],
  [/( faults? that) bit\b/, '$1 took effect'],
  [/ ops were answered/, ' operations succeeded'],
  [/^no other node than (\S+) ever led, so no change of leaders/, 'only $1 was ever leader, so no failover'],
  [/ had no observable effect, and may not have happened/, ' could not be confirmed'],
  [/ ms late: ops may look .*/, ' ms late, so shorter anomalies may have been missed'],
  [/^It is unknown whether the key is still sequentially consistent(\.|, but it)/, 'The key'],
  [/^The key$/, ''],
  [/^each node is a host of its own, in namespaces of Linux/, 'each node has its own host, in Linux namespaces'],
  // Known issues store these causes, so they are reworded only when they are shown.
  [/the answering node had been cut off/g, 'the node was partitioned from the majority'],
  [/the answering node did not lead/g, 'the node was not the leader'],
  [/the answering node/g, 'the node'],
]

export function reworded(text: string): string {
  return phrases.reduce((result, [old, now]) => result.replace(old, now), text)
}
