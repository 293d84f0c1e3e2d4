// When the search keys are dealt again, and when a planned change may go ahead.
import t from 'tap'
import { judgeDealing } from '../../../custodian/search/key-survey.ts'

const FOUR = [1, 2, 3, 4]
const FIVE = [...FOUR, 5]
const row = { holders: FOUR, dealing: { number: 2, threshold: 3 } }
const target = { voters: FOUR, awaited: FOUR, recipients: 'planned' }
const state = { voters: FIVE, answering: FIVE, holding: FOUR, target }
const judge = (changes, number = 2) =>
  judgeDealing(row, { ...state, ...changes }, { number, recipients: 'planned' })

t.match(judge({}), { isDue: false, isReady: true }, 'the leaving node needs no shares')
t.match(judge({}, 1), { isDue: true, isReady: false }, 'the recipients of this dealing are unknown')
t.match(judge({ holding: [1, 2, 3] }), { isDue: true, isReady: false }, 'a holder lost its shares')

const away = { answering: [1, 2, 3, 5], holding: [1, 2, 3] }
t.match(judge(away), { isDue: false, isReady: false }, 'a node that stays is away')
t.ok(judge({ ...away, target: { ...target, awaited: [1, 2, 3] } }).isReady, 'its risk is accepted')

const cancelled = judge({ target: { ...target, recipients: 'present' } })
t.ok(cancelled.isDue, 'a cancelled replacement leaves the same voters, and needs a dealing too')
t.notOk(cancelled.helps(FOUR, 'planned'), 'a dealing by an outdated proof is not registered')
