// A patient shares her HIV records, and her carer at the level of ordinary records learns nothing of it.
import * as emergency from '../../../client/emergency/index.ts'
import { appointRepresentative as appoint, fetchTagKey } from '../../../client/family/index.ts'
import { toHex } from '../../../client/index.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import { eventually } from '../../helpers/dev.ts'
import { newPerson } from '../apps/scene.ts'
import { addressOf, joinedPatient } from './recovery-scene.ts'

const HER = { name: 'Hana Lindgren', birthDate: '1955-04-12' }
const MESSAGE = 'For your visit on Tuesday'
const { signal } = new AbortController()

export async function hideAboveLevel(t, { net, rao }) {
  const at = addressOf(net, 1)
  const [{ wallet, clients, identifier }, him] = await Promise.all([
    joinedPatient(net, HER, [1]),
    newPerson(net, 'patient', [1]),
  ])
  const her = { wallet, client: clients[0], relations: [0] }
  const subject = her.client.signer().id
  await appoint(her.client, { representative: him.client.signer().id, level: 'N' })
  const tagKey = await fetchTagKey(him.client, { subject })
  him.wallet.wards.set({ label: 'Hana', account: subject, member: 1, relation: 0, tagKey })
  const forHer = { ...him, wards: [{ subject, member: 1, relation: 0 }] }
  const until = new Date(Date.now() + 30 * 86_400_000).toISOString().slice(0, 10)
  const grantee = { account: rao.client.signer().id }
  const plain = { grantee, types: undefined, withUnsorted: false, purpose: 'TREAT', until }
  const saving = { holder: undefined, saveWallet: async () => {} }
  const save = async (sharer, topics) => {
    const [{ error }] = await sdk.saveSharing(sharer, { ...plain, topics }, saving)
    t.error(error)
  }
  const listed = async (sharer) =>
    (await sdk.listSharing(sharer)).groups.flatMap(({ terms }) =>
      terms.map(({ choices, copies }) => [choices.topics, copies[0].consent.version]),
    )

  await save(her, ['hiv'])
  t.same(await listed(forHer), [])
  await save(forHer, ['genetics'])
  t.same(await listed(forHer), [[[], 1]], 'his rules name nothing above his level')
  await sdk.stopSharing(forHer, (await sdk.listSharing(forHer)).groups[0])
  t.same(await listed(forHer), [])
  t.same(await listed(her), [[['hiv'], 1]], 'what he saved and stopped has left hers as it was')
  const { notices } = await sdk.listOwnNotices(her.client, wallet, signal)
  t.match(notices[0], { kind: 'consent.revokedFor' }, 'she is told that he has stopped a sharing')

  const [stale] = (await sdk.listSharing(her)).groups
  await sdk.stopSharing(her, stale)
  t.match(await sdk.extendSharing(her, stale.terms[0], saving), [
    { error: { code: 'CLIENT_CONSENT_INVALID' } },
  ])
  t.same(await listed(her), [], 'extending an outdated list gives no stopped sharing back')

  await emergency.setEmergencyChoices(her.client, { level: 'V', currentAllowed: true })
  t.same(
    await emergency.setEmergencyChoices(him.client, { optedOut: true }, { patient: subject }),
    {
      optedOut: true,
      level: 'N',
      currentAllowed: true,
      isPartial: true,
      others: [],
    },
  )
  t.same(await sdk.listPaperSteps(him.client, subject), [])
  const terms = { identifier, purpose: 'TREAT', days: 7, message: MESSAGE }
  await sdk.sendAccessRequest(rao.client, at, terms)
  const hers = await eventually(
    () => sdk.listAccessRequests(her.client, at, signal, subject),
    ({ length }) => length > 0,
  )
  t.match(hers, [{ message: MESSAGE }])
  t.same(await sdk.listAccessRequests(him.client, at, signal, subject), [])
  await sdk.closeAccessRequest(him.client, at, {
    id: 'any',
    declined: true,
    subject: toHex(subject),
  })

  await emergency.setEmergencyChoices(him.client, { optedOut: false }, { patient: subject })
  const input = { subjects: [subject], details: { who: 'Dr Rao', device: '', reason: 'a fall' } }
  await emergency.breakGlass(rao.client, input)
  await emergency.extendBreakGlass(rao.client, input)
  t.same(
    (await emergency.listNotices(him.client)).notices
      .map(({ kind }) => kind)
      .filter((kind) => kind.startsWith('emergency.')),
    ['emergency.declared', 'emergency.extended'],
    'he is told of both steps of an emergency',
  )
}
