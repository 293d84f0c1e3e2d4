/** The accounts of a chart that was read. */
import { toHex, type MergedChart } from 'stele'

/** Those asked for, and a copy for each account that is merged with one of them. */
export const withAdded = <T extends { readonly subject: Uint8Array }>(
  asked: readonly T[],
  added: MergedChart['added'] = [],
): T[] =>
  asked.flatMap((each) => [
    each,
    ...added
      .filter(({ via }) => toHex(via) === toHex(each.subject))
      .map(({ subject }) => ({ ...each, subject })),
  ])
