/** Counts each week once it is over, until the budget is spent. */
import { setTimeout as sleep } from 'node:timers/promises'
import { askAggregate } from '../../../client/actions/ask-aggregate.ts'
import type { Client } from '../../../client/create-client.ts'
import { causeOf } from '../../../client/failed-call.ts'
import { provenStanding } from '../../../client/portal/standing.ts'
import type { StudySeries } from '../client/study-types.ts'
import { definitionForm } from '../../../contracts/anonymization/definition-forms.ts'
import { totalAggregate } from '../../../datasets/federated/aggregates.ts'
import { definitionOf, millionths } from '../datasets/definition.ts'
import { studyError } from '../datasets/errors.ts'
import { queryOf, weekOf, weeksPaid } from '../datasets/series.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import type { SteleError } from '../../../primitives/error.ts'
import { CallerAccounts } from '../../../gateway/auth/accounts.ts'
import { defineVersion } from './studies-contract.ts'
import type { Run } from './run.ts'
import type { Requested } from './stores.ts'

type Week = StudySeries['weeks'][number]

/** A timer does not count the time in which the machine sleeps. */
const CLOCK_CHECK_MS = 3_600_000

/** Waits for the next week and counts it. Throws `STUDY_BUDGET_SPENT` instead, at the end. */
export async function countNextWeek(run: Run, requested: Requested): Promise<Week> {
  const { context, study, signal } = run
  const { id, offer, weeks } = requested
  const series = study.series!
  const spent = (): SteleError =>
    studyError(
      'STUDY_BUDGET_SPENT',
      `its privacy budget of ${series.budget} is spent after ${weeks.length} weekly counts; further weeks need a new request, and new approvals`,
    )
  if (weeks.length >= weeksPaid(series)) throw spent()
  const week = weeks.length + 1
  const { since, dueMs } = weekOf(series, week)
  if (week === 1) {
    run.waitFrom(requested.run!.startedMs)
    await run.awaitApprovals(offer)
  }
  run.activity = `The week from ${since} will be counted on ${new Date(dueMs).toISOString().slice(0, 10)}.`
  while (Date.now() < dueMs)
    await sleep(Math.min(dueMs - Date.now(), CLOCK_CHECK_MS), undefined, { signal })

  run.waitFrom(Date.now())
  run.activity = `The sites are counting the week from ${since}.`
  const asker = await askerOf(run, requested)
  await defineVersion(context, requested, week)
  await run.askAll(study.sites, 'contribute', { study: id, week })
  // The ledger charges for a week once, however often it is asked for.
  const { request } = await askAggregate(asker, {
    dataset: fromHex(id),
    version: week,
    purpose: study.purpose,
    query: queryOf(study),
    mechanism: 'laplace',
    epsilon: millionths(series.epsilon),
  }).catch((error: unknown) => {
    if (causeOf(error) === 'BUDGET_EXHAUSTED') throw spent()
    if (causeOf(error) !== 'QUERY_NOT_PERMITTED') throw error
    throw studyError('STUDY_DENIED', "the consortium's policy does not allow this role and purpose")
  })
  await run.askAll(study.sites, 'answer', { study: id, week, request: toHex(request) })
  const { client } = context.institution
  const { secretKey, publicKey } = client.signer().sealKeys!
  const form = definitionForm(definitionOf(study))
  const { counts } = await totalAggregate(client, request, form, secretKey, publicKey)
  return { start: since, counts: counts.map((count) => (count === null ? null : Number(count))) }
}

/** The series has an account of its own, which keeps the researcher's role while they keep it. */
async function askerOf({ context, study }: Run, { id, offer, role }: Requested): Promise<Client> {
  const standing = await provenStanding(context.institution.client, fromHex(offer.requester))
  if (standing?.suspended !== false || standing.role !== role)
    throw studyError('STUDY_DENIED', `the person who set it up no longer has the role ${role}`)
  const profile = { id: `series ${id}`, name: `Weekly count ${study.name}`, role }
  return context.service(CallerAccounts).clientOf({ ...profile, kind: 'service', readBack: false })
}
