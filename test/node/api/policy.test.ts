// What the forms offer, against what the contracts then decide.
import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import t from 'tap'
import { checkPolicy } from '../../../cedar/check.ts'
import { SHARING_PURPOSES } from '../../../client/portal/sharing/choices.ts'
import { policyLimitsFor, sharingPurposesIn } from '../../../client/portal/sharing/policy-limits.ts'
import { sourcesAt } from '../../../contracts/index.ts'
import { compile } from '../../../contracts/policy/compiled.ts'
import { policyJudge } from '../../../contracts/policy/judge.ts'
import { FIRST_PURPOSE_TABLE } from '../../../docs/reference/spec/sample-chain.ts'
import { draftPolicyUpgrade } from '../../../institution/core/policy-upgrade.ts'
import { NodePolicy } from '../../../node/api/policy.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { LICENCES, ROLES } from '../../../primitives/calls/attributes.ts'
import { PURPOSES } from '../../../primitives/calls/purposes.ts'
import { DEFAULT_PARAMETERS, PRODUCTION_PARAMETERS } from '../../../primitives/genesis.ts'
import { defaultPolicy } from '../../../primitives/policy/policy-default.ts'
import { formatPolicyFile, parsePolicyFile } from '../../../primitives/policy/policy-file.ts'
import { ConsentWorld } from '../../helpers/worlds/consent-world.ts'
import { enactIn } from '../../helpers/worlds/policy.ts'

const PSYCHIATRY = readFileSync(
  new URL('../../../examples/policy/psychiatry.cedar', import.meta.url),
  'utf8',
)
const NETWORK = { members: [1, 2, 3, 4], timeMs: 1_800_000_000_000n }
const ADDED = ['midwife', 'paramedic', 'dentist', 'therapist', 'care-coordinator']

function scene(source) {
  const world = new ConsentWorld()
  world.store(['note'])
  if (source) enactIn(world, source)
  const sources = () => sourcesAt(world.reader, world.timeMs)
  const node = new NodePolicy(sources)
  const patient = toHex(world.patient.account)
  const ask = async (asked) => (await node.purposes(asked, { account: patient })).items
  return {
    world,
    sources,
    ask,
    allowedFor: ({ account }) => ask({ account: toHex(account) }),
    fitting: async ({ account }) =>
      (await node.chartPurposes(patient, { account: toHex(account) })).purposes,
  }
}

t.test('a read succeeds for exactly the roles and purposes that the forms offer', async (t) => {
  const { world, ask, allowedFor, fitting } = scene()
  const forHospital = await ask({ member: 2 })
  const offers = {}
  for (const role of Object.keys(ROLES)) {
    const reader = world.staff(role, role)
    const allowed = await allowedFor(reader)
    const offered = sharingPurposesIn(allowed)
    if (offered.length > 0) offers[role] = offered.join()
    for (const purpose of SHARING_PURPOSES) {
      const isOffered = offered.includes(purpose)
      t.equal(policyLimitsFor([purpose], allowed).isBlocked, !isOffered)
      t.equal(policyLimitsFor([purpose], forHospital).roles.includes(role), isOffered)
      for (const grantee of [
        { kind: 'account', value: reader.account },
        { kind: 'member', value: 2 },
      ]) {
        const consent = world.grant({ grantee, purposes: [purpose] })
        t.strictSame(
          [await fitting(reader), world.reads(reader, { purpose })],
          isOffered ? [[purpose], ['note']] : [[], 'deny'],
          `${role}, ${purpose}, by a consent for the ${grantee.kind}`,
        )
        world.revoke(consent)
      }
    }
  }
  t.strictSame(offers, {
    ...Object.fromEntries(
      ['physician', 'nurse', 'pharmacist', ...ADDED].map((role) => [role, 'TREAT']),
    ),
    researcher: 'HRESCH,PUBHLTH',
    'public-health-officer': 'PUBHLTH',
  })
  t.strictSame(policyLimitsFor(['BTG'], forHospital).roles, [
    'physician',
    'nurse',
    'midwife',
    'paramedic',
  ])
})

t.test('the purpose comes from the consents for this reader', async (t) => {
  const { world, fitting, allowedFor } = scene()
  world.grant({ purposes: ['ETREAT', 'HRESCH'] })
  t.strictSame(await fitting(world.doctor), [])
  world.grant({ purposes: ['COC'] })
  t.strictSame(await fitting(world.doctor), ['COC'])
  world.grant({ grantee: { kind: 'member', value: 2 } })
  t.strictSame(await fitting(world.doctor), ['COC', 'TREAT'])
  t.strictSame(await fitting(world.staff('colleague')), ['TREAT'])
  world.certify(2, world.doctor.account, 'licence', LICENCES.lapsed)
  for (const who of [world.doctor, world.patient, { account: world.fresh() }])
    t.strictSame([await allowedFor(who), await fitting(who)], [[], []])
})

