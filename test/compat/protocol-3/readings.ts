/** Uses everything in the fixture of release 0.3.0, under the rules in `../full/reading.ts`. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '../fixture.ts'
import { MEMBERS, type Fixture } from '../full/open.ts'
import { omit, pick, reading, resourcesOf, stored, type Readings } from '../full/reading.ts'
import { OFFLINE as OF_EARLIER_RELEASE, restoreBackup } from '../full/readings.ts'
import { BACKUP_PASSPHRASE, weightOf } from '../full/requests.ts'
import { waitUntil } from '../network.ts'
import { CODES, erase, get, holderSets, openLink, PASSCODE, readChart } from './requests.ts'
import { refresh, STORES, valuesAt, valuesIn } from './requests.ts'

const statusAt = (f: Fixture, member: number, path: string) =>
  f.fhirAt(member, 'GET', path).then(
    ({ status }) => status,
    ({ status }) => status,
  )

/** The same readings for the gateway with a folder and the one with a database. */
function gatewayReadings(store: string, { member, name, relation }): Readings {
  const weight = `${60.5 + member}`
  return {
    [`${store}: a client's id`]: reading([weight], (f) => get(f, member, 'Observation/home')),
    [`${store}: application`]: reading([weight, 'invalid_grant'], async (f) => {
      const { spent, current } = f.notes.refreshTokens[member]
      const token = await refresh(f, member, current)
      const headers = { authorization: `Bearer ${token.access_token}` }
      return {
        token: pick(token, 'scope', 'patient'),
        values: await valuesAt(f, member, token.patient, CODES.weight, headers),
        spent: pick(await refresh(f, member, spent), 'error'),
      }
    }),
    [`${store}: health link`]: reading([weight, '"wrongPasscodes":1', 'Dr Ito'], async (f) => {
      const { client, at } = await f.person(name, relation)
      const listed = await f.portal.listHealthLinks(client, at)
      return {
        listed: listed.map((each) => omit(each, 'link')),
        handedOut: await openLink(f, member, f.notes.links[member], PASSCODE),
        shownAgain: await openLink(f, member, listed[0].link, PASSCODE),
      }
    }),
  }
}

/** These come first, while the network is stopped. */
export const OFFLINE: Readings = {
  // Both also check the audit archive.
  ...pick(OF_EARLIER_RELEASE, 'a data folder replays', 'snapshot'),
  'a series of backups restores': reading(['"hasGateway":true', '"sound":true'], async (f) => {
    const verified = await f.stele.json('backup', 'verify', 'backups', ...BACKUP_PASSPHRASE)
    const restored = await restoreBackup(f, 'backups')
    return {
      verified,
      restored: omit(restored, 'folder', 'steps'),
      replayed: pick(await f.stele.json('verify', '--data', 'restored'), 'sound', 'blocks'),
    }
  }),
  // A series that could not be read would be followed by a full backup.
  'the schedule continues that series': reading(['["full","incr","incr"]'], async (f) => {
    await f.stele.json('backup', 'run', '--once', '--config', `${MEMBERS[0]}/config.yaml`)
    const names = readdirSync(join(f.folder, 'backups'))
    return names.sort().map((name) => name.split('-').at(-1))
  }),
}

