/** A site's part in making a table: select, compute with the other sites, and claim. */
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import { definitionForm } from '../../../contracts/anonymization/definition-forms.ts'
import { sealSelection } from '../../../contracts/anonymization/document.ts'
import { JointContribution } from '../../../contracts/anonymization/kernel/index.ts'
import { tableOfRows, type RowsFile } from '../../../contracts/anonymization/originals.ts'
import { releaseSchema } from '../../../contracts/anonymization/release-format.ts'
import { releaseForm, releaseOfForm } from '../../../contracts/anonymization/release-forms.ts'
import { releaseRequests, releases } from '../../../contracts/anonymization/tables.ts'
import type { ReleaseRequest } from '../../../contracts/anonymization/tables.ts'
import { claimRelease, type Origin } from '../../../datasets/federated/claim.ts'
import { openLine, type JointLine } from '../../../datasets/federated/joint-channel.ts'
import { jointMessage } from '../../../datasets/federated/joint-messages.ts'
import { runJoint } from '../../../datasets/federated/joint-session.ts'
import { modelFloor } from '../datasets/models/risk.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { keptFile, sealPersons, selectionFile } from '../../../datasets/federated/selection.ts'
import type { KeptFile } from '../../../datasets/federated/selection.ts'
import { closeSelections } from '../../../datasets/federated/steps.ts'
import { definitionOf } from '../datasets/definition.ts'
import { studyError } from '../datasets/errors.ts'
import { floorOf, noisyMatches, siteFindings, smallCohortText } from '../datasets/findings.ts'
import { systemRandom } from '../../../host/system.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { buildCohort, periodNow, secretUniform } from './cohort.ts'
import { pack, unpack } from './files.ts'
import { usablePatients } from './model-patients.ts'
import { awaitLedger, demandApprovedTerms, sendOnce } from './studies-contract.ts'
import { demandRewardLocked } from './rewards.ts'
import type { ParamsOf, Results } from './steps.ts'
import { studyFiles, studyOf, studyRows, toBase64, type Offered, type Rows } from './stores.ts'

/** How long one message of another site may take, and how often a stop is noticed meanwhile. */
const JOINT_WAIT_MS = 60_000
const JOINT_SLICE_MS = 1_000

/**
 * Throws unless the request is the approved researcher's, for the approved kind of result. A model's
 * rows are not generalised, so no step of a table may ever get them.
 */
export async function approvedRequest(
  context: GatewayContext,
  offered: Offered,
  request: string,
  result: 'table' | 'model' = 'table',
): Promise<ReleaseRequest> {
  const { series, model } = studyOf(offered)
  const asked = await awaitLedger(context, (reader) =>
    reader.get(releaseRequests, fromHex(request)),
  )
  const isApproved =
    toHex(asked.dataset) === offered.id &&
    toHex(asked.requester) === offered.offer.requester &&
    series === undefined &&
    (model === undefined) === (result === 'table')
  if (!isApproved) throw studyError('STUDY_TERMS_DIFFER', 'the request is not for this study')
  await demandApprovedTerms(context, offered, asked.version)
  return asked
}

export async function select(
  context: GatewayContext,
  offered: Offered,
  { request }: ParamsOf<'select'>,
): Promise<Results['select']> {
  const { client, member } = context.institution
  const isModel = studyOf(offered).model !== undefined
  const asked = await approvedRequest(context, offered, request, isModel ? 'model' : 'table')
  await demandRewardLocked(context, studyOf(offered), request)
  const store = await studyFiles(context, 'selection')
  const { file, original, joint, flags } =
    (await store.get(request)) ?? (await buildSelection(context, offered, request, asked))
  if (!asked.contributors.includes(member)) {
    const { persons } = unpack(selectionFile, file)
    const args = {
      request: fromHex(request),
      persons: persons.length,
      selection: sealSelection(persons).root,
      original: fromHex(original),
    }
    const call = { contract: 'anonymization', call: 'select', args } as const
    await sendOnce(sendAndWait(client, call), 'SELECTION_TWICE')
  }
  const matches = await (await studyFiles(context, 'matches')).get(offered.id)
  const findings = matches && flags && siteFindings(matches, flags)
  return {
    selection: isModel ? '' : file,
    isComputed: joint !== undefined,
    ...(findings && { findings }),
  }
}

