/** Reads and writes the command line's wallet files on the user's device. They reach no server. */
import { toHex } from '../../primitives/bytes.ts'
import { decodeText } from '../../primitives/marked-text.ts'
import { KEYSTORE_COST, parseKeystore } from '../keystore/format.ts'
import { openKeystore, requireKind, sealKeystore } from '../keystore/portable.ts'
import { exportWallet, importWallet } from '../wallet-file.ts'
import type { Wallet } from '../wallet.ts'

const KIND = 'stele-wallet'

export interface UnopenedWallet {
  /** In hex: the network that the file names. */
  readonly chain: string | undefined
  readonly isEncrypted: boolean
  /** Throws `KEYSTORE_WRONG_PASSPHRASE`, `KEYSTORE_DAMAGED` and `CLIENT_WALLET_INVALID`. */
  open(passphrase: string): Promise<Wallet>
}

/** Undefined for any other text, which the parser of keystores then explains. */
function parsePlainWallet(text: string): Wallet | undefined {
  try {
    const json: unknown = JSON.parse(text)
    return json instanceof Object && 'relations' in json ? importWallet(json) : undefined
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}

/**
 * Takes an encrypted wallet file, or the JSON of `exportWallet` or `exportBackup`.
 * Throws `KEYSTORE_MALFORMED`, `KEYSTORE_KIND` and `CLIENT_WALLET_INVALID`.
 */
export function parseWalletFile(bytes: Uint8Array): UnopenedWallet {
  const text = decodeText(bytes)
  const plain = parsePlainWallet(text)
  if (plain !== undefined)
    return { chain: toHex(plain.chain), isEncrypted: false, open: () => Promise.resolve(plain) }
  const file = parseKeystore(text)
  requireKind(file, KIND)
  return {
    chain: file.public['chain'],
    isEncrypted: true,
    open: async (passphrase) => importWallet(await openKeystore(file, passphrase)),
  }
}

/** Returns the text of an encrypted wallet file. */
export function sealWalletFile(wallet: Wallet, passphrase: string): Promise<string> {
  const about = { kind: KIND, public: { chain: toHex(wallet.chain) } }
  return sealKeystore(about, exportWallet(wallet), passphrase, KEYSTORE_COST)
}