t.test('the answer follows a voted policy, for every purpose', async (t) => {
  const { world, sources, allowedFor } = scene(`${PSYCHIATRY}
    permit (principal, action, resource)
    when { context.purpose == Purpose::"HOPERAT" && resource.class == Class::"imaging" };
    forbid (principal, action, resource) when { context.emergency };`)
  const allowed = await allowedFor(world.doctor)
  const use = { requester: world.doctor.account, action: 'read', custodian: 1 }
  const isAllowed = (purpose) =>
    policyJudge(sources(), { ...use, purpose, emergency: purpose === 'BTG' }).on('imaging', 'N')
      .allowed
  t.strictSame(
    allowed.map(({ purpose }) => purpose),
    PURPOSES.filter(isAllowed),
  )
  t.match(policyLimitsFor(['TREAT'], allowed), { isBlocked: false, isLimited: true })
  for (const sign of ['<', '>=']) {
    enactIn(
      world,
      `permit (principal, action, resource) when { context.time.toTime() ${sign} duration("12h") };`,
    )
    const limits = policyLimitsFor(['TREAT'], await allowedFor(world.doctor))
    t.match(limits, { isBlocked: false, isLimited: true }, 'also outside its hours')
  }
})

const requests = fc.record({
  role: fc.constantFrom(...Object.keys(ROLES)),
  licence: fc.constantFrom('active', 'active', 'none', 'lapsed'),
  employment: fc.constantFrom('none', 'student'),
  action: fc.constantFrom('read', 'search', 'export'),
  level: fc.constantFrom('N', 'M', 'R'),
  purpose: fc.constantFrom('TREAT', 'COC', 'BTG', 'PUBHLTH', 'HRESCH', 'PATRQT'),
})
const allows = (policy, { action, level, purpose, ...principal }) =>
  compile(policy).decide({
    principal: { ...principal, specialty: 'none', institution: 2 },
    action,
    resource: { class: 'clinical', level, custodian: 1 },
    context: { purpose, emergency: purpose === 'BTG', time: 0n, field: 'identifier' },
  }).allowed

async function upgraded(t, before, expected) {
  const { source } = draftPolicyUpgrade(before, NETWORK)
  const { policy, warnings } = checkPolicy(source)
  t.ok(source.startsWith(formatPolicyFile(before)), 'every rule and setting stays')
  t.strictSame(warnings, checkPolicy(formatPolicyFile(before)).warnings)
  t.equal(draftPolicyUpgrade(policy, NETWORK), undefined, 'it is offered only once')
  const agrees = (request) => allows(policy, request) === expected(request)
  await fc.assert(fc.property(requests, agrees), { seed: 1, numRuns: 500 })
}

t.test('the upgrade makes a released default decide as the default of today', async (t) => {
  for (const { policy: table } of [DEFAULT_PARAMETERS, PRODUCTION_PARAMETERS]) {
    const today = defaultPolicy(table)
    const released = FIRST_PURPOSE_TABLE.map((row, at) => ({ ...row, licence: table[at].licence }))
    await upgraded(t, defaultPolicy(released), (request) => allows(today, request))
    t.equal(draftPolicyUpgrade(today, NETWORK), undefined)
  }
})

t.test("a consortium's own rules survive the upgrade, and bind the new roles", async (t) => {
  const { policy: own } = parsePolicyFile(`${PSYCHIATRY}
    @id("treating-roles") forbid (principal, action == Action::"export", resource)
    when { principal.role == Role::"nurse" };
    forbid (principal, action, resource)
    when { [Role::"nurse"].contains(principal.role) && resource.level == Level::"M" };
    forbid (principal, action, resource) when { principal.role == Role::"therapist" };
    permit (principal, action == Action::"read", resource)
    when { principal.role == Role::"dentist" && context.purpose == Purpose::"COC" };`)
  const modelFor = ({ role, purpose }) => {
    if (role === 'public-health-officer' && purpose === 'PUBHLTH') return 'researcher'
    const treats = ['TREAT', 'COC'].includes(purpose)
    if (['midwife', 'paramedic'].includes(role) && (treats || purpose === 'BTG')) return 'nurse'
    return role === 'care-coordinator' && treats ? 'nurse' : role
  }
  await upgraded(t, own, (request) => allows(own, { ...request, role: modelFor(request) }))
})