async function buildSelection(
  context: GatewayContext,
  offered: Offered,
  request: string,
  { until }: ReleaseRequest,
): Promise<{ file: string; original: string; joint?: string; flags?: readonly string[] }> {
  const study = studyOf(offered)
  const { columns } = study
  const needed = study.model ? modelFloor(study) : floorOf(study)
  const about = { request: fromHex(request), member: context.institution.member }
  const period = periodNow(study)
  const readMs = Date.now()
  const built = await buildCohort(context, offered, period, {
    request: about.request,
    floor: needed,
  })
  const { cohort, tallies } = built
  if (cohort.length < needed)
    throw studyError(
      'STUDY_COHORT_SMALL',
      smallCohortText(study, tallies, { cohort: cohort.length, needed }),
    )
  const { used, analyses } = await usablePatients(context, offered, built)
  const matches = await studyFiles(context, 'matches')
  if (tallies !== undefined && (await matches.get(offered.id)) === undefined) {
    const counts = noisyMatches(study, tallies.matches, secretUniform)
    await matches.put(offered.id, { day: period.until, counts, flags: tallies.flags })
  }
  const { persons, kept, original } = sealPersons(used)
  const rows = pack(keptFile, { ...about, columns: columns.map(({ name }) => name), persons: kept })
  const patients = used.map(({ person }) => toHex(person.account))
  const stored = { file: rows, untilMs: Number(until), patients, readMs, analyses }
  await (await studyRows(context)).put(request, stored)
  const selection = {
    file: pack(selectionFile, { ...about, persons }),
    original: toHex(original),
    ...(tallies && { flags: tallies.flags }),
  }
  await (await studyFiles(context, 'selection')).put(request, selection)
  return selection
}

export const keptRows = async (context: GatewayContext, request: string): Promise<KeptFile> =>
  unpack(keptFile, (await storedRows(context, request)).file)

export async function storedRows(context: GatewayContext, request: string): Promise<Rows> {
  const stored = await (await studyRows(context)).get(request)
  if (stored !== undefined) return stored
  throw studyError(
    'STUDY_TERMS_DIFFER',
    'the site has no rows for this request; they have expired, or some were erased',
  )
}

const withoutAccounts = ({ persons, ...about }: KeptFile): RowsFile => ({
  ...about,
  rows: persons.map(({ salt, row }) => ({ salt, row })),
})

export async function compute(
  context: GatewayContext,
  offered: Offered,
  { request }: ParamsOf<'compute'>,
): Promise<Results['compute']> {
  const { client, member } = context.institution
  await approvedRequest(context, offered, request)
  const study = studyOf(offered)
  const definition = definitionOf(study)
  const table = tableOfRows([withoutAccounts(await keptRows(context, request))])!
  const contribution = new JointContribution(table, definition, study.privacy.siteFloor)
  const { contributors, persons } = await closeSelections(client, fromHex(request))
  const line = await openLine(
    client,
    remoteState(client, 'final'),
    fromHex(request),
    member,
    jointMessage,
  )
  try {
    const release = await runJoint({
      line: stoppable(line, context.signal),
      contributors,
      contribution,
      definition,
      persons,
      random: systemRandom,
      waitMs: JOINT_WAIT_MS,
    })
    const store = await studyFiles(context, 'selection')
    const joint = pack(releaseSchema, releaseForm(release))
    await store.put(request, { ...(await store.get(request))!, joint })
    return { isComputed: true }
  } catch (error) {
    if (errorCode(error) === 'JOINT_SILENT') return { isComputed: false }
    throw error
  }
}

const stoppable = <M>(line: JointLine<M>, signal: AbortSignal): JointLine<M> => ({
  ...line,
  async hear(member, sequence, waitMs) {
    for (let left = waitMs; ; left -= JOINT_SLICE_MS) {
      signal.throwIfAborted()
      const said = await line.hear(member, sequence, Math.min(left, JOINT_SLICE_MS))
      if (said !== undefined || left <= JOINT_SLICE_MS) return said
    }
  },
})

/** The first site is the author. Its document is stored under the request before it is claimed. */
export async function claim(
  context: GatewayContext,
  offered: Offered,
  { request, selections }: ParamsOf<'claim'>,
): Promise<Results['claim']> {
  const asked = await approvedRequest(context, offered, request)
  const documents = await studyFiles(context, 'document')
  if (asked.release.some((byte) => byte !== 0)) {
    const { author } = await awaitLedger(context, (reader) => reader.get(releases, asked.release))
    const document = await documents.get(request)
    if (author === context.institution.member && document !== undefined)
      return { release: toHex(asked.release), document }
    throw studyError(
      'STUDY_TERMS_DIFFER',
      'another institution has claimed a table for the request',
    )
  }
  const joint = (await (await studyFiles(context, 'selection')).get(request))?.joint
  const origin: Origin =
    joint === undefined
      ? { rows: [withoutAccounts(await keptRows(context, request))] }
      : { joint: releaseOfForm(unpack(releaseSchema, joint)) }
  const files = selections.map((each) => unpack(selectionFile, each))
  if (files.some((file) => toHex(file.request) !== request))
    throw studyError('STUDY_TERMS_DIFFER', 'a selection is for another request')
  const made = await claimRelease(
    context.institution.client,
    definitionForm(definitionOf(studyOf(offered))),
    files,
    origin,
    (_release, document) => documents.put(request, toBase64(document)),
  )
  return { release: toHex(made.id), document: toBase64(made.document) }
}
