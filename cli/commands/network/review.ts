/** What the people see, compare and confirm. */
import { scryptSync } from 'node:crypto'
import { createInterface } from 'node:readline'
import { toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { chainIdOf, type GenesisMember } from '../../../primitives/genesis.ts'
import { mustMatch, networkFingerprint, shortFingerprint } from '../../support/fingerprint.ts'
import { cardHash } from '../../support/membership-change.ts'
import { plain, print, printJson, say, table } from '../../support/output.ts'
import { MEMBERS_FOR_A_SPARE, SMALL_NETWORK_RISK } from '../../support/small-network.ts'
import type { Offer } from './messages.ts'

export interface ReviewOptions {
  readonly fingerprint?: string
  readonly yes?: boolean
  readonly json?: boolean
  readonly startOver?: boolean
}

export function report(
  { json }: ReviewOptions,
  event: string,
  fields: Readonly<Record<string, string | number>>,
): void {
  if (json === true) return printJson({ event, ...fields })
  for (const [name, value] of Object.entries(fields)) print(`${name.padEnd(12)} ${value}`)
}

let lastStatus = ''
/** Says what the command waits for, when that changes. */
export function status(text: string): void {
  if (text !== lastStatus) say(plain((lastStatus = text)))
}

/** A founder could search for two genesis files with one fingerprint. Each of those 2^48 tries costs an scrypt. */
const foundingFingerprint = (chain: Uint8Array): string =>
  shortFingerprint(
    toHex(scryptSync(chain, 'stele/founding/v1', 12, { N: 2 ** 17, maxmem: 2 ** 28 })),
  )

export const cardFingerprint = ({ nodes, ...keys }: GenesisMember): string =>
  shortFingerprint(cardHash({ ...keys, node: nodes[0]! }))

async function isConfirmed(question: string): Promise<boolean> {
  say(`${question} Type "yes":`)
  const lines = createInterface({ input: process.stdin })
  const { value = '' } = await lines[Symbol.asyncIterator]().next()
  lines.close()
  // An open pipe would keep the process alive.
  process.stdin.destroy()
  return value.trim().toLowerCase() === 'yes'
}

/** Shows the offer, and throws unless it is confirmed. `card` is the newcomer's, on a running network. */
export async function review(
  { genesis, roster }: Offer,
  card: GenesisMember,
  options: ReviewOptions,
): Promise<void> {
  const chain = chainIdOf(genesis)
  const rowOf = ({ member, name, nodes }: GenesisMember) => ({
    member,
    name,
    addresses: nodes[0]!.addresses,
  })
  const members = roster === null ? genesis.members.map(rowOf) : [...roster.nodes, rowOf(card)]
  const fingerprint = roster === null ? foundingFingerprint(chain) : cardFingerprint(card)
  const network =
    roster === null ? genesis.network : `${genesis.network} ${networkFingerprint(chain)}`
  if (options.json === true) printJson({ event: 'fingerprint', network, fingerprint, members })
  else {
    const rows = members.map(({ member, name, addresses }) => [
      String(member),
      name,
      addresses.join(' '),
    ])
    print(`\n${table([['MEMBER', 'NAME', 'ADDRESS'], ...rows])}\n`)
    report(options, 'fingerprint', { network, fingerprint })
  }
  if (members.length < MEMBERS_FOR_A_SPARE) say(`warning: ${SMALL_NETWORK_RISK}`)
  if (options.fingerprint !== undefined) return mustMatch(options.fingerprint, fingerprint)
  const who = roster === null ? 'every institution on this list' : 'the other institution'
  if (
    options.yes === true ||
    (await isConfirmed(`Call ${who}. Do they see the same network and fingerprint?`))
  )
    return
  const message =
    'the fingerprint was not confirmed; run the command again and type "yes", or give --fingerprint'
  throw new SteleError({ code: 'USAGE_NOT_CONFIRMED', message })
}
