import { keptFinder } from '../../contracts/charts/kept-packs.ts'
import { isErasedInFormatOne } from '../../contracts/charts/read.ts'
import { readAccount } from '../../contracts/index.ts'
import type { Reader } from '../../contracts/index.ts'
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { chartsCalls } from '../../primitives/calls/charts/charts.ts'
import { recordsCalls } from '../../primitives/calls/records.ts'
import { attestationSchema } from '../../primitives/certificate.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import type { ExecutedBlock } from '../chain/executed-block.ts'
import { roundPacksOf } from '../chain/round-packs.ts'
import { storedPacks } from '../chain/stored-packs.ts'
import { isSegmentNeeded, segmentRowOf, segmentsStoredBy } from '../chain/stored-segments.ts'
import { recordAt } from './ledger.ts'
import type { ScannedLedger } from './ledger.ts'
import type { VerifyJournal } from './report.ts'

/** The node whose folder this is, by the attestations it signed; undefined before its first. */
export function nodeOf(ledger: ScannedLedger): number | undefined {
  const [first] = ledger.attestations
  if (first === undefined) return undefined
  const record = recordAt(ledger, first)
  if (record.type !== 'attestation' || record.attestation.bytes === undefined) return undefined
  try {
    return decode(attestationSchema, record.attestation.bytes).node
  } catch (error) {
    if (errorCode(error)?.startsWith('CODEC_') !== true) throw error
    return undefined // Reported where attestations are checked.
  }
}

/** Whether the vault still has every blob for which the node signed a storage receipt that stands on the ledger: the record's owner relies on it. */
export class CustodyCheck {
  readonly #has: (blob: Uint8Array) => boolean
  readonly #node: number
  readonly #journal: VerifyJournal
  readonly #missing: { readonly promise: StoragePromise; readonly blob: Uint8Array; readonly height: number; readonly index: number }[] = []
  /** Blobs promised and looked for. */
  promised = 0

  constructor(has: (blob: Uint8Array) => boolean, node: number, journal: VerifyJournal) {
    this.#has = has
    this.#node = node
    this.#journal = journal
  }

  check({ height, index, transactions, receipts }: ExecutedBlock): void {
    transactions.forEach(({ body }, position) => {
      for (const promise of receipts[position]?.code === 'OK' ? [promiseOf(body, receipts[position]) ?? []].flat() : []) {
        if (!promise.receipts.some(({ node }) => node === this.#node)) continue
        for (const blob of promise.blobs) {
          this.promised++
          if (!this.#has(blob)) this.#missing.push({ promise, blob, height, index })
        }
      }
    })
  }

  /** Reports the missing blobs that the newest state still needs. An erasure ends a promise, as does the end of an incomplete import. */
  finish(reader: Reader): void {
    const keptOf = keptFinder(reader)
    const isNeeded = ({ subject, named }: StoragePromise, blob: Uint8Array): boolean => {
      if ('record' in named) return !isErasedInFormatOne(reader, fromHex(named.record))
      if ('segment' in named) {
        const { member } = readAccount(reader, subject)!
        // A retired segment is not needed for long, so it is never missed.
        const row = segmentRowOf(reader, member, fromHex(named.segment))!
        return equalBytes(row.blob, blob) && isSegmentNeeded(reader, member, row, Infinity)
      }
      const pack = fromHex(named.pack)
      return storedPacks(reader, [{ pack, slots: keptOf(pack) }]).some(({ blobs }) => blobs.some((each) => equalBytes(each, blob)))
    }
    for (const { promise, blob, height, index } of this.#missing) {
      if (!isNeeded(promise, blob)) this.promised--
      else this.#journal.find({ part: 'vault', code: 'VAULT_NOT_FOUND', rule: 'every blob this node signed a storage receipt for is here', height, index, details: { blob: toHex(blob), ...promise.named } })
    }
  }
}

interface StoragePromise {
  readonly subject: Uint8Array
  readonly named: { readonly record: string; readonly version: number } | { readonly pack: string } | { readonly segment: string }
  readonly blobs: readonly Uint8Array[]
  readonly receipts: readonly { readonly node: number }[]
}

function promiseOf({ contract, call, args, account }: ExecutedBlock['transactions'][number]['body'], receipt: ExecutedBlock['receipts'][number]): StoragePromise | StoragePromise[] | undefined {
  if (contract === 'records' && call === 'register') {
    const { subject, receipts, sections, record, version } = decode(recordsCalls.register, args)
    return { subject, receipts, named: { record: toHex(record), version }, blobs: sections.map(({ blob }) => blob) }
  }
  if (contract === 'search') {
    return segmentsStoredBy(call, args).map(({ id, blob, receipts }) => ({ subject: account, receipts, named: { segment: toHex(id) }, blobs: [blob] }))
  }
  if (contract === 'charts' && call === 'activateCompaction') {
    const { receipts, pack, blob } = decode(chartsCalls.activateCompaction, args)
    return { subject: account, receipts, named: { pack: toHex(pack) }, blobs: [blob] }
  }
  if (contract !== 'charts') return undefined
  const packs = call === 'registerPack' ? [decode(chartsCalls.registerPack, args)] : roundPacksOf(receipt, () => ({ args }))
  return packs.map(({ subject, receipts, pack, blob, files }) => ({ subject, receipts, named: { pack: toHex(pack) }, blobs: [blob, ...files.map((file) => file.blob)] }))
}
