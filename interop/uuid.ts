/** Gives converted resources their lasting ids. */
import { sha256Hex } from '../primitives/hash.ts'

/** A UUID with the layout of version 5, from SHA-256. */
export function uuidOf(text: string): string {
  const hex = sha256Hex(Buffer.from(text))
  return hex.replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/, '$1-$2-5$3-8$4-$5')
}
