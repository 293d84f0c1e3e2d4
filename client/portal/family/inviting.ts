/** The patient's side of inviting a contact or a representative (ADR 0158). */
import { fromHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { hmacSha256 } from '../../../primitives/hmac.ts'
import { displayText } from '../../../primitives/staff-directory/staff-directory.ts'
import { attempt } from '../../charts/own-accounts.ts'
import type { Client } from '../../create-client.ts'
import { clientError } from '../../errors.ts'
import { invalidCall, invalidResponse } from '../../invalid.ts'
import { callPortalSigned } from '../../gateway/call.ts'
import { lockBox, openBox } from '../box.ts'
import { newLinkToken, type PortalLink } from '../links.ts'
import { installHelper, narrowTerms, type HelperTerms, type HospitalFamily } from './helpers.ts'
import { nameHelper } from './names.ts'
import { hasOnlyKeys } from './only-keys.ts'
import { HELPER_LIMITS, helperCode, invitationId, keysInAnswer } from './terms.ts'

interface Boxed {
  readonly terms: HelperTerms
  readonly link: PortalLink
  /** Of this account among the link's hospitals. */
  readonly position: number
}

export interface HelperInvitation extends HelperTerms {
  readonly link: PortalLink
  readonly untilMs: number
  /** False if one of the link's hospitals did not list it. It can then only be cancelled. */
  readonly isWhole: boolean
  readonly parts: readonly {
    readonly own: HospitalFamily
    readonly id: string
    readonly answer: string | undefined
  }[]
}

export const isHelperName = (name: string): boolean =>
  name !== '' && displayText.check(name) === undefined

/** It changes with her keys, so an invitation from a lost device can never be confirmed. */
const boxKey = (client: Client): Uint8Array =>
  hmacSha256(client.signer().sealKeys!.secretKey, utf8Bytes('stele/helper/v1/terms'))

const takesInvitations = ({ at, isErased, isUnavailable, names }: HospitalFamily): boolean =>
  at.portal !== undefined && !isErased && !isUnavailable && names !== undefined

/** Makes one link for all the hospitals that have answered. */
export async function inviteHelper(
  hospitals: readonly HospitalFamily[],
  asked: HelperTerms,
): Promise<PortalLink> {
  const terms = narrowTerms(asked, hospitals)
  if (!isHelperName(terms.name)) throw invalidCall('name', 'must be one line')
  const reached = hospitals.filter(takesInvitations)
  const [member, ...others] = reached.map((each) => each.at.member)
  if (member === undefined) throw clientError('CLIENT_UNREACHABLE', { retryable: true })
  const link: PortalLink = { kind: 'help', member, others, token: newLinkToken() }
  for (const [position, { client, at }] of reached.entries()) {
    const padded = new Uint8Array(HELPER_LIMITS.termsBytes).fill(0x20)
    padded.set(utf8Bytes(JSON.stringify({ terms, link, position } satisfies Boxed)))
    const box = await lockBox(boxKey(client), padded)
    await callPortalSigned(client, at, 'family_invite', {
      id: invitationId(link.token, position),
      role: terms.role,
      box,
    })
  }
  return link
}

export async function listHelperInvitations(
  hospitals: readonly HospitalFamily[],
): Promise<HelperInvitation[]> {
  type Listed = { box: string; untilMs: number; answer?: string }
  const found: (Boxed & Listed & { own: HospitalFamily })[] = []
  for (const own of hospitals.filter(takesInvitations)) {
    const { items } = await callPortalSigned<{ items: Listed[] }>(
      own.client,
      own.at,
      'family_invitations',
      {},
    )
    for (const item of items) {
      const json = await openBox(boxKey(own.client), item.box)
      if (json !== undefined)
        found.push({ ...item, ...(JSON.parse(new TextDecoder().decode(json)) as Boxed), own })
    }
  }
  return [...Map.groupBy(found, ({ link }) => link.token).values()].map((copies) => {
    const { terms, link, untilMs } = copies[0]!
    const parts = copies
      .toSorted((a, b) => a.position - b.position)
      .map(({ own, position, answer }) => ({ own, answer, id: invitationId(link.token, position) }))
    return { ...terms, link, untilMs, parts, isWhole: parts.length === link.others!.length + 1 }
  })
}

export async function closeHelperInvitation({ parts }: HelperInvitation): Promise<void> {
  await Promise.all(
    parts.map(({ own, id }) =>
      callPortalSigned(own.client, own.at, 'family_closeInvitation', { id }),
    ),
  )
}

/** The helper's account. The ledger must prove that a new one has his keys and no others. */
async function admit({
  own: { client, at },
  id,
  answer,
}: HelperInvitation['parts'][number]): Promise<Uint8Array> {
  const { account } = await callPortalSigned<{ account: string }>(client, at, 'family_admit', {
    id,
  })
  const keys = keysInAnswer(answer!)
  if (keys === undefined) return fromHex(answer!)
  if (await hasOnlyKeys(client, fromHex(account), keys)) return fromHex(account)
  throw invalidResponse('account', "must have only the helper's keys")
}

export type Confirmation =
  | { readonly kind: 'gone' | 'unanswered' | 'wrongCode' }
  /** If a hospital has an `error`, the invitation stays open for another try. */
  | { readonly kind: 'sent'; readonly outcomes: readonly { member: number; error?: SteleError }[] }

/** Names or appoints the person who answered, if `typed` is the code that his device shows. */
export async function confirmHelper(
  hospitals: readonly HospitalFamily[],
  { token }: PortalLink,
  typed: string,
): Promise<Confirmation> {
  const invitation = (await listHelperInvitations(hospitals)).find(
    ({ link }) => link.token === token,
  )
  if (!invitation?.isWhole) return { kind: 'gone' }
  const { parts, name } = invitation
  const answers = parts.flatMap(({ answer }) => answer ?? [])
  if (answers.length < parts.length) return { kind: 'unanswered' }
  const digits = (code: string): string => code.replaceAll(/\D/g, '')
  if (digits(typed) !== digits(helperCode(token, answers))) return { kind: 'wrongCode' }

  const outcomes = []
  for (const part of parts) {
    const { own } = part
    const install = async (): Promise<void> => {
      const account = await admit(part)
      await nameHelper(own.client, own.at, { account, name })
      await installHelper(own, account, invitation, hospitals)
    }
    const error = await attempt(install, { attempts: 1 })
    outcomes.push({ member: own.member, ...(error instanceof SteleError && { error }) })
  }
  if (outcomes.every(({ error }) => error === undefined)) await closeHelperInvitation(invitation)
  return { kind: 'sent', outcomes }
}
