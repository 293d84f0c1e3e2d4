// What the screens say and decide in the variants of a life, in Chromium with no network.
// life-variants.long.test.ts checks the answers that a real network gives. STELE_LIFE_ONLY is a
// pattern that chooses cases by their titles.
import t from 'tap'
import { APPOINTING } from './family-screens/appointing.ts'
import { COLLEAGUES } from './family-screens/colleagues.ts'
import { startGivenPortal } from './family-screens/given-portal.ts'
import { HELPING } from './family-screens/helping.ts'
import { HOME_NEWS } from './family-screens/home-news.ts'
import { JOINING } from './family-screens/joining.ts'
import { LIMITED } from './family-screens/limited.ts'
import { LOST_PHONES } from './family-screens/lost-phones.ts'
import { MAIL } from './family-screens/mail.ts'
import { ON_PAPER } from './family-screens/on-paper.ts'
import { TRAIL_AND_COPY } from './family-screens/trail-and-copy.ts'

const CASES = {
  ...APPOINTING,
  ...JOINING,
  ...HELPING,
  ...LIMITED,
  ...LOST_PHONES,
  ...COLLEAGUES,
  ...ON_PAPER,
  ...TRAIL_AND_COPY,
  ...MAIL,
  ...HOME_NEWS,
}

const only = new RegExp(process.env['STELE_LIFE_ONLY'] ?? '')

t.setTimeout(0)
const play = await startGivenPortal(t)
for (const [title, work] of Object.entries(CASES).filter(([each]) => only.test(each)))
  await t.test(title, { timeout: 600_000 }, (t) => play(t, work))
