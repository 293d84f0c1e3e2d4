/** An institution's list file: what it adds, and what is refused. */
import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import t from 'tap'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { parseLabelLists } from '../../interop/labels/lists.ts'

const page = readFileSync(new URL('../../docs/staff/labelling.md', import.meta.url), 'utf8')
const example = /```json\n([^`]+)```/.exec(page)[1]
const judge = (resource, text = example) => {
  const { confidentiality, topics, unjudged } = createLabeller({
    lists: [parseLabelLists(text)],
  }).judge('Basic', resource)
  return [confidentiality, ...topics, ...unjudged.map(({ kind }) => kind)].join(' ')
}
const coded = (system, code) => ({ code: { coding: [{ system, code }] } })
const labelled = (system, code) => ({ meta: { security: [{ system, code }] } })

t.test('the documented example closes codes, prefixes, words and labels', async (t) => {
  t.equal(judge(coded('http://hospital.example/lab/', '4711')), 'V substance-use')
  t.equal(judge(coded('https://hospital.example/lab', 'tox-9')), 'V substance-use')
  t.equal(judge(coded('https://other.example/lab', '4711')), 'N')
  t.equal(judge(coded('urn:oid:2.16.840.1.113883.6.90', 'B18.2')), 'R')
  t.equal(judge({ comment: 'Moved to ROWAN-WARD' }, `\ufeff${example}`), 'V mental-health')
  t.equal(judge({ comment: 'verslaving' }), 'V mental-health')
  t.equal(judge({ comment: 'Rowan wardrobe' }), 'N')
  t.equal(judge(labelled('https://hospital.example/security', 'staff')), 'V')
  t.equal(judge(labelled('https://other.example', 'staff')), 'R unknown-label')
  t.equal(judge(labelled('https://other.example', 'billing-checked')), 'N')
})

t.test('a list opens nothing, and its words count in any script and phrase', async (t) => {
  t.equal(judge(labelled('x', 'V'), '{"labels":[{"code":"V","level":"N"}]}'), 'V')
  const words = '{"words":[{"words":["艾滋病","ВИЧ","hearing aids"],"level":"R"}]}'
  for (const comment of ['患有艾滋病多年', 'вич-инфекция', 'hearing aids'])
    t.equal(judge({ comment }, words), 'R', comment)
})

t.test('an invalid list is refused with its field', async (t) => {
  for (const [text, field] of [
    ['words:', 'the file'],
    ['[]', 'the file'],
    ['{}', 'the file'],
    ['{"word":[]}', 'the file'],
    ['{"words":[],"words":[]}', 'the key "words"'],
    ['{"words":[{"words":["x"]}]}', 'words[0]'],
    ['{"words":[{"words":["x"],"topic":"HIV"}]}', 'words[0].topic'],
    ['{"words":[{"words":["x"],"level":"N"}]}', 'words[0].level'],
    ['{"words":[{"words":["x"],"topic":"hiv","level":"R"}]}', 'words[0].level'],
    ['{"words":[{"words":["a*b"],"level":"R"}]}', 'words[0].words[0]'],
    ['{"codes":[{"system":"s","codes":[42],"level":"R"}]}', 'codes[0].codes[0]'],
    ['{"codes":[{"system":"s","codes":["F*"],"level":"R"}]}', 'codes[0].codes[0]'],
    ['{"codes":[{"codes":["1"],"level":"R"}]}', 'codes[0].system'],
    ['{"labels":[{"code":"x","level":"high"}]}', 'labels[0].level'],
  ])
    t.throws(() => parseLabelLists(text), { code: 'LABEL_LIST_INVALID', details: { field } }, text)
})

t.test('a damaged list is read or refused with its own code', async (t) => {
  const property = fc.property(
    fc.nat(example.length),
    fc.nat(9),
    fc.string({ maxLength: 3 }),
    (at, cut, added) => {
      try {
        return judge(
          { comment: 'HIV' },
          example.slice(0, at) + added + example.slice(at + cut),
        ).startsWith('V')
      } catch (error) {
        return error.code === 'LABEL_LIST_INVALID'
      }
    },
  )
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 300 }))
})
