// The ways out. `read` returns where each word was seen. A reader belongs to a party, which a
// closing binds or not, and must get every open fact unless `shows` says otherwise.
import assert from 'node:assert/strict'
import { breakGlass, extendBreakGlass } from '../../client/actions/emergency/break-glass.ts'
import { fetchHits, search } from '../../client/actions/search.ts'
import { openHealthLink, parseHealthLink } from '../../client/health-links/open.ts'
import * as stele from '../../client/index.ts'
import { createHealthLink, findOwnPatients, ordinaryResources } from '../../main/sdk/portal.ts'
import { ipsOfChart, partOfChart } from '../../client/summary/index.ts'
import { flushIndex } from '../../institution/ingest/flush-index.ts'
import { eventually } from '../helpers/dev.ts'
import { askAboutChart } from './keeper.ts'
import { isPolled, listsOf, readLists, typesIn, WARD_LISTS } from './lists.ts'
import { askForNews } from './news.ts'
import { Sightings } from './words.ts'

const details = { who: 'Dr Lind', device: 'ward', reason: 'Found unconscious' }
const TREATMENT = { purpose: 'TREAT', details }

/** A denial is an empty chart. Any other failure must not pass for one. */
async function unlessDenied(reading) {
  try {
    const { resources, missing } = await reading
    assert.deepEqual(
      missing.filter(({ code }) => code !== 'CLIENT_ACCESS_DENIED'),
      [],
    )
    return resources
  } catch (error) {
    if (error.code === 'CLIENT_ACCESS_DENIED' || error.details?.result === 'CHART_ERASED') return []
    throw error
  }
}

function inChart(resources, seen = new Sightings()) {
  for (const { descriptor, bytes = '' } of resources) {
    seen.add(descriptor.resourceType, bytes)
    seen.add(`the descriptor of ${descriptor.resourceType}`, JSON.stringify(descriptor))
  }
  return seen
}

export const ownChart = ({ patient: { client, subject } }) =>
  unlessDenied(stele.readChart(client, { subject, purpose: 'PATRQT', details }))

async function getAll({ net }, member, paths, headers) {
  const seen = new Sightings()
  for (const path of paths) {
    const { status, text, json } = await net.fhir(member, 'GET', path, undefined, headers)
    assert.ok([200, 401, 403, 404, 410].includes(status), `${path}: ${status} ${text}`)
    const place = path.replaceAll(/[\da-f]{64}/g, 'ID')
    const { entry = [], ...rest } = json ?? { text }
    assert.ok(!rest.link?.some(({ relation }) => relation === 'next'), `${path} has more pages`)
    seen.add(place, JSON.stringify(rest))
    for (const each of entry)
      seen.add(`${each.resource?.resourceType} in ${place}`, JSON.stringify(each))
  }
  return seen
}

const everything = ({ account }) => [`Patient/${account}/$everything`]
const namesOf = (records) => records.map(({ type, record }) => `${type}/${record}`)

const searches = (story) => [...typesIn(story)].map((type) => `${type}?patient=${story.account}`)

/** A system of hospital 2, at that hospital's gateway. */
const system = (covers, pathsOf, shows, more = {}) => ({
  party: 'system',
  covers,
  shows,
  async read(scene, story) {
    const token = story.systemScope && (await scene.system.signIn(story.systemScope))
    return getAll(scene, 2, pathsOf(story), { ...token, ...more })
  },
})

/** A summary leaves out documents and old results. */
const isSummarized = ({ kind }) => kind === 'allergy' || kind === 'problem'

/** The other accounts with her record number. A message may have made one after her erasure. */
export async function newAccountsOf({ office, portal }, { number, patient }) {
  const found = await findOwnPatients(office, portal, number)
  return found.map(({ account }) => account).filter((account) => account !== patient.id)
}

