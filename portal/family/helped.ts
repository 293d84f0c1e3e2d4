/** The people whom the signed-in person helps, and the session in which she acts for one of them. */
import { toHex } from 'stele'
import { fetchTagKey, type WalletWard } from 'stele/family'
import { errorCode, syncWards, type Helped, type HelpedPerson, type WardLookup } from 'stele/portal'
import type { Network } from '../app/network.ts'
import type { OpenWard, OwnAccount, Session } from '../app/session.ts'
import { text } from '../text/family.ts'

const TAG_KEY_WAIT_MS = 10_000
const LEVELS = ['N', 'R', 'V'] as const

/** The accounts of her own session that can act for others. */
export const helperAccounts = ({ patientAccounts, actingAccounts, staff }: Session): OwnAccount[] =>
  [...patientAccounts, ...actingAccounts, ...(staff ? [staff] : [])].filter(
    ({ suspended }) => !suspended,
  )

export const wardLookup = ({ institution }: Network): WardLookup => ({
  institution,
  unnamed: (member) => text.patientOf(institution(member).name),
})

export async function loadHelped(network: Network, own: Session): Promise<Helped> {
  const relations = helperAccounts(own).map(({ relation }) => relation)
  const helped = await syncWards(
    { client: network.client, wallet: own.wallet, relations },
    wardLookup(network),
  )
  await own.save()
  return helped
}

/** One for each of her accounts, even if two of the wallet's accounts represent it. */
export function representedAccounts({ accounts }: HelpedPerson): WalletWard[] {
  const represented = accounts.filter(({ isRepresentative }) => isRepresentative)
  return [...new Map(represented.map((each) => [toHex(each.subject), each])).values()]
}

export function lowestLevel({ wallet }: Session, person: HelpedPerson): OpenWard['level'] {
  const levels = representedAccounts(person).map(({ relation, representatives }) => {
    const own = toHex(wallet.account(relation).id)
    return representatives.find(({ account }) => toHex(account) === own)!.level
  })
  return LEVELS.find((level) => levels.includes(level)) ?? 'N'
}

/** Nodes give no trail to a representative whom a refusal names. */
async function isRefusedAt({ client, subject }: OwnAccount): Promise<boolean> {
  try {
    await client.callSigned('access_audit', { subject: toHex(subject), limit: 1 })
    return false
  } catch (error) {
    if (errorCode(error) !== 'RPC_NOT_FOUND') throw error
    return true
  }
}

async function keepTagKey(
  { wallet: { wards }, save }: Session,
  { client, subject }: OwnAccount,
): Promise<void> {
  const ward = wards.list().find(({ account }) => toHex(account) === toHex(subject))
  if (ward === undefined || ward.tagKey !== undefined) return
  try {
    wards.set({ ...ward, tagKey: await fetchTagKey(client, { subject, waitMs: TAG_KEY_WAIT_MS }) })
    await save()
  } catch (error) {
    // Reading and stopping need no tag key. A sharing that needs it says so, and the next switch asks again.
    if (!['CLIENT_TAG_KEY_UNAVAILABLE', 'RPC_NOT_FOUND'].includes(errorCode(error) ?? ''))
      throw error
  }
}

/** A new object each time, because the screens keep charts and trails by their session. */
export async function openWardSession(own: Session, person: HelpedPerson): Promise<Session> {
  const { key, name, birthDate } = person
  const patientAccounts = representedAccounts(person).map(({ relation, subject, member }) => {
    const signing = helperAccounts(own).find((each) => each.relation === relation)!
    return { ...signing, subject, member }
  })
  const [refusals] = await Promise.all([
    Promise.all(patientAccounts.map(isRefusedAt)),
    ...patientAccounts.map((each) => keepTagKey(own, each)),
  ])
  const ward = {
    key,
    name,
    ...(birthDate !== undefined && { birthDate }),
    level: lowestLevel(own, person),
    isRestricted: refusals.includes(true),
    banner: text.actingFor(name),
  }
  return {
    ...own,
    ward,
    patientAccounts,
    suspendedRelations: [],
    staff: undefined,
    purposes: undefined,
  }
}
