/** The institution's stock for each site and product. Only its gateway has the reorder levels. */
import type { StockLine } from '../client/types.ts'
import { lotFault } from '../../../contracts/drugs/partners.ts'
import { lots, stock, stockCounts, stockLists } from '../../../contracts/drugs/tables.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { oneTo } from '../../../gateway/core/contract-calls.ts'
import { NO_PATIENTS } from '../../../gateway/core/lifetime.ts'
import type { Store } from '../../../gateway/core/store.ts'
import { gtinText, parseKey } from './codes.ts'
import { Details } from './details.ts'
import { openLedger } from './drugs-contract.ts'

/** By "SITE GTIN", both without leading zeros. */
const levelStore = (context: GatewayContext): Promise<Store<number>> =>
  context.store('drug-levels', NO_PATIENTS)

/** A level of 0 removes it. */
export async function setLevel(
  context: GatewayContext,
  { site, gtin, level }: { readonly site: string; readonly gtin: string; readonly level: number },
): Promise<void> {
  const key = `${parseKey('gln', site)} ${parseKey('gtin', gtin)}`
  await openLedger(context)
  const store = await levelStore(context)
  await (level === 0 ? store.delete(key) : store.put(key, level))
}

export async function listStock(context: GatewayContext): Promise<StockLine[]> {
  const ledger = await openLedger(context)
  const { rows, member, nowMs } = ledger
  const places = await rows.read((reader) =>
    oneTo(reader.get(stockCounts, member) ?? 0).map((at) => reader.get(stockLists, member, at)!),
  )
  const held = await rows.read((reader) =>
    places.flatMap(({ site, lot }) => {
      const units = reader.get(stock, member, site, lot)
      return units ? [{ site, units, lot: reader.get(lots, lot)! }] : []
    }),
  )
  const lines = new Map<string, { usable: number; blocked: number; level: number | null }>()
  for await (const [key, level] of (await levelStore(context)).entries())
    lines.set(key, { usable: 0, blocked: 0, level })
  for (const { site, units, lot } of held) {
    const line = lines.get(`${site} ${lot.gtin}`) ?? { usable: 0, blocked: 0, level: null }
    line[lotFault(lot, nowMs) ? 'blocked' : 'usable'] += units
    lines.set(`${site} ${lot.gtin}`, line)
  }
  const details = new Details(context, ledger)
  const list: StockLine[] = []
  for (const [key, line] of [...lines].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const [site, gtin] = key.split(' ').map(BigInt) as [bigint, bigint]
    list.push({
      site: site === 0n ? null : String(site).padStart(13, '0'),
      gtin: gtinText(gtin),
      name: await details.productName(gtin),
      ...line,
      mustReorder: line.level !== null && line.usable <= line.level,
    })
  }
  return list
}
