/** Reads one page of the notices that an account may see. */
import { membersInCareOf, patientsOfMember } from '../../../contracts/guardians/trail-exports.ts'
import { isOfficerOf, isPrivacyOfficerOf } from '../../../contracts/identity/officers.ts'
import { readerOf, readMember } from '../../../contracts/index.ts'
import type { Reader } from '../../../contracts/index.ts'
import { fromHex, toHex, u32Bytes, u64Bytes } from '../../../primitives/bytes.ts'
import { notice } from '../../../primitives/calls/notices.ts'
import { decode } from '../../../primitives/codec.ts'
import type { NoticeQuery } from '../../../rpc/methods/notice.ts'
import type { Caller } from '../../../rpc/ports.ts'
import type { Notices } from '../../../rpc/shapes/notice.ts'
import { PAGE_LIMITS, readPage } from '../../../state/db/indexes.ts'
import type { Place } from '../../../state/db/indexes.ts'
import { isNoticeShown } from './notice-level.ts'
import type { NoticeSource } from './notice-source.ts'

interface NoticeStart extends Pick<NoticeQuery, 'sinceMs' | 'after'> {
  /** All notices up to this height are known to be older than `sinceMs`. Default: 0. */
  readonly skipHeight?: number
}

/** Cursors have one length, so they compare as text. */
const cursorOf = ({ height, position, ordinal }: Place): string =>
  toHex(u64Bytes(height)) + toHex(u32Bytes(position)) + ordinal.toString(16).padStart(4, '0')

const endOf = (height: number): string =>
  cursorOf({ height, position: 0xffff_ffff, ordinal: 0xffff })

/** For an officer: the institution's account, and those of the members that it has succeeded. */
function officesOf(reader: Reader, { account, member }: Caller, nowMs: number): Uint8Array[] {
  const holds = [isOfficerOf, isPrivacyOfficerOf].some((test) =>
    test(reader, fromHex(account), member, BigInt(nowMs)),
  )
  if (!holds) return []
  return membersInCareOf(reader, member).flatMap((each) => readMember(reader, each)?.account ?? [])
}

/** The cursor before the owner's first notice at or after `sinceMs`. Block time never goes back. */
async function startOf(
  world: NoticeSource,
  owner: Uint8Array,
  { sinceMs, skipHeight = 0 }: NoticeStart,
  top: number,
): Promise<string> {
  const query = { space: 'noticeByAccount', owner, order: 'oldest', atHeight: top } as const
  let low = skipHeight
  let high = top
  // The first look is at the start, which ends the search if the caller wants all that there is.
  for (let middle = low; low < high; middle = Math.floor((low + high) / 2)) {
    const { rows } = await readPage(world.rows(), { ...query, after: endOf(middle), limit: 1 })
    const [first] = rows
    if (first === undefined || decode(notice, first.value).timeMs >= sinceMs) high = middle
    else low = first.height
  }
  return endOf(low)
}

export async function noticePage(
  world: NoticeSource,
  query: NoticeStart,
  caller: Caller,
  nowMs: number,
  limit: number = PAGE_LIMITS.rowsMax,
): Promise<Omit<Notices, 'asOf'>> {
  const { sinceMs, after } = query
  const top = world.height
  const own = [fromHex(caller.account)]
  if (caller.kind === 'patient') own.push(patientsOfMember(caller.member))
  const owners = [...own, ...officesOf(readerOf(world.view()), caller, nowMs)]
  const pages = await Promise.all(
    owners.map(async (owner) => {
      const start = after ?? (await startOf(world, owner, query, top))
      // The view is taken after that wait, because any flush during it closes the one before.
      return readPage(world.rows(), {
        space: 'noticeByAccount',
        owner,
        order: 'oldest',
        atHeight: top,
        after: start,
        limit,
      })
    }),
  )
  const rows = pages
    .flatMap((page, i) =>
      page.rows.map((row) => ({ ...row, asOfficer: i >= own.length, at: cursorOf(row) })),
    )
    .sort((a, b) => (a.at < b.at ? -1 : 1))
  const more = rows.length > limit || pages.some(({ next }) => next !== null)
  const shown: typeof rows = []
  for (const row of rows.slice(0, limit))
    if (row.asOfficer || (await isNoticeShown(world, owners[0]!, row))) shown.push(row)
  // Clients take an empty page for the last one.
  if (more && shown.length === 0)
    return noticePage(world, { sinceMs, after: rows[limit - 1]!.at }, caller, nowMs, limit)
  const items = shown.map(({ height, position, value, asOfficer }) => {
    const { transaction, timeMs, contract, name, data } = decode(notice, value)
    const event = { contract, name, data: toHex(data), asOfficer }
    return { transaction: toHex(transaction), height, position, timeMs: Number(timeMs), ...event }
  })
  const end = after !== undefined && after > endOf(top) ? after : endOf(top)
  return { items, next: more ? rows[limit - 1]!.at : end, more }
}
