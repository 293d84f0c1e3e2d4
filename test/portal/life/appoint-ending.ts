// Two officers end a carer whom the patient chose, and a foster carer's stored appointment gets notice.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { approveAppointmentEnd } from '../../../client/family/index.ts'
import { fromHex, toHex } from '../../../client/index.ts'
import { toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { gatewayKeyOf } from '../../../gateway/database/key.ts'
import { AppointmentLog } from '../../../gateway/portal/representatives/appointment-log.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { appoint, chooseCarer, registerWard } from './lost-phone-scene.ts'
import { confirmAddress } from './mail-messages.ts'
import { addressOf, joinedPatient } from './recovery-scene.ts'

const bornDaysAgo = (days: number): string =>
  new Date(Date.now() - days * DAY_MS).toISOString().slice(0, 10)
const PATIENT = { name: 'Greta Holm', birthDate: '1941-02-03' }
const CHOSEN = 'Lars Holm'
const WARD = { name: 'Ilka Brandt', birthDate: bornDaysAgo(17 * 366 + 20) }
const FOSTER = { name: 'Petra Vogel', birthDate: '1970-01-02' }
const ADDRESS = 'petra.vogel@mail.example'
const { signal } = new AbortController()

export async function endChosenCarer(t, { net, adler, weber }): Promise<void> {
  const city = addressOf(net, 1)
  const patient = await joinedPatient(net, PATIENT, [1])
  const [subject] = patient.ids
  const [carer] = await chooseCarer(net, patient, { name: CHOSEN }, CHOSEN)
  const parties = { subject, representative: carer.client.signer().id }
  const listed = () => sdk.listRepresentatives(weber.client, city, toHex(subject))
  await approveAppointmentEnd(adler.client, { ...parties, voidsConsents: true })
  t.match(await listed(), [
    { name: CHOSEN, endApproval: { officer: { name: 'Kim Adler' }, voidsConsents: true } },
  ])
  await approveAppointmentEnd(weber.client, parties)
  t.same(await listed(), [])

  const history = await sdk.readAccountHistory(patient.clients[0], city, [subject], signal)
  t.match(history.changes.at(-1), {
    notice: { kind: 'guardians.ended', event: { voidsConsents: true } },
    actors: ['Kim Adler', 'Jo Weber'],
  })
  t.equal(history.helpers[toHex(parties.representative)], CHOSEN)
  const { notices } = await sdk.listOwnNotices(patient.clients[0], patient.wallet, signal)
  t.ok(notices.some(({ kind }) => kind === 'guardians.endApproved'))
}

/** Turns the gateway's entry into one that a release made five years ago, for a child who is now 19. */
async function makeStored(net, patient: string): Promise<void> {
  await net.gateway(1).child.stopService()
  const config = loadGatewayConfig(net.gateway(1).config)
  const passphrase = readFileSync(join(net.folderOf(1), 'passphrase'), 'utf8').trim()
  const masterKey = await gatewayKeyOf(config, passphrase)
  const context = new GatewayContext(config, { masterKey, logger: silentLogger })
  const store = await context.service(AppointmentLog).store()
  for (const [key, { format: _, ...entry }] of await Array.fromAsync(store.entries())) {
    if (entry.patient !== patient) continue
    const { forAdulthood: __, ...grounds } = entry.terms.grounds
    grounds.invitedMs -= 5 * 365 * DAY_MS
    await store.put(key, { ...entry, terms: { ...entry.terms, grounds } })
  }
  await context.stop()
  const identity = toIdentity({ birthDates: [bornDaysAgo(19 * 366)] })
  await net.institution(1).custodian.claimIdentity(fromHex(patient), identity, 'correct')
  await net.reopenGateway(1)
}

export async function giveNotice(t, { net, smtp, adler, weber }): Promise<void> {
  const city = addressOf(net, 1)
  const ward = await registerWard(net, 1, WARD)
  const grounds = { relationship: 'legal', forAdulthood: true }
  const { client, account } = await appoint(net, [adler, weber], ward, FOSTER, grounds)
  const listed = () => sdk.listRepresentatives(adler.client, city, ward.account)
  t.match(await listed(), [{ state: 'acting', grounds }])
  await confirmAddress({ client, at: city }, smtp, ADDRESS)

  await makeStored(net, ward.account)
  t.ok(await smtp.next(ADDRESS, /^You will soon stop acting/))
  const { endsMs } = await sdk.getOwnAppointment(client, city)
  t.type(endsMs, 'number')
  t.match(await listed(), [{ endsMs }])
  const toReview = async () =>
    (await sdk.listAppointmentsToReview(adler.client, city)).items.filter(
      ({ patient }) => patient === ward.account,
    )
  t.match(await toReview(), [{ kind: 'noticed', name: FOSTER.name, endsMs }])
  const ending = { patient: ward.account, account, voidsConsents: false }
  await sdk.endRepresentative(adler.client, city, ending)
  t.same(await toReview(), [])
}
