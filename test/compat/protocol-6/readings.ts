/**
 * Uses everything in the fixture of release 0.6.0, under the rules in `../full/reading.ts`. The
 * readings pin what is stored. They leave out what 0.6.0 has made of it wrongly, such as the zone of
 * a time without an offset, or the labels of Spanish records.
 */
import type { Fixture } from '../full/open.ts'
import { call, codeOf, pick, reading, resourcesOf, type Readings } from '../full/reading.ts'
import * as earlier from '../full/readings.ts'
import { weightOf } from '../full/requests.ts'
import { waitUntil } from '../network.ts'
import { get, readChart, valuesIn } from '../protocol-3/requests.ts'
import { clinicalNames, messageIds } from '../protocol-4/readings.ts'
import { READER } from '../protocol-4/requests.ts'
import { POTASSIUM } from '../protocol-5/messages.ts'
import { ONLINE as OF_EARLIER_RELEASE } from '../protocol-5/readings.ts'
import { waitForEmptyQueue } from '../protocol-5/requests.ts'
import { ERASED, findErasable } from './erased.ts'
import * as messages from './messages.ts'
import { atPrunedNode, attachedBytes, GUEST, ingest, LONG_CHART_CODE, OUTAGE } from './requests.ts'
import { send, sendAsGuest, sharer, SPANISH, SUBCODE } from './requests.ts'

const ownChart = async (f: Fixture, name: string) => (await readChart(f, name, name)).resources

const ofType = (resources, type: string) =>
  resources.filter(({ resourceType }) => resourceType === type)

/** Lists the results with their notes, by rising value. */
const resultsIn = (resources) =>
  ofType(resources, 'Observation')
    .map(({ valueQuantity: { value }, note = [] }) => ({
      value,
      notes: note.map(({ text }) => text),
    }))
    .sort((a, b) => a.value - b.value)

const recordIds = (resources): string[] =>
  ofType(resources, 'Observation')
    .map(({ record }) => record)
    .sort()

const findPatients = async (f: Fixture, text: string) =>
  (await call(f, 'adler', 'findOwnPatients', { text })).patients

const claimFacts = (claim) =>
  pick(claim, 'id', 'state', 'replaces', 'replacedBy', 'payable', 'paidBefore', 'payment')

export const OFFLINE: Readings = pick(earlier.OFFLINE, 'a data folder replays', 'snapshot')

