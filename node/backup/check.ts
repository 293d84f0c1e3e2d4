/** Checks that the items of a backup fit together, and counts them. */
import { blockHashOf } from '../../primitives/block.ts'
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { certificateSchema } from '../../primitives/certificate.ts'
import { decode } from '../../primitives/codec.ts'
import { blobIdOfHashes, chunkHash } from '../../privacy/blob.ts'
import { openBlock } from '../chain/block-check.ts'
import { damaged, type Item, type Manifest } from './format.ts'

type Entry = Extract<Item, { kind: 'entry' }>['value']

export interface Contents {
  readonly manifest: Manifest
  readonly blocks: number
  readonly blobs: number
  readonly files: number
}

/** Every method throws `BACKUP_DAMAGED`. Signatures are left to the node and to `stele verify`. */
export class ContentCheck {
  readonly #counts = { blocks: 0, blobs: 0, files: 0 }
  #manifest: Manifest | undefined
  #index = 0
  #height = 0
  #certified = 0
  #block: Uint8Array | undefined
  readonly #hashes: Uint8Array[] = []
  #blobBytes = 0

  get manifest(): Manifest {
    if (this.#manifest === undefined) throw damaged('the manifest is missing')
    return this.#manifest
  }

  /** The height and hash of the last block that was taken. */
  get tip(): { readonly height: number; readonly hash: Uint8Array } {
    return { height: this.#height, hash: this.#block! }
  }

  take({ kind, value }: Item): void {
    if (kind === 'manifest') {
      this.#manifest = JSON.parse(new TextDecoder().decode(value)) as Manifest
      this.#index = this.#manifest.base.index
      this.#height = this.#manifest.base.height
    } else if (kind === 'entry') this.#entry(value)
    else if (kind === 'certificate') this.#certificate(value)
    else if (kind === 'blob') this.#blob(value)
    else if (kind === 'chunk') {
      this.#hashes.push(chunkHash(value))
      this.#blobBytes += value.length
    } else if (value.last) this.#counts.files++
  }

  finish(): Contents {
    const { manifest } = this
    if (this.#height !== manifest.height || this.#certified !== manifest.height)
      throw damaged('the ledger does not end in its certified block', { height: this.#height })
    return { manifest, ...this.#counts }
  }

  #entry({ index, height, data }: Entry): void {
    if (Number(index) !== ++this.#index)
      throw damaged('an entry is missing', { index: this.#index })
    if (height === 0n) return
    const chain = fromHex(this.manifest.chain)
    const { header, envelope } = openBlock(data, chain)
    const follows = this.#block === undefined || equalBytes(header.parent, this.#block)
    if (!follows || header.height !== height || Number(height) !== ++this.#height)
      throw damaged('a block does not follow the one before', { height: Number(height) })
    this.#block = blockHashOf(chain, envelope.header)
    this.#counts.blocks++
  }

  #certificate(bytes: Uint8Array): void {
    const { content } = decode(certificateSchema, bytes)
    if (this.#block === undefined || !equalBytes(content.block, this.#block))
      throw damaged('a certificate names another block', { height: this.#height })
    this.#certified = this.#height
  }

  #blob(id: Uint8Array | null): void {
    const hashes = this.#hashes.splice(0)
    const size = BigInt(this.#blobBytes)
    this.#blobBytes = 0
    if (id === null) return
    if (hashes.length === 0 || !equalBytes(blobIdOfHashes(hashes, size), id))
      throw damaged('a blob does not match its id', { blob: toHex(id) })
    this.#counts.blobs++
  }
}