export const READERS = {
  $everything: system(['GET /fhir/Patient/:id/$everything'], everything),
  reads: system(['GET /fhir/:type/:id'], ({ records }) =>
    namesOf(records).flatMap((name) => [...new Set([name, name.replace('Composition', 'Bundle')])]),
  ),
  downloads: system(
    ['GET /fhir/:type/:id'],
    ({ records }) => namesOf(records.filter(({ type }) => type === 'Binary')),
    ({ word }, { records }) =>
      records.some(({ type, words }) => type === 'Binary' && words.has(word)),
    { accept: 'application/pdf' },
  ),
  history: system(
    ['GET /fhir/:type/:id/_history', 'GET /fhir/:type/:id/_history/:version'],
    ({ holders }) => namesOf(holders).flatMap((name) => [`${name}/_history`, `${name}/_history/1`]),
    (fact, story) => fact === story.fact,
  ),
  searches: system(['GET /fhir/:type'], searches),
  operations: system(
    [
      'GET /fhir/Patient/:id/:type',
      'GET /fhir/DocumentReference/$docref',
      'GET /fhir/Observation/$lastn',
    ],
    ({ account, fact }) => [
      `Patient/${account}/${fact.type}?_include=*&_revinclude=*`,
      `DocumentReference/$docref?patient=${account}`,
      `Observation/$lastn?patient=${account}`,
    ],
    ({ kind }) => kind === 'result',
  ),
  $summary: system(
    ['GET /fhir/Patient/:id/$summary'],
    ({ account }) => [`Patient/${account}/$summary`],
    // A summary needs the scopes of all its types.
    (fact, { systemScope }) => isSummarized(fact) && systemScope === undefined,
  ),
  'the SDK': {
    party: 'hospital',
    covers: [
      'access.requestChart',
      'access.requestVolume',
      'volume_next',
      'chart_shares',
      'chart_entries',
    ],
    async read(_scene, { doctor, account }) {
      const input = { subject: stele.fromHex(account), ...TREATMENT }
      return inChart(await unlessDenied(stele.readChart(doctor, input)))
    },
  },
  // A request that names only an original must still be judged by the records made from it.
  'the SDK, by record': {
    party: 'hospital',
    covers: ['access.requestChart'],
    shows: (fact, story) => fact === story.fact,
    async read(_scene, { doctor, holders }) {
      const seen = new Sightings()
      for (const { hit } of holders)
        inChart(await unlessDenied(fetchHits(doctor, { hits: [hit], ...TREATMENT })), seen)
      return seen
    },
  },
  "the keeper's answers": {
    party: 'hospital',
    covers: ['keeper_ask', 'keeper_questions', 'keeper_judge', 'keeper_answer'],
    async read(scene, story) {
      const input = { subject: stele.fromHex(story.account), ...TREATMENT }
      const opened = await unlessDenied(stele.readChart(story.doctor, input))
      return askAboutChart(scene, story, input, opened)
    },
  },
  'marks and counts of news': {
    party: 'hospital',
    covers: ['chart_news', 'chart_newRecords'],
    // A file or a drug is no news by itself. The test of rereading checks that a moved record is.
    shows: (fact, story) => !fact.isInPart && (fact === story.allergy || !story.route.moves),
    async read(_scene, story) {
      const input = { subject: stele.fromHex(story.account), ...TREATMENT }
      return askForNews(story, input, await unlessDenied(stele.readChart(story.doctor, input)))
    },
  },
  'the application': {
    party: 'application',
    covers: ['GET /fhir/:type'],
    read(scene, story) {
      const more = story.isClosed ? [...searches(story), ...namesOf(story.holders)] : []
      return getAll(scene, 1, [...everything(story), ...more], story.application)
    },
  },
  "the application's lists": {
    party: 'application',
    covers: ['GET /fhir/:type/_history'],
    shows: isPolled,
    read: (scene, story) => readLists(scene, listsOf(scene, [story]), story.application),
  },
  // With its usual token, the ward asks once for all stories.
  "the ward's lists with a narrow token": {
    party: 'system',
    covers: [],
    shows: (fact, { systemScope }) => systemScope !== undefined && isPolled(fact),
    async read(scene, story) {
      if (story.systemScope === undefined) return new Sightings()
      return readLists(scene, listsOf(scene, [story]), await scene.ward.signIn(story.systemScope))
    },
  },
  'break-glass': {
    party: 'emergency',
    covers: ['emergency.declare', 'emergency.extend'],
    async read(_scene, { doctor, account }) {
      const input = { subjects: [stele.fromHex(account)], details }
      const seen = inChart(await unlessDenied(breakGlass(doctor, input)))
      return inChart(await unlessDenied(extendBreakGlass(doctor, input)), seen)
    },
  },
  // A link is a copy, which a refusal or a new level does not reach, so she makes a new one.
  'a health link': {
    party: 'link',
    covers: ['healthLink_create', 'POST /shl/:id', 'GET /shl/files/:id'],
    shows: isSummarized,
    async read({ portal }, story) {
      const { client } = story.patient
      const passcode = 'blue heron'
      const all = await ownChart(story)
      if (all.length > 0) {
        const ordinary = partOfChart(all, await ordinaryResources([client], all))
        const bundle = ipsOfChart(ordinary, { nowMs: Date.now() })
        const input = { bundle, passcode, validMs: 3_600_000 }
        story.link = parseHealthLink((await createHealthLink(client, portal, input)).link)
      }
      const opening = openHealthLink(story.link, { recipient: details.who, passcode })
      const files = await opening.catch((error) => {
        if (error.code !== 'HEALTH_LINK_ENDED') throw error
        return []
      })
      return new Sightings().add('the summary', Buffer.concat(files))
    },
  },
  "her hospital's system": {
    party: 'keeper',
    covers: [],
    read: (scene, story) => getAll(scene, 1, everything(story)),
  },
  'the patient': {
    party: 'patient',
    covers: [],
    read: async (_scene, story) => inChart(await ownChart(story)),
  },
}

