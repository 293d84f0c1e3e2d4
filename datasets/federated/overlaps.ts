import { randomBytes } from 'node:crypto'
import { sendAndWait } from '../../client/actions/index.ts'
import type { Client } from '../../client/create-client.ts'
import { definitionOfForm } from '../../contracts/anonymization/definition-forms.ts'
import { documentHash, readDocument } from '../../contracts/anonymization/document.ts'
import type { Reader } from '../../contracts/index.ts'
import { findOverlaps, overlapping } from '../../contracts/anonymization/judge-overlaps.ts'
import type { OverlapFiles, OverlapNeed } from '../../contracts/anonymization/judge-overlaps.ts'
import { classesOfRows, codedDefinition } from '../../contracts/anonymization/kernel/index.ts'
import { sealRows } from '../../contracts/anonymization/originals.ts'
import { makeOverlapPart, overlapPartHash, overlapPartSchema } from '../../contracts/anonymization/overlap-part.ts'
import type { OverlapPart, PlacedPerson } from '../../contracts/anonymization/overlap-part.ts'
import { releaseOfForm } from '../../contracts/anonymization/release-forms.ts'
import { comparisons, overlapParts, releaseRequests, releases, selections } from '../../contracts/anonymization/tables.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { COMPARISONS_MAX } from '../../primitives/calls/anonymization.ts'
import type { anonymizationEvents, OverlapFigures } from '../../primitives/calls/anonymization.ts'
import { array, fixedBytes, struct, u32 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { readForm } from './files.ts'
import { remoteState } from '../remote-state.ts'
import type { RemoteState } from '../remote-state.ts'
import type { KeptFile } from './selection.ts'
import { readWhole } from '../../host/files.ts'

/** What `dataset overlap` writes: one part for each earlier release. */
export const overlapPartsFile = array(overlapPartSchema, { max: 10_000 })

/** What `stele study export` writes instead of rows. `place` is the class counted from 1, or 0 if the row was left out. */
export const placesFile = struct({ release: fixedBytes(32), persons: array(struct({ account: fixedBytes(32), place: u32 }), { max: 10_000_000 }) })
export const PLACES_ENDING = '.places.json'

export const readDocuments = (paths: readonly string[]) => Promise.all(paths.map(readWhole))

/** Documents of earlier releases and parts of overlaps, from the files a member names. Throws `DEFINITION_INVALID`, `TABLE_UNREADABLE`. */
export async function readOverlapFiles({ earlier, part }: { readonly earlier: readonly string[]; readonly part: readonly string[] }): Promise<OverlapFiles> {
  const parts = await Promise.all(part.map((path) => readForm(path, overlapPartsFile, 'parts of an overlap')))
  return { documents: await readDocuments(earlier), parts: parts.flat() }
}

/** Throws `DATASET_FILE_MISSING` naming the first file that somebody has to hand over, or `DATASET_NOT_COMPARED`. */
export function demandFiles(needs: readonly OverlapNeed[]): void {
  const [need] = needs
  if (need === undefined) return
  if (need.lacks === 'claim') throw new SteleError({ code: 'DATASET_NOT_COMPARED', message: 'the author has not compared the release with an earlier one yet', details: { release: toHex(need.earlier), members: [...need.members] }, retryable: true })
  const details = { release: toHex(need.earlier), file: need.lacks === 'document' ? 'its document' : 'the overlap file of each of these members', members: [...need.members] }
  throw new SteleError({ code: 'DATASET_FILE_MISSING', message: 'a file needed to compare with an earlier release is missing', details })
}

async function contributorsOf(state: RemoteState, id: Uint8Array): Promise<readonly number[]> {
  const claimed = await state.soon((reader) => reader.get(releases, id))
  if (claimed === undefined) throw new SteleError({ code: 'DATASET_NOT_FOUND', message: 'the release is not on the ledger, or is not final yet', details: { release: toHex(id) }, retryable: true })
  return (await state.read((reader) => reader.get(releaseRequests, claimed.request)))!.contributors
}

/** What a contributor has at hand to say how its persons lie in releases: documents, and what it kept when it selected for them. */
export interface OwnFiles { readonly documents: readonly Uint8Array[]; readonly kept: readonly KeptFile[]; readonly places?: readonly Infer<typeof placesFile>[] }

/** Where this contributor's persons stand in a release, by the rows that it was made from. Throws `DATASET_FILE_MISSING`, `DATASET_DIFFERS`. */
export async function placed(state: RemoteState, release: Uint8Array, member: number, { documents, kept, places }: OwnFiles): Promise<PlacedPerson[]> {
  const exported = places?.find((each) => equalBytes(each.release, release))
  if (exported !== undefined) return exported.persons.map(({ account, place }) => ({ account, classIndex: place - 1 }))
  const lacks = (file: string): SteleError => new SteleError({ code: 'DATASET_FILE_MISSING', message: 'a file needed to compare with an earlier release is missing', details: { release: toHex(release), file, members: [member] } })
  const claimed = (await state.read((reader) => reader.get(releases, release)))!
  const document = documents.find((bytes) => equalBytes(documentHash(bytes), claimed.document))
  if (document === undefined) throw lacks('its document')
  const own = kept.find((each) => each.member === member && equalBytes(each.request, claimed.request))
  if (own === undefined) throw lacks('what this member kept when it selected for it (--kept-out)')
  const { columns, persons } = own
  const { original } = (await state.read((reader) => reader.get(selections, claimed.request, member)))!
  if (!equalBytes(sealRows(persons).root, original)) throw new SteleError({ code: 'DATASET_DIFFERS', message: 'the --kept file does not match the commitment on the ledger', details: { release: toHex(release), member } })
  const { definition: form, release: made } = readDocument(document)
  const classes = classesOfRows(releaseOfForm(made), codedDefinition(definitionOfForm(form)), columns, persons.map(({ row }) => row))
  return persons.map(({ account }, i) => ({ account, classIndex: classes[i]! }))
}

/** The accepted releases whose overlap with a claimed one this member still owes a part of. Another may be accepted while the claimed one waits: what was given before stands, and cannot be given twice. */
export function owedOverlaps(reader: Reader, id: Uint8Array, contributors: readonly number[], member: number): ReturnType<typeof overlapping> {
  return overlapping(reader, id, contributors).filter(({ position, members }) => members.includes(member) && reader.get(overlapParts, id, position, member) === undefined)
}

/**
 * The parts that this member still owes of the overlaps of a claimed release with the accepted ones that it contributed to as well; `beforeSend` gets them before their hashes go on the ledger: a hash without its part could never be checked.
 * Throws `DATASET_FILE_MISSING`, `DATASET_NOT_FOUND`, CLIENT_*.
 */
export async function giveOverlapParts(client: Client, member: number, id: Uint8Array, files: OwnFiles, beforeSend: (parts: readonly OverlapPart[]) => Promise<void>): Promise<readonly OverlapPart[]> {
  const state = remoteState(client)
  const contributors = await contributorsOf(state, id)
  const owed = await state.read((reader) => owedOverlaps(reader, id, contributors, member))
  const parts: { readonly position: number; readonly part: OverlapPart }[] = []
  for (const { position, release: earlier } of owed) {
    const [before, after] = [await placed(state, earlier, member, files), await placed(state, id, member, files)]
    parts.push({ position, part: makeOverlapPart({ salt: new Uint8Array(randomBytes(32)), release: id, earlier, member }, before, after) })
  }
  await beforeSend(parts.map(({ part }) => part))
  for (const { position, part } of parts) await sendAndWait(client, { contract: 'anonymization', call: 'overlap', args: { release: id, position, part: overlapPartHash(part) } })
  return parts.map(({ part }) => part)
}

const allGiven = (found: ReturnType<typeof findOverlaps>): ReturnType<typeof findOverlaps> | undefined => (found.some((each) => 'lacks' in each && each.lacks === 'parts') ? undefined : found)

export interface Compared { readonly position: number; readonly earlier: Uint8Array; readonly figures: OverlapFigures }

/** Adds up the parts and claims what they give, as the author of a release. Throws `DATASET_FILE_MISSING`, `DATASET_DIFFERS`, CLIENT_* (`RECODING_INDEPENDENT` and its kin, when no budget pays). */
export async function claimOverlaps(client: Client, id: Uint8Array, document: Uint8Array, files: OverlapFiles): Promise<{ readonly compared: readonly Compared[]; readonly charged: number }> {
  const state = remoteState(client)
  await contributorsOf(state, id)
  const opened = readDocument(document)
  const find = (reader: Reader): ReturnType<typeof findOverlaps> => findOverlaps(reader, id, opened, files)
  // A part whose hash another member wrote a moment ago may not stand at this node yet.
  const found = await state.soon((reader) => allGiven(find(reader))) ?? await state.read(find)
  demandFiles(found.filter((each): each is OverlapNeed => 'lacks' in each))
  const from = (await state.read((reader) => reader.get(comparisons, id)))?.compared ?? 0
  const compared = found.flatMap((each) => ('lacks' in each || each.position < from ? [] : [each]))
  const broken = compared.find(({ rule }) => rule !== undefined)
  if (broken !== undefined) throw new SteleError({ code: 'DATASET_DIFFERS', message: 'the overlap files do not match the releases', details: { release: toHex(broken.earlier), rule: broken.rule, members: [...broken.members] } })
  const charged = await compareInOrder(compared, from, async (near) => {
    const { events } = await sendAndWait(client, { contract: 'anonymization', call: 'compare', args: { release: id, comparisons: near.map(({ position, figures }) => ({ position, figures })) } })
    return events.find(({ name }) => name === 'compared')!.data as ComparedEvent
  })
  return { compared, charged }
}

type ComparedEvent = Infer<typeof anonymizationEvents.compared>

/**
 * Sends comparisons down the registry, from position `from` to its end; gives what they cost. One call walks past a few hundred releases of others at most and says how far it came: one names only what is
 * near, and where nothing is, an empty one goes on.
 */
export async function compareInOrder<T extends Pick<Compared, 'position'>>(comparisons: readonly T[], from: number, send: (near: readonly T[]) => Promise<Pick<ComparedEvent, 'compared' | 'registered' | 'charged'>>): Promise<number> {
  let [at, left, total] = [from, comparisons, 0]
  for (;;) {
    const near = left.filter(({ position }) => position < at + COMPARISONS_MAX)
    left = left.slice(near.length)
    const { compared, registered, charged } = await send(near)
    total += charged
    // No step further: a release was accepted meanwhile that has to be compared too.
    if (compared === at || (left.length === 0 && compared === registered)) return total
    at = compared
  }
}
