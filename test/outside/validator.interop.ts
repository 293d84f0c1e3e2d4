// Compares the verdicts of our validator with those of HAPI's.
import t from 'tap'
import { ipsOf } from '../../client/summary/index.ts'
import { loadValidator } from '../../interop/validation/validate.ts'
import { CHART, EMERGENCY_CHART } from '../client/charts/ips-chart.ts'
import { INVALID, VALID } from '../interop/validation-cases.ts'
import { validateWithHapi } from './hapi.ts'

/** HAPI checks the type of a target only if it can fetch the target. */
const MISSED_BY_HAPI = ['a reference to the wrong type']

const invalid = Object.entries(INVALID).map(([name, [resource]]) => [name, resource] as const)
const resources = [...Object.entries(VALID), ...invalid]
const texts = Object.fromEntries(resources.map(([name, json]) => [name, JSON.stringify(json)]))

t.test('our validator and HAPI agree', { timeout: 280_000 }, async (t) => {
  const [validator, theirs] = await Promise.all([loadValidator(), validateWithHapi(t, texts)])
  for (const [name, text] of Object.entries(texts)) {
    const issues = validator.validate(JSON.parse(text))
    const isValid = name in VALID
    t.strictSame(
      {
        ours: issues.every(({ severity }) => severity !== 'error'),
        hapi: theirs[name]!.length === 0,
      },
      { ours: isValid, hapi: isValid || MISSED_BY_HAPI.includes(name) },
      name,
      { issues, hapi: theirs[name] },
    )
  }
})

t.test('our summaries meet the IPS profiles', { timeout: 280_000 }, async (t) => {
  const [full, emergency, empty] = [CHART, EMERGENCY_CHART, []].map((each) =>
    JSON.stringify(ipsOf(each, { nowMs: Date.UTC(2025, 5) })),
  )
  const broken = empty.replace('48765-2', '29762-2')
  const errors = await validateWithHapi(t, { full, emergency, empty, broken })
  t.strictSame([errors.full, errors.emergency, errors.empty], [[], [], []])
  t.match(errors.broken.join(), /uv-ips/, 'one without a section for allergies does not')
})
