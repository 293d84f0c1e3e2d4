// Directives through the SDK, against the real contracts.
import t from 'tap'
import { institutionAccount, keysFromSeeds } from '../../client/account.ts'
import { grantConsent, revokeConsent } from '../../client/actions/consent.ts'
import { listDirectives, setDirective } from '../../client/actions/directives.ts'
import { enrolAccount } from '../../client/actions/identity.ts'
import { chainFromGenesis } from '../../client/chain.ts'
import { createClient } from '../../client/create-client.ts'
import { compileDirective } from '../../client/directives/choices.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import { ContractNode } from './contract-node.ts'
import { seed, testGenesis } from './fake-node.ts'

const tags = createTagDictionary(seed(9))
const compile = (choices) => compileDirective(choices, tags, Date.now())

async function scene() {
  const transport = new ContractNode({ ...testGenesis(), v: 2 })
  const chain = chainFromGenesis(transport.genesis)
  const account = institutionAccount(chain.id, 1, seed(1))
  const hospital = createClient({ transport, chain, account })
  const enrol = async (n: number) => {
    const keys = keysFromSeeds(seed(n), seed(n + 1))
    const { account: id } = await enrolAccount(hospital, { kind: 'patient', keys })
    return createClient({ transport, chain, account: { id, ...keys } })
  }
  return { transport, patient: await enrol(5), other: await enrol(7) }
}

t.test('a directive is stored, amended and revoked, each at the first attempt', async (t) => {
  const { transport, patient } = await scene()
  transport.calls.length = 0
  const first = compile({ effect: 'deny', topics: ['hiv'] })
  const { consent } = await setDirective(patient, first)
  t.match(await listDirectives(patient), [{ version: 1, status: /^active$/, terms: first }])
  const second = compile({ effect: 'deny', actors: [{ member: 2 }] })
  const replaces = { consent, version: 1 }
  t.equal((await setDirective(patient, second, { replaces })).version, 2)
  await grantConsent(patient, { grantee: { member: 2 }, purposes: ['TREAT'], days: 1 }, tags)
  await revokeConsent(patient, consent)
  t.match(await listDirectives(patient), [{ version: 3, status: 'revoked', terms: second }])
  t.equal(transport.calls.filter((method) => method === 'tx_send').length, 4)
})

t.test('a stale amendment and a stranger are refused', async (t) => {
  const { patient, other } = await scene()
  const terms = compile({ effect: 'deny' })
  const { consent } = await setDirective(patient, terms)
  await t.rejects(setDirective(patient, terms, { replaces: { consent, version: 2 } }), {
    details: { result: 'CONSENT_VERSION_STALE' },
  })
  const forPatient = { patient: patient.signer().id }
  const refusal = { details: { result: 'NOT_REPRESENTATIVE' } }
  await t.rejects(setDirective(other, terms, forPatient), refusal)
  await t.rejects(revokeConsent(other, consent, forPatient), refusal)
})

t.test('a permit opens normal data for reading unless it says more', async (t) => {
  const { rules } = compile({ effect: 'permit', exceptions: [{ effect: 'deny', types: ['Goal'] }] })
  t.same(rules[0].actions, ['query', 'read'])
  t.same(rules[0].labels.levels, ['U', 'L', 'M', 'N'])
  t.same([rules[1].actions, rules[1].labels, rules[1].filters[0].kinds], [[], null, ['type']])
})

t.test('choices that would not mean what they say are refused', async (t) => {
  const nested = (depth) => ({ effect: 'deny', exceptions: depth ? [nested(depth - 1)] : [] })
  for (const [field, choices] of [
    ['actors', { actors: [] }],
    ['topics', { topics: ['psych'] }],
    ['types', { types: ['Observaton'] }],
    ['authors', { authors: ['Dr Rao'] }],
    ['role', { actors: [{ role: 'toString' }] }],
    ['until', { from: '2001-01-01', until: '2001-02-01' }],
    ['confidentialityMax', { confidentialityMax: 'R' }],
    ['exceptions', nested(4)],
  ])
    t.throws(() => compile({ effect: 'deny', ...choices }), { details: { field } }, field)
})
