// Plays several cases together, step by step, so that they share the costly steps: exports, the
// search of the stores, a restart of the gateway and a recovery of the custodian.
import assert from 'node:assert/strict'
import { grantConsent } from '../../client/index.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { poll } from '../../primitives/async/retry.ts'
import { eventually } from '../helpers/dev.ts'
import { enrolPhysician } from '../helpers/scenes/physician.ts'
import { settled } from '../helpers/time/settled.ts'
import { ORDINARY_CONSENT } from './closings.ts'
import { factOf, resourceOf } from './facts.ts'
import { KEEPER_LISTS, WARD_LISTS } from './lists.ts'
import { BULK_READERS, READERS, startExport } from './readers.ts'
import { searchSettled } from './stores.ts'
import { Story } from './story.ts'
import { Sightings, wordOf } from './words.ts'

/** Many cases then share each block. */
const CASES_AT_ONCE = 50
/** A doctor may have 32 emergencies without a review, and a case declares up to two. */
const CASES_PER_DOCTOR = 12
/**
 * Only ends a hang. The hospital's erasure waits for 20 seconds, and so may that of an original
 * after it. The custodian waits a minute more before it tries a failed chart again.
 */
const DESTRUCTION_MS_MAX = 240_000
/** For a reader of hospital 2 that need not get the controls. */
const PARTIAL_READER = { party: 'hospital', shows: () => false }

/**
 * The readers that notice a new record. Her hospital's system reads everything, so where a closing
 * binds that system too, the readers that get less have nothing to add.
 */
const wholeChartReaders = (story) =>
  story.binds({ party: 'keeper' })
    ? ['$everything', "her hospital's system"]
    : ['$everything', 'the application', 'break-glass']

/**
 * The readers that ask before the closing, which also fills the gateways' caches. The others prove
 * afterwards that they work, by getting the controls. All ask if the closing has come already, if it
 * leaves no control open, and in some cases besides.
 */
function firstReaders({ closing, plan }) {
  if (closing.isBeforehand || closing.reach === 'chart' || plan.isThorough)
    return Object.keys(READERS)
  return closing.binds.includes('system')
    ? ['$everything', 'the application']
    : ['the application', 'break-glass']
}

const unbroken = (stories) => stories.filter(({ isBroken }) => !isBroken)

function forEach(stories, when, step) {
  return forEachBounded(unbroken(stories), CASES_AT_ONCE, async (story) => {
    try {
      await step(story, when)
    } catch (error) {
      story.isBroken = true
      story.faults.push(`${when}: ${error.stack} ${JSON.stringify(error.details ?? '')}`)
    }
  })
}

function judge(stories, when, name, reader, seen) {
  for (const story of unbroken(stories))
    if (story.binds(reader)) story.judge(when, name, reader, seen)
}

async function lookInBulk(scene, stories, when, readers = BULK_READERS) {
  for (const [name, reader] of Object.entries(readers))
    judge(stories, when, name, reader, await reader.read(scene, stories))
}

/** Destruction may wait for the clock, so this searches again until that of the `awaited` is done. */
export async function lookInStores({ searchStores }, stories, when, awaited = unbroken(stories)) {
  const deadline = performance.now() + DESTRUCTION_MS_MAX
  const isClean = (seen) => awaited.every((story) => story.faultsInStores(seen).length === 0)
  const seen = await poll(() => searchSettled(searchStores, unbroken(stories)), {
    until: (found) => isClean(found) || performance.now() > deadline,
    pauseMs: 5_000,
  })
  for (const story of unbroken(stories))
    story.faults.push(...story.faultsInStores(seen).map((fault) => `${when}: ${fault}`))
  return seen
}

/** Subscribes hospital 2 to documents. The result ends that, and returns what was delivered. */
async function subscribe(scene) {
  const { receiver } = scene
  const { id, client, tags } = await scene.enrolPatient()
  await grantConsent(client, ORDINARY_CONSENT, tags)
  const { json } = await scene.ok(2, 'POST', 'Subscription', {
    resourceType: 'Subscription',
    status: 'requested',
    reason: 'New documents',
    criteria: 'DocumentReference',
    channel: { type: 'rest-hook', endpoint: receiver.url, payload: 'application/fhir+json' },
  })
  return async () => {
    // Notifications come in the order of the ledger, so this letter comes last.
    const last = factOf('letter', wordOf(id))
    const time = new Date().toISOString()
    await scene.ok(1, 'POST', last.type, resourceOf({ time }, last, `Patient/${id}`))
    const seen = new Sightings()
    await eventually(async () => {
      for (const { body } of receiver.requests.splice(0)) seen.add('a notification', body)
      return seen.placesOf(last.word).length
    }, Boolean)
    await scene.ok(2, 'DELETE', `Subscription/${json.id}`)
    return seen
  }
}

