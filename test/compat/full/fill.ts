/** The steps that fill the fixture of 0.2.0. Each uses the released command line or package. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { exportJWK, generateKeyPair } from 'jose'
import { createSigner } from '../../../primitives/signature.ts'
import { waitUntil } from '../network.ts'
import { MEMBERS, type Fixture } from './open.ts'
import { askBeacon, BACKUP_PASSPHRASE, DISPENSED_PACK, GTIN, ORDER } from './requests.ts'
import { requestToken, sendResult, weightOf } from './requests.ts'

/** `examples` is that folder of the released checkout. */
export type Step = (fixture: Fixture, examples: string) => Promise<void>

/** After the dates in the sample records, and far from the midnight at which credentials renew. */
export const START = '2026-03-10T09:00:00Z'
export const UP_FLAGS = ['--features', '--volunteers', '3']

/** Adds a SMART client, and starts the network. */
async function laboratory(f: Fixture): Promise<void> {
  const { publicKey, privateKey } = await generateKeyPair('ES384', { extractable: true })
  f.notes.labKey = await exportJWK(privateKey)
  f.write(`${MEMBERS[0]}/lab.json`, JSON.stringify({ keys: [await exportJWK(publicKey)] }))
  f.stele.configure(`${MEMBERS[0]}/gateway.yaml`, {
    'clients.1': { id: 'lab', name: 'Laboratory', keys: 'lab.json', scopes: 'system/*.rs' },
  })
  await f.start()
}

async function charts(f: Fixture): Promise<void> {
  for (const [id, family] of [
    ['cara', 'Lindgren'],
    ['dario', 'Bianchi'],
  ]) {
    const identifier = [{ system: 'urn:oid:2.999.1', value: id }]
    const patient = { resourceType: 'Patient', id, identifier, name: [{ family }] }
    await f.fhir('PUT', `Patient/${id}`, patient)
    await f.fhir('PUT', `Observation/${id}-weight`, weightOf(id, `${id}-weight`, 61.5))
  }
  await f.fhir('PUT', 'Observation/cara-weight', weightOf('cara', 'cara-weight', 62.5))
  const ana = await f.person('ana')
  await f.fhir('POST', 'Condition', {
    resourceType: 'Condition',
    subject: { reference: `Patient/${ana.id}` },
    code: { coding: [{ system: 'http://snomed.info/sct', code: '6142004' }] },
    onsetDateTime: '2026-01-07',
  })
  await sendResult(f, '4.1')
  await sendResult(f, '4.7')
}

async function erasure(f: Fixture): Promise<void> {
  const adler = await f.person('adler')
  const { patients } = await adler.call('findOwnPatients', { text: 'Bianchi' })
  f.notes.erased = patients[0].account
  await f.as('city-hospital', `patient erase --subject ${f.notes.erased} --yes --wait 120`)
}

async function consents(f: Fixture): Promise<void> {
  const research = '--member 1 --purpose HRESCH --purpose PUBHLTH --action export --class research'
  await f.as('ana', `consent grant ${research} --days 365`)
  await f.as('ana', 'consent grant --account rao --purpose TREAT --days 365')
  await f.as('ana', 'consent deny --account rao --type AllergyIntolerance')
  await f.as('ben', 'consent grant --account rao --purpose TREAT --days 365')
  await f.as('ben', 'consent anonymous --role researcher --purpose HRESCH --days 365')
}

async function family(f: Fixture): Promise<void> {
  await f.as('ben', 'guardian name ana --threshold 1')
  await f.as('ana', 'guardian accept ben')
  await f.as('castellano', 'emergency open ben --reason', 'unconscious after a fall')
}

async function portal(f: Fixture): Promise<void> {
  const [adler, ana, rao] = await Promise.all(['adler', 'ana', 'rao'].map((name) => f.person(name)))
  const invitee = { kind: 'patient', name: 'Eva Novotna', birthDate: '1990-04-05' }
  const { link } = await f.portal.createInvitation(adler.client, adler.at, invitee)
  f.notes.invitation = f.portal.parsePortalLink(link).token

  f.notes.recoveryCode = f.portal.newRecoveryCode()
  const recovery = { code: f.notes.recoveryCode, generation: 1 }
  const wallet = f.sdk.exportWallet(ana.wallet)
  const owner = { client: ana.client, at: ana.at, seed: f.sdk.fromHex(wallet.relations[0].seed) }
  await f.portal.putWalletCopy(owner, { wallet, name: 'Ana Silva', recovery }, 0)

  const terms = { purpose: 'TREAT', days: 30, message: 'For your visit in April' }
  const identifier = { value: 'MRN-1001' }
  await f.portal.sendAccessRequest(rao.client, ana.at, { identifier, ...terms })
  await waitUntil('the request', async () => (await ana.call('accessRequest_list')).items[0])
}

