/**
 * The part of `stele member upgrade` that keeps an institution's systems reading. Before the switch,
 * the member's ballot confirms their accounts. After it, each is approved by a transaction.
 */
import { createInterface } from 'node:readline/promises'
import {
  addToGroup,
  approveReadBack,
  listReadBack,
  sendAndWait,
} from '../../../client/actions/index.ts'
import type { Client } from '../../../client/create-client.ts'
import { resultOf } from '../../../client/failed-call.ts'
import type { ReadBackClient } from '../../../gateway/auth/read-back-clients.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { READ_BACK_GROUP } from '../../../primitives/calls/directives/directives.ts'
import { confirmationText, STAGED_UNTIL, stagedId } from '../../../primitives/calls/read-back.ts'
import { AUTHORITY_PROTOCOL, CHARTS_PROTOCOL } from '../../../primitives/protocol.ts'
import type { Signer } from '../../../primitives/signature.ts'
import { plain, say } from '../../support/output.ts'
import { usage } from '../../support/usage.ts'
import {
  formatAccounts,
  gatewayClients,
  namedAccounts,
  NO_END_MS,
} from '../identity/read-back-accounts.ts'
import type {
  NamedAccount,
  NamedAccounts,
  ReadBackOptions,
} from '../identity/read-back-accounts.ts'

export interface ConfirmOptions extends ReadBackOptions {
  readonly confirm?: readonly Uint8Array[]
  readonly confirmAll?: boolean
  readonly confirmNone?: boolean
}

const isCandidate = ({ kind, standing }: NamedAccount): boolean =>
  kind !== 'institution' && standing !== 'approved' && standing !== 'withdrawn'

async function askAbout(candidates: readonly NamedAccount[]): Promise<NamedAccount[]> {
  const terminal = createInterface({ input: process.stdin, output: process.stderr })
  const confirmed: NamedAccount[] = []
  try {
    for (const each of candidates) {
      const who = `${plain(each.name ?? 'the account')} (${each.account.slice(0, 12)}…)`
      let answer = ''
      while (!/^(?:y|yes|n|no)$/i.test(answer))
        answer = (await terminal.question(`May ${who} read all of your charts? [y/n] `)).trim()
      if (/^y/i.test(answer)) confirmed.push(each)
    }
  } finally {
    terminal.close()
  }
  return confirmed
}

/** Makes the institution's staged list equal to `accounts`. False if its row has no room for them. */
async function stage(client: Client, accounts: readonly Uint8Array[]): Promise<boolean> {
  const set = (group: string, until: bigint): Promise<unknown> => {
    const args = { account: client.signer().id, group: fromHex(group), until }
    return sendAndWait(client, { contract: 'identity', call: 'setGroup', args })
  }
  const wanted = accounts.map((account) => toHex(stagedId(account)))
  const { staged } = await listReadBack(client)
  await Promise.all(staged.filter((id) => !wanted.includes(id)).map((id) => set(id, 0n)))
  const missing = wanted.filter((id) => !staged.includes(id))
  const results = await Promise.allSettled(missing.map((id) => set(id, STAGED_UNTIL)))
  const failures = results.flatMap((each) => (each.status === 'rejected' ? [each.reason] : []))
  for (const error of failures) if (resultOf(error) !== 'GROUPS_TOO_MANY') throw error
  return failures.length === 0
}

export class ReadBackConfirmation {
  readonly #institution: Institution
  readonly #options: ConfirmOptions
  #clients: Promise<ReadBackClient[]> | undefined
  #choice: Promise<Uint8Array[] | undefined> | undefined

  constructor(institution: Institution, options: ConfirmOptions) {
    this.#institution = institution
    this.#options = options
  }

