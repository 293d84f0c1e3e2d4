// A sender whose scopes were enough for release 0.3.0 is not refused.
import { readFileSync } from 'node:fs'
import t from 'tap'
import { Scopes } from '../../gateway/auth/scopes.ts'
import { barredType } from '../../gateway/feed/rights.ts'
import { partsOf } from '../../gateway/feed/steps.ts'
import { splitMessages } from '../../interop/hl7v2/split.ts'

const NARROW = 'system/Patient.c system/DocumentReference.c'

async function outcomeOf(name, scope) {
  const file = readFileSync(new URL(`../cases/crossing/${name}.hl7`, import.meta.url))
  const scopes = new Scopes(scope)
  const parts = await partsOf(
    { institution: {} },
    splitMessages(file).at(-1).bytes,
    'engine',
    scopes,
  )
  if (barredType(scopes, parts)) return 'refused'
  return parts[0].isCharted ? 'charted' : 'document'
}

t.test('appointments and problems are charted only with their scopes', async (t) => {
  for (const name of ['appointment', 'problem-list']) {
    t.equal(await outcomeOf(name, NARROW), 'document')
    t.equal(await outcomeOf(name, 'system/*.c'), 'charted')
    t.equal(await outcomeOf(name, 'system/Patient.c'), 'refused')
  }
  t.equal(
    await outcomeOf('unit-caret', NARROW),
    'refused',
    'a result never becomes a mere document',
  )
})
