/** Changes, signs and publishes an institution's staff directory. */
import { forEachBounded } from '../../../primitives/bounded.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { retry } from '../../../primitives/async/retry.ts'
import { partOf, signPart } from '../../../primitives/staff-directory/staff-directory-parts.ts'
import type { DirectoryPart } from '../../../primitives/staff-directory/staff-directory-parts.ts'
import { signDirectory } from '../../../primitives/staff-directory/staff-directory.ts'
import type { StaffDirectory } from '../../../primitives/staff-directory/staff-directory.ts'
import type { Client, SignedOptions } from '../../create-client.ts'
import { atOwnNode } from '../../packs/own-node.ts'
import { changeDirectory } from '../../staff/change-directory.ts'
import type { DirectoryChange } from '../../staff/change-directory.ts'
import { joinParts } from '../../staff/fetch-parts.ts'
import { formerNamesAfter } from '../../staff/former-names.ts'
import { placeEntries, readOwnDirectory } from '../../staff/own-directory.ts'

export type { DirectoryChange, StaffDirectory }

export interface PublishOptions extends SignedOptions {
  /**
   * After a rotation of the operator key, signs the node's copy with the new key. Nothing proves
   * that copy any more, so the transport must have only the institution's own node.
   */
  readonly resign?: boolean
}

/** In each round one of the competing changes wins. */
const ATTEMPTS_MAX = 40
const PARTS_AT_ONCE = 4

/**
 * Applies `change` to the published directory. The client signs as the institution, and its own
 * node must be up. If another change comes first, this one is applied on top of it. Repeating a
 * change is safe. Of a directory with parts, the result has the main document and the parts that
 * the change touched. Throws DIRECTORY_*.
 */
export async function publishDirectory(
  client: Client,
  change: DirectoryChange = {},
  { resign = false, ...options }: PublishOptions = {},
): Promise<StaffDirectory> {
  const { id } = client.signer(options.account)
  const { items } = await client.call('identity_members', {}, options)
  const own = items.find(({ account }) => account === toHex(id))
  if (own === undefined) {
    const message = 'only a member institution publishes a staff directory'
    throw new SteleError({ code: 'RPC_FORBIDDEN', message })
  }
  const empty = { member: own.member, sequence: 0, name: own.name, staff: [] }
  const mayResign = resign && client.transport.nodes().length === 1
  const publication = { empty, change, mayResign }
  return retry(() => atOwnNode(client, (node) => publish(node, publication, options)), {
    when: (error) => errorCode(error) === 'DIRECTORY_STALE',
    attempts: ATTEMPTS_MAX,
    pauseMs: (attempt) => client.random.jitter(25 * attempt),
    signal: options.signal,
  })
}

interface Publication {
  readonly empty: StaffDirectory
  readonly change: DirectoryChange
  readonly mayResign: boolean
}

async function publish(
  node: Client,
  { empty, change, mayResign }: Publication,
  options: SignedOptions,
): Promise<StaffDirectory> {
  const { signer } = node.signer(options.account)
  const { member } = empty
  const chain = node.chain.id
  const { add = [], remove = [], forget = [] } = change
  const touched = [...add.map(({ account }) => account), ...remove, ...forget]
  const held = await readOwnDirectory(node, member, mayResign ? undefined : touched, options)
  const isOwn = ({ key }: { readonly key: Uint8Array }): boolean =>
    equalBytes(key, signer.publicKey)
  if (!mayResign && ![held.main ?? [], held.parts].flat().every(isOwn)) {
    throw new SteleError({
      code: 'DIRECTORY_KEY_CHANGED',
      message: 'the staff directory is signed with another operator key, and must be signed again',
    })
  }

  /** Signatures are deterministic, so the same bytes mean that nothing changed. */
  function nextOf<D extends { readonly sequence: number }>(
    before: { readonly key: Uint8Array; readonly directory: D } | undefined,
    changed: D,
    sign: (chain: Uint8Array, document: D, operator: typeof signer) => Uint8Array,
  ): { readonly document: D; readonly bytes: Uint8Array; readonly isSame: boolean } {
    const own = before !== undefined && isOwn(before) ? before.directory : undefined
    const sequence = own?.sequence ?? 0
    const kept = sign(chain, { ...changed, sequence }, signer)
    if (own !== undefined && equalBytes(kept, sign(chain, own, signer)))
      return { document: own, bytes: kept, isSame: true }
    const document = { ...changed, sequence: sequence + 1 }
    return { document, bytes: sign(chain, document, signer), isSame: false }
  }

  const heldParts = held.parts.map(({ directory }) => directory)
  const base = { ...(held.main?.directory ?? empty), member }
  const joined = joinParts(base, heldParts)
  const changed = changeDirectory(joined, change)
  const heldNames = heldParts.flatMap((part) => part.former)
  // A node of release 0.2.0 has no parts, so it keeps no former names.
  const names = held.hasParts
    ? formerNamesAfter(heldNames, joined.staff, changed.staff, BigInt(node.nowMs()))
    : []
  const former = Map.groupBy(names, ({ account }) => partOf(account))
  const placed = placeEntries(changed.staff, touched, heldParts)
  const main = nextOf(held.main, { ...changed, staff: placed.main }, signDirectory)
  const numbers = new Set([
    ...heldParts.map(({ part }) => part),
    ...placed.parts.keys(),
    ...former.keys(),
  ])
  const parts = [...numbers].map((part) => {
    const before = held.parts.find(({ directory }) => directory.part === part)
    const staff = placed.parts.get(part) ?? []
    const content = { member, part, sequence: 0, staff, former: former.get(part) ?? [] }
    return nextOf<DirectoryPart>(before, content, signPart)
  })

  // Parts go first, so that an entry that moves out of the main document is never missing. An
  // unchanged document is sent too, because an earlier attempt may have reached too few nodes.
  await forEachBounded(parts, PARTS_AT_ONCE, ({ bytes }) => publishPart(node, bytes, options))
  const inParts = (account: Uint8Array): boolean =>
    placed.parts.get(partOf(account))?.some((each) => equalBytes(each.account, account)) === true
  if (!main.isSame || touched.length === 0 || !touched.every(inParts))
    await node.callSigned('directory_publish', { directory: toHex(main.bytes) }, options)
  return joinParts(
    { ...main.document, sequence: main.document.sequence + held.otherSequences },
    parts.map(({ document }) => document),
  )
}

async function publishPart(node: Client, part: Uint8Array, options: SignedOptions): Promise<void> {
  try {
    await node.callSigned('directory_publishPart', { part: toHex(part) }, options)
  } catch (error) {
    if (errorCode(error) !== 'RPC_METHOD_UNKNOWN') throw error
    // Retryable, because this may be another member's node, and the own node is still to be asked.
    throw new SteleError({
      code: 'DIRECTORY_TOO_LARGE',
      message: 'the staff directory is full for a node of this release; upgrade the node',
      retryable: true,
    })
  }
}