  /** The `text` of the member's ballot. Null confirms nothing, and carries the whole group over. */
  async ballotText(): Promise<Uint8Array | null> {
    const { client } = this.#institution
    const { protocol } = await listReadBack(client)
    // From protocol 3 on, the governance key approves each account, and a ballot changes nothing.
    if (protocol >= AUTHORITY_PROTOCOL) return null
    // Protocol 1 has no groups, and so no read-back accounts.
    if (protocol < CHARTS_PROTOCOL) return confirmationText([])
    const chosen = await this.#choose()
    if (chosen !== undefined && (await stage(client, chosen))) {
      const { staged } = await listReadBack(client)
      // The operator key can change the row, so the governance key signs only what was chosen.
      const wanted = chosen.map((account) => toHex(stagedId(account)))
      if (staged.length !== wanted.length || !staged.every((id) => wanted.includes(id)))
        throw usage('the list of confirmed accounts was changed meanwhile; run the command again')
      return confirmationText(staged.map(fromHex))
    }
    if (chosen !== undefined) {
      await stage(client, [])
      say('a vote can confirm at most 32 accounts, so yours must be confirmed after the switch')
    }
    // A client that has made no request yet must be in the group to be carried over.
    for (const { account, until } of (await this.#accounts()).items) {
      if (until !== null) continue
      const membership = { account: fromHex(account), group: READ_BACK_GROUP, untilMs: NO_END_MS }
      await addToGroup(client, membership)
    }
    return null
  }

  /** Once the network has switched, approves what no ballot confirmed. Returns the accounts. */
  async finish(governanceKey: () => Promise<Signer>): Promise<NamedAccounts> {
    const { client } = this.#institution
    const before = await this.#accounts()
    const choseEarlier = this.#choice !== undefined
    const mayApprove = before.carriesOver || choseEarlier || this.#options.confirm !== undefined
    if (before.protocol < AUTHORITY_PROTOCOL || !mayApprove) return before
    const chosen = await this.#choose()
    if (chosen === undefined) return before
    let key: Signer | undefined
    for (const account of chosen) {
      const [item] = (await listReadBack(client, { account })).items
      // A key that was added or an approval that was withdrawn since the operator chose needs a new decision.
      if (
        item?.standing === 'approved' ||
        (choseEarlier && ['keys-changed', 'withdrawn'].includes(item!.standing))
      )
        continue
      key ??= await governanceKey()
      await approveReadBack(client, { account, governanceKey: key })
    }
    if (before.carriesOver)
      await sendAndWait(client, { contract: 'identity', call: 'endCarryOver', args: {} })
    return this.#accounts()
  }

  async #accounts(): Promise<NamedAccounts> {
    this.#clients ??= gatewayClients(this.#institution, this.#options)
    return namedAccounts(this.#institution, await this.#clients)
  }

  /** Asks at most once. Undefined if there are accounts, and neither a flag nor a terminal. */
  #choose(): Promise<Uint8Array[] | undefined> {
    return (this.#choice ??= this.#ask())
  }

  async #ask(): Promise<Uint8Array[] | undefined> {
    const { confirm, confirmAll, confirmNone, json } = this.#options
    if (confirmNone === true) return []
    if (confirm !== undefined) return this.#checked(confirm)
    const accounts = await this.#accounts()
    const candidates = accounts.items.filter(isCandidate)
    const idsOf = (list: readonly NamedAccount[]) => list.map(({ account }) => fromHex(account))
    if (confirmAll === true || candidates.length === 0)
      return idsOf(candidates.filter((each) => !each.suspended && each.standing !== 'keys-changed'))
    if (json === true || !process.stdin.isTTY || !process.stderr.isTTY) return undefined
    say(
      'These accounts read all of your charts without consent. Those that you do not confirm stop.',
    )
    for (const line of formatAccounts(accounts).split('\n')) say(line)
    return idsOf(await askAbout(candidates))
  }

  async #checked(accounts: readonly Uint8Array[]): Promise<Uint8Array[]> {
    const distinct = [...new Set(accounts.map(toHex))].map(fromHex)
    for (const account of distinct) {
      const [item] = (await listReadBack(this.#institution.client, { account })).items
      if (item === undefined || item.kind === 'institution')
        throw usage(`--confirm: ${toHex(account)} is not an account that this institution enrolled`)
    }
    return distinct
  }
}
