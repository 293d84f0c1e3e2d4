// The ways out that name no patient: the list of patients, worklists, scans and polls. They cover a
// gateway's own patients, so hospital 1 has a ward system that reads only by consent.
import assert from 'node:assert/strict'
import { eventually } from '../helpers/dev.ts'
import { Sightings } from './words.ts'

const WORKLISTS = {
  Encounter: ({ ward }) => ['status=onleave', 'date=lt2000', `location=${ward}`],
  Appointment: ({ doctor }) => ['date=lt2000', `practitioner=${doctor}`],
  Task: ({ doctor }) => ['status=ready', `owner=${doctor}`],
}

export const typesIn = ({ facts, controls, records }) =>
  new Set([...facts, ...controls, ...records].map(({ type }) => type)).add('DocumentReference')

const worklists = ({ providers }, type) =>
  WORKLISTS[type]?.(providers).map((query) => `${type}?${query}`) ?? []
const polls = ({ since }, type) => [`${type}?_lastUpdated=ge${since}`]
// No index has the tags, so the gateway opens each record.
const scans = ({ since }, type) => [`${type}?_lastUpdated=ge${since}&_tag:not=unused`]
const histories = ({ since }, type) => [`${type}/_history?_since=${since}`]

/** A list of Medications is one of the catalogue, which belongs to no patient. */
export function listsOf(scene, stories, kinds = [worklists, polls, histories]) {
  const types = new Set(stories.flatMap((story) => [...typesIn(story)]))
  types.delete('Medication')
  return kinds.flatMap((pathsOf) => [...types].flatMap((type) => pathsOf(scene, type)))
}
export const isPolled = ({ kind, isInPart }) => !(kind === 'prescription' && isInPart)

async function* pagesOf({ net }, path, token) {
  for (let url = `${path}&_count=20`; url;) {
    // A recovered custodian must first build its lookup again, and lists of patients have a rate.
    const { status, text, json } = await eventually(
      () => net.fhir(1, 'GET', url, undefined, token),
      (answer) => answer.status !== 503 && answer.status !== 429,
    )
    assert.ok([200, 401, 403].includes(status), `${path}: ${status} ${text}`)
    yield text
    url = json.link?.find(({ relation }) => relation === 'next')?.url
  }
}

export async function readLists(scene, paths, token, readPages = pagesOf) {
  const seen = new Sightings()
  for (const path of paths)
    for await (const text of readPages(scene, path, token)) seen.add(path, text)
  return seen
}

/** A count carries no word, so it must equal the number of records whose words were looked at. */
async function* countedPagesOf(scene, path, token) {
  const readPages = (more) => Array.fromAsync(pagesOf(scene, path + more, token))
  async function readAndCount() {
    const pages = await readPages('')
    const [counted] = await readPages('&_summary=count')
    const entries = pages.flatMap((text) => JSON.parse(text).entry ?? [])
    const served = entries.filter(({ search }) => search.mode === 'match').length
    return { pages, served, total: JSON.parse(counted).total }
  }
  let answer = await readAndCount()
  // An erasure may take effect between the two requests.
  for (let retries = 2; retries > 0 && answer.total !== answer.served; retries--) {
    yield* answer.pages
    answer = await readAndCount()
  }
  assert.equal(answer.total, answer.served, `${path} counts other records than it serves`)
  yield* answer.pages
}

function listReaders(party, whose, signIn) {
  const ofRecords = (kind, route, shows, readPages) => ({
    party,
    covers: [route],
    shows,
    read: async (scene, stories) =>
      readLists(scene, listsOf(scene, stories, [kind]), await signIn(scene), readPages),
  })
  const ofPatients = {
    party,
    covers: ['GET /fhir/:type'],
    // A Patient has no code.
    shows: (fact, story) =>
      fact === story.allergy && !(story.isClosed && story.closing.closesParts),
    // Her allergy closes only with her whole chart, so its word stands for her place on the list.
    async read(scene, stories) {
      const seen = new Sightings()
      for await (const text of countedPagesOf(scene, 'Patient?', await signIn(scene)))
        for (const { patient, number, allergy } of stories)
          if (text.includes(patient.id) || text.includes(`"${number}"`))
            seen.add('her Patient', allergy.word)
      return seen
    },
  }
  return {
    [`the patients ${whose}`]: ofPatients,
    [`a worklist ${whose}`]: ofRecords(
      worklists,
      'GET /fhir/:type',
      ({ type }) => type in WORKLISTS,
    ),
    [`a poll ${whose}`]: ofRecords(polls, 'GET /fhir/:type', isPolled, countedPagesOf),
    [`a scan ${whose}`]: ofRecords(scans, 'GET /fhir/:type', isPolled),
    [`a history ${whose}`]: ofRecords(histories, 'GET /fhir/:type/_history', isPolled),
  }
}

/** These readers ask once for all the stories of a round. */
export const WARD_LISTS = listReaders('hospital', 'of the ward', ({ ward }) => ward.signIn())
export const KEEPER_LISTS = listReaders('keeper', "of her hospital's system", () => ({}))
