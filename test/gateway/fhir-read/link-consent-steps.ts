// Under a partial consent, references by identifier resolve as if the withheld records did not exist.
import { deepStrictEqual } from 'node:assert'
import * as fc from 'fast-check'
import { bySize } from '../../helpers/runner/size.ts'

const by = (value) => ({ identifier: { system: 'urn:example:names', value } })
const CONDITIONS = `encounter=@stay encounter=@ward encounter.class=IMP encounter:missing=false
  focus=@illness focus=@stay focus:Condition._id=@illness focus:Encounter.class=IMP
  encounter._has:Condition:encounter:_id=@illness _has:Observation:has-member:status=final`
const SHAPES = '_include=* _revinclude=* _include=Observation:focus _count=2 _summary=count'

export function testLinksUnderConsent(t, { newPatient, record, encounter, observation, shown }) {
  const citing = (id, value, more) => observation(id, 'mass', value, undefined, more)
  const permitted = [
    encounter('stay', 'IMP'),
    encounter('ward', 'AMB'),
    citing('a', 1, { encounter: by('stay'), focus: [{ type: 'Condition', ...by('illness') }] }),
    citing('b', 2, { encounter: by('ward'), focus: [by('illness')], hasMember: [by('a')] }),
    citing('c', 3, { encounter: by('unknown'), focus: [by('stay')] }),
  ]
  const identifier = ['illness', 'stay'].map((value) => by(value).identifier)
  const withheld = [
    record('Condition', 'illness', { identifier, encounter: by('stay') }),
    citing('secret-1', 5, { encounter: by('stay'), hasMember: [by('b')] }),
  ]

  return t.test(
    'links by identifier equal those among only the permitted records',
    { timeout: 1_800_000 },
    async (t) => {
      const [ida, twin] = await Promise.all(
        [[...permitted, ...withheld], permitted].map(newPatient),
      )
      const found = async (query) => shown(await ida.ask(`Observation?patient=@p&${query}`))
      t.equal(await found('encounter=@stay'), 'secret-1 a')
      t.equal(await found('focus=@illness'), 'd b a')
      t.equal(await found('focus=@stay'), '', 'two records have that identifier')
      await ida.grant({ types: ['Patient', 'Encounter', 'Observation'] })
      await ida.endWhole()
      t.equal(await found('encounter=@stay'), 'a')
      t.equal(await found('focus=@illness'), 'd', 'only the result that was stored with its id')
      t.equal(await found('focus=@stay'), 'c', 'a withheld rival leaves no trace')

      const some = (text, maxLength) => fc.subarray(text.split(/\s+/), { maxLength })
      const property = fc.property(
        some(CONDITIONS, 1),
        some(SHAPES, 2),
        async (conditions, shapes) => {
          const path = ['Observation?patient=@p', ...conditions, ...shapes].join('&')
          const [partial, alone] = await Promise.all([ida.ask(path), twin.ask(path)])
          deepStrictEqual(partial, alone)
          deepStrictEqual(partial[0].status, 200)
        },
      )
      await fc.assert(property, { seed: 176, numRuns: bySize({ usual: 30, full: 300 }) })
    },
  )
}
