/** Saves a file from the page's memory. */

/** The type is always binary, so that no browser opens a record as a page of this origin. */
export function download(name: string, content: string | Uint8Array): void {
  const url = URL.createObjectURL(
    new Blob([content as BlobPart], { type: 'application/octet-stream' }),
  )
  Object.assign(document.createElement('a'), { href: url, download: name }).click()
  setTimeout(() => URL.revokeObjectURL(url), 60_000)
}
