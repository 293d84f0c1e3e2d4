/** Decodes users' JSON and YAML files. Windows editors and PowerShell add a byte order mark. */

/** The text without its byte order mark: UTF-16 if the mark says so, otherwise UTF-8. */
export function decodeText(bytes: Uint8Array): string {
  return new TextDecoder(markedEncoding(bytes) ?? 'utf-8').decode(bytes)
}

/** The encoding that a byte order mark announces, if there is one. */
export function markedEncoding([first, second, third]: Uint8Array): string | undefined {
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  if (first === 0xfe && second === 0xff) return 'utf-16be'
  return first === 0xef && second === 0xbb && third === 0xbf ? 'utf-8' : undefined
}
