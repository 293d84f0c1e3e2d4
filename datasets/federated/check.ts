import type { Client } from '../../client/create-client.ts'
import { readDocument } from '../../contracts/anonymization/document.ts'
import type { Evidence } from '../../contracts/anonymization/evidence.ts'
import type { Reader } from '../../contracts/index.ts'
import { judgeOverlaps } from '../../contracts/anonymization/judge-overlaps.ts'
import type { OverlapFiles } from '../../contracts/anonymization/judge-overlaps.ts'
import { judgeRelease } from '../../contracts/anonymization/judge.ts'
import type { Judgement } from '../../contracts/anonymization/judge.ts'
import { challenges, datasetVersions, releaseRequests, releases, selections } from '../../contracts/anonymization/tables.ts'
import type { Release as LedgerRelease } from '../../contracts/anonymization/tables.ts'
import { consents } from '../../contracts/consent/tables.ts'
import { accounts } from '../../contracts/identity/accounts.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import type { SelectedPerson } from '../../primitives/calls/anonymization.ts'
import { SteleError } from '../../primitives/error.ts'
import { committedRows } from './committed.ts'
import { demandFiles } from './overlaps.ts'
import { prefetchDirectives } from './prefetch-directives.ts'
import { remoteState } from '../remote-state.ts'
import type { RemoteState } from '../remote-state.ts'

/**
 * Checks a claimed release as a member: reads the state by proofs and judges; a sound one is held against earlier ones of the same persons. Throws `DATASET_NOT_FOUND`,
 * `DATASET_EVIDENCE_ABSENT` when the mode of the data set asks for more than was given, `DATASET_FILE_MISSING` when an earlier release does, `DATASET_NOT_COMPARED` until its author has compared it, `DATASET_DIFFERS` for other rows than were committed to,
 * CLIENT_*, PROOF_*.
 */
export async function judgeRemotely(client: Client, release: Uint8Array, document: Uint8Array, evidence: Evidence, files: OverlapFiles): Promise<Judgement> {
  const state = remoteState(client)
  const claimed = await state.soon((reader) => reader.get(releases, release))
  if (claimed === undefined) throw new SteleError({ code: 'DATASET_NOT_FOUND', message: 'the release is not on the ledger, or is not final yet', details: { release: toHex(release) }, retryable: true })
  await demandEvidence(state, release, claimed, evidence)
  const persons = personsOf(document)
  await state.prefetch([...(await ledgerKeys(state, claimed)), ...persons.flatMap(({ account, consent }) => [accounts.keyOf(account), consents.keyOf(consent)])])
  await prefetchDirectives(state, persons)
  const judged = (await state.read((reader) => judgeRelease(reader, release, document, evidence)))!
  if (judged.verdict !== 'sound') return judged
  // A node that is a moment behind must not make its member blame the author, or ask for parts that are in hand.
  const judge = (reader: Reader): ReturnType<typeof judgeOverlaps> => judgeOverlaps(reader, release, document, files)
  const overlaps = (await state.soon((reader) => {
    const all = judge(reader)
    return all !== undefined && ('needs' in all ? all.needs.every(({ lacks }) => lacks === 'document') : all.verdict === 'sound') ? all : undefined
  }) ?? await state.read(judge))!
  if ('needs' in overlaps) demandFiles(overlaps.needs)
  return 'needs' in overlaps ? judged : overlaps
}

/** A member that lacks its evidence, or holds other files than were committed to, says so; it must not blame the author. */
async function demandEvidence(state: RemoteState, release: Uint8Array, { dataset, version, author, request }: LedgerRelease, { member, rows, openings, joint }: Evidence): Promise<void> {
  const { mode, openings: count, isContributor, challenge } = await state.read((reader) => ({
    ...reader.get(datasetVersions, dataset, version)!, isContributor: reader.get(releaseRequests, request)!.contributors.includes(member), challenge: reader.get(challenges, release, member),
  }))
  const absent = (wanted: string): SteleError => new SteleError({ code: 'DATASET_EVIDENCE_ABSENT', message: 'the mode of the data set requires more than the document', details: { mode, wanted } })
  if (mode === 'committee' || mode === 'coded') {
    if (rows === undefined) throw absent('--rows of every contributor')
    await committedRows(state, request, rows)
  }
  if (mode === 'owner' && count > 0 && member !== author && challenge === undefined) throw absent('stele dataset challenge, then --openings from the author')
  if (mode === 'owner' && count > 0 && member !== author && openings === undefined) throw absent('--openings from the author')
  if (openings !== undefined && (openings.member !== member || !equalBytes(openings.release, release))) throw new SteleError({ code: 'DATASET_DIFFERS', message: 'the opened rows are of another release, or for another member', details: { member: openings.member, release: toHex(openings.release) } })
  if (mode === 'joint' && isContributor && joint === undefined) throw absent('--joint, what this institution computed with the others')
}

async function ledgerKeys(state: RemoteState, { dataset, version, request }: LedgerRelease): Promise<Uint8Array[]> {
  const { contributors } = await state.read((reader) => reader.get(releaseRequests, request)!)
  return [datasetVersions.keyOf(dataset, version), ...contributors.map((member) => selections.keyOf(request, member))]
}

/** The persons that a document names; none when it cannot be read, which the judgement then says. */
function personsOf(document: Uint8Array): SelectedPerson[] {
  try {
    return readDocument(document).selections.flatMap(({ persons }) => persons)
  } catch (error) {
    if (error instanceof SteleError) return []
    throw error
  }
}
