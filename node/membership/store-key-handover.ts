/**
 * Passes the key of a node's share store on to the node's next attestation key (ADR 0137).
 *
 * The sealed key lies in the share folder and never leaves this disk. It opens only stored shares:
 * the seed, which also signs, is not passed on.
 */
import { mkdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { openProposal, readGovernance, readNode, type Reader } from '../../contracts/index.ts'
import { protocolAt } from '../../contracts/membership/protocol.ts'
import { replaceFile, syncDirectory } from '../../host/durable-file.ts'
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { array, decode, encode, fixedBytes, struct } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { PLANS_PROTOCOL } from '../../primitives/protocol.ts'
import { createSigner } from '../../primitives/signature.ts'
import { boxKeyOf, boxKeys, canTakeBox } from '../../privacy/packs/share-box.ts'
import { holderKeys, shareStoreKey } from '../../privacy/packs/share-messages.ts'
import { open, seal, type SealContext } from '../../privacy/seal.ts'
import { fileExists, namesIn } from '../../storage/disk.ts'
import type { EarlierFolder } from '../../storage/rekeyed-files.ts'
import type { ChainRules } from '../chain/chain-rules.ts'

const SEALED_KEY_FILE = 'next-key'

/** The node's own folder, and then those that it has not finished carrying over. */
const storeKeys = array(struct({ folder: fixedBytes(8), key: fixedBytes(32) }), { max: 64 })

export interface HandoverOptions {
  readonly dataDir: string
  readonly node: number
  readonly attestationSeed: Uint8Array
}

interface Block {
  readonly height: bigint
  readonly timeMs: bigint
}

/** Each attestation key has its own folder of shares. */
export const shareDirectory = (dataDir: string, attestationSeed: Uint8Array): string =>
  join(dataDir, 'shares', toHex(holderKeys(attestationSeed).publicKey.subarray(0, 8)))

export const isShareFolderName = (name: string): boolean => /^[0-9a-f]{16}$/.test(name)

/** Overwrites and deletes the sealed key in a share folder, if it has one. */
export async function destroySealedKey(directory: string): Promise<void> {
  const path = join(directory, SEALED_KEY_FILE)
  if (!fileExists(path)) return
  await writeFile(path, new Uint8Array((await stat(path)).size), { flag: 'r+', flush: true })
  await rm(path)
  await syncDirectory(directory)
}

export class StoreKeyHandover {
  readonly #options: HandoverOptions
  readonly #rules: Pick<ChainRules, 'chain' | 'keysOf'>
  readonly #logger: Logger
  readonly #directory: string
  readonly #ownKey: Uint8Array
  /** The key that the file is for once `#writing` ends, in hex. Empty: none. Undefined: unknown. */
  #sealedTo: string | undefined
  #writing = Promise.resolve()

  constructor(
    options: HandoverOptions,
    rules: Pick<ChainRules, 'chain' | 'keysOf'>,
    logger: Logger,
  ) {
    this.#options = options
    this.#rules = rules
    this.#logger = logger
    this.#directory = shareDirectory(options.dataDir, options.attestationSeed)
    this.#ownKey = createSigner(options.attestationSeed).publicKey
  }

  /**
   * Writes or deletes the sealed key, as the committed state after `block` requires. After a
   * failure, the next call tries again.
   */
  follow(reader: Reader, block: Block): void {
    const nextKey = this.#findNextKey(reader, block)
    const wanted = nextKey === undefined ? '' : toHex(nextKey)
    if (wanted === this.#sealedTo) return
    this.#sealedTo = wanted
    this.#writing = this.#writing
      .then(() =>
        nextKey === undefined ? destroySealedKey(this.#directory) : this.#sealTo(nextKey),
      )
      .catch((error: unknown) => {
        this.#sealedTo = undefined
        this.#logger.error(
          { error },
          'the key shares could not be prepared for new node keys; repair the disk, and start the node once more with its old keys',
        )
      })
  }

  /** Resolves when the writes that `follow` began have ended. */
  settled(): Promise<void> {
    return this.#writing
  }

  /** Lists the folders whose keys were passed on to this node's key, the newest first. */
  async earlierFolders(): Promise<EarlierFolder[]> {
    const parent = join(this.#options.dataDir, 'shares')
    const names = (await namesIn(parent))
      .filter((name) => isShareFolderName(name) && name !== basename(this.#directory))
      .filter((name) => fileExists(join(parent, name, SEALED_KEY_FILE)))
    for (const name of names) {
      const opened = await this.#open(await readFile(join(parent, name, SEALED_KEY_FILE)))
      if (opened === undefined) continue
      // A folder loses its sealed key once it is carried over.
      return decode(storeKeys, opened)
        .filter(({ folder }) => names.includes(toHex(folder)))
        .map(({ folder, key }) => ({ directory: join(parent, toHex(folder)), key }))
    }
    if (names.length > 0)
      this.#logger.warn({}, 'the key shares of earlier node keys do not open with these keys')
    return []
  }

  #findNextKey(reader: Reader, block: Block): Uint8Array | undefined {
    const { node } = this.#options
    const changes = [readGovernance(reader).change, openProposal(reader, block)?.proposal]
    const proposed = changes.map((each) =>
      each?.change.kind === 'rotateNode' && each.change.value.node === node
        ? each.change.value
        : undefined,
    )
    const newestFirst = this.#rules.keysOf(node)
    const ownAt = newestFirst.findIndex((key) => equalBytes(key, this.#ownKey))
    // A state that has not reached this node's key yet names a former one, which must get nothing.
    if (ownAt < 0) return undefined
    // Any member can propose a former key again, because its certification stays valid.
    const used = newestFirst.slice(ownAt)
    const next = [readNode(reader, node), ...proposed].find(
      (each) => each !== undefined && !used.some((key) => equalBytes(key, each.attestationKey)),
    )
    if (next === undefined || protocolAt(reader, block.height) < PLANS_PROTOCOL) return undefined
    return canTakeBox(next) ? next.attestationKey : undefined
  }

  async #sealTo(attestationKey: Uint8Array): Promise<void> {
    const own = { directory: this.#directory, key: shareStoreKey(this.#options.attestationSeed) }
    const folders = [own, ...(await this.earlierFolders())]
    const keys = folders.map(({ directory, key }) => ({
      folder: fromHex(basename(directory)),
      key,
    }))
    const readerKey = boxKeyOf(attestationKey)
    const sealed = await seal(readerKey, this.#contextFor(readerKey), encode(storeKeys, keys))
    const path = join(this.#directory, SEALED_KEY_FILE)
    await mkdir(this.#directory, { recursive: true, mode: 0o700 })
    await replaceFile(path, `${path}.new`, sealed)
    this.#logger.info({}, 'the key shares are prepared for the new node keys')
  }

  /** Undefined if the bytes are sealed to another key, or damaged. */
  async #open(sealed: Uint8Array): Promise<Uint8Array | undefined> {
    const { secretKey, publicKey } = boxKeys(this.#options.attestationSeed)
    try {
      return await open(secretKey, this.#contextFor(publicKey), sealed)
    } catch (error) {
      if (errorCode(error) !== 'SEAL_OPEN_FAILED') throw error
      return undefined
    }
  }

  #contextFor(readerKey: Uint8Array): SealContext {
    const { chain } = this.#rules
    const version = this.#options.node
    return { kind: 'share', chain, request: chain, record: chain, version, section: 5, readerKey }
  }
}
