/** Restores one chart's keys, tag key and patient file under an open recovery. */
import { openChartPage, requestChart } from '../client/actions/request-chart.ts'
import type { ChartRequestInput } from '../client/actions/request-chart.ts'
import { getChartLog } from '../client/actions/get-chart-log.ts'
import type { Client } from '../client/create-client.ts'
import type { PackKeys } from '../client/packs/deal-keys.ts'
import { entryContent } from '../client/packs/open-entries.ts'
import { equalBytes, toHex } from '../primitives/bytes.ts'
import { recordIdOf } from '../primitives/calls/chart-log.ts'
import type { Chart, ChartEntry } from '../primitives/calls/chart-log.ts'
import { errorCode } from '../primitives/error.ts'
import { groupBy } from '../primitives/group-by.ts'
import type { SealKeyPair } from '../privacy/seal.ts'
import { copiesOf, COPY_BYTES_MAX, decodeCopy, withoutErased } from './backup-copy.ts'
import type { BackupCopy } from './backup-copy.ts'
import { firstDirectoryKey } from './directory-key.ts'
import type { CustodianKeys } from './master-key.ts'
import { decodePatientFile } from './patient-file.ts'

/** What each patient reads in the audit trail. */
const DETAILS = {
  who: 'Key recovery',
  device: 'stele custody recover',
  reason:
    'The institution that keeps your chart restored its keys, after losing them or taking over from another institution.',
} as const

/** Errors that may concern one pack alone. */
const OF_ONE_PACK = new Set<string | undefined>([
  'CLIENT_SHARES_TOO_FEW',
  'PACK_DAMAGED',
  'VAULT_NOT_FOUND',
])

export interface RestoreParts {
  readonly client: Client
  readonly keys: CustodianKeys
  readonly recoveryKeys: SealKeyPair
}

export interface RestoredChart {
  readonly packs: number
  /** Packs that did not open, each with the error code. */
  readonly failed: readonly { readonly pack: string; readonly code: string }[]
  /** The chart has no backup copy, and the custodian has no tag key for it. */
  readonly lacksTagKey: boolean
}

/** What the opened pages gave: keys by pack, and copies by record id. */
interface Opened {
  readonly entries: Map<string, Map<number, PackKeys['entries'][number]>>
  readonly copies: Map<string, BackupCopy>
}

/** A chart whose keys are all present costs no request, so a recovery can be run again. */
export async function restoreChart(
  parts: RestoreParts,
  subject: Uint8Array,
): Promise<RestoredChart> {
  const { client, keys } = parts
  const log = await getChartLog(client, subject)
  const { chart } = log
  if (log.head.erased) return { packs: 0, failed: [], lacksTagKey: false }
  const missing = await missingPacks(keys, chart)
  const opened: Opened = { entries: new Map(), copies: new Map() }
  const failed = missing.length === 0 ? [] : await openPacks(parts, chart, missing, opened)
  // The patient file comes first, because the keys of a copy mark it as read.
  for (const copy of copiesToApply(chart, opened.copies)) {
    await keys.putTagKey(subject, copy.tagKey)
    await keys.patients.restore(subject, withoutErased(decodePatientFile(copy.file), log))
  }
  if (equalBytes(subject, client.signer().id) && (await keys.tagKey(subject)) === undefined)
    await keys.putTagKey(subject, firstDirectoryKey(client.signer()))
  let packs = 0
  for (const list of missing) {
    const { pack } = list[0]!.pack
    const entries = [...(opened.entries.get(toHex(pack))?.values() ?? [])]
    if (entries.length === 0 || failed.some((each) => each.pack === toHex(pack))) continue
    entries.sort((a, b) => a.slot - b.slot)
    await keys.packs.restore({ subject, pack, entries }, client.nowMs())
    packs++
  }
  return { packs, failed, lacksTagKey: (await keys.tagKey(subject)) === undefined }
}

/** The entries, by pack, of the packs that lack a key or whose file is damaged. */
async function missingPacks(keys: CustodianKeys, chart: Chart): Promise<ChartEntry[][]> {
  const kept = chart.entries.filter(({ state }) => state !== 'erased')
  const missing: ChartEntry[][] = []
  for (const [{ pack }, list] of groupBy(kept, (entry) => entry.pack)) {
    const held = await keys.packs.getIntact(pack)
    const slots = new Set(held?.entries.map(({ slot }) => slot))
    if (!list.every(({ slot }) => slots.has(slot))) missing.push(list)
  }
  return missing
}

/** Opens the whole chart. If that fails, it opens pack by pack, so that one loss stays one. */
async function openPacks(
  parts: RestoreParts,
  chart: Chart,
  missing: readonly ChartEntry[][],
  opened: Opened,
): Promise<RestoredChart['failed']> {
  const attempt = (selection: Selection): Promise<string | undefined> =>
    openPages(parts, chart, selection, opened).then(
      () => undefined,
      (error: unknown) => {
        if (!OF_ONE_PACK.has(errorCode(error))) throw error
        return errorCode(error)
      },
    )
  if ((await attempt({})) === undefined) return []
  const failed: RestoredChart['failed'][number][] = []
  for (const list of missing) {
    const code = await attempt({ records: list.map((entry) => recordIdOf(chart, entry)) })
    if (code !== undefined) failed.push({ pack: toHex(list[0]!.pack.pack), code })
  }
  return failed
}

type Selection = Pick<ChartRequestInput, 'records'>

async function openPages(
  { client, recoveryKeys }: RestoreParts,
  chart: Chart,
  selection: Selection,
  opened: Opened,
): Promise<void> {
  const copies = new Set(copiesOf(chart).map((entry) => toHex(recordIdOf(chart, entry))))
  let after: ChartRequestInput['after'] = null
  do {
    const decision = await requestChart(client, {
      ...selection,
      subject: chart.subject,
      purpose: 'RECORDMGT',
      capacity: 'recovery',
      details: DETAILS,
      readerKeys: recoveryKeys,
      after,
    })
    for (const entry of (await openChartPage(client, decision)).entries) {
      const { pack, slot, key, record, body } = entry
      const known = opened.entries.get(toHex(pack)) ?? new Map()
      // Copies of the bytes, so that the page's buffers can be freed.
      known.set(slot, { slot, key: key.slice(), note: body!.note.slice() })
      opened.entries.set(toHex(pack), known)
      if (!copies.has(toHex(record))) continue
      opened.copies.set(
        toHex(record),
        decodeCopy(await entryContent(client, entry, COPY_BYTES_MAX)),
      )
    }
    after = decision.next
  } while (after !== null)
}

/** The copies that no later one replaces, oldest first. That is usually the newest alone. */
export function copiesToApply(chart: Chart, opened: ReadonlyMap<string, BackupCopy>): BackupCopy[] {
  const replaced = new Set([...opened.values()].flatMap(({ replaces }) => replaces.map(toHex)))
  return copiesOf(chart).flatMap((entry) => {
    const record = toHex(recordIdOf(chart, entry))
    return replaced.has(record) ? [] : (opened.get(record) ?? [])
  })
}
