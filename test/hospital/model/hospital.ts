// A seeded hospital. This folder imports nothing from the product, and its truth follows from what
// happened to the patients, never from the messages or their order of arrival.
import { SeededRandom } from '../../helpers/raft-random.ts'
import { CLINICS } from './clinics.ts'
import { DISPENSARY } from './dispensary.ts'
import { FINDINGS } from './findings.ts'
import { LABORATORY } from './laboratory.ts'
import { MICROBIOLOGY } from './microbiology.ts'
import { NOTES } from './notes.ts'
import { ORDERS } from './orders.ts'
import { PLOTS } from './plots.ts'
import { RADIOLOGY } from './radiology.ts'
import { REGISTRATION } from './registration.ts'
import { RESULTS } from './results.ts'
import { Story } from './story.ts'
import { WARDS } from './wards.ts'

/** So that even the shortest run has a summary to check. */
const SAMPLES = {
  'later scan': FINDINGS['later scan'],
  'isolates renumbered': MICROBIOLOGY['isolates renumbered'],
  'drug dispensed and stopped': DISPENSARY['drug dispensed and stopped'],
  isolation: REGISTRATION.isolation,
}
const BASICS = { ...RESULTS, ...WARDS, ...SAMPLES }
const EPISODES = {
  ...BASICS,
  ...ORDERS,
  ...LABORATORY,
  ...RADIOLOGY,
  ...CLINICS,
  ...FINDINGS,
  ...MICROBIOLOGY,
  ...DISPENSARY,
  ...NOTES,
  ...REGISTRATION,
}
/** What even the shortest run has. */
export const BASIC_EVENTS = [...Object.keys(PLOTS), ...Object.keys(BASICS)]
export const EPISODE_NAMES = Object.keys(EPISODES)
export const EVENTS = [...Object.keys(PLOTS), ...EPISODE_NAMES]
const STORY_MESSAGES_MAX = 75
const OPEN_EPISODES_MAX = 3
const LONG_STAYS = 3

/** Deals the basic episodes, and from then on every episode once before any comes again. */
function* deal(random) {
  for (let episodes = BASICS; ; episodes = EPISODES) {
    const deck = Object.keys(episodes)
    while (deck.length > 0) yield deck.splice(random.below(deck.length), 1)[0]
  }
}

/** Interleaves episodes, for about `length` messages in all. */
function careOf(story, deck, length) {
  const { random, messages } = story
  const open = []
  let due = 0
  function advance(at = random.below(open.length)) {
    if (open[at].next().done) open.splice(at, 1)
  }
  function begin(patient) {
    const name = deck.next().value
    story.events.push(name)
    advance(open.push(EPISODES[name](story, patient)) - 1)
  }
  return {
    give(share, ...patients) {
      const until = messages.length + due + share * length
      while (messages.length < until) {
        if (random.below(OPEN_EPISODES_MAX) < open.length) advance()
        else begin(random.pick(patients))
      }
      due = until - messages.length
    },
    finish() {
      while (open.length > 0) advance()
    },
  }
}

/** Endless stories of one episode each, with ever new habits and delays. */
export function* shortStories(seed, episode) {
  const random = new SeededRandom(seed)
  for (let number = 1; ; number++) {
    const story = new Story(number, random)
    story.events.push(episode)
    for (const _ of EPISODES[episode](story, story.register())) story.tick()
    yield story
  }
}

/** Whole stories, with at least `messages` messages and every basic event. */
export function simulate(seed, messages) {
  const random = new SeededRandom(seed)
  const deck = deal(random)
  const plots = Object.keys(PLOTS)
  const length = Math.min(STORY_MESSAGES_MAX, Math.ceil(messages / plots.length / 2))
  const stories = []
  const seen = new Set()
  for (let count = 0; count < messages || !BASIC_EVENTS.every((each) => seen.has(each));) {
    const plot = plots[stories.length % plots.length]
    const story = new Story(stories.length + 1, random)
    // A story is sent in order, so a longer stay would keep one connection busy after the others.
    const isLong = stories.length < LONG_STAYS * plots.length
    const readings = Math.max(8, isLong ? Math.floor(messages / 50) : 0)
    const care = { ...careOf(story, deck, length), readings }
    story.events.push(plot)
    PLOTS[plot](story, care)
    care.finish()
    stories.push(story)
    count += story.messages.length
    for (const event of story.events) seen.add(event)
  }
  return stories
}
