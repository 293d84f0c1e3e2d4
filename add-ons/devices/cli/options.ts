/** What the `stele device` commands share: measures and key files. */
import { Option } from 'commander'
import { parseDeviceKey } from '../client/api.ts'
import { readTextFile } from '../../../host/text.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { MEASURES } from '../../../primitives/terminology/measures.ts'
import { createSigner, type Signer } from '../../../primitives/signature.ts'

export const measureOption = (): Option =>
  new Option('--measure <name>', 'what is measured').choices(Object.keys(MEASURES))

/** A file with the 32 bytes of an Ed25519 private key, in hex. */
export const readDeviceKey = (path: string): Signer =>
  createSigner(fromHex(parseDeviceKey(readTextFile(path))))