export const ONLINE: Readings = {
  // Before any reading adds to it.
  'archived trail': reading(['"isArchived":true', 'follow-up', '"deny"'], async (f) => {
    const { entries, warnings } = await f.sdk.listAudit((await f.person('ben')).client)
    const shown = stored(f, entries).map((entry) => ({
      ...pick(entry, 'height', 'timeMs', 'details', 'detailsState'),
      decision: entry.decision.decision,
      isProven: entry.bundle !== undefined,
      isArchived: entry.timeMs <= f.notes.firstDayEndMs,
    }))
    return { entries: shown, warnings }
  }),
  'volumes and a compacted pack': reading(['[70,71,', ',103]', '"missing":[]'], async (f) => {
    const { resources, missing, faults } = await readChart(f, 'rao', 'ben')
    const texts = resources.map((resource) => JSON.stringify(resource)).sort()
    return {
      stored: pick(f.notes, 'volumes', 'compactedPack'),
      count: resources.length,
      sha256: sha256(Buffer.from(texts.join('\n'))),
      values: valuesIn(resources, CODES.compacted),
      missing,
      faults,
    }
  }),
  'compacted records are corrected and erased': reading(['[71.5,72,', 'true'], async (f) => {
    const { id } = await f.person('ben')
    await f.fhir('PUT', 'Observation/day-1', weightOf(id, 'day-1', 71.5, CODES.compacted))
    const { resources } = await readChart(f, 'ben', 'ben')
    const { record } = resources.find((each) => valuesIn([each], CODES.compacted)[0] === 70)
    const history = resourcesOf(await get(f, 1, 'Observation/day-1/_history'))
    return {
      history: valuesIn(history, CODES.compacted),
      isErased: await erase(f, 'ben', record),
      values: await valuesAt(f, 1, id, CODES.compacted),
    }
  }),
  merge: reading(['Kim Adler', 'replaced-by', '[55.5,56.5]', '[55.5]'], async (f) => {
    const { client, at } = await f.person('adler')
    const { from, into } = f.notes.merge
    const merged = {
      listed: await f.portal.listPatientMerges(client, at),
      link: (await get(f, 1, `Patient/${from}`)).link,
      values: await valuesAt(f, 1, into, CODES.weight),
    }
    await f.portal.unmergePatients(client, at, f.notes.merge)
    return { merged, undone: await valuesAt(f, 1, into, CODES.weight) }
  }),
  'held message': reading(['Okonkwo', '"behind":1', '[4.1,4.2,4.3]'], async (f) => {
    const { client, at } = await f.person('adler')
    const held = () => f.portal.listHeldMessages(client, at)
    const { total, items } = await held()
    const shown = await f.portal.getHeldMessage(client, at, items[0].id)
    const [{ account }] = shown.candidates
    const before = await valuesAt(f, 1, account, CODES.held)
    await f.portal.decideHeldMessage(client, at, items[0].id, { choice: 'patient', account })
    await waitUntil('the queue to empty', async () => (await held()).total === 0)
    const after = await valuesAt(f, 1, account, CODES.held)
    return { total, items: items.map((each) => omit(each, 'reason')), shown, before, after }
  }),
  ...gatewayReadings('folder', STORES.folder),
  ...gatewayReadings('database', STORES.database),
  // It reads no original, and not the erased letter's Binary: a later release may close them.
  'closed records': reading(['"erased":[]', '"refused":[]', '[139.25]', 'Medlar'], async (f) => {
    const { patient, erasedLetter, keptLetter } = f.notes.closed
    return {
      stored: f.notes.closed,
      erased: await valuesAt(f, 2, patient, CODES.erased),
      refused: await valuesAt(f, 2, patient, CODES.refused),
      kept: await valuesAt(f, 2, patient, CODES.kept),
      forHerself: valuesIn((await readChart(f, 'ana', 'ana')).resources, CODES.refused),
      erasedLetter: await statusAt(f, 2, erasedLetter.reference),
      keptLetter: atob((await get(f, 2, keptLetter.binary.reference)).data),
    }
  }),
  // Last, because a node and the custodian stay down. The pack then needs the new share of node 4.
  'a pack with three holders is repaired': reading(['[68.25]', '"missing":[]'], async (f) => {
    await waitUntil('the repair', async () => (await holderSets(f)).join(' ') === '1,2,3,4')
    await f.stopCustodian(1)
    await f.stopNode(3)
    const { resources, missing } = await readChart(f, 'rao', 'ben')
    return { stored: f.notes.holderSets, values: valuesIn(resources, CODES.threeHolders), missing }
  }),
}
