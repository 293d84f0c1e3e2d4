/** Authenticated encryption with WebCrypto's AES-256-GCM, as hex text. */
import { concatBytes, maybeFromHex, toHex } from '../../primitives/bytes.ts'

const NONCE_BYTES = 12

const importKey = (key: Uint8Array) =>
  crypto.subtle.importKey('raw', new Uint8Array(key), 'AES-GCM', false, ['encrypt', 'decrypt'])

export async function lockBox(key: Uint8Array, content: Uint8Array): Promise<string> {
  const iv = crypto.getRandomValues(new Uint8Array(NONCE_BYTES))
  const method = { name: 'AES-GCM', iv }
  const cipher = await crypto.subtle.encrypt(method, await importKey(key), new Uint8Array(content))
  return toHex(concatBytes(iv, new Uint8Array(cipher)))
}

/** Undefined if the key is wrong or the box was altered. */
export async function openBox(key: Uint8Array, box: string): Promise<Uint8Array | undefined> {
  const bytes = new Uint8Array(maybeFromHex(box) ?? [])
  if (bytes.length <= NONCE_BYTES) return undefined
  const method = { name: 'AES-GCM', iv: bytes.subarray(0, NONCE_BYTES) }
  const cipher = bytes.subarray(NONCE_BYTES)
  try {
    return new Uint8Array(await crypto.subtle.decrypt(method, await importKey(key), cipher))
  } catch (error) {
    if ((error as Error).name !== 'OperationError') throw error
    return undefined
  }
}
