/** Reads everything in the fixture of release 0.2.0, under the rules in `reading.ts`. */
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { startReceiver } from '../../helpers/clients/receiver.ts'
import { sha256 } from '../fixture.ts'
import { waitUntil } from '../network.ts'
import { MEMBERS, type Fixture } from './open.ts'
import { call, codeOf, omit, pick, reading, resourcesOf, stored, type Readings } from './reading.ts'
import { askBeacon, BACKUP_PASSPHRASE, DISPENSED_PACK, ORDER } from './requests.ts'
import { requestToken, sendResult, weightOf } from './requests.ts'

const GENESIS = ['--genesis', 'genesis.json']
const TREATMENT = { purpose: 'TREAT', details: { who: 'Dr Rao', device: '', reason: 'follow-up' } }

const get = async (f: Fixture, path: string) => (await f.fhir('GET', path)).json()

/** The number of resources of each type, and a hash of all their content. */
async function chartOf(f: Fixture, reader: string, patient: string) {
  await f.as(reader, `chart ${patient} --reason follow-up --out chart.json`)
  const resources = resourcesOf(JSON.parse(f.read('chart.json')))
  rmSync(join(f.folder, 'chart.json'))
  const types = Object.entries(Object.groupBy(resources, ({ resourceType }) => resourceType))
  const texts = resources.map((resource) => JSON.stringify(resource)).sort()
  return {
    types: Object.fromEntries(types.map(([type, all]) => [type, all.length])),
    names: resources.flatMap(({ resourceType, name }) => (resourceType === 'Patient' ? name : [])),
    sha256: sha256(Buffer.from(texts.join('\n'))),
  }
}

/** Restores a backup of the first member into the folder `restored`. */
export function restoreBackup(f: Fixture, backup: string) {
  const keys = ['operator', 'node', 'governance'].flatMap((key) => [
    `--${key}-passphrase-file`,
    `${MEMBERS[0]}/passphrase`,
  ])
  const governance = ['--governance', `${MEMBERS[0]}/governance.json`]
  const restore = ['restore', backup, '--out', 'restored', ...BACKUP_PASSPHRASE]
  return f.stele.json(...restore, ...governance, ...keys)
}

/** These come first, while the network is stopped. */
export const OFFLINE: Readings = {
  'a data folder replays': reading(['"sound":true'], async (f) =>
    pick(await f.stele.json('verify', '--data', MEMBERS[0]), 'sound', 'blocks'),
  ),
  snapshot: reading(['"valid":true'], async (f) => {
    const { snapshots } = await f.stele.json('snapshot', 'verify', '--data', MEMBERS[1])
    return snapshots.map((each) => pick(each, 'valid', 'height', 'id', 'leaves', 'certifiedBy'))
  }),
  'receipt and proof': reading(['"valid":true'], (f) =>
    Promise.all(
      ['receipt', 'proof'].map((of) => f.stele.json('verify', of, `${of}.json`, ...GENESIS)),
    ),
  ),
  'governance keys': reading([], (f) =>
    Promise.all(
      MEMBERS.map(async (member) => {
        const file = join(f.folder, member, 'governance.json')
        const keys = await f.node.readKeys(
          file,
          'governance',
          f.read(`${member}/passphrase`).trim(),
        )
        return f.sdk.toHex(f.node.signPublicKey(keys.governance))
      }),
    ),
  ),
  backup: reading(['"hasVault":true', '"hasGateway":true'], async (f) => {
    const backup = join('backups', readdirSync(join(f.folder, 'backups'))[0]!)
    const verified = await f.stele.json('backup', 'verify', backup, ...BACKUP_PASSPHRASE)
    return { verified, restored: omit(await restoreBackup(f, backup), 'folder', 'steps') }
  }),
}

