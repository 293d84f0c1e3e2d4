/** Fetches one member's staff directory from every node, and picks the newest that it signed. */
import { equalBytes } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { openPart } from '../../primitives/staff-directory/staff-directory-parts.ts'
import type {
  DirectoryPart,
  FormerName,
  SignedPart,
} from '../../primitives/staff-directory/staff-directory-parts.ts'
import { openDirectory, supersedes } from '../../primitives/staff-directory/staff-directory.ts'
import type {
  SignedDirectory,
  StaffDirectory,
} from '../../primitives/staff-directory/staff-directory.ts'
import { withTransport } from '../create-client.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { bytesOf } from '../hex.ts'
import { unlessSilent } from '../transports/silence.ts'
import { fetchParts, headsFor, joinParts } from './fetch-parts.ts'
import type { PartHeads } from './fetch-parts.ts'

/**
 * `none`: the member has published nothing. `other-key`: the copies are not signed with its present
 * operator key, as after a rotation. `invalid`: the copies are malformed or forged.
 */
export type DirectoryState = 'verified' | 'none' | 'other-key' | 'invalid'

export interface ChosenDirectory {
  readonly state: DirectoryState
  readonly directory?: StaffDirectory
  /** Left out if there are none. */
  readonly former?: readonly FormerName[]
}

/** Longest wait for one node of several. */
const NODE_MS = 5_000

interface Trusted {
  readonly chain: Uint8Array
  readonly member: number
  readonly operatorKey: Uint8Array
}

export function chooseDirectory(copies: readonly string[], trusted: Trusted): ChosenDirectory {
  let state: DirectoryState = copies.length === 0 ? 'none' : 'invalid'
  let best: SignedDirectory | undefined
  for (const copy of new Set(copies)) {
    const signed = tryToOpen(openDirectory, trusted.chain, copy)
    if (signed?.directory.member !== trusted.member) continue
    const { key, directory } = signed
    if (!equalBytes(key, trusted.operatorKey)) state = 'other-key'
    if (supersedes({ key, sequence: directory.sequence }, best, trusted.operatorKey)) best = signed
  }
  return best === undefined ? { state } : { state: 'verified', directory: best.directory }
}

function tryToOpen<T>(
  open: (chain: Uint8Array, bytes: Uint8Array) => T,
  chain: Uint8Array,
  copy: string,
): T | undefined {
  try {
    return open(chain, bytesOf('directory', copy))
  } catch (error) {
    if (error instanceof SteleError) return undefined
    throw error
  }
}

/** The answers of the nodes that give one. Throws only if none does. */
export async function askEveryNode<T>(
  client: Client,
  ask: (node: Client, own?: SignedOptions) => Promise<T>,
): Promise<T[]> {
  const { transport } = client
  const once = { retries: 0, timeoutMs: NODE_MS }
  const settled = await Promise.allSettled(
    transport
      .nodes()
      .map((node) => unlessSilent(transport, node, ask(withTransport(client, node), once))),
  )
  const answers = settled.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []))
  return answers.length > 0 ? answers : [await ask(client)]
}

interface Answer {
  readonly node: Client
  readonly directory: string | null
  readonly parts?: PartHeads
}

/** Asks each node only for the parts of which it claims a newer copy than those verified so far. */
async function newestParts(
  answers: readonly Answer[],
  { chain, member, operatorKey }: Trusted,
  accounts: readonly Uint8Array[] | undefined,
  options: SignedOptions,
): Promise<DirectoryPart[]> {
  const best = new Map<number, SignedPart>()
  const failures: unknown[] = []
  async function fetchNewer({ node, parts }: Answer): Promise<string[]> {
    const newer = headsFor(parts, accounts).filter(
      ({ part, sequence }) => sequence > (best.get(part)?.directory.sequence ?? 0),
    )
    return fetchParts(node, member, newer, { timeoutMs: NODE_MS, ...options })
  }
  for (const answer of answers) {
    const copies = await fetchNewer(answer).catch((error: unknown) => {
      options.signal?.throwIfAborted()
      failures.push(error)
      return []
    })
    for (const signed of copies.map((copy) => tryToOpen(openPart, chain, copy))) {
      if (signed?.directory.member !== member) continue
      const { part, sequence } = signed.directory
      if (supersedes({ key: signed.key, sequence }, best.get(part), operatorKey))
        best.set(part, signed)
    }
  }
  // One node's failure counts only if no node answered, so that it cannot block the directory.
  if (failures.length === answers.length) throw failures[0]
  return [...best.values()].map(({ directory }) => directory)
}

/**
 * A node can serve an old directory, so all are asked. Throws only if none answers. With `accounts`,
 * the parts that cannot list them are left out.
 */
export async function fetchDirectory(
  client: Client,
  {
    member,
    operatorKey,
    accounts,
  }: Omit<Trusted, 'chain'> & { readonly accounts?: readonly Uint8Array[] | undefined },
  options: SignedOptions,
): Promise<ChosenDirectory> {
  const ask = async (node: Client, own: SignedOptions = {}): Promise<Answer> => ({
    ...(await node.callSigned('directory_get', { member }, { ...own, ...options })),
    node,
  })
  const answers = await askEveryNode(client, ask)
  const copies = answers.flatMap(({ directory }) => directory ?? [])
  const trusted = { chain: client.chain.id, member, operatorKey }
  const { state, directory } = chooseDirectory(copies, trusted)
  if (directory === undefined) return { state }
  const parts = await newestParts(answers, trusted, accounts, options)
  const former = parts.flatMap((part) => part.former)
  return { state, directory: joinParts(directory, parts), ...(former.length > 0 && { former }) }
}
