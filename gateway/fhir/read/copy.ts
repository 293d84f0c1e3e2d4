/** Describes the copy of a record that a caller holds once it was served. */
import { toHex } from '../../../primitives/bytes.ts'
import type { Copy } from '../copies/served-copies.ts'
import type { Served } from './served.ts'

/** Leaves out what is no record of a chart, and a Patient that is served under another account's id. */
export function copiesAmong(list: readonly Served[]): Copy[] {
  return list
    .filter(
      ({ size, type, id, subject }) =>
        size !== undefined && (type !== 'Patient' || id === toHex(subject)),
    )
    .map(({ subject, record, type, json }) => ({
      subject: toHex(subject),
      record: toHex(record),
      type,
      id: json['id'] as string,
    }))
}
