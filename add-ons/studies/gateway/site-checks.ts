/** Compares a claimed table with earlier ones of the same patients, checks it, and attests. */
import { randomBytes } from 'node:crypto'
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import { causeOf } from '../../../client/failed-call.ts'
import { documentHash } from '../../../contracts/anonymization/document.ts'
import { overlapping, type OverlapFiles } from '../../../contracts/anonymization/judge-overlaps.ts'
import { releaseHash } from '../../../contracts/anonymization/kernel/index.ts'
import {
  makeOverlapPart,
  overlapPartHash,
  overlapPartSchema,
} from '../../../contracts/anonymization/overlap-part.ts'
import { releaseSchema } from '../../../contracts/anonymization/release-format.ts'
import { releaseOfForm } from '../../../contracts/anonymization/release-forms.ts'
import { releases } from '../../../contracts/anonymization/tables.ts'
import { judgeRemotely } from '../../../datasets/federated/check.ts'
import { claimOverlaps, placed } from '../../../datasets/federated/overlaps.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { attestRelease } from '../../../datasets/federated/steps.ts'
import { studyError } from '../datasets/errors.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { changeOffer } from './approvals.ts'
import { earlierTable } from './earlier-tables.ts'
import { pack, unpack } from './files.ts'
import { awaitLedger, readLedger, sendOnce } from './studies-contract.ts'
import { approvedRequest, keptRows } from './site-table.ts'
import type { ParamsOf, Results } from './steps.ts'
import { fromBase64, studyFiles, studyOf, studyRows, type Offered } from './stores.ts'

const OUTDATED = [
  'DATASET_FILE_MISSING',
  'DATASET_NOT_COMPARED',
  'OVERLAP_UNDECLARED',
  'OVERLAP_ORDER',
  'OVERLAP_PART_MISSING',
]
const OVER_BUDGET = ['RECODING_INDEPENDENT', 'INTERSECTION_SMALL', 'DIFFERENCE_SMALL']

export async function overlap(
  context: GatewayContext,
  offered: Offered,
  { release, document }: ParamsOf<'overlap'>,
): Promise<Results['overlap']> {
  const { client, member } = context.institution
  const id = fromHex(release)
  const claimed = await awaitLedger(context, (reader) => reader.get(releases, id))
  const { contributors } = await approvedRequest(context, offered, toHex(claimed.request))
  if (!equalBytes(documentHash(fromBase64(document)), claimed.document))
    throw studyError('STUDY_TERMS_DIFFER', 'the document is not the claimed one')
  await keepPlaces(context, offered, { release, document, request: toHex(claimed.request) })

  const store = await studyFiles(context, 'parts')
  const parts = [...((await store.get(release)) ?? [])]
  const earlier: string[] = []
  const { persons } = await earlierTable(context, release)
  for (const other of await readLedger(context, (reader) =>
    overlapping(reader, id, contributors),
  )) {
    if (!other.members.includes(member)) continue
    const { position } = other
    const before = await earlierTable(context, toHex(other.release))
    earlier.push(before.document)
    if (!parts.some((each) => each.position === position)) {
      const about = {
        salt: new Uint8Array(randomBytes(32)),
        release: id,
        earlier: other.release,
        member,
      }
      parts.push({
        position,
        part: pack(overlapPartSchema, makeOverlapPart(about, before.persons, persons)),
      })
      await store.put(release, parts)
    }
    const part = unpack(overlapPartSchema, parts.find((each) => each.position === position)!.part)
    const args = { release: id, position, part: overlapPartHash(part) }
    const call = { contract: 'anonymization', call: 'overlap', args } as const
    await sendOnce(sendAndWait(client, call), 'OVERLAP_TWICE', 'RELEASE_DECIDED')
  }
  return { earlier, parts: parts.map(({ part }) => part) }
}

/** Later comparisons need only each patient's class, so the rows can go. */
async function keepPlaces(
  context: GatewayContext,
  { id }: Offered,
  { release, document, request }: { release: string; document: string; request: string },
): Promise<void> {
  const { client, member } = context.institution
  const store = await studyFiles(context, 'placed')
  if ((await store.get(release)) === undefined) {
    const files = { documents: [fromBase64(document)], kept: [await keptRows(context, request)] }
    const persons = await placed(remoteState(client, 'final'), fromHex(release), member, files)
    await (await studyFiles(context, 'document')).put(release, document)
    await changeOffer(context, id, (before) => ({
      releases: [...new Set([...before.releases, release])],
    }))
    const places = persons.map(({ account, classIndex }) => [toHex(account), classIndex] as const)
    await store.put(release, Object.fromEntries(places))
  }
  await (await studyRows(context)).delete(request)
}

const filesOf = ({ earlier, parts }: ParamsOf<'attest'>): OverlapFiles => ({
  documents: earlier.map(fromBase64),
  parts: parts.map((part) => unpack(overlapPartSchema, part)),
})

export async function compare(
  context: GatewayContext,
  offered: Offered,
  params: ParamsOf<'compare'>,
): Promise<Results['compare']> {
  const id = fromHex(params.release)
  const document = fromBase64(params.document)
  const claimed = await awaitLedger(context, (reader) => reader.get(releases, id))
  if (
    toHex(claimed.dataset) !== offered.id ||
    !equalBytes(documentHash(document), claimed.document)
  )
    throw studyError('STUDY_TERMS_DIFFER', 'the table is not of this study')
  try {
    const claiming = claimOverlaps(context.institution.client, id, document, filesOf(params))
    await sendOnce(claiming, 'RELEASE_DECIDED')
    return { isOutdated: false }
  } catch (error) {
    const cause = causeOf(error) ?? ''
    if (OUTDATED.includes(cause)) return { isOutdated: true }
    if (!OVER_BUDGET.includes(cause)) throw error
    const { k, overlaps } = studyOf(offered).privacy
    const message = `compared with earlier tables of the same patients (${params.earlier.length}), this one would single out fewer than ${k} people more often than privacy.overlaps allows (${overlaps})`
    throw studyError('STUDY_BUDGET_SPENT', message, { cause })
  }
}

/** Every member does this, with no approval: it only says whether the rules hold. */
export async function attest(
  context: GatewayContext,
  params: ParamsOf<'attest'>,
): Promise<Results['attest']> {
  const { client, member } = context.institution
  const id = fromHex(params.release)
  const document = fromBase64(params.document)
  const claimed = await awaitLedger(context, (reader) => reader.get(releases, id))
  // Else the caller could have an honest author blamed.
  if (!equalBytes(documentHash(document), claimed.document))
    throw studyError('STUDY_TERMS_DIFFER', 'the document is not the claimed one')
  const own = (await (await studyFiles(context, 'selection')).get(toHex(claimed.request)))?.joint
  const joint = own && releaseHash(releaseOfForm(unpack(releaseSchema, own)))
  try {
    const { verdict, rule } = await judgeRemotely(
      client,
      id,
      document,
      { member, joint },
      filesOf(params),
    )
    if (verdict !== 'sound')
      context.logger.warn({ release: params.release, verdict, rule }, 'a table breaks a rule')
    await sendOnce(attestRelease(client, id, verdict), 'ATTESTED_ALREADY', 'RELEASE_DECIDED')
    return { isOutdated: false }
  } catch (error) {
    if (OUTDATED.includes(causeOf(error) ?? '')) return { isOutdated: true }
    throw error
  }
}
