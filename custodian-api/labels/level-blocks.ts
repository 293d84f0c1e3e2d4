/**
 * The blocks of a tombstone that hold the levels of an erased chart. The hash of a record's name both
 * finds its block and masks its level, so the blocks show no topic to a reader who lacks that name.
 */
import { PATIENT_LABEL } from '../../interop/fhir/citations.ts'
import { toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { hmacSha256 } from '../../primitives/hmac.ts'
import { termOf } from './names.ts'
import { remnantName } from './remnants.ts'
import { LEVEL_KIND, type Block } from '../patients/tombstone-blocks.ts'

/** In hex digits. The kind and the hash of the name come first. */
const PREFIX_DIGITS = 24
/** A tombstone's file holds each block twice, and has a size limit. The newest names count. */
const BLOCKS_MAX = 50_000

function placeOf(key: Uint8Array, name: string): { prefix: string; mask: number } {
  const digits = LEVEL_KIND + toHex(hmacSha256(key, utf8Bytes(`level ${termOf(name)}`)))
  return { prefix: digits.slice(0, PREFIX_DIGITS), mask: Number.parseInt(digits.slice(-8), 16) }
}

/** `key` is the chart's fingerprint key, and `levels` are from `LabelGraph.closedTerms`. */
export function levelBlocks(key: Uint8Array, levels: ReadonlyMap<string, number>): Block[] {
  // Every resource inherits this one, so a name that adds nothing to it needs no block.
  const ofPatient = levels.get(termOf(PATIENT_LABEL)) ?? 0
  const kept = [...levels].filter(([, level]) => (level & ~ofPatient) !== 0).slice(-BLOCKS_MAX)
  if (ofPatient !== 0) kept.push([PATIENT_LABEL, ofPatient])
  return kept.map(([name, level]) => {
    const { prefix, mask } = placeOf(key, remnantName(name))
    return prefix + ((level ^ mask) >>> 0).toString(16).padStart(8, '0')
  })
}

/** The packed level under each name, or 0. */
export function levelsInBlocks(
  key: Uint8Array,
  blocks: Iterable<Block>,
  names: readonly string[],
): number[] {
  const byPrefix = Map.groupBy(blocks, (block) => block.slice(0, PREFIX_DIGITS))
  return names.map((name) => {
    const { prefix, mask } = placeOf(key, name)
    return (byPrefix.get(prefix) ?? [])
      .map((block) => Number.parseInt(block.slice(PREFIX_DIGITS), 16) ^ mask)
      .reduce((all, level) => (all | level) >>> 0, 0)
  })
}
