import { expect, test } from 'vitest'
import { words } from './command-words.ts'

test.each<[string, string[]]>([
  ["get --selector='a b' x", ['get', '--selector=a b', 'x']],
  ['get --name="{id}"', ['get', '--name={id}']],
  ["get --label=app='a b',c", ['get', '--label=app=a b,c']],
  [`helm args[0]='a b' +opt="c d" größe='e f'`, ['helm', 'args[0]=a b', '+opt=c d', 'größe=e f']],
  ["curl -H'a: b'", ['curl', '-Ha: b']],
  [String.raw`echo 'it'\''s' "a \"b\"" c\ d`, ['echo', "it's", 'a "b"', 'c d']],
  ['a \\\n  b', ['a', 'b']],
])('quotes in %s work as in a shell', (command, expected) => {
  expect(words(command)).toEqual(expected)
})

test.each<[string, string[]]>([
  ['echo $HOME $1 * ? ~ a|b | # c; d && e > f (g)', 'echo $HOME $1 * ? ~ a|b | # c; d && e > f (g)'.split(' ')],
  ['put {key|base64} {value|json|base64}', ['put', '{key|base64}', '{value|json|base64}']],
  [
    String.raw`grep a\.b %s\n \; a\\b end\ `.trim(),
    ['grep', String.raw`a\.b`, String.raw`%s\n`, '\\;', 'a\\\\b', 'end\\'],
  ],
  [String.raw`sh -c "printf a\\nb\t $X" 'c\' '$'`, ['sh', '-c', String.raw`printf a\\nb\t $X`, 'c\\', '$']],
  ['curl -d {"value":{value}} --data={"a":"b"}', ['curl', '-d', '{"value":{value}}', '--data={"a":"b"}']],
  [`eval print('a') --eval=db.get("k") it's 'a b'`, ['eval', "print('a')", '--eval=db.get("k")', "it's", 'a b']],
  [`  a\t'' ""\n"b 'c d'" 'e "f g"' ü `, ['a', '', '', "b 'c d'", 'e "f g"', 'ü']],
  ['', []],
])('no shell interprets %s', (command, expected) => {
  expect(words(command)).toEqual(expected)
})

test.each(["a 'b c", 'a --b="c'])('the open quote in %s is refused', (command) => {
  expect(() => words(command)).toThrow(`unclosed quote in: ${command}`)
})