export const ONLINE: Readings = {
  // This comes first, so that the recovery's delay of ten seconds passes during the other readings.
  ...pick(OF_EARLIER_RELEASE, 'a recovery is open'),
  'queued messages are charted once': reading(
    ['[4.3,5.7]', '["FIRST","NEXT"]', 'Sam Muñoz', messages.NOTE],
    async (f) => {
      await waitForEmptyQueue(f)
      const resources = await ownChart(f, 'quincy')
      const [{ name, account }] = await findPatients(f, 'nell')
      return {
        potassium: valuesIn(resources, POTASSIUM),
        originals: messageIds(resources),
        newcomer: name,
        results: resultsIn(resourcesOf(await get(f, 1, `Observation?patient=${account}`))),
      }
    },
  ),
  "an outage's read enters the trail": reading(
    [OUTAGE.reason, '"isFlagged":false', '"reviews":1'],
    async (f) => {
      const { client } = await f.person('ana', OUTAGE.relation)
      let reads
      await waitUntil('the report', async () => {
        reads = (await f.sdk.listAudit(client)).entries.filter(({ outage }) => outage)
        return reads.length > 0 && reads.every(({ details }) => details)
      })
      const { emergencies } = await f.emergency.listEmergencies(client)
      return {
        reads: reads
          .map(({ timeMs, details, decision, outage: { isFlagged } }) => ({
            ...pick(decision, 'requester', 'decision', 'purpose'),
            ...{ timeMs, details, isFlagged },
          }))
          .sort((a, b) => a.timeMs - b.timeMs),
        declared: emergencies.map((each) => pick(each, 'clinician', 'sinceMs', 'full')),
        reviews: emergencies.filter(({ reportedMs }) => reportedMs !== undefined).length,
      }
    },
  ),
  'a pruned node answers': reading(['BLOCK_PRUNED', '"isProven":true'], async (f) => {
    const client = atPrunedNode(f, (await f.person('ben')).client)
    const { entries } = await f.sdk.listAudit(client)
    return {
      firstBlock: await codeOf(f.sdk.getBlock(client, { height: 1 })),
      trail: entries
        .filter(({ timeMs }) => timeMs <= f.notes.stoppedMs)
        .map(({ timeMs, decision, bundle }) => ({
          ...pick(decision, 'request', 'requester', 'decision'),
          ...{ timeMs, isProven: Boolean(bundle) },
        })),
    }
  }),
  'a held message is decided': reading(
    ['MISTYPED', '"value":4.2', '"value":6.8', messages.NOTE],
    async (f) => {
      const { client, at } = await f.person('adler')
      const held = async () =>
        (await f.portal.listHeldMessages(client, at)).items.filter(({ controlId }) =>
          ['MISTYPED', 'BEHIND'].includes(controlId),
        )
      const [item] = await held()
      const { patient, candidates } = await f.portal.getHeldMessage(client, at, item.id)
      const [{ account }] = candidates
      await f.portal.decideHeldMessage(client, at, item.id, { choice: 'patient', account })
      await waitUntil('the decision', async () => (await held()).length === 0)
      const results = resultsIn(await ownChart(f, 'hedy'))
      return { ...pick(item, 'id', 'controlId', 'heldAtMs'), patient, account, results }
    },
  ),
  'local times, Windows-1252 and a table': reading(
    ['"value":4.1', '"value":6.9', messages.NOTE, '"asSent":[true,true,true,true]'],
    async (f) => {
      const resources = await ownChart(f, 'tess')
      const originals = ofType(resources, 'DocumentReference').map(attachedBytes)
      const sent = [...messages.WITHOUT_OFFSET, messages.IN_WINDOWS_1252, messages.ALLERGY_IN_TABLE]
      return {
        results: resultsIn(resources),
        records: recordIds(resources),
        asSent: sent.map((each) => originals.some((original) => original.equals(each))),
      }
    },
  ),
  'a resent message or document makes no second record': reading(['"originals":4'], async (f) => {
    await send(f, ...messages.WITHOUT_OFFSET)
    await ingest(f, messages.ALLERGY_IN_TABLE)
    const resources = await ownChart(f, 'tess')
    return {
      records: recordIds(resources),
      originals: ofType(resources, 'DocumentReference').length,
    }
  }),
  'Spanish records': reading(['Metadona', '"shared":["Asma"]'], async (f) => ({
    own: clinicalNames(await ownChart(f, 'ines')),
    shared: clinicalNames((await readChart(f, 'rao', 'ines')).resources).filter(
      (name) => ![SPANISH.open, SPANISH.medicine, SUBCODE.display].includes(name),
    ),
  })),
  'a refusal at one of two hospitals': reading(['"deny"'], async (f) => {
    const directives = await f.sdk.listDirectives((await f.person('ana')).client)
    return directives.map((each) => pick(each, 'id', 'status', 'terms'))
  }),
  'a sharing and its annex': reading(
    ['"annex":"', '"letters":["Included letter"]', 'ACCESS_DENIED'],
    async (f) => {
      const her = await sharer(f, 'nora')
      const [group] = (await f.portal.listSharing(her)).groups
      const [{ copies, choices }] = group.terms
      const { resources } = await readChart(f, 'rao', 'nora')
      await f.portal.stopSharing(her, group)
      return {
        copies: copies.map(({ consent, annex }) => ({ consent: consent.id, annex: annex.id })),
        included: choices.included,
        letters: ofType(resources, 'DocumentReference').map(({ description }) => description),
        onceStopped: await codeOf(readChart(f, 'rao', 'nora')),
      }
    },
  ),
  'a replaced claim': reading(['"cancelled"', '"paidBefore"', '"paid"'], async (f) => {
    const { original, replacement } = f.notes.claims
    const show = async (claim: string) =>
      claimFacts(await call(f, 'adler', 'claim_show', { claim }))
    return {
      original: await show(original),
      replacement: await show(replacement),
      rest: pick(await f.as('diaz', 'claim pay', replacement), 'state', 'payable'),
    }
  }),
  "a guest's doctor and system": reading(['[58.5,59.5]'], async (f) => {
    await sendAsGuest(f, 59.5)
    return valuesIn((await readChart(f, 'reed', 'gwen')).resources, GUEST.code)
  }),
  "a review's note": reading(['ambulance report'], async (f) => {
    const { client, at } = await f.person('weber')
    return f.portal.getReviewNote(client, at, f.sdk.fromHex(f.notes.emergency))
  }),
  "a keeper's index": reading(['"values":[77,76]', '"values":[78,77]'], async (f) => {
    const { lena } = f.notes.accounts
    async function newest(member: number) {
      const found = await get(f, member, `Observation?patient=${lena}&_sort=-date&_count=2`)
      const values = resourcesOf(found).map(({ valueQuantity }) => valueQuantity.value)
      return { total: found.total, values }
    }
    const stored = await newest(READER)
    const weight = weightOf('lena', 'lena-new', 78, LONG_CHART_CODE)
    await f.fhir('PUT', 'Observation/lena-new', { ...weight, effectiveDateTime: '2027-01-05' })
    return { stored, extended: await newest(1) }
  }),
  "a sensor's and a tracker's imports": reading([',71]', ',63.9]', '"energy"'], (f) =>
    f.as('ben', 'device series'),
  ),
  'erased records stay out': reading(['"HL7 v2":[]', '"kept":["asthma"]'], async (f) => {
    for (const { send, value } of Object.values(ERASED)) await send(f, value)
    const conditions = await get(f, 1, `Condition?patient=${f.notes.accounts.erin}`)
    return { found: await findErasable(f), kept: clinicalNames(resourcesOf(conditions)) }
  }),
  'an erased patient stays out': reading(['"found":[]'], async (f) => {
    await send(f, messages.OF_ERASED_PATIENT)
    return { found: await findPatients(f, 'eva') }
  }),
  ...pick(OF_EARLIER_RELEASE, 'the recovery completes'),
}