/** Exports the stories' charts at one gateway. The files can be downloaded many times. */
export async function startExport(scene, member, stories) {
  const parameter = stories.map(({ account }) => ({
    name: 'patient',
    valueReference: { reference: `Patient/${account}` },
  }))
  const request = ['Patient/$export', { resourceType: 'Parameters', parameter }]
  const started = await scene.ok(member, 'POST', ...request, { prefer: 'respond-async' })
  const location = started.headers.get('content-location')
  const { json } = await eventually(
    () => scene.ok(member, 'GET', location),
    ({ status }) => status === 200,
  )
  async function download() {
    const seen = new Sightings()
    for (const { type, url } of [...json.output, ...json.error])
      seen.add(type, (await scene.ok(member, 'GET', url)).text)
    return seen
  }
  return { download, remove: () => scene.ok(member, 'DELETE', location) }
}

/** These readers ask once for all the stories of a round. */
export const BULK_READERS = {
  ...WARD_LISTS,
  'an export': {
    party: 'hospital',
    covers: [
      'POST /fhir/Patient/$export',
      'GET /fhir/_export/:id',
      'GET /fhir/_export/:id/:file',
      'DELETE /fhir/_export/:id',
    ],
    async read(scene, stories) {
      const { download, remove } = await startExport(scene, 2, stories)
      return download().finally(remove)
    },
  },
  'a search across patients': {
    party: 'hospital',
    covers: ['search.request', 'search_evaluate', 'search_lookup', 'access.requestHit'],
    // The search is by date, and files, drugs and some letters have none.
    shows: ({ isInPart, date }, { time }) => !isInPart && date?.startsWith(time.slice(0, 10)),
    async read({ net }, stories) {
      assert.deepEqual(await flushIndex(net.institution(1).door), [])
      const { doctor } = stories[0]
      const days = { since: stories[0].time.slice(0, 10), until: stories.at(-1).time.slice(0, 10) }
      const { hits } = await search(doctor, { ...days, hospitals: [1], limit: 5000, ...TREATMENT })
      const seen = new Sightings().add('a hit', JSON.stringify(hits.map((hit) => hit.descriptor)))
      return inChart(await unlessDenied(fetchHits(doctor, { hits, ...TREATMENT })), seen)
    },
  },
}
