// The ledger's events reach a patient and her contact at another hospital, whatever is down.
import { globSync, readFileSync, statSync } from 'node:fs'
import { breakGlass } from '../../../client/emergency/index.ts'
import * as family from '../../../client/family/index.ts'
import { createClient, createWallet, sendAndWait } from '../../../client/index.ts'
import * as sdk from '../../../client/portal/index.ts'
import { eventually } from '../../helpers/dev.ts'
import { enrolPatient } from '../../helpers/scenes/gateway-patient.ts'
import { whileSettled } from '../../helpers/time/settled.ts'
import { storedText } from '../../helpers/time/sweeps.ts'
import { codeIn } from '../../outside/smtp.ts'

const PREFERENCES = { language: 'en', portal: 1 }
const DOMAIN = 'events.example'

export async function playMailEvents(t, { net, smtp }) {
  async function enrolWithAddress(member, address) {
    const at = { member, portal: net.gateway(member).portal }
    const person = { ...(await enrolPatient(net, member, null)), at, address }
    await sdk.requestMailCode(person, address, PREFERENCES)
    await sdk.confirmMailCode(person, codeIn(await smtp.next(address)))
    return person
  }
  const [patient, contact] = await Promise.all([
    enrolWithAddress(1, `patient@${DOMAIN}`),
    enrolWithAddress(2, `contact@${DOMAIN}`),
  ])
  const { subject } = patient
  const isTold = async ({ address }, words) => t.ok(await smtp.next(address, words), words.source)

  const adopt = (voucher) =>
    sdk.callPortalSigned(contact.client, contact.at, 'mail_adopt', { voucher, ...PREFERENCES })
  const claim = { address: `stranger@${DOMAIN}`, chosenMs: Date.now() }
  const voucher = await sdk.callPortalSigned(patient.client, patient.at, 'mail_vouch', {})
  await t.rejects(adopt({ ...voucher, ...claim }), { code: 'GATEWAY_UNAUTHENTICATED' })
  const signature = contact.client.signedHeaders('confirmed mail address', claim)['stele-auth']
  await t.rejects(adopt({ ...claim, signature }), { code: 'GATEWAY_FORBIDDEN' })

  await family.nameGuardians(patient.client, {
    guardians: [contact.subject],
    recoveryDelayMs: 1_000,
  })
  await Promise.all([1, 2].map((member) => net.gateway(member).child.stopService()))
  const details = { who: 'Dr Rao', reason: 'unconscious', device: 'ward' }
  await breakGlass((await net.person('rao')).client, { subjects: [subject], details })
  await family.startPetition(contact.client, { subject, aim: 'access' })
  await net.reopenGateway(1)
  await isTold(patient, /^Your records were opened in an emergency/)
  await isTold(patient, /^Your contacts ask to read/)
  await net.reopenGateway(2)
  await isTold(contact, /someone you help were opened in an emergency/)

  /** The contact gives her account new keys. */
  async function recover() {
    const wallet = createWallet({ chain: net.chain.id })
    wallet.addRecovery(1)
    const keys = family.publicKeysOf(wallet.keys(0))
    const { id } = await family.startPetition(contact.client, { subject, aim: 'recovery', keys })
    await isTold(patient, /asks to recover your account/)
    await isTold(contact, /recover the account of someone you help/)
    await family.completePetition(contact.client, id, { wait: true })
    await isTold(patient, /^Your account was moved/)
    const account = { id: subject, ...wallet.keys(0) }
    return {
      ...patient,
      client: createClient({ chain: net.chain, transport: net.transport, account }),
    }
  }
  const operator = net.institution(1).client
  const { id: invitedBy } = await net.person('weber')
  const nominee = { subject, representative: contact.subject, level: 'N', invitedBy }
  const nomination = await family.nominateRepresentative(operator, nominee)
  await family.stopPetition(operator, nomination.id)
  await isTold(patient, /asks to act for you/)
  await isTold(patient, /was stopped/)
  await family.appointRepresentative(patient.client, { representative: contact.subject })
  await isTold(patient, /^You have a new representative/)
  await isTold(contact, /^You can now act/)
  const recovered = await recover()
  await isTold(contact, /^You no longer act/)
  const { latest } = await sdk.syncMailAddress([recovered], PREFERENCES)
  t.match(latest, { choice: { address: patient.address }, needsReview: true })
  t.match(await sdk.keepMailAddress(recovered, patient.address), { needsReview: false })

  const suspension = { contract: 'identity', call: 'suspend', args: { account: subject } }
  await sendAndWait(operator, suspension)
  await recover()
  await isTold(patient, /address was removed/)

  const stored = await storedText(net.gateway(2).config, ['mail-addresses', 'mail-queue'])
  t.match(await stored(), contact.address)
  const inClear = await whileSettled(() =>
    globSync(`${net.network.directory}/*/{*.log,gateway/mail-addresses/**}`).filter(
      (path) =>
        statSync(path, { throwIfNoEntry: false })?.isFile() && readFileSync(path).includes(DOMAIN),
    ),
  )
  t.strictSame(inClear, [], 'no log and no store shows an address')
  const erasure = { contract: 'charts', call: 'eraseAll', args: { subject: contact.subject } }
  await sendAndWait(contact.client, erasure)
  await eventually(stored, (text) => !text.includes(contact.address))
  await t.rejects(sdk.requestMailCode(contact, contact.address, PREFERENCES), {
    code: 'GATEWAY_FORBIDDEN',
  })
}