export const ONLINE: Readings = {
  // First, because a client's first token adds it to the directory.
  staff: reading(['Kim Adler', 'Development system'], (f) => call(f, 'adler', 'listStaff')),
  'a used SMART assertion stays used': reading(['invalid_client', 'bearer'], async (f) => [
    pick(await requestToken(f, 'used'), 'error'),
    pick(await requestToken(f, 'new'), 'token_type', 'scope'),
  ]),
  // Before any reading adds to them.
  'audit trail': reading(['unconscious after a fall'], async (f) => {
    const { entries, warnings } = await f.sdk.listAudit((await f.person('ben')).client)
    const shown = stored(f, entries).map((entry) => ({
      ...pick(entry, 'height', 'timeMs', 'details', 'detailsState'),
      decision: entry.decision.decision,
      isProven: entry.bundle !== undefined,
    }))
    return { entries: shown, warnings }
  }),
  'search log': reading(['anonymous'], async (f) =>
    stored(f, (await f.as('weber', 'search log')).searches),
  ),
  emergency: reading(['unconscious after a fall'], (f) => f.as('weber', 'emergency reviews')),
  consents: reading(['HRESCH'], (f) => f.as('ana', 'consent list --all-hospitals')),
  directive: reading(['"deny"', '"namesAllergies":true'], async (f) =>
    (await f.as('ana', 'consent list --directives')).map(({ meaning, ...directive }) => ({
      ...directive,
      namesAllergies: meaning.join().includes('AllergyIntolerance'),
    })),
  ),
  guardians: reading(['"threshold":1'], async (f) => [
    await f.as('ben', 'guardian status'),
    await f.as('ana', 'guardian list'),
  ]),
  // Before the charts: it files the ClaimResponse, which the gateway may or may not have done yet.
  'claim at the provider': reading(['ANA-1001', '"patientShare"'], (f) =>
    call(f, 'adler', 'claim_show', { claim: f.notes.claims[0] }),
  ),
  'packs, for the patient': reading(['Silva', 'AllergyIntolerance'], (f) =>
    chartOf(f, 'ana', 'ana'),
  ),
  'packs, under consent and directive': reading(['Silva'], (f) =>
    chartOf(f, 'rao', '--subject ana@city-hospital'),
  ),
  'search index': reading(['Asthma', 'Diabetes'], async (f) => {
    const { client } = await f.person('rao')
    const { hits } = await f.sdk.search(client, { where: [{ type: ['Condition'] }], ...TREATMENT })
    return hits
      .map((hit) => omit(hit, 'request'))
      .sort((a, b) => Buffer.compare(Buffer.from(a.record), Buffer.from(b.record)))
  }),
  erasure: reading(['"all":true', '404'], async (f) => ({
    status: omit(
      await f.as('city-hospital', `patient erasures --subject ${f.notes.erased}`),
      'limits',
    ),
    found: await call(f, 'adler', 'findOwnPatients', { text: 'Bianchi' }),
    read: await f.fhir('GET', 'Observation/dario-weight').catch(({ status }) => status),
  })),
  aliases: reading(['Lindgren', '61.5', '62.5'], async (f) => [
    await get(f, 'Patient/cara'),
    ...resourcesOf(await get(f, 'Observation/cara-weight/_history')),
  ]),
  'a resent HL7 message does not undo a later one': reading(['4.7'], async (f) => {
    await sendResult(f, '4.1')
    const patient = 'patient.identifier=urn:stele:hl7v2:authority:City|cara'
    return resourcesOf(await get(f, `Observation?${patient}&code=2823-3`))
  }),
  export: reading(['penicillin'], async (f) => {
    const { transactionTime, output } = await get(f, f.notes.export)
    const file = await f.fhir('GET', new URL(output[0].url).pathname)
    return { transactionTime, lines: (await file.text()).trim().split('\n') }
  }),
  subscription: reading(['Birth weights', '3.4'], async (f) => {
    const path = `Subscription/${f.notes.subscription}`
    const before = await get(f, path)
    await using stack = new AsyncDisposableStack()
    const receiver = await startReceiver({ teardown: (close) => stack.defer(close) })
    const channel = { type: 'rest-hook', endpoint: receiver.url, payload: 'application/fhir+json' }
    await f.fhir('PUT', path, { ...before, status: 'requested', channel })
    await f.fhir('PUT', 'Observation/birth', weightOf('cara', 'birth', 3.4, '8339-4'))
    await waitUntil('a notification', async () => receiver.requests.length > 0)
    return { before, notified: JSON.parse(receiver.requests[0].body).valueQuantity }
  }),
  invitation: reading(['Eva Novotna'], async (f) => {
    const listed = await call(f, 'adler', 'listInvitations')
    const secret = { token: f.notes.invitation, birthDate: '1990-04-05' }
    const preview = await f.portal.previewInvitation(f.gateway(1), secret)
    const wallet = f.sdk.createWallet({ chain: (await f.person('adler')).client.chain.id })
    wallet.addRelation(1)
    await f.portal.redeemInvitation(f.gateway(1), secret, wallet.keys(0))
    const { patients } = await call(f, 'adler', 'findOwnPatients', { text: 'Novotna' })
    return { listed, preview, joined: patients.map((each) => pick(each, 'name', 'hasJoined')) }
  }),
  'portal wallet': reading(['Ana Silva'], async (f) => {
    const { client, at, wallet } = await f.person('ana')
    const seed = f.sdk.fromHex(f.sdk.exportWallet(wallet).relations[0].seed)
    return [
      await f.portal.recoverWallet(client, at, f.notes.recoveryCode),
      await f.portal.ownWalletCopy({ client, at, seed }),
    ]
  }),
  'access request': reading(['For your visit in April'], (f) =>
    call(f, 'ana', 'accessRequest_list'),
  ),
  'device series and spool': reading(['Watch', '150', ',73]', ',82]'], async (f) => {
    await call(f, 'ben', 'device_flush')
    const devices = await call(f, 'ben', 'device_list')
    return { devices, series: await f.as('ben', 'device series') }
  }),
  coins: reading(['7100', '900'], async (f) => [
    await f.as('ana', 'coin balance'),
    await f.as('ana', 'coin statement'),
    await call(f, 'adler', 'coin_statement'),
    await call(f, 'ana', 'coin_vouchers'),
  ]),
  'studies of the researcher': reading(['who-we-treat', 'Influenza', 'age,sex'], async (f) => {
    const { files } = await call(f, 'lindqvist', 'study_fetch', {
      study: 'who-we-treat',
      format: 'csv',
    })
    // The released columns must keep their bytes. Columns that restate them as numbers follow them.
    const manifest = files.find(({ name }) => name.endsWith('.manifest.json'))
    const { derived = [] } = JSON.parse(atob(manifest.base64))
    const appended = new RegExp(`(?:,\\w*){${derived.length}}(?=\r\n)`, 'g')
    const table = files
      .filter(({ name }) => name.endsWith('.csv'))
      .map(({ base64 }) => atob(base64).replaceAll(appended, ''))
    const { items } = await call(f, 'lindqvist', 'study_list')
    return { studies: items.map((study) => omit(study, 'message')), table }
  }),
  'studies of a site': reading(['who-we-treat', 'respiratory'], async (f) => {
    const { files } = await call(f, 'weber', 'study_export')
    return {
      offers: await call(f, 'weber', 'study_offers'),
      exported: files.map(({ name, base64 }) => [name, sha256(Buffer.from(base64, 'base64'))]),
      ana: await call(f, 'ana', 'study_mine'),
      ben: await call(f, 'ben', 'study_mine'),
    }
  }),
  trial: reading(['Morning light', '6.125'], async (f) => [
    await call(f, 'castellano', 'trial_show', { trial: 'SLEEP-2' }),
    await call(f, 'lindqvist', 'trial_data', { trial: 'SLEEP-2' }),
    await call(f, 'lindqvist', 'trial_report', { trial: 'SLEEP-2' }),
  ]),
  claims: reading(['ANA-1001', '"paid"', 'ANA-1002', '"adjudicated"'], async (f) => {
    const [paid, waiting] = f.notes.claims
    const bills = await call(f, 'ana', 'claim_own')
    const atPayer = await call(f, 'diaz', 'claim_show', { claim: paid })
    // Only the stored plan gives this amount.
    const decided = await f.as('diaz', 'claim adjudicate', waiting)
    return { bills, atPayer, decided: pick(decided, 'state', 'payable') }
  }),
  'drug shipment': reading(['Insulin 10 ml', 'glass in some vials', 'Ana Silva'], async (f) => [
    await call(f, 'adler', 'drug_trace', { code: DISPENSED_PACK }),
    await call(f, 'adler', 'drug_order_show', { number: ORDER }),
    await call(f, 'adler', 'drug_stock'),
    await call(f, 'adler', 'drug_recalls'),
  ]),
  credential: reading(['CREDENTIAL_REFUSED', 'issuerKey', '"hits":1'], async (f) => {
    const { client, at, wallet } = await f.person('lindqvist')
    const rao = await f.person('rao')
    const { sealKeys } = rao.wallet.account(0)
    const withOtherSecret = f.clientOf({ ...wallet.account(0), sealKeys })
    const second = await codeOf(f.credentials.renewCredentials(withOtherSecret, at))
    const search = 'search --type Observation --purpose HRESCH --limit 1 --anonymous'
    const { hits } = await f.as('lindqvist', search)
    const renewed = await f.credentials.renewCredentials(client, at)
    return { second, hits: hits.length, ...pick(renewed, 'issuerKey', 'openingKey') }
  }),
  'record proof': reading(['"years":18'], (f) =>
    f.stele.json('prove', 'verify', 'over-18.txt', '--challenge', 'challenge.txt', ...GENESIS),
  ),
  'genome and Beacon budget': reading(['"genomes":1', '"budgetLeft":9}'], async (f) => [
    await call(f, 'ben', 'genome_use'),
    await askBeacon(f, 1000),
  ]),
  // Last, because the custodian stays down.
  'key shares, without the custodian': reading(['Okafor'], async (f) => {
    await f.stopCustodian(1)
    return chartOf(f, 'rao', 'ben --type Patient Condition')
  }),
}
