// The bugs of `bugs.ts` fit the present code. bugs.long.test.ts plants them, and has the simulator find each.
import { readFile } from 'node:fs/promises'
import t from 'tap'
import { BUGS, applyEdit, hasFound } from './bugs.ts'

const ROOT = new URL('../../', import.meta.url)

t.test('at least fifteen bugs that others really had can be planted, and all of them fit the code of today together', async (t) => {
  t.ok(BUGS.length >= 15, `${BUGS.length} bugs`)
  const texts = new Map<string, string>()
  for (const { name, edits } of BUGS) {
    for (const edit of edits) {
      const text = texts.get(edit.file) ?? await readFile(new URL(edit.file, ROOT), 'utf8')
      texts.set(edit.file, applyEdit(text, name, edit))
    }
  }
})

t.test('a bug that harms data is found by the harm it does, not by a cluster that stands', async (t) => {
  const broke = (claim: string) => ({ violation: { claim } }) as never
  const stands = broke('a sound quorum that is healed commits')
  t.notOk(hasFound('applied-index-apart', stands))
  t.ok(hasFound('applied-index-apart', broke('one block and one root at a height')))
  t.ok(hasFound('transfer-flag-survives', stands))
  t.ok(hasFound(undefined, stands), 'where nothing is planted every violation counts')
})
