/** Finds the consents that let a device add data, and the people who may read it. */
import { toHex } from '../../../primitives/bytes.ts'
import type { Rule } from '../../../primitives/calls/directives/directives.ts'
import type { StoredConsent } from '../../../client/directives/stored.ts'

function livePermit({ status, terms }: StoredConsent, nowMs: number): Rule | undefined {
  const root = terms.rules[0]!
  const isLive = status === 'active' && terms.active && root.from <= nowMs && nowMs < root.until
  return isLive && root.effect === 'permit' ? root : undefined
}

const accountsOf = ({ actors }: Rule): string[] =>
  actors.flatMap(({ kind, value }) => (kind === 'account' ? toHex(value) : []))

/** The consents that name the device's account and let it add any data of the class `device`. */
export function consentsToCollect(
  consents: readonly StoredConsent[],
  account: string,
  nowMs: number,
): StoredConsent[] {
  return consents.filter((consent) => {
    const root = livePermit(consent, nowMs)
    return (
      root !== undefined &&
      accountsOf(root).includes(account) &&
      root.actions.some((action) => action === 'write' || action === 'append') &&
      root.filters.every(({ classes }) => classes.includes('device'))
    )
  })
}

/**
 * The accounts, in hex, that a consent names as readers without excluding the class `device`. The
 * ledger still decides each read.
 */
export function carersIn(consents: readonly StoredConsent[], nowMs: number): string[] {
  const accounts = consents.flatMap((consent) => {
    const root = livePermit(consent, nowMs)
    const isCovered =
      root !== undefined &&
      (root.actions.length === 0 || root.actions.includes('read')) &&
      root.filters.every(({ classes }) => classes.length === 0 || classes.includes('device'))
    return isCovered ? accountsOf(root) : []
  })
  return [...new Set(accounts)]
}
