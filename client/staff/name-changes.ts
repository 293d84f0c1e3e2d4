/** Asks the nodes whether a directory's name for a past time is the one that they saw at that time. */
import { toHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import { CHANGES_ACCOUNTS_MAX } from '../../primitives/staff-directory/staff-directory-parts.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { askEveryNode } from './fetch-directory.ts'

export type NameChange = 'changed' | 'deleted' | 'added'

/** One node's answer to `directory_changes`. */
export interface NameReport {
  readonly sinceMs: number
  readonly items: readonly {
    readonly account: string
    readonly fromMs: number
    readonly untilMs: number
    readonly change: NameChange
  }[]
  readonly names: readonly {
    readonly account: string
    readonly name: string
    readonly untilMs: number
  }[]
}

/** Empty if the nodes are of a release that keeps no history. */
export function fetchNameReports(
  client: Client,
  member: number,
  ids: readonly Uint8Array[],
  options: SignedOptions,
): Promise<NameReport[]> {
  const all = [...new Set(ids.map(toHex))]
  return askEveryNode(client, async (node, own) => {
    const pages: NameReport[] = []
    for (let from = 0; from < all.length; from += CHANGES_ACCOUNTS_MAX) {
      const accounts = all.slice(from, from + CHANGES_ACCOUNTS_MAX)
      pages.push(
        await node.callSigned('directory_changes', { member, accounts }, { ...own, ...options }),
      )
    }
    return {
      ...pages[0]!,
      items: pages.flatMap(({ items }) => items),
      names: pages.flatMap(({ names }) => names ?? []),
    }
  }).catch((error: unknown) => {
    if (errorCode(error) !== 'RPC_METHOD_UNKNOWN') throw error
    return []
  })
}

/**
 * A change counts if at least half of the nodes report it, because a node that was offline saw an
 * honest rename late. The silence of a node that was not watching at the time does not count.
 * An entry without a time may be of any time at which the account had a name.
 *
 * `shown` is the name that the reader's directory gives, or null if it gives none. A node vouches
 * only for the name in its own copy. Leave `shown` out if the reader has no directory.
 */
export function findNameChange(
  reports: readonly NameReport[],
  id: Uint8Array,
  timeMs: number | undefined,
  shown?: string | null,
): NameChange | undefined {
  const wanted = toHex(id)
  const found = reports.map(
    ({ items, names }) =>
      items.find(
        ({ account, fromMs, untilMs, change }) =>
          account === wanted &&
          (timeMs === undefined ? change !== 'added' : fromMs <= timeMs && timeMs < untilMs),
      )?.change ??
      compareCopy(
        names.filter(({ account }) => account === wanted),
        timeMs,
        shown,
      ),
  )
  const reported = found.filter(Boolean)
  const denials = reports.filter(({ sinceMs }, at) => !found[at] && sinceMs <= (timeMs ?? sinceMs))
  return reported.length >= denials.length ? reported[0] : undefined
}

/** Reads a node's names for one account by the rule of `nameAt`. */
function compareCopy(
  names: NameReport['names'],
  timeMs: number | undefined,
  shown: string | null | undefined,
): NameChange | undefined {
  const held =
    timeMs === undefined
      ? [...new Set(names.map(({ name }) => name))].join(' / ')
      : names.find(({ untilMs }) => timeMs < untilMs)?.name
  if (shown === undefined || shown === (held || null)) return undefined
  if (!held) return 'added'
  return shown ? 'changed' : 'deleted'
}
