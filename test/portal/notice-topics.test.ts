// Home keeps the notice of an emergency until she has seen it, and names everyone whom the implicit policy admits.
import { registerHooks } from 'node:module'
import t from 'tap'
import { nextSteps } from '../../client/notices/next-steps.ts'
import { text as cardsEs } from '../../portal/text/es/home-cards.ts'
import { wardWords as wardWordsEs } from '../../portal/text/es/ward-words.ts'
import { text as cards } from '../../portal/text/home-cards.ts'
import { wardWords } from '../../portal/text/ward-words.ts'

// The portal imports the SDK by its name, which would otherwise lead to the last build.
const BYTES = import.meta.resolve('../../primitives/bytes.ts')
const hooks = registerHooks({
  resolve: (name, context, next) => next(name === 'stele' ? BYTES : name, context),
})
const { topicOf } = await import('../../portal/home/notice-topics.ts')
hooks.deregister()

const DAY_MS = 86_400_000
const [HER, CONTACT, CLINICIAN, EMERGENCY] = [1, 2, 3, 4].map((n) => Uint8Array.of(n))

/** The topic of an emergency's notice, some days after it was declared. */
function topicAfter(days, { isReviewed, account = HER }) {
  const event = { emergency: EMERGENCY, clinician: CLINICIAN }
  const declared = { kind: 'emergency.declared', account, subject: HER, event, timeMs: 0 }
  const notices = isReviewed ? [declared, { ...declared, kind: 'emergency.reviewed' }] : [declared]
  const next = nextSteps(notices, days * DAY_MS).get(declared) ?? null
  return topicOf({ ...declared, next }, days * DAY_MS)
}

t.test('a review does not hide an emergency from the patient', async (t) => {
  t.equal(topicAfter(2, { isReviewed: true }), 'emergency')
  t.equal(topicAfter(90, { isReviewed: true }), 'earlier')
  t.equal(topicAfter(90, { isReviewed: false }), 'emergency')
  t.equal(topicAfter(2, { isReviewed: true, account: CONTACT }), undefined, 'it is not his own')
})

t.test('the consent rule names the readers at other hospitals', async (t) => {
  const ward = { name: 'Ana', level: 'V', isRestricted: false }
  for (const { rule } of [cards, wardWords(ward).homeCards]) {
    t.match(rule.forCare, 'Care staff at any hospital')
    t.match(rule.forAll, 'staff and systems of any hospital')
  }
  for (const { rule } of [cardsEs, wardWordsEs(ward).homeCards]) {
    t.match(rule.forCare, 'personal de salud de cualquier hospital')
    t.match(rule.forAll, 'personal y los sistemas de cualquier hospital')
  }
})
