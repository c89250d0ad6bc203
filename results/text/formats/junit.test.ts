import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { outcomes } from '../../store/outcome.ts'
import { junitXml, resultOf } from './junit.ts'

test('only valid passes; harness is an error, and every other outcome is a failure', () => {
  const names = [...(Object.keys(outcomes) as (keyof typeof outcomes)[]), 'none', 'not-run'] as const
  expect(Object.fromEntries(names.map((name) => [name, resultOf(name)]))).toEqual({
    valid: 'passed',
    illegal: 'failure',
    stuck: 'failure',
    runaway: 'failure',
    'data-race': 'failure',
    invariant: 'failure',
    'node-crash': 'failure',
    unknown: 'failure',
    vacuous: 'failure',
    harness: 'error',
    none: 'failure',
    'not-run': 'skipped',
  })
})

test('suites, cases, totals and details have the elements and attributes that build servers read', () => {
  const cases = [
    { name: 'a', group: 'faultline.register', outcome: 'valid', title: 'fine', seconds: 1.5 },
    { name: 'b', group: 'faultline.register', outcome: 'illegal', title: 'stale', seconds: 2, details: ['repeat: x'] },
    { name: 'c', group: 'faultline.register', outcome: 'harness', title: 'disk full' },
    { name: 'd', group: 'faultline.register', outcome: 'not-run', title: 'no time' },
  ] as const
  expect(junitXml('campaign', [{ name: 'register kill', properties: [['seed', '1']], cases }])).toBe(
    `<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="campaign" tests="4" failures="1" errors="1" time="3.500">
  <testsuite name="register kill" tests="4" failures="1" errors="1" time="3.500" skipped="1">
    <properties>
      <property name="seed" value="1"/>
    </properties>
    <testcase name="a" classname="faultline.register" time="1.500"/>
    <testcase name="b" classname="faultline.register" time="2.000">
      <failure type="illegal" message="stale">stale
repeat: x</failure>
    </testcase>
    <testcase name="c" classname="faultline.register" time="0.000">
      <error type="harness" message="disk full">disk full</error>
    </testcase>
    <testcase name="d" classname="faultline.register" time="0.000">
      <skipped message="no time"/>
    </testcase>
  </testsuite>
</testsuites>
`,
  )
})

test('any text gives valid XML 1.0 and cannot add elements', async () => {
  const text = fc.string({
    unit: fc.oneof(
      fc.constantFrom('<', '>', '&', '"', "'", ']]>', '\0', '\u001b', '\ud800', '\ufffe', '\n', '\u0085'),
      fc.nat(0x10ffff).map((code) => String.fromCodePoint(code)),
    ),
  })
  const empty = junitXml('', [
    { name: '', cases: [{ name: '', group: '', outcome: 'illegal', title: '', details: [''] }] },
  ])
  const tags = (xml: string): string[] => xml.match(/<[^"<>]*(?:"[^"<]*"[^"<>]*)*>/g) ?? []
  await fc.assert(
    fc.property(text, text, (one, two) => {
      const xml = junitXml(one, [
        { name: two, cases: [{ name: one, group: two, outcome: 'illegal', title: one, details: [two] }] },
      ])
      expect(xml).toMatch(/^[\t\n\r\u0020-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]*$/u)
      expect(xml.replace(/&(?:amp|lt|gt|quot|#39);/g, '')).not.toContain('&')
      expect(tags(xml).length).toBe(tags(empty).length)
      expect(xml.split('<').length).toBe(empty.split('<').length)
    }),
    { numRuns: 500 },
  )
})
