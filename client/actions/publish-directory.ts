/** Changes, signs and publishes an institution's staff directory. */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { retry } from '../../primitives/retry.ts'
import { openDirectory, signDirectory } from '../../primitives/staff-directory.ts'
import type { StaffDirectory } from '../../primitives/staff-directory.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { bytesOf } from '../hex.ts'
import { atOwnNode } from '../packs/own-node.ts'
import { changeDirectory } from '../staff/change-directory.ts'
import type { DirectoryChange } from '../staff/change-directory.ts'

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

/**
 * Applies `change` to the published directory. The client signs as the institution, and its own
 * node must be up. If another change comes first, this one is applied on top of it. Repeating a
 * change is safe. Throws DIRECTORY_*.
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
  const { directory: copy } = await node.callSigned('directory_get', { member }, options)
  const held = copy === null ? undefined : openDirectory(node.chain.id, bytesOf('directory', copy))
  const isOwn = held !== undefined && equalBytes(held.key, signer.publicKey)
  if (held !== undefined && !isOwn && !mayResign) {
    throw new SteleError({
      code: 'DIRECTORY_KEY_CHANGED',
      message: 'the staff directory is signed with another operator key, and must be signed again',
    })
  }
  const base = {
    ...(held?.directory ?? empty),
    member,
    sequence: isOwn ? held.directory.sequence : 0,
  }
  const changed = changeDirectory(base, change)
  // Signatures are deterministic, so the same bytes mean that nothing changed.
  const isSame = toHex(signDirectory(node.chain.id, changed, signer)) === copy
  const next = isSame ? changed : { ...changed, sequence: base.sequence + 1 }
  const directory = toHex(signDirectory(node.chain.id, next, signer))
  await node.callSigned('directory_publish', { directory }, options)
  return next
}