export async function devices(f: Fixture): Promise<void> {
  const [ben, rao] = await Promise.all([f.person('ben'), f.person('rao')])
  const signer = createSigner(crypto.getRandomValues(new Uint8Array(32)))
  const key = f.sdk.toHex(signer.publicKey)
  await f.portal.registerDevice(ben.client, ben.at, { key, label: 'Watch' })
  const measure = 'heart-rate'
  await f.portal.setAlertRule(ben.client, ben.at, { measure, carer: rao.id, above: 150 })
  const send = (day: string, values: number[]) => {
    const times = values.map((_, i) => Date.parse(day) + 60_000 * i)
    const points = values.map((value, i) => [times[i], times[i], value])
    const to = { chain: f.sdk.toHex(ben.client.chain.id), member: 1 }
    return f.portal.sendBatch(
      ben.at,
      f.portal.signBatch(signer, to, { measure, source: '', points }),
    )
  }
  await send('2026-03-08', [71, 72, 73])
  await f.portal.flushDevices(ben.client, ben.at)
  // This batch stays in the gateway's spool.
  await send('2026-03-09', [81, 82])
}

export async function coins(f: Fixture): Promise<void> {
  const { address } = await f.as('ana', 'coin address')
  await f.as('city-hospital', `coin institution confirm-fee ${address}`)
  await f.as('ana', 'coin hold lakeside-clinic 900 --reference visit-1 --service', 'eye test')
  for (const member of ['city-hospital', 'north-university']) {
    const purchase = `confirm-purchase ${member} 50000 --reference ${member}-1`
    await f.as('city-hospital', `coin institution ${purchase}`)
  }
}

/** A table with a reward and a weekly series, both finished. Ben opts out of the table. */
async function studies(f: Fixture, examples: string): Promise<void> {
  const table = ['who-we-treat', 'payments/rewarded-study.yaml', ['weber', 'moreau']] as const
  const series = ['respiratory', 'study/respiratory.yaml', ['weber', 'moreau', 'novak']] as const
  for (const [name, file, stewards] of [table, series]) {
    await f.as('lindqvist', 'study request', join(examples, file))
    for (const steward of stewards) {
      const { call } = await f.person(steward)
      await waitUntil(`the offer of ${name}`, async () =>
        (await call('study_offers')).items.some(({ study }) => study.name === name),
      )
      await call('study_decide', { study: name, approve: true })
    }
    const { call } = await f.person('lindqvist')
    await waitUntil(name, async () => {
      const status = await call('study_status', { study: name })
      assert.notEqual(status.state, 'failed', status.message)
      return status.state !== 'running'
    })
  }
  await f.as('ben', 'study opt-out who-we-treat')
}

async function trial(f: Fixture, examples: string): Promise<void> {
  await f.as('lindqvist', 'trial register', join(examples, 'trial/protocol.yaml'))
  await f.as('castellano', 'trial invite SLEEP-2 MRN-1002')
  const { wallet } = await f.person('ana')
  const client = f.clientOf(wallet.account(1))
  const at = f.gateway(3)
  await f.portal.consentToTrial(client, at, (await f.portal.listOwnTrials(client, at))[0])
  const { call } = await f.person('castellano')
  const entry = { form: 'week-1', visitMs: Date.now(), values: { hours: '6.125' } }
  await call('trial_entry', { trial: 'SLEEP-2', patient: 'MRN-1002', ...entry })
  await f.as('lindqvist', 'trial lock SLEEP-2')
}

/** The first claim is paid. The second waits for the payer. */
export async function claims(f: Fixture, examples: string): Promise<void> {
  const visit = readFileSync(join(examples, 'claims/ana.837'), 'utf8')
  f.notes.claims = []
  for (const [number, service, charge] of [
    ['ANA-1001', '99213', 125],
    ['ANA-1002', '83036', 35.5],
  ]) {
    const line = `LX*1~\nSV1*HC:${service}*${charge}*UN*1***1~\nDTP*472*D8*20250824~\nSE*24`
    const text = visit.replace('ANA-1001*172.5', `${number}*${charge}`)
    f.write('visit.837', text.replace(/LX\*1~.*SE\*30/s, line))
    const { results } = await f.as('adler', 'claim submit visit.837')
    f.notes.claims.push(results[0].claim.id)
  }
  await f.as('diaz', 'claim plan', join(examples, 'claims/plan.yaml'))
  await f.as('ana', 'claim allow --payer north-university')
  await f.as('diaz', 'claim adjudicate', f.notes.claims[0])
  await f.as('diaz', 'claim pay', f.notes.claims[0])
}

