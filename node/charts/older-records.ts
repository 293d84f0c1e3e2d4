/** Finds the format 1 records of a chart that a reader may open. */
import type { ChartUse, Ground, UseSources } from '../../contracts/access/authority.ts'
import { decideUse, isAuthority } from '../../contracts/access/authority.ts'
import { isUpTo } from '../../contracts/access/consent-judge.ts'
import { locateRecord } from '../../contracts/access/locate.ts'
import { recordUse } from '../../contracts/access/record-decision.ts'
import { marks } from '../../contracts/charts/tables.ts'
import { listRecords, readAccount, recordCount } from '../../contracts/index.ts'
import { versions } from '../../contracts/records/tables.ts'
import { memoize } from '../../primitives/collections/memoize.ts'

export type OlderUse = Pick<ChartUse, 'subject' | 'requester' | 'action' | 'purpose'>

export interface OlderRecord {
  readonly record: Uint8Array
  readonly version: number
  readonly sections: number[]
  /** The institution that registered this version, and whose custodian releases its keys. */
  readonly member: number
}

/**
 * `pause` lets the node do other work between two records, so `sources` is asked for each.
 * `onSecondStep` is called if one waits for the second step of break-glass. It is never called for
 * a restricted or refused record, whose existence the reader must not learn.
 */
export async function permittedOlderRecords(
  sources: () => UseSources,
  use: OlderUse,
  pause: () => Promise<void>,
  onSecondStep?: () => void,
): Promise<OlderRecord[]> {
  const found: OlderRecord[] = []
  const count = recordCount(sources().reader, use.subject)
  for (let position = 0; position < count; position++) {
    await pause()
    const permitted = permittedAt(sources(), use, position, onSecondStep)
    if (permitted !== undefined) found.push(permitted)
  }
  return found
}

/** The format 1 record at a position of its chart, if the reader may open it. */
export function permittedAt(
  sources: UseSources,
  use: OlderUse,
  position: number,
  onSecondStep?: () => void,
): OlderRecord | undefined {
  const { reader } = sources
  const { subject, requester, action, purpose } = use
  const { record, current: version } = listRecords(reader, subject, position, 1)[0]!
  if (reader.get(marks, record)?.continued === true) return undefined
  const { sectionCount, registrar } = reader.get(versions, record, version)!
  const numbers = Array.from({ length: action === 'query' ? 1 : sectionCount }, (_, n) => n)
  const asked = { subject, record, version, sections: numbers, action, purpose }
  const asUse = recordUse(sources, requester, asked)
  const itemsOf = memoize((n: number) => locateRecord(sources, { ...asked, sections: [n] })?.items)
  const groundsOn = (only?: readonly Uint8Array[]): (Ground | undefined)[] => {
    const authority = decideUse(sources, asUse, only)
    if (!isAuthority(authority)) return []
    return numbers.map((n) => {
      const items = itemsOf(n)
      if (items === undefined) return undefined
      const { cause, ground } = authority.on(items)
      if (n > 0 && cause === 'not-in-summary' && items.every(isUpTo('N'))) onSecondStep?.()
      return ground
    })
  }
  // One ground must cover all sections of a request.
  const first = groundsOn()
  const distinct = [...new Set(first)].filter((ground) => ground !== undefined)
  const sections = distinct
    .map(({ id }) => (distinct.length === 1 ? first : groundsOn([id])))
    .map((grounds) => numbers.filter((n) => grounds[n] !== undefined))
    .filter((open) => open.some((number) => action === 'query' || number > 0))
    .sort((a, b) => b.length - a.length)[0]
  if (sections === undefined) return undefined
  return { record, version, sections, member: readAccount(reader, registrar)!.member }
}
