// Presses a button of the portal, and reads the file that it saves.
import { readFileSync } from 'node:fs'

export async function downloaded(page, name) {
  const [file] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name }).click(),
  ])
  return readFileSync(await file.path(), 'utf8')
}