/** Insulin goes from the manufacturer through the wholesaler to Ana, and its lot is recalled. */
async function drugs(f: Fixture, examples: string): Promise<void> {
  const file = (name: string) => join(examples, `drugs/${name}.jsonld`)
  await f.as('lindqvist', `drug product ${GTIN} --celsius 2..8`, 'Insulin 10 ml')
  await f.as('lindqvist', 'drug capture', file('1-manufacturer'))
  const terms = `--seller st-brigid --gtin ${GTIN} --quantity 3 --amount 90`
  await f.as('adler', `drug order place ${ORDER} ${terms}`)
  const config = f.node.loadCustodianConfig(join(f.folder, 'st-brigid/custodian.yaml'))
  const wholesaler = await f.node.openInstitution(config, f.read('st-brigid/passphrase').trim())
  const document = readFileSync(file('2-wholesaler'), 'utf8')
  await f.portal.captureEvents(wholesaler.client, f.gateway(3), { document })
  await wholesaler.close()
  await f.as('adler', 'drug capture', file('3-pharmacy'))
  await f.as('adler', `drug dispense ${DISPENSED_PACK} ana`)
  await f.as('adler', `drug level 9521001000000 ${GTIN} 2`)
  await f.as('lindqvist', `drug recall ${GTIN} LOT-A --reason`, 'glass in some vials')
}

async function credentials(f: Fixture): Promise<void> {
  await f.as('adler', 'credential replace-keys')
  await f.as('lindqvist', 'search --type Observation --purpose HRESCH --limit 1 --anonymous')
  f.write('challenge.txt', await f.stele.run('prove', 'challenge', 'over', '18'))
  await f.as('ana', 'prove make --challenge challenge.txt --out over-18.txt')
}

async function genome(f: Fixture): Promise<void> {
  const header = '#CHROM POS ID REF ALT QUAL FILTER INFO FORMAT ben'
  const rows = [header, 'chr2 1001 . G C . PASS . GT 0/1', 'chr2 2001 . G C . PASS . GT 1/1']
  const table = rows.join('\n').replaceAll(' ', '\t')
  f.write('ben.vcf', `##fileformat=VCFv4.2\n##reference=GRCh38\n${table}\n`)
  await f.as('city-hospital', 'genome put ben.vcf --subject ben --limits GRU')
  const ben = await f.person('ben')
  await waitUntil('the genome', async () => (await ben.call('genome_use')).genomes === 1)
  for (const start of [1000, 2000]) await askBeacon(f, start)
}

async function feeds(f: Fixture): Promise<void> {
  // No record has this code, so nothing is ever sent to this endpoint.
  const subscription = await f.fhir('POST', 'Subscription', {
    resourceType: 'Subscription',
    status: 'requested',
    reason: 'Birth weights',
    criteria: 'Observation?code=http://loinc.org|8339-4',
    channel: { type: 'rest-hook', endpoint: `${f.gateway(1).fhir}/unused` },
  })
  f.notes.subscription = (await subscription.json()).id
  const async = { prefer: 'respond-async', accept: 'application/fhir+json' }
  const started = await f.fhir('GET', '$export?_type=AllergyIntolerance', undefined, async)
  f.notes.export = new URL(started.headers.get('content-location')!).pathname
  await waitUntil('the export', async () => (await f.fhir('GET', f.notes.export)).status === 200)
}

async function files(f: Fixture): Promise<void> {
  const ben = await f.person('ben')
  const { entries } = await f.sdk.listAudit(ben.client)
  const request = f.sdk.toHex(entries[0].decision.request)
  await f.stele.run('tx', 'receipt', request, '--out', 'receipt.json')
  await f.as('ben', `proof --transaction ${request} --out proof.json`)
  f.write('backup.pass', 'made-up passphrase of the backup\n')
  const config = ['--config', 'city-hospital/config.yaml']
  await f.stele.json('backup', ...config, '--to', 'backups', ...BACKUP_PASSPHRASE)
}

/** Last, because the gateway forgets an assertion after five minutes. */
async function usedAssertion(f: Fixture): Promise<void> {
  assert.ok((await requestToken(f, 'used')).access_token)
}

export const STEPS: readonly Step[] = [
  laboratory,
  charts,
  erasure,
  consents,
  family,
  portal,
  devices,
  coins,
  studies,
  trial,
  claims,
  drugs,
  credentials,
  genome,
  feeds,
  files,
  usedAssertion,
]
