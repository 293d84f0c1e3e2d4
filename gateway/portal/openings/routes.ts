/** The methods with which a reader keeps her own record of the charts that she has opened. */
import { Type } from 'typebox'
import { RECENT_CHARTS_MAX } from '../../../client/news/openings.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { PURPOSES } from '../../../primitives/calls/purposes.ts'
import type { PortalApi } from '../../core/api.ts'
import type { GatewayContext } from '../../core/context.ts'
import { readPresentHeight } from '../../core/present-height.ts'
import { forbidden } from '../../core/refusal.ts'
import { CLOSED, hex32, nothing } from '../../core/schemas.ts'
import type { Signer } from '../../core/signatures.ts'
import { nameKey, nameStore, OPENINGS_MAX, openingStore, storedName } from './store.ts'
import type { StoredOpening } from './store.ts'

const ACCOUNTS_MAX = 64
/** Names are kept for the accounts that were opened last. A patient may have several. */
const NAMED_ACCOUNTS = 4 * RECENT_CHARTS_MAX

const seenAccount = Type.Object(
  { subject: hex32, height: Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER }) },
  CLOSED,
)
const toSave = Type.Object(
  {
    accounts: Type.Array(seenAccount, { minItems: 1, maxItems: ACCOUNTS_MAX }),
    purpose: Type.Enum([...PURPOSES]),
    box: Type.Optional(Type.String({ pattern: '^[0-9a-f]+$', maxLength: 16_384 })),
  },
  CLOSED,
)
const toForget = Type.Object({ subjects: Type.Array(hex32, { maxItems: NAMED_ACCOUNTS }) }, CLOSED)

function requireOwn({ account, isOwn }: Signer): string {
  if (!isOwn) throw forbidden("only this institution's own accounts keep their openings here")
  return toHex(account)
}

const latestAccounts = (openings: readonly StoredOpening[], count: number): string[] =>
  [...new Set(openings.map(({ subject }) => subject))].slice(0, count)

const namedIn = (openings: readonly StoredOpening[]): string[] =>
  latestAccounts(openings, NAMED_ACCOUNTS)

export function serveOpenings(api: PortalApi, context: GatewayContext): void {
  context.keepSwept(openingStore(context), nameStore(context))
  const openingsOf = async (reader: string): Promise<readonly StoredOpening[]> =>
    (await (await openingStore(context)).get(reader)) ?? []

  async function forgetNames(reader: string, subjects: readonly string[]): Promise<void> {
    const names = await nameStore(context)
    for (const key of subjects.map((subject) => nameKey(reader, subject)))
      if ((await names.get(key)) !== undefined) await names.delete(key)
  }

  api.signed('opening_list', nothing, async (_, signer) => ({
    items: await openingsOf(requireOwn(signer)),
  }))

  api.signed('opening_save', toSave, async ({ accounts, purpose, box }, signer) => {
    const reader = requireOwn(signer)
    // No height ever falls, so one from the future would hide all news for good.
    const presentHeight = await readPresentHeight(context)
    const store = await openingStore(context)
    await store.exclusive(reader, async () => {
      const before = await openingsOf(reader)
      const heights = new Map(
        accounts.map(({ subject, height }) => [subject, Math.min(height, presentHeight)]),
      )
      // Another purpose may open other records, so each keeps its own height.
      const isReplaced = (each: StoredOpening): boolean =>
        each.purpose === purpose && heights.has(each.subject)
      // Another tab or device may have seen more meanwhile.
      for (const { subject, height } of before.filter(isReplaced))
        heights.set(subject, Math.max(height, heights.get(subject)!))
      const openedMs = Date.now()
      const opened = [...heights].map(([subject, height]) => ({
        subject,
        height,
        purpose,
        openedMs,
      }))
      const others = before.filter((each) => !isReplaced(each))
      const after = [...opened, ...others].slice(0, OPENINGS_MAX)
      await store.put(reader, after)

      const subjects = [...heights.keys()]
      const stillNamed = new Set(namedIn(after))
      const dropped = namedIn(before).filter((subject) => !stillNamed.has(subject))
      await forgetNames(reader, dropped)
      if (box === undefined) return forgetNames(reader, subjects)
      // The name is kept under the first account alone, so that the patient is listed once.
      await forgetNames(reader, subjects.slice(1))
      await (await nameStore(context)).put(nameKey(reader, subjects[0]!), storedName(subjects, box))
    })
    return {}
  })

  api.signed('opening_recent', nothing, async (_, signer) => {
    const reader = requireOwn(signer)
    const names = await nameStore(context)
    const openings = await openingsOf(reader)
    const boxes: { subject: string; box: string }[] = []
    for (const subject of namedIn(openings)) {
      const name = await names.get(nameKey(reader, subject))
      if (name !== undefined && Date.now() < name.untilMs) boxes.push({ subject, box: name.box })
    }
    const latest = new Set(latestAccounts(openings, NAMED_ACCOUNTS + ACCOUNTS_MAX))
    return { items: openings.filter(({ subject }) => latest.has(subject)), boxes }
  })

  api.signed('opening_forgetNames', toForget, async ({ subjects }, signer) => {
    await forgetNames(requireOwn(signer), subjects)
    return {}
  })
}
