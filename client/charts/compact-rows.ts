/**
 * Rows in a form that takes little memory. A `Uint8Array` costs about 200 bytes however short it
 * is, and a pack has one for each tag and key. So a pack stays encoded until it is read.
 */
import { invariant } from '../../primitives/assert.ts'
import { bytesToText } from '../../primitives/bytes.ts'
import { chartRow } from '../../primitives/calls/charts/chart-row.ts'
import type { ChartEntry, PackChange } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartRow } from '../../primitives/calls/charts/chart-row.ts'
import type { PackLabels } from '../../primitives/calls/charts/pack-labels.ts'
import { decode } from '../../primitives/codec.ts'
import { SizedCache } from './sized-cache.ts'

/** The packs that were decoded last, up to 1 MB of their encodings. */
const decoded = new SizedCache<Uint8Array, PackChange>(1_000_000)

export function decodePack(encoded: Uint8Array): PackChange {
  const cached = decoded.get(encoded)
  if (cached !== undefined) return cached
  const { change } = decode(chartRow, encoded)
  invariant(change.kind === 'pack', 'only packs stay encoded')
  return decoded.set(encoded, change.value, encoded.length)
}

export function textToBytes(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length)
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i)
  return bytes
}

class CompactLabels implements PackLabels {
  readonly flags: PackLabels['flags']
  readonly #row: Uint8Array

  constructor(row: Uint8Array, { flags }: PackLabels) {
    this.#row = row
    this.flags = flags.slice()
  }

  get kinds() {
    return decodePack(this.#row).labels.kinds
  }
  get tags() {
    return decodePack(this.#row).labels.tags
  }
  get keys() {
    return decodePack(this.#row).labels.keys
  }
  get indexes() {
    return decodePack(this.#row).labels.indexes
  }
}

class CompactPack implements PackChange {
  readonly pack: Uint8Array
  readonly labels: PackLabels
  readonly #import: string
  readonly #row: Uint8Array

  constructor(row: Uint8Array, change: PackChange) {
    this.pack = change.pack
    this.labels = new CompactLabels(row, change.labels)
    this.#import = bytesToText(change.import)
    this.#row = row
  }

  get import() {
    return textToBytes(this.#import)
  }
  get root() {
    return decodePack(this.#row).root
  }
  get slots() {
    return decodePack(this.#row).slots
  }
  get originals() {
    return decodePack(this.#row).originals
  }
}

/** Decodes a row of a chart's log. A pack's larger fields are decoded again when they are read. */
export function compactRow(encoded: Uint8Array): ChartRow {
  const row = decode(chartRow, encoded)
  if (row.change.kind !== 'pack') return row
  decoded.set(encoded, row.change.value, encoded.length)
  return { ...row, change: { kind: 'pack', value: new CompactPack(encoded, row.change.value) } }
}

/** A page follows few charts, so its entries stay as they are. */
export const compactEntry = (entry: ChartEntry): ChartEntry => entry
