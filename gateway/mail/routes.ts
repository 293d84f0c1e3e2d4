/** The API through which a person gives her e-mail address, and other gateways pass events on. */
import { randomUUID } from 'node:crypto'
import { Type, type Static, type TSchema } from 'typebox'
import {
  MAIL_ADDRESS_LENGTH_MAX,
  MAIL_LANGUAGES,
  parseMailAddress,
  type MailStatus,
} from '../../client/portal/mail-terms.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { PortalApi } from '../core/api.ts'
import type { GatewayContext } from '../core/context.ts'
import { erasedAmong } from '../core/contract-calls.ts'
import { HandoverFreeze } from '../core/handover-freeze.ts'
import { badRequest, forbidden } from '../core/refusal.ts'
import { CLOSED, hex32, nothing } from '../core/schemas.ts'
import type { Signer } from '../core/signatures.ts'
import { NetworkMarks } from '../rollback/network-marks.ts'
import { MailAddresses } from './addresses.ts'
import { MailChoices } from './choices.ts'
import { MailCodes, type Owner } from './codes.ts'
import { EVENT_KINDS } from './events.ts'
import { FormerAddresses } from './former-addresses.ts'
import { Mail } from './mail.ts'
import { NewsBacklog } from './news-backlog.ts'
import { QuietDays } from './quiet-days.ts'
import { deliveryMode, hasOutbox, outboxStore, readOutbox } from './outbox.ts'
import { MailQueue } from './queue.ts'

const addressText = Type.String({ maxLength: MAIL_ADDRESS_LENGTH_MAX })
const time = Type.Integer({ minimum: 1, maximum: Number.MAX_SAFE_INTEGER })
const preferenceFields = {
  language: Type.Enum([...MAIL_LANGUAGES]),
  portal: Type.Integer({ minimum: 1, maximum: 0xffff_ffff }),
}
const voucherSchema = Type.Object(
  { address: addressText, chosenMs: time, signature: Type.String({ maxLength: 1024 }) },
  CLOSED,
)
const PARAMS = {
  status: Type.Object(preferenceFields, CLOSED),
  sendCode: Type.Object({ address: addressText, ...preferenceFields }, CLOSED),
  confirm: Type.Object({ code: Type.String({ maxLength: 32 }) }, CLOSED),
  adopt: Type.Object({ voucher: voucherSchema, ...preferenceFields }, CLOSED),
  keep: Type.Object({ address: addressText }, CLOSED),
  remove: Type.Object({ chosenMs: Type.Optional(time) }, CLOSED),
  setNews: Type.Object({ isOn: Type.Boolean(), chosenMs: Type.Optional(time) }, CLOSED),
  tell: Type.Object(
    {
      subject: hex32,
      kind: Type.Enum(EVENT_KINDS),
      id: Type.String({ maxLength: 256 }),
      representative: Type.Optional(hex32),
    },
    CLOSED,
  ),
}

function requireOwner({ kind, isOwn, account, key }: Signer): Owner {
  if (kind !== 'patient' || !isOwn)
    throw forbidden("only this institution's patients and their families give it an address")
  return { account: toHex(account), key: toHex(key) }
}

function requireAddress(typed: string): string {
  const address = parseMailAddress(typed)
  if (address === undefined) throw badRequest('address must be one e-mail address, without a name')
  return address
}

export function serveMail(api: PortalApi, context: GatewayContext): void {
  const choices = context.service(MailChoices)
  const codes = context.service(MailCodes)
  const mail = context.service(Mail)
  context.keepSwept(
    context.service(MailAddresses).store(),
    context.service(FormerAddresses).store(),
    context.service(MailQueue).store(),
    context.service(NewsBacklog).store(),
    context.service(QuietDays).store(),
    codes.store(),
    codes.counts(),
    outboxStore(context),
  )

  const isServed = async ({ account }: Owner): Promise<boolean> =>
    deliveryMode(context) !== 'none' && (await erasedAmong(context, [account])).size === 0

  /** Adds a method that changes the signer's choice, and answers with her status. */
  function serveChange<S extends TSchema>(
    method: string,
    schema: S,
    change: (owner: Owner, params: Static<S>) => Promise<void>,
  ): void {
    api.signed(method, schema, async (params, signer) => {
      const owner = requireOwner(signer)
      if (!(await isServed(owner)))
        throw forbidden('this institution sends no e-mail, or the account was erased')
      await context.service(HandoverFreeze).guard(() => change(owner, params))
      return choices.status(owner)
    })
  }

  api.signed('mail_status', PARAMS.status, async (preferences, signer): Promise<MailStatus> => {
    const owner = requireOwner(signer)
    if (!(await isServed(owner))) return { delivery: 'none' }
    await choices.updatePreferences(owner, preferences)
    return choices.status(owner)
  })
  serveChange('mail_sendCode', PARAMS.sendCode, (owner, { address, ...preferences }) =>
    codes.send(owner, { address: requireAddress(address), ...preferences }),
  )
  serveChange('mail_confirm', PARAMS.confirm, (owner, { code }) => choices.confirm(owner, code))
  serveChange('mail_keep', PARAMS.keep, (owner, { address }) =>
    choices.reconfirmAddress(owner, address),
  )
  serveChange('mail_adopt', PARAMS.adopt, (owner, { voucher, ...preferences }) =>
    choices.acceptVoucher(
      owner,
      { ...voucher, address: requireAddress(voucher.address) },
      preferences,
    ),
  )
  serveChange('mail_remove', PARAMS.remove, async (owner, { chosenMs }) => {
    await choices.remove(owner, chosenMs)
    await context.service(NetworkMarks).confirm()
  })
  serveChange('mail_setNews', PARAMS.setNews, (owner, { isOn, chosenMs }) =>
    choices.setNews(owner, isOn, chosenMs),
  )
  api.signed('mail_vouch', nothing, (_, signer) => choices.vouch(requireOwner(signer)))
  api.signed('mail_newDevice', nothing, async (_, signer) => {
    await mail.queueEvent({
      subject: requireOwner(signer).account,
      kind: 'newDevice',
      id: randomUUID(),
    })
    return {}
  })
  api.signed('mail_tell', PARAMS.tell, async (event, { kind, member }) => {
    if (kind !== 'institution') throw forbidden("only a member's gateway may pass an event on")
    await mail.distribute(event, member)
    return {}
  })
  if (hasOutbox(context)) api.open('mail_outbox', nothing, () => readOutbox(context))
}
