// In an outage, the gateway counts each clinician's different lookups by the day.
import t from 'tap'
import { LookupBudget, LOOKUPS_PER_DAY } from '../../gateway/portal/outage/lookup-budget.ts'
import { DAY_MS } from '../../primitives/time.ts'

const budget = new LookupBudget()
const numbers = Array.from({ length: LOOKUPS_PER_DAY }, (_, n) => `number ${n}`)
t.ok(numbers.every((number) => budget.spend('rao', number, DAY_MS)))
t.notOk(budget.spend('rao', 'one more', 2 * DAY_MS - 1))
t.notOk(budget.spend('rao', 'one more', 0), 'a clock that goes back gives no new day')
t.ok(budget.spend('rao', numbers[0], DAY_MS), 'a repeat is free')
t.ok(budget.spend('castellano', 'one more', DAY_MS), 'each clinician has her own')
t.ok(budget.spend('rao', 'one more', 2 * DAY_MS), 'the next day')
