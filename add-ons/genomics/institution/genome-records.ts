/** Stores a genome, or a patient's use limits, as a record in the patient's chart. */
import { encodeDescriptor } from '../../../client/packs/descriptor.ts'
import type { EntryInput } from '../../../client/packs/plan-packs.ts'
import { decodeGenomicNote, encodeGenomicNote } from './notes.ts'
import { encodeLimits, type GenomicNote } from './notes.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { historyOf } from '../../../primitives/calls/charts/chart-log.ts'
import { idInChart } from '../../../primitives/calls/charts/pack-labels.ts'
import { sha256 } from '../../../primitives/hash.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'
import { appendEntries, changeChart } from '../../../institution/writes/chart-writes.ts'
import { requireCollectable } from '../../../institution/writes/collection.ts'
import { requirePatient, requireTagKey } from '../../../institution/enrolment/identity-check.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { entryKeyOf, type RecordScope } from '../../../institution/charts/record-lookup.ts'
import { taggerOf, typeAndCodes } from '../../../institution/charts/resource-entry.ts'
import { retry } from '../../../institution/core/retry.ts'
import { withScratchSpools } from '../../../institution/writes/scratch-spool.ts'
import type { StoredChart } from '../../../institution/charts/stored-chart.ts'

const SOURCE = { system: 'urn:stele:importer', value: 'stele genome put' } as const
const LABEL_KINDS = ['type', 'code', 'source'] as const
const RECORDS = {
  vcf: { class: 'genomic', display: 'Genome (a VCF file, compressed with gzip)' },
  'use-limits': { class: 'clinical', display: 'Limits on research with the genome' },
} as const

export interface SampleGenome {
  /** SHA-256 of the text. It names the record, so the same genome is never stored twice. */
  readonly digest: Uint8Array
  readonly content: EntryInput['content']
}

export interface GenomeOutcome {
  readonly record: string
  readonly genome: 'stored' | 'unchanged' | 'withdrawn' | 'erased'
  /** `kept`: the patient has chosen, and that choice stands. */
  readonly limits: 'stored' | 'unchanged' | 'kept' | 'not given'
}

export async function genomeScope(
  { client, custodian }: Institution,
  subject: Uint8Array,
): Promise<RecordScope> {
  requirePatient(client, subject)
  return {
    subject,
    tags: createTagDictionary(await requireTagKey(custodian, subject)),
    source: SOURCE,
  }
}

function labelsOf(scope: RecordScope, code: keyof typeof RECORDS, name: string) {
  const { class: coarse, display } = RECORDS[code]
  const resourceType = 'DocumentReference'
  const confidentiality: EntryInput['confidentiality'] = 'R'
  const codes = [{ system: 'urn:stele:genome', code, display }]
  const meanings = [...typeAndCodes(resourceType, codes), { kind: 'source', ...SOURCE } as const]
  return {
    record: idInChart(scope.subject, entryKeyOf(scope, name)),
    class: coarse,
    confidentiality,
    summary: false,
    internal: false,
    tags: meanings.map(taggerOf(scope.tags)),
    descriptor: encodeDescriptor({ resourceType, codes, confidentiality }),
  }
}

/** Throws `COLLECTION_REFUSED`. */
export const requireGenomeCollectable = (parts: Institution, scope: RecordScope): Promise<void> =>
  requireCollectable(parts, scope.subject, labelsOf(scope, 'vcf', ''), LABEL_KINDS)

/** Safe to repeat. A genome and its limits become visible together. */
export async function storeGenome(
  parts: Institution,
  scope: RecordScope,
  { digest, content }: SampleGenome,
  formLimits: readonly string[] | undefined,
): Promise<GenomeOutcome> {
  const labels = labelsOf(scope, 'vcf', `genome ${toHex(digest)}`)
  await retry(parts.client, () => parts.custodian.backUp(scope.subject))
  return changeChart(parts, scope.subject, async (chart) => {
    const state = historyOf(chart.log.chart, labels.record).at(-1)?.state
    const note = encodeGenomicNote({ kind: 'genome', digest })
    const entries: EntryInput[] = state ? [] : [{ ...labels, version: 1, content, note }]
    const limits = formLimits && (await planLimits(chart, scope, 'form', formLimits))
    await append(parts, chart, typeof limits === 'object' ? [...entries, limits] : entries)
    return {
      record: toHex(labels.record),
      genome: state === 'live' ? 'unchanged' : (state ?? 'stored'),
      limits: typeof limits === 'object' ? 'stored' : (limits ?? 'not given'),
    }
  })
}

/** Stores what the patient has chosen. No later import changes it. */
export async function storeOwnLimits(
  parts: Institution,
  subject: Uint8Array,
  limits: readonly string[],
): Promise<void> {
  const scope = await genomeScope(parts, subject)
  await changeChart(parts, subject, async (chart) => {
    const planned = await planLimits(chart, scope, 'patient', limits)
    if (typeof planned === 'object') await append(parts, chart, [planned])
  })
}

async function planLimits(
  chart: StoredChart,
  scope: RecordScope,
  kind: Exclude<GenomicNote['kind'], 'genome'>,
  limits: readonly string[],
): Promise<EntryInput | 'unchanged' | 'kept'> {
  const labels = labelsOf(scope, 'use-limits', 'use limits')
  const content = encodeLimits(limits)
  const digest = sha256(content)
  const last = historyOf(chart.log.chart, labels.record).at(-1)
  if (last !== undefined) {
    const note = decodeGenomicNote(await chart.noteOf(last))
    // Without its note, as after an erasure, a version may have been the patient's.
    if (kind === 'form' && (note?.kind !== 'form' || last.state === 'erased')) return 'kept'
    // An import that is run again must not bring back limits that were withdrawn.
    const mayStand = last.state === 'live' || kind === 'form'
    if (mayStand && note?.kind === kind && equalBytes(note.digest, digest)) return 'unchanged'
  }
  const version = (last?.version ?? 0) + 1
  return { ...labels, version, content, note: encodeGenomicNote({ kind, digest }) }
}

async function append(
  parts: Institution,
  chart: StoredChart,
  entries: readonly EntryInput[],
): Promise<void> {
  if (entries.length === 0) return
  await withScratchSpools((spool) =>
    appendEntries(parts, chart, { kinds: LABEL_KINDS, entries, spool, onStored: () => {} }),
  )
}
