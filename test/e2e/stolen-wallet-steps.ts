// Follows the operators' runbook for a stolen wallet, on the running network of the family test.
import { readFileSync } from 'node:fs'
import { sendUntilAccepted } from '../../client/consent-sequence.ts'
import * as family from '../../client/family/index.ts'
import * as sdk from '../../client/index.ts'
import { toHex } from '../../primitives/bytes.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import { observation } from '../helpers/inputs/chart-resources.ts'
import { ruleOf, termsOf } from '../helpers/worlds/consent-world.ts'
import { signerOf } from '../helpers/contract-world.ts'

/** The blocks of commands in the runbook for a stolen wallet. */
const RUNBOOK = [
  ...readFileSync(new URL('../../docs/operators/runbooks.md', import.meta.url), 'utf8')
    .split('### A stolen wallet')[1]
    .split('\n#')[0]
    .matchAll(/```sh\n(.*?)```/gs),
].map(([, block]) => block.trim().split(/\n\s*/))

export function stolenWalletSteps(t, scene) {
  const { city, chain, transport, holderOf, ok, person } = scene
  const { staff, rao, ines, omar, store, codesOf, raoReads } = scene

  /** Runs one line of it. `--as` and `--wallet` become the options that a context would hold. */
  function follow(line, values) {
    const words = line.split(' ').slice(1)
    const at = words.findIndex((word) => word === '--as' || word === '--wallet')
    const [, actor] = words.splice(at, 2)
    const who = { 'city-hospital': city, ines, omar }[actor] ?? holderOf(values[actor] ?? actor)
    return ok(who, ...words.map((word) => values[word] ?? word))
  }

  /** A patient with a care team and a refusal, and a thief who has used her account. */
  async function robbed(t, label, stolenClient = (patient) => patient.client) {
    const [patient, thief, fence] = await Promise.all([
      person(label, [1]),
      person(`${label}-thief`, [1]),
      staff(`${label}-fence`, 'physician'),
    ])
    await store(
      patient,
      observation('5-9', '2026-01-06'),
      observation('6-7', '2026-01-07', { resourceType: 'Condition' }),
    )
    const grant = ['consent', 'grant', '--purpose', 'TREAT', '--days', '30', '--account']
    await ok(patient, ...grant, rao.hex)
    await ok(patient, 'consent', 'deny', '--account', rao.hex, '--type', 'Condition')
    const [denial] = await sdk.listDirectives(patient.client, { consistency: 'linearizable' })

    const stolen = await stolenClient(patient)
    await sdk.revokeConsent(stolen, denial.id)
    await family.appointRepresentative(stolen, { representative: thief.id })
    const toFence = termsOf([ruleOf('permit', { actors: [{ kind: 'account', value: fence.id }] })])
    const write = (client) => sdk.setDirective(client, toFence, { patient: patient.id })
    const { consent } = await write(thief.client)
    const details = { who: 'a thief', device: '', reason: 'none' }
    const read = (client, use) => sdk.readChart(client, { subject: patient.id, details, ...use })
    const attempts = {
      'reads with the key': () => read(stolen, { purpose: 'PATRQT' }),
      'writes with the key': () => write(stolen),
      'reads as family': () => read(thief.client, { purpose: 'PWATRNY', capacity: 'guardian' }),
      'writes as family': () => write(thief.client),
      'lists consents': () =>
        sdk.listDirectives(thief.client, { patient: patient.id, consistency: 'linearizable' }),
      'gets the tag key': () => family.fetchTagKey(thief.client, { subject: patient.id }),
      'reads through a grantee': () => read(fence.client, { purpose: 'TREAT' }),
    }
    const code =
      /^(CLIENT_ACCESS_DENIED|CLIENT_TX_FAILED|RPC_NOT_FOUND|RPC_UNAUTHENTICATED|ACCOUNT_SUSPENDED|SIGNER_NOT_ACTIVE)$/
    const isShutOut = async (t) => {
      for (const [what, tried] of Object.entries(attempts)) await t.rejects(tried(), { code }, what)
    }
    t.same(codesOf(await attempts['reads through a grantee']()), ['5-9', '6-7'])
    const values = {
      ACCOUNT: patient.hex,
      CONSENT: toHex(consent).slice(0, 12),
      REFUSAL: `${toHex(denial.id).slice(0, 12)}@1`,
    }
    return { patient, thief, stolen, values, isShutOut }
  }

  async function reviews(t, { patient, thief, values, isShutOut }) {
    const [list, settle] = RUNBOOK[3]
    await isShutOut(t)
    await t.rejects(raoReads(patient), { code: 'CLIENT_ACCESS_DENIED' })
    const { stdout } = await follow(list, values)
    for (const shown of [
      'PAUSED',
      `ended representatives: ${thief.hex.slice(0, 12)}`,
      `consent ${values.CONSENT}`,
      `refusal ${values.REFUSAL}`,
    ])
      t.match(stdout, shown)
    const mistyped = follow(settle, { ...values, CONSENT: 'abcdef012345' })
    await t.rejects(mistyped, /must name one consent or key/)
    const settled = (await follow(settle, values)).stdout
    t.match(settled, /you have confirmed it/)
    t.match(settled, /refusal [0-9a-f]{12}$/m, 'the restored refusal is not called a consent')
    t.same(await raoReads(patient), ['5-9'], 'her consent and her refusal hold again')
    await isShutOut(t)
  }

  t.test('the runbook for a stolen wallet shuts the thief out by a recovery', async (t) => {
    t.equal(RUNBOOK.length, 4)
    const theft = await robbed(t, 'pia')
    const { values } = theft
    for (const line of RUNBOOK[0]) await follow(line, values)
    await theft.isShutOut(t)
    for (const line of RUNBOOK[2]) {
      const { stdout } = await follow(line, values)
      values.FINGERPRINT ??= /\d{4}(-\d{4}){5}/.exec(stdout)[0]
    }
    await reviews(t, theft)
  })

  t.test('the runbook shuts out a stolen device when another key is safe', async (t) => {
    const signer = signerOf('a second device')
    const key = { kind: 'sign', value: ed25519KeyId(signer.publicKey) }
    const theft = await robbed(t, 'quinn', async ({ id, client }) => {
      await sendUntilAccepted(client, {}, (seq) =>
        sdk.sendAndWait(
          client,
          { contract: 'identity', call: 'addKey', args: { seq, key } },
          { until: 'final' },
        ),
      )
      return sdk.createClient({ chain, transport, account: { id, signer } })
    })
    await family.nameGuardians(theft.stolen, { guardians: [theft.thief.id] })
    Object.assign(theft.values, { STOLEN_KEY: toHex(key.value), 'new.json': 'quinn' })
    for (const line of [...RUNBOOK[0], ...RUNBOOK[1]]) await follow(line, theft.values)
    t.equal((await family.getFamily(theft.patient.client)).circle, null)
    await reviews(t, theft)
  })
}
