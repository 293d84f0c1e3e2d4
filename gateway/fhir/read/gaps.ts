/** Gaps in a chart: permitted records that could not be read, each with its error code. */
import { toHex } from '../../../primitives/bytes.ts'
import { RECORD_LOST } from '../../../primitives/custody/pack-fault.ts'
import type { Permitted } from './permits.ts'

export const gapsIn = (pages: readonly Permitted[]): [id: string, code: string][] =>
  pages.flatMap(({ missing = [] }) => missing).map(({ record, code }) => [toHex(record), code])

/** The ids of the records that a retry may open: all but those that are lost for good. */
export const retryableIds = (gaps: Iterable<readonly [id: string, code: string]>): string[] =>
  [...gaps].filter(([, code]) => code !== RECORD_LOST).map(([id]) => id)
