/** Reads from the gateway's stores what passes to a successor, account by account. */
import type { Static, TSchema } from 'typebox'
import { Value } from 'typebox/value'
import { errorCode } from '../../../primitives/error.ts'
import type { GatewayContext } from '../../core/context.ts'
import { MailAddresses } from '../../mail/addresses.ts'
import { FormerAddresses } from '../../mail/former-addresses.ts'
import { Position } from '../../rollback/position.ts'
import { HelperInvitations } from '../family/invitations.ts'
import { HelperNames } from '../family/names.ts'
import { WalletCopyStore } from '../invitations/wallet-copy-store.ts'
import { findAgeSchedule } from '../representatives/age-watch.ts'
import { AppointmentLog } from '../representatives/appointment-log.ts'
import { EndNotices } from '../representatives/end-notices.ts'
import { PARTS, type Parcel } from '../parcels/parcel.ts'

const logDamage = ({ logger }: GatewayContext): void =>
  logger.error({}, 'a damaged value cannot pass to the successor')

/** Yields each patient or helper who has a recovery copy. Staff accounts end with their institution. */
export async function* listCopyOwners(context: GatewayContext): AsyncGenerator<string> {
  const store = await context.service(WalletCopyStore).store()
  for await (const [account, { isPatient }] of store.entries(() => logDamage(context))) {
    context.signal.throwIfAborted()
    if (isPatient) yield account
  }
}

/** Yields each account that has something to pass on, some of them more than once. */
export async function* listAccounts(context: GatewayContext): AsyncGenerator<string> {
  await context.service(Position).require()
  yield* listCopyOwners(context)
  for (const Service of [MailAddresses, FormerAddresses, HelperNames]) {
    const store = await context.service<InstanceType<typeof Service>>(Service).store()
    for await (const [account] of store.entries(() => logDamage(context))) yield account
  }
  for (const { patient } of await context.service(AppointmentLog).all()) yield patient
  for (const { patient } of await context.service(HelperInvitations).listForSuccessor())
    yield patient
}

/** Returns a function that packs one account. Call it only once the gateway is frozen. */
export async function createPacker(
  context: GatewayContext,
): Promise<(account: string) => Promise<Parcel>> {
  const byPatient = <T extends { readonly patient: string }>(items: readonly T[]) =>
    Map.groupBy(items, ({ patient }) => patient)
  const appointments = byPatient(await context.service(AppointmentLog).all())
  const helpers = byPatient(await context.service(HelperInvitations).listForSuccessor())

  /** One damaged file must not keep everybody else from following their charts. */
  const unlessDamaged = <T>(reading: Promise<T>): Promise<T | undefined> =>
    reading.catch((error: unknown) => {
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      return undefined
    })

  /** Copies the fields that pass. It leaves out a value for which the successor would refuse all. */
  const passing = <S extends TSchema>(schema: S, values: readonly unknown[] = []): Static<S>[] =>
    values.flatMap((value) => {
      if (value === undefined) return []
      const cleaned = Value.Clean(schema, JSON.parse(JSON.stringify(value)))
      if (Value.Check(schema, cleaned)) return [cleaned]
      logDamage(context)
      return []
    })

  return async (account) => {
    // These reads follow the network's marks, so no code or address that has ended passes.
    const copy = await unlessDamaged(context.service(WalletCopyStore).get(account))
    const mail = await unlessDamaged(context.service(MailAddresses).get(account))
    const formerAddresses = await unlessDamaged(context.service(FormerAddresses).list(account))
    const names = await unlessDamaged(context.service(HelperNames).of(account))
    const packedAppointments = (appointments.get(account) ?? []).map(async (entry) => {
      const noticedMs = await context.service(EndNotices).findGivenMs(entry)
      const schedule = findAgeSchedule(context, account, entry.schedule)
      return { ...entry, schedule, noticedMs }
    })
    const sealedFor = copy?.sealedFor ?? context.institution.member
    const [passingCopy] = passing(PARTS.copy, [copy && { ...copy, sealedFor }])
    const [passingMail] = passing(PARTS.mail, [mail])
    const named = Object.entries(names ?? {}).map(([helper, name]) => ({ helper, name }))
    return {
      account,
      own: {
        ...(passingCopy && { copy: passingCopy }),
        ...(passingMail && { mail: passingMail }),
        formerAddresses: passing(PARTS.formerAddress, formerAddresses),
        names: passing(PARTS.name, named),
      },
      family: {
        appointments: passing(PARTS.appointment, await Promise.all(packedAppointments)),
        helpers: passing(PARTS.helper, helpers.get(account)),
      },
    }
  }
}
