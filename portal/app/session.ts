/** The person who is signed in. Their keys are only in memory, and go when the session ends. */
import { createContext, type ComponentType } from 'preact'
import { useContext } from 'preact/hooks'
import { createClient, getAccountRow, toHex } from 'stele'
import type { Account, Client, Holder, Wallet } from 'stele'
import { errorCode, listFeaturesOn, provenStanding } from 'stele/portal'
import type { Feature, PortalSettings, Purpose, Role, Standing } from 'stele/portal'
import { text } from '../text/common.ts'
import type { Network } from './network.ts'

/** One account of the wallet. A patient has one at each hospital. */
export interface OwnAccount {
  readonly relation: number
  readonly member: number
  /** Whose chart it opens: the account itself, or the patient whom it acts for. */
  readonly subject: Uint8Array
  readonly account: Account
  /** Signs as this account. */
  readonly client: Client
  readonly kind: Standing['kind']
  readonly role: Role | undefined
  readonly suspended: boolean
}

/** An open wallet, from this device's storage or of a sample person. */
export interface OpenWallet {
  readonly wallet: Wallet
  readonly name: string
  /** Set for a sample person, whose wallet is not stored. */
  readonly sample?: string
  /** Call it after anything that may change the wallet, such as a new consent. */
  save(): Promise<void>
}

/** The patient whose chart a representative has open. */
export interface OpenWard extends Holder {
  readonly key: string
  /** The highest level that the appointments at all her hospitals reach. */
  readonly level: 'N' | 'R' | 'V'
  /** A refusal names the representative, so he gets no trail and no requests. */
  readonly isRestricted: boolean
  /** The sentence that says whose chart is open. */
  readonly banner: string
}

export interface Session extends OpenWallet {
  readonly ward?: OpenWard
  /** The accounts that were made only to act for others. They have no chart. */
  readonly actingAccounts: readonly OwnAccount[]
  /** Those of `ward`, if it is set. Empty for staff. */
  readonly patientAccounts: readonly OwnAccount[]
  /** The relations of her suspended accounts, which can only list and stop their sharings. */
  readonly suspendedRelations: readonly number[]
  readonly staff: OwnAccount | undefined
  /** The optional features that were on at sign-in. Undefined if that could not be read. */
  readonly features: readonly Feature[] | undefined
  /** What the policy let `staff` read for at sign-in. Undefined if that could not be read. */
  readonly purposes: readonly Purpose[] | undefined
  /** What a patient reads about a request, apart from its reason. */
  readonly details: { readonly who: string; readonly device: string }
}

export interface Portal {
  readonly network: Network
  readonly session: Session | undefined
  /** Starts the session, or starts it again after the wallet has gained an account. */
  signIn(opened: OpenWallet): Promise<void>
  /** Drops the keys and records from memory. Staff find their work again when they unlock. */
  lock(): void
  /** Locks, and deletes that work. */
  signOut(): void
  /** The button for `signOut`. Only staff have it, because a patient has no work to keep. */
  readonly SignOut?: ComponentType<{ readonly look?: string }> | undefined
}

export const PortalContext = createContext<Portal | undefined>(undefined)

/** Also set where there is no network, on the page of a hospital that has left. */
export const SettingsContext = createContext<PortalSettings | undefined>(undefined)

export const useSettings = (): PortalSettings => useContext(SettingsContext)!
export const usePortal = (): Portal => useContext(PortalContext)!
export const useNetwork = (): Network => usePortal().network
/** Only on a screen whose route has `isFor`. */
export const useSession = (): Session => usePortal().session!

export async function openSession(network: Network, opened: OpenWallet): Promise<Session> {
  const { transport, chain } = network.client
  const enrolled = opened.wallet.relations.filter(({ account }) => account !== undefined)
  const suspendedRelations: number[] = []
  const accounts = await Promise.all(
    enrolled.map(async ({ index: relation, member, acting }): Promise<OwnAccount[]> => {
      const account = opened.wallet.account(relation)
      const client = createClient({ transport, chain, account })
      const standing = await standingOf(client)
      if (!standing && !acting && (await isSuspendedPatient(client)))
        suspendedRelations.push(relation)
      return standing
        ? [{ relation, member, subject: account.id, account, client, ...standing }]
        : []
    }),
  ).then((each) => each.flat())
  const staff = accounts.find(({ kind }) => kind !== 'patient')
  const actingAccounts = accounts.filter(
    ({ relation }) => opened.wallet.relations[relation]!.acting,
  )
  return {
    ...opened,
    actingAccounts,
    patientAccounts: accounts.filter(
      (each) => each.kind === 'patient' && !actingAccounts.includes(each),
    ),
    suspendedRelations,
    staff,
    purposes: staff && (await purposesFor(staff)),
    features: await featuresFor(accounts.find(({ suspended }) => !suspended)?.client),
    details: { who: opened.name, device: text.device },
  }
}

/** As with the features, a failure leaves the menu whole, and each screen shows the error. */
function purposesFor({ client, account }: OwnAccount): Promise<Session['purposes']> {
  return client.callSigned('policy_purposes', { account: toHex(account.id) }).then(
    ({ items }) => items.map(({ purpose }) => purpose),
    () => undefined,
  )
}

async function featuresFor(client: Client | undefined): Promise<Session['features']> {
  try {
    return client && (await listFeaturesOn(client))
  } catch (error) {
    // A menu with too many items must not stop a sign-in. Each screen asks again, and shows the error.
    return errorCode(error) === 'UPGRADE_VOTE_MISSING' ? [] : undefined
  }
}

/** Undefined if the account is suspended or no longer has these keys, as after a recovery. */
async function standingOf(
  client: Client,
): Promise<Pick<OwnAccount, 'kind' | 'role' | 'suspended'> | undefined> {
  try {
    const found = await provenStanding(client, client.signer().id)
    return found && { kind: found.kind, role: found.role, suspended: found.suspended }
  } catch (error) {
    if (errorCode(error) !== 'RPC_UNAUTHENTICATED') throw error
    return undefined
  }
}

/** Nodes refuse most requests of a suspended patient, but still prove her own account to her. */
async function isSuspendedPatient(client: Client): Promise<boolean> {
  try {
    return (await getAccountRow(client))?.suspended === true
  } catch (error) {
    if (errorCode(error) !== 'RPC_UNAUTHENTICATED') throw error
    return false
  }
}
