/** Takes a table from the approvals to its acceptance. After a restart it runs again from the top. */
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { StudyTable } from '../client/study-types.ts'
import { documentHash, readDocument } from '../../../contracts/anonymization/document.ts'
import { releases, type Release } from '../../../contracts/anonymization/tables.ts'
import { selectionFile } from '../../../datasets/federated/selection.ts'
import { NO_MEASUREMENT } from '../datasets/columns.ts'
import { studyError } from '../datasets/errors.ts'
import { findingsOf } from '../datasets/findings.ts'
import { demandLevelFits } from '../datasets/level.ts'
import { consentHint } from '../datasets/unread.ts'
import { labellerOf } from '../../../gateway/core/labeller.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import { institutionsOf } from '../../../gateway/core/addresses.ts'
import { unpack } from './files.ts'
import { awaitLedger } from './studies-contract.ts'
import { demandRewardAllowed, lockReward, settleReward } from './rewards.ts'
import type { Run } from './run.ts'
import type { Results } from './steps.ts'
import { fromBase64, studyFiles, type Requested } from './stores.ts'

const ROUND_PAUSE_MS = { first: 1_000, longest: 3_600_000 }

export async function makeTable(run: Run, requested: Requested): Promise<StudyTable> {
  const { id: study, offer, tables } = requested
  const { sites, privacy } = run.study
  const request = requested.run!.request!
  run.waitFrom(requested.run!.startedMs)
  demandRewardAllowed(run.context, run.study)
  await run.awaitApprovals(offer)
  await lockReward(run.context, run.study, request)

  run.activity = 'The sites are selecting consenting patients and building their rows.'
  const selected = await run.askAll(sites, 'select', { study, request })
  const selections = selected.map(({ selection }) => selection)
  const patients = selections.flatMap((each) => unpack(selectionFile, each).persons).length
  if (patients < privacy.k)
    throw studyError(
      'STUDY_COHORT_SMALL',
      `fewer than k = ${privacy.k} consenting patients are in the cohort${consentHint(run.study)}`,
    )

  run.activity = 'The sites are computing the table.'
  let computed: readonly Results['compute'][] = sites.length > 1 ? selected : []
  while (computed.some(({ isComputed }) => !isComputed)) {
    run.demandTimeLeft()
    const attempt = randomBytes(32).toString('hex')
    computed = await run.askAll(sites, 'compute', { study, request, attempt })
  }
  const [claimed] = await run.askAll(sites.slice(0, 1), 'claim', { study, request, selections })
  const { release, document } = claimed!

  const found = await haveAttested(run, study, claimed!)
  const isOwn = toHex(found.request) === request
  if (!isOwn || !equalBytes(documentHash(fromBase64(document)), found.document))
    throw studyError('STUDY_TERMS_DIFFER', 'the first site sent another table than it claimed')
  if (found.state !== 'accepted')
    throw studyError('STUDY_NOT_ACCEPTED', `the members left the table ${found.state}`)
  await (await studyFiles(run.context, 'document')).put(release, document)
  const { payload } = readDocument(fromBase64(document)).release
  const columnsOfOnly = (only: string): string[] =>
    payload.filter(({ values }) => values.every((value) => value === only)).map(({ name }) => name)
  const given = selected.flatMap(({ findings }) => findings ?? [])
  if (given.length === sites.length) {
    const unread = demandLevelFits(run.study, labellerOf(run.context))
    const findings = findingsOf(run.study, given, columnsOfOnly('no'), unread)
    await (await studyFiles(run.context, 'findings')).put(release, findings)
  }
  if (run.study.reward !== undefined) await settleReward(run.context, request)
  const { rows, classes, smallestClass } = found.figures
  const timeMs = Number(found.timeMs)
  const emptyColumns = columnsOfOnly(NO_MEASUREMENT)
  return { number: tables.length + 1, release, timeMs, rows, classes, smallestClass, emptyColumns }
}

/** Goes round again if another table of the same patients is accepted in the meantime. */
async function haveAttested(run: Run, study: string, claimed: Results['claim']): Promise<Release> {
  const { context, signal } = run
  const { sites } = run.study
  const members = institutionsOf(context).flatMap(({ member, portal }) => (portal ? [member] : []))
  const read = (): Promise<Release> =>
    awaitLedger(context, (reader) => reader.get(releases, fromHex(claimed.release)))

  for (
    let pauseMs = ROUND_PAUSE_MS.first;
    ;
    pauseMs = Math.min(2 * pauseMs, ROUND_PAUSE_MS.longest)
  ) {
    const found = await read()
    if (found.state !== 'open') return found
    run.demandTimeLeft()
    run.activity = 'The sites are comparing the table with earlier ones.'
    const given = await run.askAll(sites, 'overlap', { study, ...claimed })
    const files = {
      ...claimed,
      earlier: [...new Set(given.flatMap(({ earlier }) => earlier))],
      parts: given.flatMap(({ parts }) => parts),
    }
    const [compared] = await run.askAll(sites.slice(0, 1), 'compare', { study, ...files })
    if (!compared!.isOutdated) {
      run.activity = 'The members are checking the table.'
      await run.askUntil(members, 'attest', files, async ({ isOutdated }) => {
        return isOutdated || (await read()).state !== 'open'
      })
    }
    if ((await read()).state === 'open') await sleep(pauseMs, undefined, { signal })
  }
}