async function plantAndClose(scene, stories) {
  await forEach(stories, 'planted', async (story, when) => {
    await story.plant()
    await story.look(when, firstReaders(story))
  })
  await lookInBulk(scene, stories, 'planted', WARD_LISTS)
  const earlier = await startExport(scene, 2, stories)
  judge(stories, 'planted', 'an export', BULK_READERS['an export'], await earlier.download())
  // This export stays at her hospital's gateway, where her erasure must reach it.
  const leaving = unbroken(stories).filter(({ erasesChart }) => erasesChart)
  const kept = leaving.length > 0 ? await startExport(scene, 1, leaving) : undefined
  const open = stories.filter(({ isClosed }) => !isClosed)
  const stored = await lookInStores(scene, open, 'planted')
  for (const { fact } of leaving)
    assert.match(String(stored.placesOf(fact.word)), /export/, "the gateway's stores are searched")

  await forEach(open, 'closed', async (story, when) => {
    await story.close()
    // The copies may then arrive before the custodian has learnt of the closing.
    if (story.plan.isHasty) await story.sendAgain('sent again at once', 1)
    await story.look(story.plan.isHasty ? 'sent again at once' : when)
  })
  await lookInBulk(scene, stories, 'closed', WARD_LISTS)
  judge(stories, 'closed', 'an earlier export', PARTIAL_READER, await earlier.download())
  await earlier.remove()
  // A start does what the hourly sweep does, and empties the gateway's memory.
  await scene.net.reopenGateway(1)
  await lookInStores(scene, stories, 'closed')
  await kept?.remove()
}

async function sendAgain(scene, stories) {
  const unsubscribe = await subscribe(scene)
  await forEach(stories, 'sent again', async (story, when) => {
    await story.sendAgain(when, 2)
    await story.look(when, wholeChartReaders(story))
  })
  judge(stories, 'sent again', 'a subscription', PARTIAL_READER, await unsubscribe())
  await lookInBulk(scene, stories, 'sent again')
  await settled()
  await lookInBulk(scene, stories, 'sent again, and settled', WARD_LISTS)
}

/** Returns the stories, with their faults. */
export async function playRound(whole, plans, { withRecovery, onProgress }) {
  // Polls then leave out the earlier rounds.
  const scene = { ...whole, since: new Date().toISOString() }
  const stories = []
  let doctor
  for (const [at, plan] of plans.entries()) {
    if (at % CASES_PER_DOCTOR === 0) doctor = (await enrolPhysician(scene.net, 2)).client
    stories.push(new Story(scene, plan, doctor))
  }
  await forEachBounded(stories, CASES_AT_ONCE, (story) => story.enrol())
  onProgress('planting and closing')
  await plantAndClose(scene, stories)
  onProgress('sending again')
  await sendAgain(scene, stories)

  if (withRecovery) {
    onProgress('recovering the custodian')
    await scene.recoverCustodian()
    const keptOut = stories.filter(({ closing }) => closing.keepsOut)
    await forEach(keptOut, 'sent after a recovery', async (story, when) => {
      await story.sendAgain(when, 3)
      await story.look(when, wholeChartReaders(story))
    })
  }
  await lookInBulk(scene, stories, 'before new care', KEEPER_LISTS)
  const erased = stories.filter(({ erasesChart }) => erasesChart)
  await forEach(erased, 'after new care', async (story, when) => {
    await story.giveNewCare(when)
    await story.sendAgain(when, 4)
    await story.look(when, ["her hospital's system"])
  })
  const sound = stories.filter(({ faults }) => faults.length === 0)
  await lookInStores(scene, stories, 'at the end', sound)
  const reversible = stories.filter(({ closing }) => closing.undo !== undefined)
  await forEach(reversible, 'undone', (story, when) => story.undo(when))
  return stories
}
